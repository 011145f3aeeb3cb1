// The ordinary operations whose costs are counted, and the data that they read. Each one fails if it is refused or incomplete.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { captureTools } from "../../support/capture.mjs";
import { Connection } from "../../support/connection.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { withSql } from "../../support/postgres.mjs";
import { eventsFor, manyRequest, publishMany, streamNames } from "../../support/publish_many.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { untilStalled } from "../../support/stalled_sockets.mjs";
import { readEach } from "../../support/transports.mjs";
import { until, within } from "../../support/wait.mjs";

const [long, fleet, rows, crowd] = [8000, 4000, 2000, 100];
const times = (count, make) => Array.from({ length: count }, (_, n) => make(n));
const text = (bytes) => ({ text: "x".repeat(bytes) });

async function succeeded(request) {
  const answer = await request;
  assert.ok(answer.status < 300, `status ${answer.status}: ${answer.text.slice(0, 200)}`);
  return answer;
}

export async function addEvents(gateway) {
  const add = async (events, batch = 1000) => {
    for (let from = 0; from < events.length; from += batch) await succeeded(publishMany(gateway, events.slice(from, from + batch)));
  };
  const burst = (n) => ({ streamId: "bursts", payload: { kind: n % 200 ? "usual" : "rare", ...text(n % 900 < 6 ? 400_000 : 1) } });
  await add(times(2000, burst), 100);
  const row = (streamId, key) => ({ streamId, key: `${key}`, payload: 1 });
  await add(times(long, (n) => ({ streamId: "long", payload: { load: n % 97, kind: n % 100 ? "usual" : "rare", ...text(200) } })));
  await add(eventsFor(Array(1000).fill("documents"), text(4000)), 200);
  await add([...eventsFor(Array(86).fill("files")), ...eventsFor(Array(30).fill("files"), text(900_000))], 4);
  await add(
    times(fleet, (n) => ({ streamId: `device.${n % 40}`, payload: { load: n % 97, ...text(100) } })),
    40,
  );
  await add(times(2 * rows, (n) => row("table", n % rows)));
  await add(
    times(rows, (n) => row(`tenant.${n % 50}`, n)),
    100,
  );
  await add(
    times(20 * crowd, (n) => row(`inbox.${n % crowd}`, n)),
    crowd,
  );
  // After this read, all events have their positions in the journal.
  await get("/events?match=inbox.*&last=1")(gateway);
}

/** A capture has a store of its own, because a gateway polls its queue during all other work. */
async function captureOrders(gateway) {
  const { sql, capture } = captureTools(gateway);
  await sql("CREATE TABLE orders (id integer PRIMARY KEY, total integer); INSERT INTO orders VALUES (1, 0)");
  await capture("orders", "--columns", "*");
}

let streams = 0;
const newStream = () => `new.${streams++}`;

/** Subscribes over a connection of its own. `has(count)` waits for that many events. */
function follow(gateway, transport, request) {
  const connection = new Connection(gateway, { isDedicated: true });
  const reader = { events: 0, close: () => connection.close() };
  let awaited = null;
  const onItem = (item) => {
    assert.ok(item.type !== "error" && item.type !== "gap", `${transport}: ${JSON.stringify(item)}`);
    if (item.type === "event") reader.events += 1;
    if (reader.events === awaited?.count) awaited.resolve();
  };
  const ended = readEach(connection, transport, request, onItem).then(() => assert.fail(`${transport} ended after ${reader.events} events`));
  ended.catch(() => {}); // It is an error only while events are awaited.
  reader.has = (count) => {
    const arrival = new Promise((resolve) => {
      awaited = { count, resolve };
      if (reader.events >= count) resolve();
    });
    return within(Promise.race([arrival, ended]), `${count} events over ${transport}`);
  };
  return reader;
}

const subscribed = (gateway, count) => until(async () => (await metric(gateway, "streamld_readers")) === count, `${count} subscriptions`);

const repeat = (count, make) => async (gateway) => {
  for (let n = 0; n < count; n += 1) await make(n)(gateway);
};

const together = (count, make) => (gateway) => Promise.all(times(count, (n) => make(n)(gateway)));

const get = (path) => (gateway) => succeeded(call(gateway, "GET", path, { headers: { accept: "application/json" } }));

