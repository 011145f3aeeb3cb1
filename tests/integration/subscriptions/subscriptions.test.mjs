// engines: sqlite postgres
// builds: broad asan tsan
// tools: strace
//
// GET /subscriptions: who is connected.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { everything, startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, assertAsksForToken, assertWantsMoreRights, bearer, dateIn, jwt, operatorFile } from "../../support/credentials.mjs";
import { sharedGateway, startGateway, underStrace } from "../../support/gateway.mjs";
import { assertProblem, assertRecent, at, call, fill, publish, publishBatch } from "../../support/http.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const list = async (gateway, query = "", headers = {}) => {
  const answer = await call(gateway, "GET", `/subscriptions${query}`, { headers });
  assert.equal(answer.status, 200, answer.text);
  return answer.json;
};
const listOf = async (gateway, stream, headers) => (await list(gateway, `?stream=${encodeURIComponent(stream)}`, headers)).subscriptions;

/** The only subscription of a stream, once `fits` holds for it. */
async function onlyOne(gateway, stream, fits = () => true) {
  let found;
  await until(async () => {
    found = await listOf(gateway, stream);
    return found.length === 1 && fits(found[0]);
  }, `one subscription of ${stream}, as expected`);
  const { id, since, ...rest } = found[0];
  assert.ok(id > 0);
  assertRecent(since);
  return rest;
}

