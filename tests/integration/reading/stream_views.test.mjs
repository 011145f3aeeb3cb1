// engines: sqlite postgres
// builds: quick asan
//
// Filters, conflation, before=N and event=key on single streams.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { bearer, operatorFile } from "../../support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, publishBatch } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { openSqlPublisher } from "../../support/sql_publisher.mjs";
import { withSse } from "../../support/sse.mjs";
import { compact, writeKeys } from "../../support/tables.mjs";
import { command } from "../../support/transfer.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const summary = (events) => events.map((event) => `${event.sequence}${event.deleted ? "-" : ""}`).join(" ");
const linesOf = (text) =>
  text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));

async function eventsUntilEnd(next) {
  const events = [];
  for (let message = await next(); message["@type"] !== "StreamEnded"; message = await next()) if (message.event) events.push(message.event);
  return events;
}

describe("views of a stream", () => {
  const gateway = sharedGateway({ args: ["--shards", "2"] });
  const get = (stream, query, headers) => call(gateway, "GET", at(stream, `/events?${query}`), { headers });
  const close = (stream) => call(gateway, "POST", at(stream, "/events?close=true"));

  async function pages(stream, query) {
    const events = [];
    for (let path = at(stream, `/events?${query}`); path;) {
      const answer = await call(gateway, "GET", path);
      assert.equal(answer.status, 200, answer.text);
      events.push(...answer.json.events);
      path = answer.link("next");
    }
    return events;
  }

  const transports = {
    pages: (stream, query) => pages(stream, `${query}&limit=1`),
    "long-poll": (stream, query) => pages(stream, `${query}&wait=0`),
    NDJSON: async (stream, query) => linesOf((await get(stream, query, { accept: "application/x-ndjson" })).text),
    SSE: (stream, query) =>
      withSse(gateway, at(stream, `/events?${query}`), {}, (sse) => eventsUntilEnd(async () => JSON.parse((await sse.next()).data))),
    WebSocket: (stream, query) => withWs(gateway, `?stream=${stream}&${query}`, (socket) => eventsUntilEnd(() => socket.next())),
  };

  async function assertReads(stream, query, expected) {
    for (const [name, read] of Object.entries(transports)) assert.equal(summary(await read(stream, query)), expected, `${name}: ${query}`);
  }

  test("every transport returns the same view", async () => {
    await writeKeys(gateway, "all", "abc-", { paid: true, n: 1 });
    await writeKeys(gateway, "all", "aB-", { paid: false, n: 1 });
    await close("all");
    await assertReads("all", "after=0&key=a&key=c", "1 3 5");
    await assertReads("all", "after=0&key-prefix=b", "2 6-");
    await assertReads("all", "after=0&where=/paid=true&where=/n=1.0", "1 2 3 4 6-");
    await assertReads("all", "after=3&where=/paid=true&removals=true", "4 5- 6-");
    await assertReads("all", "from=latest&where=/paid=true", "3 6-");
    await assertReads("all", "last=2&key=a&key=c", "3 5");
    await assertReads("all", "after=0&conflate=1h", "3 5 6- 7");
    await assertReads("all", "after=0&conflate=1h&key=a", "5");
    await assertReads("all", "after=0&conflate=1h&where=/paid=true", "3 6-");

    const { stdout } = await runToEnd(["read", "all", "--url", gateway.base, "--json", "--key", "a", "--key", "c", "--where", "/paid=true"]);
    assert.equal(summary(linesOf(stdout)), "1 3");
  });

  test("a live row is removed once when it stops matching, and the end arrives after unmatched events", () =>
    withWs(gateway, "?stream=live&from=latest&where=/paid=true", async (socket) => {
      for (const paid of [true, false, false, true, false, false]) await writeKeys(gateway, "live", "a", { paid });
      await close("live");
      assert.equal(summary(await eventsUntilEnd(() => socket.next())), "1 2- 4 5-");
    }));

  test("the views of a stream share the read that follows a commit from SQL", async (t) => {
    const users = Array.from({ length: 40 }, (_, n) => n);
    const sql = await openSqlPublisher(gateway);
    t.after(() => sql.close());
    await publishBatch(gateway, "shared", [0]);
    const sockets = await Promise.all(users.map((user) => WsClient.open(gateway, `?stream=shared&after=1&where=/user=${user}`)));
    for (const socket of sockets) t.after(() => socket.terminate());
    async function commitAndReceive(count) {
      await sql.publish(
        "shared",
        Array.from({ length: count }, (_, user) => JSON.stringify({ user })),
      );
      for (const user of users) assert.deepEqual((await sockets[user].next()).event.payload, { user });
    }
    await commitAndReceive(users.length);
    const before = await metric(gateway, "streamld_store_reads_total");
    await commitAndReceive(300); // Too many to arrive with the notification.
    const reads = (await metric(gateway, "streamld_store_reads_total")) - before;
    assert.ok(reads <= 4, `${reads} reads`);
  });

  test("the end arrives after a commit from SQL that has several pages of unmatched events", async (t) => {
    const sql = await openSqlPublisher(gateway);
    t.after(() => sql.close());
    await publishBatch(gateway, "long", [1]);
    await withWs(gateway, "?stream=long&after=0&where==1", async (socket) => {
      assert.equal((await socket.next()).event.sequence, 1);
      const statements =
        gateway.engine === "postgres"
          ? "SELECT streamld.publish('long', '0'::text) FROM generate_series(1, 600); SELECT streamld.close('long');"
          : "INSERT INTO streamld_publish (stream, payload) SELECT 'long', '0' FROM generate_series(1, 600); INSERT INTO streamld_close (stream) VALUES ('long');";
      await sql.session.run(`BEGIN; ${statements} COMMIT;`);
      const end = await socket.next();
      assert.deepEqual([end["@type"], end.cursor], ["StreamEnded", 601]);
    });
  });

  test("a reader with conflation or removals continues through a compacted range", async () => {
    await writeKeys(gateway, "kept", "abcaBa");
    await compact(gateway, "kept");
    await close("kept");
    await assertReads("kept", "after=3&conflate=1s", "5- 6");
    await assertReads("kept", "after=3&where==2&removals=true", "5- 6-");
  });

  test("a live conflated reader gets a key at most once per interval", () =>
    withWs(gateway, "?stream=paced&conflate=200ms", async (socket) => {
      const began = performance.now();
      for (const newest of [3, 6, 9]) {
        await publishBatch(gateway, "paced", [1, 2, 3], { query: "?key=a" });
        assert.equal((await socket.next()).event.sequence, newest);
      }
      assert.ok(performance.now() - began >= 400);
    }));

  test("before returns the events just before a sequence number", async () => {
    await publishBatch(
      gateway,
      "back",
      Array.from({ length: 3000 }, (_, n) => (n + 1) % 700),
    );
    await call(gateway, "DELETE", at("back", "/events?through=2"));
    for (const [query, expected] of [
      ["before=10&limit=3", "7 8 9"],
      ["before=9999&limit=2", "2999 3000"],
      ["before=5", "3 4"],
      ["before=2", ""],
      ["before=0", ""],
      ["before=2800&limit=2&where==0", "1400 2100"],
    ])
      assert.equal(summary((await get("back", query)).json.events), expected, query);
  });

  test("a backward page that is too large keeps its newest events", async () => {
    for (let n = 0; n < 11; n += 1) await writeKeys(gateway, "large", "a", ["x".repeat(1_000_000)]);
    for (const filter of ["", "&key-prefix=a"]) {
      const { after, events } = (await get("large", `before=12${filter}`)).json;
      assert.ok(after > 0);
      assert.deepEqual([events[0].sequence, events.at(-1).sequence], [after + 1, 11]);
    }
  });

  test("invalid options are rejected", async () => {
    for (const query of [
      "where=paid",
      "where=/a=[1]",
      "conflate=1ms",
      "removals=1",
      "before=x",
      "before=2&after=1",
      "before=2&wait=1",
      "event=key",
      "key=a&".repeat(101),
    ])
      assert.equal((await get("all", query)).status, 400, query);
  });

  test("event=key names events, but a key cannot pose as a signal", async () => {
    const names = { price: "price", gap: "key:gap", end: "key:end", position: "key:position", "key:gap": "key:key:gap" };
    for (const key of Object.keys(names)) await publishBatch(gateway, "named", [1], { query: `?key=${key}` });
    for (const path of ["/streams/named/events?", "/events?match=named&"])
      await withSse(gateway, `${path}after=0&event=key&position=none`, {}, async (sse) => {
        for (const name of Object.values(names)) assert.equal((await sse.next()).event, name);
      });
  });
});