/** Faster publishes would share their notifications on Postgres, to a degree that depends on the machine. */
const paced = (headersFor) => repeat(20, () => (gateway) => publish(gateway, "paced", 1, { headers: headersFor() }).then(() => pause(10)));

const upload = (query) => (gateway) => {
  const body = `${JSON.stringify(text(240))}\n`.repeat(8000);
  return succeeded(call(gateway, "POST", at(newStream(), `/events${query}`), { headers: { "content-type": "application/x-ndjson" }, body }));
};

function independentPublishes(gateway) {
  const stream = newStream();
  const lines = times(200, (n) => ({ "@type": "Publish", stream, payload: n, idempotencyKey: `${n}` }));
  return succeeded(call(gateway, "POST", "/events/messages", manyRequest(lines))).then(({ json }) => assert.equal(json.results.at(-1).sequence, 200));
}

const read = (transport, request, events) => async (gateway) => {
  const reader = follow(gateway, transport, request);
  await reader.has(events).finally(reader.close);
};

/** Each event has been delivered before the next one is published. */
const live = (transport, requestFor) => async (gateway, startCounting) => {
  const stream = newStream();
  const readers = times(crowd, () => follow(gateway, transport, requestFor(stream)));
  await subscribed(gateway, crowd);
  await startCounting();
  for (let n = 1; n <= 20; n += 1) await Promise.all([publish(gateway, stream, n), ...readers.map((reader) => reader.has(n))]);
  for (const reader of readers) reader.close();
};

/** The gateway wakes over 32 readers in time slices, with one read for each slice. The number of reads would then depend on the CPU. */
async function waitingPolls(gateway, startCounting) {
  const readers = 32;
  const stream = newStream();
  await publish(gateway, stream, 0);
  const polls = together(readers, () => read("long-poll", { stream, after: 1 }, 1))(gateway);
  await Promise.all([
    polls,
    subscribed(gateway, readers)
      .then(startCounting)
      .then(() => publish(gateway, stream, 1)),
  ]);
}

async function capturedChanges(gateway, startCounting) {
  const reader = follow(gateway, "SSE", { stream: "orders" });
  await subscribed(gateway, 1);
  async function update(sql) {
    await startCounting();
    for (let n = 1; n <= 5; n += 1) {
      await sql("UPDATE orders SET total = total + 1");
      await reader.has(n);
    }
  }
  // The gateway polls Postgres for changes, so the time to start psql would count as round trips.
  if (gateway.engine === "postgres") await withSql(gateway.store, (db) => update((text) => db.run(text)));
  else await update(captureTools(gateway).sql);
  reader.close();
}

async function recentChart(gateway, startCounting) {
  const { events } = (await get("/streams/inbox.0/events?last=5")(gateway)).json;
  await startCounting();
  await get(`/events/buckets?match=inbox.*&since=${events[0].createdAtMs}`)(gateway);
}

async function stalledCrowd(gateway) {
  const stall = async (n) => {
    const connection = await RawConnection.open(gateway.port);
    connection.socket.pause();
    connection.write(`GET /streams/long/events?after=${n} HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n`);
    return connection;
  };
  const connections = await Promise.all(times(300, stall));
  await untilStalled(gateway, connections.length);
  for (const connection of connections) connection.destroy();
}

export const writes = {
  "20 publishes": { run: paced(() => ({})) },
  "20 publishes with idempotency keys": { run: paced(() => ({ "idempotency-key": newStream() })) },
  "a batch of 2 MB": { run: upload(""), isBatched: true },
  "2 MB with each=line": { run: upload("?each=line"), isBatched: true },
  "a batch for 500 streams": { run: (gateway) => succeeded(publishMany(gateway, eventsFor(streamNames(newStream(), 500)))) },
  "5 captured changes": { run: capturedChanges, fill: captureOrders, isBatched: true },
  "20 live events for a crowd": { run: live("SSE", (stream) => ({ stream })), isBatched: true },
  "20 live events for a crowd over WebSocket": { run: live("WebSocket", (stream) => ({ stream })), isBatched: true },
  "20 live events for a pattern's crowd": { run: live("SSE", () => ({ match: "new.*" })), isBatched: true },
  "an event for waiting long-polls": { run: waitingPolls, isBatched: true },
};