describe("the list of subscriptions", () => {
  const gateway = sharedGateway();

  test("an event stream is there with its place while it lives", async () => {
    await fill(gateway, "by-sse", 3);
    await withSse(gateway, at("by-sse", "/events?after=1&key=k"), {}, async () => {
      await publish(gateway, "by-sse", 4);

      const seen = await onlyOne(gateway, "by-sse", ({ cursor }) => cursor === 4);

      assert.deepEqual(seen, { transport: "sse", stream: "by-sse", cursor: 4, lag: 0, client: "127.0.0.1", key: "k" });
    });
    await until(async () => (await listOf(gateway, "by-sse")).length === 0, "it has left the list");
  });

  test("each subscription of a WebSocket is one, under the name of its consumer", async () => {
    await fill(gateway, "by-ws", 3);
    await call(gateway, "PUT", at("by-ws", "/consumers/billing"), { body: '{"offset":2}' });
    await withWs(gateway, "", async (socket) => {
      await socket.ask({ "@type": "SubscriptionRequest", stream: "by-ws", consumer: "billing" });
      await socket.ask({ "@type": "SubscriptionRequest", stream: "by-ws/other", after: 0 });

      const seen = await onlyOne(gateway, "by-ws", ({ cursor }) => cursor === 3);

      const both = { transport: "websocket", client: "127.0.0.1" };
      assert.deepEqual(seen, { ...both, stream: "by-ws", cursor: 3, lag: 0, consumer: "billing" });
      assert.deepEqual(await onlyOne(gateway, "by-ws/other"), { ...both, stream: "by-ws/other", cursor: 0, lag: 0 });
      await socket.ask({ "@type": "Unsubscribe", stream: "by-ws" });
      await until(async () => (await listOf(gateway, "by-ws")).length === 0, "it has left the list");
    });
  });

  test("a long-poll is there while it waits", async () => {
    await fill(gateway, "by-poll", 3);
    const waiting = call(gateway, "GET", at("by-poll", "/events?after=3&wait=30"));

    const seen = await onlyOne(gateway, "by-poll");

    assert.deepEqual(seen, { transport: "longpoll", stream: "by-poll", cursor: 3, lag: 0, client: "127.0.0.1" });
    await publish(gateway, "by-poll", 4);
    assert.equal((await waiting).json.next, 4);
  });

  test("a reader that does not read shows its lag", async () => {
    const event = { text: "x".repeat(100_000) };
    for (let batch = 0; batch < 10; batch += 1) await publishBatch(gateway, "by-ndjson", Array(20).fill(event));
    const connection = await RawConnection.open(gateway.port);
    connection.socket.pause();
    connection.write(`GET ${at("by-ndjson", "/events")} HTTP/1.1\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n\r\n`);

    const { cursor, lag, ...rest } = await onlyOne(gateway, "by-ndjson", (one) => one.cursor > 0);

    assert.deepEqual(rest, { transport: "ndjson", stream: "by-ndjson", client: "127.0.0.1" });
    assert.ok(lag > 0 && cursor + lag === 200, `${cursor} + ${lag}`);
    connection.destroy();
  });

  test("a long list comes in pages, the oldest first, whichever loop has them", async (t) => {
    const crowded = await startGateway(t, { args: ["--shards", "2"] });
    const readers = [];
    t.after(() => {
      for (const reader of readers) reader.close();
    });
    for (let n = 0; n < 25; n += 1) readers.push(await openSse(crowded, at(n % 5 ? "many" : "few", "/events")));

    const seen = [];
    let page = await list(crowded, "?limit=10");
    for (; page.next; page = await list(crowded, `?limit=10&after=${page.next}`)) seen.push(...page.subscriptions);
    seen.push(...page.subscriptions);

    assert.deepEqual(
      seen.map(({ stream }) => stream),
      Array.from({ length: 25 }, (_, n) => (n % 5 ? "many" : "few")),
    );
    assert.match(page.gateway, new RegExp(`.:${crowded.port}$`));
    assert.equal((await list(crowded, "?stream=few&stream=none")).subscriptions.length, 5);
    assert.equal((await list(crowded, "?stream=few&limit=5")).next, undefined);
  });

  test("a reader that has its answer is older than the next one, though its loop is held up behind the send", async (t) => {
    const slowSends = ["-e", "trace=sendmsg", "-e", "inject=sendmsg:delay_exit=30ms"];
    const held = await startGateway(t, { args: ["--shards", "2"], ...underStrace(slowSends) });
    // The kernel chooses each one's loop: of twenty pairs, some are on two.
    const names = Array.from({ length: 20 }, (_, n) => [`pair-${n}`, `pair-${n}.*`]);
    for (const [stream, pattern] of names) {
      const first = await openSse(held, at(stream, "/events"));
      t.after(() => first.close());
      const second = await openSse(held, `/events?match=${pattern}`);
      t.after(() => second.close());
    }

    const { subscriptions } = await list(held);

    assert.deepEqual(
      subscriptions.map(({ stream }) => stream),
      names.flat(),
    );
  });

  test("what it cannot read is named", async () => {
    for (const query of ["?limit=0", "?after=x", "?key=k"]) {
      assertProblem(await call(gateway, "GET", `/subscriptions${query}`), 400, "invalid-parameter", query);
    }
  });

  test("only an admin sees it, and of the streams that the token covers", async (t) => {
    const key = "a secret of thirty-two characters";
    const keys = operatorFile(JSON.stringify({ keys: [{ kty: "oct", alg: "HS256", k: Buffer.from(key).toString("base64url") }] }), t);
    const some = { publish: ["orders"], subscribe: ["*"], admin: true };
    const reader = { subscribe: ["*"] };
    const closed = await startClosedGateway(t, { some, reader }, ["--jwt-keys", keys]);
    const token = jwt("HS256", key, { sub: "ada@example.com", exp: dateIn(600), streamld: everything });
    const ada = await openSse(closed, at("orders", "/events"), { headers: bearer(token) });
    const other = await openSse(closed, at("private", "/events"), { headers: as("reader") });
    t.after(() => {
      ada.close();
      other.close();
    });

    assertAsksForToken(await call({ port: closed.port }, "GET", "/subscriptions"));
    assertWantsMoreRights(await call(closed, "GET", "/subscriptions", { headers: as("reader") }));
    assertWantsMoreRights(await call(closed, "GET", "/subscriptions?stream=private", { headers: as("some") }));
    const { subscriptions } = await list(closed, "", as("some"));
    assert.deepEqual(
      subscriptions.map(({ stream, subject }) => [stream, subject]),
      [["orders", "ada@example.com"]],
    );
    assert.equal((await list(closed, "", bearer(token))).subscriptions.length, 2);
    for (const [search, found] of Object.entries({ "": 1, "ADA@": 1, "%20ord%20%20ada": 1, "ada%20news": 0, private: 0 }))
      assert.equal((await list(closed, `?search=${search}`, as("some"))).subscriptions.length, found, search);
    assertProblem(await call(closed, "GET", `/subscriptions?search=${"a".repeat(1025)}`), 400, "invalid-parameter");
  });
});
