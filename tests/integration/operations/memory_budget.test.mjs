// engines: sqlite postgres
// builds: release
// extended: postgres
// load: long
//
// A gateway in a container of 256 MiB. STREAMLD_CROWD multiplies the number of clients.

import assert from "node:assert/strict";
import { env } from "node:process";
import { describe, it } from "node:test";
import { assertPeak, becomesIdle, heldBytes, inContainer, limit, mebibyte, startWithLimit } from "../../support/container.mjs";
import { assertDense, assertProblem, at, call, publish, publishBatch, streamInfo } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { openRequest, overHttp } from "../../support/protocol.mjs";
import { publishMany } from "../../support/publish_many.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { lockStream } from "../../support/stream_lock.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { needsMount } from "../../support/tools.mjs";
import { openReader, readEach } from "../../support/transports.mjs";
import { until, within, workloadSeconds } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const crowd = Number(env.STREAMLD_CROWD ?? 1);
const times = (length, make) => Array.from({ length }, (_, index) => make(index));
const text = (bytes) => JSON.stringify("x".repeat(bytes - 2));
const ndjson = { "content-type": "application/x-ndjson" };
const json = { "content-type": "application/json" };
const largestBatch = Buffer.from(`${text(mebibyte - 1)}\n`.repeat(16));

const startInContainer = (t, ...args) => startWithLimit(t, limit, ...args);
// For the tests that must not race the eviction of stalled clients after 15 seconds, or the expiry of the cache.
const startWithSlowClock = (t, ...args) => startWithClock(t, inContainer(limit, ...args));

/** Sends the start of a request, and then neither sends nor reads. */
async function stall(t, gateway, request) {
  const { socket } = await RawConnection.open(gateway.port);
  t.after(() => socket.destroy());
  socket.pause().write(`${request}\r\nHost: localhost\r\n\r\n`);
  return socket;
}

/** Announces the largest batch, and waits until the gateway holds the part of it that is sent. */
async function stallUpload(t, gateway, mebibytes) {
  const before = await heldBytes(gateway, "large_requests");
  const socket = await stall(t, gateway, `POST /streams/stalled/events?each=element HTTP/1.1\r\nContent-Length: ${16 * mebibyte}`);
  socket.write(largestBatch.subarray(0, mebibytes * mebibyte));
  await until(async () => (await heldBytes(gateway, "large_requests")) >= before + mebibytes * mebibyte, "the upload to arrive");
  return socket;
}

/** Returns the status of a batch whose length is not announced, or 0 if it is aborted. */
async function publishChunked(gateway, stream, body) {
  const { request, response } = openRequest(gateway, {
    method: "POST",
    path: at(stream, "/events"),
    headers: ndjson,
    isStreaming: true,
    fresh: true,
  });
  request.on("error", () => {}).end(body);
  return (await response.catch(() => null))?.resume().statusCode ?? 0;
}