describe("a mistake", () => {
  const gateway = sharedGateway();
  const readWhere = (condition) => call(gateway, "GET", at("orders", `/events?where=${encodeURIComponent(condition)}`));

  test("in `where`: other operators are refused, but values may contain them", async () => {
    await publish(gateway, "orders", { total: 7, formula: "=1+1", html: "<b>", code: "YQ==" });

    for (const condition of ["/total!=5", "/total>=5", "/total<=9", "/total==7", "/total=>5", "/total = 7", "/html= <b>", "/total>5"])
      assertProblem(await readWhere(condition), 400, "invalid-parameter", condition);
    for (const condition of ["/total=7", '/formula="=1+1"', "/html=<b>", "/code=YQ=="])
      assert.equal((await readWhere(condition)).json.events.length, 1, condition);
  });

  test("in `where`: a field's name may end like an operator, unless the newest event shows a mistake", async () => {
    const read = (path, condition) => call(gateway, "GET", `${path}&where=${encodeURIComponent(condition)}`);
    await publish(gateway, "forms.a", { "Status ": "paid", "Urgent!": true, Urgent: false, "a>": { "b<": 1 }, total: 7 });
    await publish(gateway, "unrelated", { Status: "paid" });

    for (const path of ["/streams/forms.a/events?after=0", "/events?prefix=forms."]) {
      for (const condition of ["/Status =paid", "/Urgent!=true", "/a>/b<=1"])
        assert.equal((await read(path, condition)).json.events.length, 1, condition);
      assert.deepEqual((await read(path, "/absent>=5")).json.events, []);
      for (const condition of ["/total>=5", "/total >=5", "/Urgent!!=true", "/Urgent!==true"])
        assertProblem(await read(path, condition), 400, "invalid-parameter", condition);
    }
    await call(gateway, "POST", at("kept", "/events?key=k"), { body: '{"total":7}' });
    await call(gateway, "DELETE", at("kept", "/events?through=1&keep-latest=true"));
    const subscribe = (stream) => withWs(gateway, "", (client) => client.ask({ "@type": "SubscriptionRequest", stream, where: "/total>=5" }));
    assert.match((await subscribe("kept")).detail, /supports only `=`/);
    assert.equal((await subscribe("future"))["@type"], "Subscribed");
  });
});

test("the check of `where` does not reveal the fields of another user's events", async (t) => {
  const key = operatorFile("a shared secret of more than 32 bytes", t);
  const gateway = await startGateway(t, { args: ["--jwt-keys", key] });
  const headers = bearer((await command(["token", "sign", "--key-file", key, "--publish", "user.*", "--subscribe", "user.ann"])).trim());
  await call(gateway, "POST", at("user.ann", "/events"), { headers, body: '{"own":1}' });
  await call(gateway, "POST", at("user.bob", "/events"), { headers, body: '{"secret":1}' });
  const status = async (field) => (await call(gateway, "GET", `/events?prefix=user.&where=/${field}!=1`, { headers })).status;

  assert.deepEqual([await status("own"), await status("secret")], [400, 200]);
});