/**
 * - run(gateway, startCounting) takes a gateway that has just started. It can call startCounting() to omit what it has done so far,
 *   except for the memory.
 * - fill(gateway) prepares its store. The default is addEvents().
 * - With `countsOnlyMemory`, the other counts are omitted.
 * - With `isTimed`, the gateway has its default intervals, and the counts are per second.
 * - With `isBatched`, the gateway combines work that happens to arrive together, so the counts vary more.
 */
export const operations = {
  "an idle second": { run: () => pause(2000), isTimed: true },
  ...writes,
  "200 publishes in one request": { run: independentPublishes, isBatched: true },
  "10 reads of the last 10 events": { run: repeat(10, () => get("/streams/long/events?last=10")) },
  "10 pages of 100": { run: repeat(10, (n) => get(`/streams/long/events?after=${100 * n}`)) },
  "5 pages of 1,000": { run: repeat(5, (n) => get(`/streams/long/events?after=${1000 * n}&limit=1000`)) },
  "a page of 4 MB": { run: get("/streams/documents/events?after=0&limit=1000") },
  "10 backward pages": { run: repeat(10, (n) => get(`/streams/long/events?before=${2000 - 100 * n}`)) },
  "a backward page of large events": { run: get("/streams/files/events?before=101") },
  "a search among bursts of large events": { run: get("/streams/bursts/events?last=8&where=/kind=rare") },
  "10 single events": { run: repeat(10, (n) => get(`/streams/long/events/${1 + 100 * n}`)) },
  "a filtered page": { run: get("/streams/long/events?after=0&where=/kind=rare") },
  "10 long-polls of history": { run: repeat(10, (n) => read("long-poll", { stream: "long", after: 100 * n }, 100)) },
  "a download": { run: read("NDJSON", { stream: "long", after: 0 }, long) },
  "10 downloads of 10 events": { run: repeat(10, (n) => read("NDJSON", { stream: "long", after: 100 * n, limit: 10 }, 10)) },
  "SSE after 500 missed events": { run: read("SSE", { stream: "long", after: long - 500 }, 500) },
  "SSE from the start": { run: read("SSE", { stream: "long", after: 0 }, long) },
  "SSE of 4 KB events": { run: read("SSE", { stream: "documents", last: 300 }, 300) },
  "WebSocket from the start": { run: read("WebSocket", { stream: "long", after: 0 }, long) },
  "Durable Streams from the start": { run: get("/ds/long?offset=-1") },
  "a crowd after 500 missed events": { run: together(crowd, () => read("SSE", { stream: "long", after: long - 500 }, 500)), isBatched: true },
  "a crowd with one stream each": { run: together(crowd, (n) => read("SSE", { stream: `inbox.${n}`, after: 0 }, 20)), isBatched: true },
  // How much they read depends on the socket buffers of the machine.
  "300 stalled subscribers": { run: stalledCrowd, countsOnlyMemory: true },
  "a table over SSE": { run: read("SSE", { stream: "table", from: "latest" }, rows) },
  "a table's missed changes over SSE": { run: read("SSE", { stream: "table", after: rows, latestThrough: rows }, rows) },
  "a page of a table": { run: get("/streams/table/events?from=latest&limit=1000") },
  "a table's key prefix": { run: read("NDJSON", { stream: "table", from: "latest", keyPrefix: "19" }, 111) },
  "a table's newest 50 rows over SSE": { run: read("SSE", { stream: "table", from: "latest", last: 50 }, 50) },
  "a pattern's table over SSE": { run: read("SSE", { match: "tenant.*", from: "latest" }, rows) },
  "a pattern's page": { run: get("/events?match=device.*&after=0&limit=1000") },
  "a pattern's download": { run: read("NDJSON", { match: "device.*", after: 0 }, fleet) },
  "a pattern's SSE from the start": { run: read("SSE", { match: "device.*", after: 0 }, fleet) },
  "a pattern's last 500 over WebSocket": { run: read("WebSocket", { match: "device.*", last: 500 }, 500) },
  "a chart": { run: get("/streams/long/buckets?field=/load") },
  "a pattern's chart": { run: get("/events/buckets?match=device.*&field=/load&by=stream") },
  "a chart of a fleet's recent events": { run: recentChart },
  "10 lists of streams": { run: repeat(10, () => get("/streams?prefix=inbox.")) },
};