describe("under a memory limit", { skip: needsMount() }, () => {
  it("every kind of large request at once stays below the limit, and nothing acknowledged is lost", async (t) => {
    const gateway = await startInContainer(t);
    for (let round = 0; round < 5; round += 1)
      await publishBatch(
        gateway,
        "series",
        times(10_000, (index) => ({ at: 1e9 + 10_000 * round + index, n: Math.PI * index })),
      );
    assert.equal((await call(gateway, "POST", at("history", "/events"), { headers: ndjson, body: largestBatch })).status, 201);
    await publish(gateway, "import", 0);
    const received = [];
    readEach(gateway, "SSE", { stream: "import", after: 0 }, (item) => item.type === "event" && received.push(item.event.sequence)).catch(() => {});
    await until(() => received.length === 1, "the subscription");
    const lock = await lockStream(t, gateway, "import");

    let acknowledged = 1;
    let uncertain = 0;
    const count =
      (events) =>
      ({ status, text: detail = "" }) => {
        assert.ok([0, 201, 429, 503].includes(status), `${status}`);
        if (status === 201) acknowledged += events;
        // A publish that was aborted, or whose store did not respond in time, may have been stored.
        else if (status !== 429 && !detail.includes("nothing was stored")) uncertain += events;
      };
    const options = { headers: ndjson, fresh: true, seconds: workloadSeconds };
    const post = (version, body) => call(overHttp(version, gateway), "POST", at("import", "/events"), { ...options, body });
    const smallEvents = "1\n".repeat(10_000);
    const message = JSON.stringify({ "@type": "Publish", stream: "import", ref: "r", payload: "x".repeat(1e6) });
    const sendMessages = async () => {
      const client = await WsClient.open(gateway);
      t.after(() => client.terminate());
      for (let sent = 0; sent < 2; sent += 1) client.send(message);
      for (let answered = 0; answered < 2; answered += 1) {
        const { "@type": kind, type, detail } = await client.next(workloadSeconds);
        const refusal = type === "too-many-requests" ? 429 : 503;
        count(1)({ status: kind === "Error" ? refusal : 201, text: detail });
      }
    };
    const writers = [
      ...times(8 * crowd, () => post(1, largestBatch).then(count(16))),
      ...times(8 * crowd, () => post(2, largestBatch).then(count(16))),
      ...times(8 * crowd, () => publishChunked(gateway, "import", largestBatch).then((status) => count(16)({ status }))),
      ...times(10 * crowd, () => post(1, smallEvents).then(count(10_000))),
      ...times(20 * crowd, sendMessages),
    ];
    const paths = [
      "/streams/history/events HTTP/1.1",
      "/streams/history/events?after=0&wait=1 HTTP/1.1",
      "/events?match=hist* HTTP/1.1\r\nAccept: application/json",
      "/streams/history/events HTTP/1.1\r\nAccept: application/x-ndjson",
      "/streams/series/buckets?field=/n&time=/at&step=1s HTTP/1.1",
      "/durable/history HTTP/1.1",
    ];
    const readers = await Promise.all(times(20 * crowd, () => paths.map((path) => stall(t, gateway, `GET ${path}`))).flat());
    await until(async () => (await metric(gateway, "streamld_refused_total", { limit: "memory" })) > 0, "a refusal");
    await lock.run("ROLLBACK;");
    await within(Promise.all(writers), "all writers", workloadSeconds);

    const { head } = await streamInfo(gateway, "import");
    assert.ok(head >= acknowledged && head <= acknowledged + uncertain, `${head} stored, ${acknowledged} acknowledged, ${uncertain} uncertain`);
    await until(() => received.length >= head, "all events", workloadSeconds);
    assertDense(received.slice(0, head), 1, head);
    await assertPeak(t, gateway);
    for (const socket of readers) socket.destroy();
    await becomesIdle(gateway);
  });

  it("the store's connections do not each keep the buffers of a large batch", { skip: !usesPostgres && "only libpq has them" }, async (t) => {
    const gateway = await startInContainer(t);
    const importBatch = () => call(gateway, "POST", at("import", "/events"), { headers: ndjson, body: largestBatch });
    await importBatch();
    let isImporting = true;
    const readers = times(16, async () => {
      while (isImporting) await call(gateway, "GET", at("import", "/events"));
    });

    for (let round = 0; round < 10; round += 1) await importBatch();

    isImporting = false;
    await Promise.all(readers);
    await assertPeak(t, gateway);
  });

  it("stalled clients delay large requests, but not small ones, live events or health checks", async (t) => {
    const gateway = await startWithSlowClock(t, "--websocket-compression", "on");
    assert.equal((await call(gateway, "POST", at("history", "/events"), { headers: ndjson, body: largestBatch })).status, 201);
    const stalled = [];
    for (const mebibytes of [15, 15, 15, 15, 10, 15]) stalled.push(await stallUpload(t, gateway, mebibytes));
    assert.equal(await publishChunked(gateway, "short", text(300_000)), 201);
    for (let page = 0; page < 3; page += 1) {
      stalled.push(await stall(t, gateway, `GET /streams/history/events?after=${page} HTTP/1.1`));
      await until(() => stalled.at(-1).readableLength > 0, "the reader to hold its page");
    }

    const addressed = '{"streamId":"many","payload":1}\n'.repeat(600);
    assert.equal((await call(gateway, "POST", "/events", { headers: ndjson, body: addressed })).status, 201);
    const large = text(900_000);
    const refusals = [1, 2].flatMap((version) => [
      call(overHttp(version, gateway), "POST", at("refused", "/events"), { headers: json, body: large, fresh: true }),
      call(overHttp(version, gateway), "GET", at("history", "/events"), { fresh: true }),
    ]);
    refusals.push(call(gateway, "GET", at("history", "/events?last=2&wait=0"), { fresh: true }));
    const aborted = [1, 2].map((version) => publishChunked(overHttp(version, gateway), "refused", large));
    const clients = await Promise.all([false, true, true].map((perMessageDeflate) => WsClient.open(gateway, "", { perMessageDeflate })));
    t.after(() => clients.map((client) => client.terminate()));
    const paused = [
      ...clients.slice(0, 2).map((client) => client.ask({ "@type": "Publish", stream: "paused", payload: large })),
      call(gateway, "POST", at("paused", "/events?each=line"), { headers: ndjson, body: `${large}\n`, fresh: true }),
    ];
    const live = await Promise.all(
      ["SSE", "WebSocket", "long-poll"].map((transport) => openReader(gateway, transport, { stream: "small", after: 0 })),
    );
    await publish(gateway, "small", 1);
    assert.equal((await clients[2].ask({ "@type": "Publish", stream: "small", payload: "x".repeat(5000) })).sequence, 2);
    for (const reader of live) {
      assert.equal((await reader.next()).event.sequence, 1);
      reader.close();
    }
    assert.equal((await call(gateway, "GET", at("small", "/events"))).json.events.length, 2);
    assert.equal((await call(gateway, "GET", "/readyz")).status, 200);

    for (const answer of await advanceUntil(gateway, Promise.all(refusals), 8)) {
      assertProblem(answer, 429, "too-many-requests");
      assert.ok(answer.headers["retry-after"]);
    }
    assert.match((await call(gateway, "GET", "/streamld/status")).text, /memory-budget-exhausted/);
    assert.deepEqual(await advanceUntil(gateway, Promise.all(aborted), 2), [0, 0]);
    for (const stream of ["refused", "paused"]) assert.equal((await call(gateway, "GET", at(stream))).status, 404);
    for (const socket of stalled) socket.destroy();
    await Promise.all(paused);
    assert.equal((await streamInfo(gateway, "paused")).head, 3);
    await becomesIdle(gateway);
    assert.equal((await call(gateway, "GET", at("history", "/events"))).json.events.length, 9);
    await becomesIdle(gateway);
  });

  it("stalled uploads and downloads count only what they hold, and block nothing that fits", async (t) => {
    const gateway = await startInContainer(t);
    await publishBatch(gateway, "log", Array(10_000).fill(text(500)));
    for (let upload = 0; upload < 10; upload += 1) await stallUpload(t, gateway, 1);
    const downloads = await Promise.all(times(100, () => stall(t, gateway, "GET /streams/log/events HTTP/1.1\r\nAccept: application/x-ndjson")));
    await until(() => downloads.every((socket) => socket.readableLength > 0), "the downloads");

    const pages = times(100, async () => (await call(gateway, "GET", at("log", "/events?last=400&limit=400"))).json.events.length);
    const batches = times(10, () => publishChunked(gateway, "import", `${text(99)}\n`.repeat(10_000)));

    assert.deepEqual(await Promise.all([...pages, ...batches]), [...Array(100).fill(400), ...Array(10).fill(201)]);
    assert.equal(await metric(gateway, "streamld_refused_total", { limit: "memory" }), 0);
  });

  it("a long-poll without a cursor skips no event for which there is no memory", async (t) => {
    const gateway = await startWithSlowClock(t, "--max-payload", "16MiB");
    await publish(gateway, "large", 1);
    for (let event = 0; event < 5; event += 1) await publish(gateway, "held", text(13 * mebibyte + event), { headers: json });
    const stalled = [];
    for (const mebibytes of [13, 26, 39, 52, 65]) {
      stalled.push(await stall(t, gateway, `GET /streams/held/events/${mebibytes / 13} HTTP/1.1`));
      await until(async () => {
        const hasResponded = stalled.at(-1).readableLength > 0;
        return hasResponded && Math.round((await heldBytes(gateway, "responses")) / mebibyte) === mebibytes;
      }, "the reader to hold its response");
    }
    const poll = call(gateway, "GET", at("large", "/events?wait=60"), { fresh: true });
    await until(async () => (await call(gateway, "GET", "/subscriptions")).json.subscriptions.length === 1, "the long-poll");

    await publish(gateway, "large", text(13 * mebibyte), { headers: json });

    const { events, next } = (await advanceUntil(gateway, poll, 8)).json;
    assert.deepEqual([events, next], [[], 1]);
    for (const socket of stalled) socket.destroy();
    assert.equal((await call(gateway, "GET", at("large", "/events?after=1&wait=60"))).json.next, 2);
  });

  for (const version of [1, 2])
    it(`bodies of unknown length all finish over HTTP/${version}, even if each needs the whole pool`, async (t) => {
      const gateway = await startInContainer(t, "--max-body", "24MiB");
      const body = Buffer.concat([largestBatch, largestBatch.subarray(0, 8 * mebibyte)]);

      const statuses = await Promise.all(times(3, () => publishChunked(overHttp(version, gateway), "import", body)));

      const stored = statuses.filter((status) => status === 201).length;
      assert.ok(stored > 0, `${statuses}`);
      assert.equal((await streamInfo(gateway, "import")).head, 24 * stored);
    });

  it("the cache of summaries does not shrink with the number of shards", async (t) => {
    const gateway = await startInContainer(t, "--shards", "32");
    const total = 100_000;
    for (let first = 0; first < total; first += 10_000)
      await publishBatch(
        gateway,
        "load",
        times(10_000, (i) => ({ at: (first + i) * 30, host: `web${i % 50}`, a: 1, b: 2, c: 3 })),
      );
    const scanned = () => metric(gateway, "streamld_events_delivered_total");
    async function view() {
      const before = await scanned();
      for (const field of "abc") await call(gateway, "GET", at("load", `/buckets?field=/${field}&by=/host&time=/at&steps=300&limit=50`));
      return (await scanned()) - before;
    }

    assert.ok((await view()) >= 3 * total);
    assert.ok((await view()) < total / 2);
    assert.ok((await metric(gateway, "streamld_bucket_cache_bytes")) > 2 * mebibyte);
  });

  it("a pattern's chart of one key stays within the limit if the events are large", async (t) => {
    const gateway = await startInContainer(t);
    const picture = "x".repeat(300_000);
    for (let round = 0; round < 35; round += 1)
      await publishMany(
        gateway,
        times(20, (i) => ({ streamId: `camera.${i}`, key: "picture", payload: { people: i, picture } })),
      );

    const { series } = (await call(gateway, "GET", "/events/buckets?match=camera.*&key=picture&field=/people")).json;

    assert.equal(
      series[0].buckets.reduce((sum, { count }) => sum + count, 0),
      700,
    );
    await assertPeak(t, gateway, limit / 2);
  });

  it("the default cache shrinks, but one that is set does not", async (t) => {
    const cached = async (...args) => {
      const gateway = await startWithSlowClock(t, ...args);
      const readers = await Promise.all(times(8, () => WsClient.open(gateway, "?stream=s&after=0")));
      t.after(() => readers.map((reader) => reader.terminate()));
      await call(gateway, "POST", at("s", "/events"), { headers: ndjson, body: largestBatch.subarray(0, 12 * mebibyte) });
      for (const reader of readers) await reader.frames("s", 12);
      return metric(gateway, "streamld_tail_bytes");
    };

    const byDefault = await cached();
    assert.ok(byDefault >= mebibyte && byDefault <= 8 * mebibyte, `${byDefault} bytes`);
    assert.ok((await cached("--cache-size", "16MiB")) >= 12 * mebibyte);
  });
});
