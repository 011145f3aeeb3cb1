// engines: sqlite postgres
// builds: quick asan
//
// Durable Streams on the gateway's own streams: what the protocol's conformance suite cannot know.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DurableStream, IdempotentProducer } from "@durable-streams/client";
import { ask, durableArgs, json, make, offsetOf, producer } from "../../support/durable.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo, subscriptionCount } from "../../support/http.mjs";
import { openSse } from "../../support/sse.mjs";
import { Inbox, until, within } from "../../support/wait.mjs";

const upTo = (count) => Array.from({ length: count }, (_, i) => i);

describe("Durable Streams", () => {
  const gateway = sharedGateway({ args: [...durableArgs, "--retention", "kept.*?count=500"] });
  const create = (name, contentType) => DurableStream.create({ url: `${gateway.base}/ds/${name}`, contentType });
  const readersOf = (name, count) => until(async () => (await subscriptionCount(gateway, name)) === count, "the readers");
  const payloadsOf = async (name) => (await call(gateway, "GET", at(name, "/events?limit=1000"))).json.events.map((event) => event.payload);
  const ruleOf = async (name) => (await call(gateway, "GET", at(name, "/retention"))).json;
  const setRule = async (name, rule) =>
    assert.equal((await call(gateway, "PUT", at(name, "/retention"), { headers: json, body: JSON.stringify(rule) })).status, 200);

  for (const live of ["sse", "long-poll"]) {
    test(`the official client follows by ${live} what both languages write, to the end`, async (t) => {
      const name = `rooms/ü/${live}`;
      const stream = await create(name, "application/json");
      await stream.append('{"n":1}');
      const reader = await stream.stream({ live });
      t.after(() => reader.cancel());
      const seen = new Inbox();
      reader.subscribeJson(({ items }) => {
        for (const item of items) seen.push(item);
      });
      assert.deepEqual(await seen.next(), { n: 1 });
      await readersOf(name, 1);

      await publish(gateway, name, '{\n"n":2}');
      assert.deepEqual(await seen.next(), { n: 2 });
      await readersOf(name, 1);
      await stream.close({ body: '{"n":3}' });

      assert.deepEqual(await seen.next(), { n: 3 });
      await within(reader.closed, "the reader's end");
      assert.deepEqual(await payloadsOf(name), [{ n: 1 }, { n: 2 }, { n: 3 }]);
      assert.equal((await streamInfo(gateway, name)).closed, true);
    });
  }

  test("official producers that write side by side have each message stored once, in their order", async () => {
    const stream = await create("producers", "application/json");

    await Promise.all(
      upTo(6).map(async (who) => {
        const writer = new IdempotentProducer(stream, `writer-${who}`, { maxBatchBytes: 1 });
        for (const n of upTo(15)) writer.append(JSON.stringify({ who, n }));
        await writer.flush();
      }),
    );

    const stored = await payloadsOf("producers");
    for (const who of upTo(6))
      assert.deepEqual(
        stored.filter((one) => one.who === who).map((one) => one.n),
        upTo(15),
      );
  });

  test("appends among refused ones and native publishes each learn their own offset", async () => {
    await make(gateway, "crowd", '"first"', json);

    const answers = await Promise.all(
      upTo(40).map((n) =>
        Promise.all([ask(gateway, "POST", "crowd", `${n}`, json), ask(gateway, "POST", "crowd", "text"), publish(gateway, "crowd", {})]),
      ),
    );

    const stored = await payloadsOf("crowd");
    assert.equal(stored.length, 81);
    assert.deepEqual(
      answers.map(([appended]) => stored[Number.parseInt(offsetOf(appended), 10) - 1]),
      upTo(40),
    );
    for (const [, refused] of answers) assert.equal(refused.status, 409);
  });

  test("a native stream has the type of its oldest event, and JSON stays JSON whatever follows", async () => {
    const headers = { "content-type": "text/csv" };
    await publish(gateway, "table", "a,b\n", { headers });
    await ask(gateway, "POST", "table", "1,2", headers);
    await publish(gateway, "mixed", [1]);
    await publish(gateway, "mixed", "a,b", { headers });

    const table = await ask(gateway, "GET", "table");
    assert.deepEqual([table.headers["content-type"], table.text], ["text/csv", "a,b\n1,2"]);
    assert.deepEqual((await ask(gateway, "GET", "mixed")).json, [[1], { "@type": "xsd:base64Binary", "@value": "YSxi" }]);
  });

  test("a long stream comes in parts, of which only the last tells the end", async () => {
    const piece = "x".repeat(600_000);
    await make(gateway, "long", piece);
    await ask(gateway, "POST", "long", piece);
    await ask(gateway, "POST", "long", "end", { "stream-closed": "true" });

    const first = await ask(gateway, "GET", "long");
    const last = await ask(gateway, "GET", `long?offset=${offsetOf(first)}`);

    const facts = ({ bytes, headers }) => [bytes.length, headers["stream-up-to-date"], headers["stream-closed"]];
    assert.deepEqual(facts(first), [1_200_000, undefined, undefined]);
    assert.deepEqual(facts(last), [3, "true", "true"]);
  });

  test("a close reaches who waits, and who has the content already", async () => {
    await make(gateway, "ending", "a");
    const { etag } = (await ask(gateway, "GET", "ending")).headers;
    const poll = ask(gateway, "GET", "ending?offset=now&live=long-poll");
    await readersOf("ending", 1);

    await call(gateway, "POST", at("ending", "/events?close=true"));

    assert.deepEqual([(await poll).status, (await poll).headers["stream-closed"]], [204, "true"]);
    assert.equal((await ask(gateway, "GET", "ending", undefined, { "if-none-match": etag })).status, 200);
  });

  test("an event stream keeps leading spaces, and a character that two appends share", async () => {
    const bytes = Buffer.from(" 5\n €");
    await make(gateway, "words", bytes.subarray(0, -1));
    const reader = await openSse(gateway, "/ds/words?offset=-1&live=sse");
    await reader.named("control");

    await ask(gateway, "POST", "words", bytes.subarray(-1), { "stream-closed": "true" });

    assert.equal(await within(reader.ended, "the end"), "end");
    const texts = reader.inbox.peek().filter((one) => one.event === "data");
    assert.equal(texts.map((one) => one.data).join(""), " 5\n €");
  });

  test("an offset before a trimmed part, or of an earlier life, is gone for every kind of read", async () => {
    const assertGone = async (offset) => {
      for (const live of ["", "&live=long-poll", "&live=sse"])
        assertProblem(await ask(gateway, "GET", `lost?offset=${offset}${live}`), 410, "event-gone");
    };
    const early = await make(gateway, "lost", "1", json);
    const late = offsetOf(await ask(gateway, "POST", "lost", "[2,3]", json));

    await call(gateway, "DELETE", at("lost", "/events?through=2"));
    await assertGone(early);
    assert.deepEqual((await ask(gateway, "GET", "lost?offset=-1")).json, [3]);

    await ask(gateway, "DELETE", "lost");
    await make(gateway, "lost", "4", json);
    await assertGone(late);
  });

  test("a deletion ends those who wait", async () => {
    await make(gateway, "doomed", "a");
    const poll = ask(gateway, "GET", "doomed?offset=now&live=long-poll");
    const reader = await openSse(gateway, "/ds/doomed?offset=now&live=sse");
    await readersOf("doomed", 2);

    await ask(gateway, "DELETE", "doomed");

    assertProblem(await poll, 404, "unknown-stream");
    assert.equal(await within(reader.ended, "the end"), "end");
    assert.doesNotMatch(reader.text, /streamClosed/);
  });

  test("appends under way do not bring a deleted stream back", async () => {
    for (const round of upTo(10)) {
      await make(gateway, "raced", round % 2 ? "a" : "");

      await Promise.all(upTo(9).map((n) => (n === 4 ? ask(gateway, "DELETE", "raced") : ask(gateway, "POST", "raced", "b"))));

      assert.equal((await call(gateway, "GET", at("raced"))).status, 404);
    }
  });

  test("reads and appends renew a TTL, HEAD does not", async () => {
    await make(gateway, "sliding", "a", { "stream-ttl": "86400" });
    for (const [method, body, renews] of [
      ["HEAD", undefined, false],
      ["GET", undefined, true],
      ["POST", "b", true],
    ]) {
      const before = Date.now();
      await setRule("sliding", { count: 7, expireAt: before + 3_600_000 });

      await ask(gateway, method, "sliding", body);

      const { count, expireAt } = await ruleOf("sliding");
      assert.deepEqual([count, expireAt >= before + 86_400_000], [7, renews], method);
    }
  });

  test("a TTL does not free a stream from the limits of its prefix", async () => {
    await make(gateway, "kept.a", "a", { "stream-ttl": "86400" });

    assert.equal((await ruleOf("kept.a")).count, 500);
  });

  test("an expired stream is gone at once, and its producers with it", async () => {
    await make(gateway, "over", "", { "stream-expires-at": "2999-01-01T01:00:00.05+01:00" });
    assert.equal((await ask(gateway, "HEAD", "over")).headers["stream-expires-at"], "2999-01-01T00:00:00.050Z");
    await ask(gateway, "POST", "over", "old", producer("p", 0, 0));

    await setRule("over", { expireAt: Date.now() - 1 });

    assertProblem(await ask(gateway, "GET", "over"), 404, "unknown-stream");
    await make(gateway, "over");
    await ask(gateway, "POST", "over", "new", producer("p", 0, 0));
    assert.equal((await ask(gateway, "GET", "over")).text, "new");
  });

  test("a stream expires also if nobody asks for it here again", async () => {
    await make(gateway, "forgotten", "", { "stream-ttl": "0" });

    await until(async () => (await call(gateway, "GET", at("forgotten"))).status === 404, "its deletion");
  });

  test("forks and subscriptions are refused, and make no stream", async () => {
    for (const [name, headers] of [
      ["fork", { "stream-forked-from": "/ds/crowd" }],
      ["__ds/subscriptions/a", {}],
    ]) {
      assert.equal((await ask(gateway, "PUT", name, "", headers)).status, 501);
      assert.equal((await ask(gateway, "HEAD", name)).status, 404);
    }
  });
});

test("a body of the wrong type does not close a Durable Stream, even if it has no messages", async (t) => {
  const gateway = await startGateway(t, { args: durableArgs });
  await make(gateway, "text");
  assert.equal((await ask(gateway, "POST", "text", "[]", { ...json, "stream-closed": "true" })).status, 409);
  assert.equal((await ask(gateway, "POST", "text", "a", { "content-type": "undefined", "stream-closed": "true" })).status, 400);
  assert.equal((await streamInfo(gateway, "text")).closed, undefined);
});
