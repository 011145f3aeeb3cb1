// engines: sqlite postgres
// builds: quick asan tsan
//
// Subscriptions and reads over all streams whose names fit a pattern.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, tokenOf } from "../../support/credentials.mjs";
import { Description } from "../../support/description.mjs";
import { unhurriedDrain } from "../../support/drain.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, at, call, fill, publish, publishBatch } from "../../support/http.mjs";
import { brief, patternReaders } from "../../support/pattern_readers.mjs";
import { generator } from "../../support/random.mjs";
import { keepCopy, letLook } from "../../support/restore.mjs";
import { publishBySql } from "../../support/sql_publisher.mjs";
import { withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const close = (gateway, stream) => call(gateway, "POST", at(stream, "/events?close=true"));

async function assertEachWay(gateway, match, after, wanted) {
  for (const [way, read] of Object.entries(patternReaders)) {
    const { items, position } = await read(gateway, match, after);
    assert.deepEqual(items.map(brief), wanted, way);
    assert.deepEqual((await read(gateway, match, position)).items, [], `${way}, behind its end`);
  }
}

describe("patterns", () => {
  const gateway = sharedGateway();
  const get = (query) => call(gateway, "GET", `/events?${query}`);

  test("events come in the order of their commits, and only of names that fit", async () => {
    for (const stream of ["o.b.eu", "o.a.eu", "o.a.us", "o.b.eu", "p.a.eu", "o.*.eu"]) await publish(gateway, stream, 1, { query: `?key=${stream}` });
    await publishBySql(gateway, "o.a.eu", "2");

    await assertEachWay(gateway, "o.*.eu", 0, ["o.b.eu:1", "o.a.eu:1", "o.b.eu:2", "o.*.eu:1", "o.a.eu:2"]);
    assert.deepEqual((await get("prefix=o.*")).json.events.map(brief), ["o.*.eu:1"]);
    assert.deepEqual((await get("prefix=&key=o.a.us")).json.events.map(brief), ["o.a.us:1"]);
    await withWs(gateway, "?stream=o.*.eu&after=0", async (socket) => assert.equal(brief(await socket.next()), "o.*.eu:1"));
    const { stdout } = await runToEnd(["tail", "--match", "o.*", "--after", "0", "--limit", "2", "--url", gateway.base]);
    assert.deepEqual(stdout.match(/^\S+ +\d+/gm), ["o.b.eu  1", "o.a.eu  1"]);
  });

  test("a subscription begins now, and has new streams from their first event", async () => {
    await publish(gateway, "live.old", 1);
    const poll = get("match=live.*&wait=60");
    await until(async () => (await call(gateway, "GET", "/subscriptions?stream=live.x")).json.subscriptions.length === 1, "the long-poll");

    await withSse(gateway, "/events?match=live.*", {}, (events) =>
      withWs(gateway, "?match=live.*", async (socket) => {
        await publishBySql(gateway, "live.new", "1");
        await publish(gateway, "live.old", 2);

        assert.deepEqual(
          (await events.messages(2)).map(({ frame }) => brief(frame)),
          ["live.new:1", "live.old:2"],
        );
        assert.deepEqual([await socket.next(), await socket.next()].map(brief), ["live.new:1", "live.old:2"]);
        await close(gateway, "live.new");
        assert.equal(brief((await events.named("end")).body), "live.new:end");
        await call(gateway, "DELETE", at("live.old"));
        assert.equal(brief((await events.named("gap")).body), "live.old:deleted");
      }),
    );
    assert.equal(brief((await poll).json.events[0]), "live.new:1");
  });

  test("a reader goes on at each position, also inside a batch", async () => {
    await fill(gateway, "step.a", 3);
    await fill(gateway, "step.b", 2);
    await close(gateway, "step.a");
    const { items } = await patternReaders["a WebSocket"](gateway, "step.*", 0);
    assert.equal(items.length, 6);

    for (const [i, { position }] of items.entries())
      assert.deepEqual((await patternReaders["an event stream"](gateway, "step.*", position)).items.map(brief), items.slice(i + 1).map(brief));
  });

  test("batches and payloads that are larger than a page arrive whole", async () => {
    await fill(gateway, "big.a", 1300);
    await publishBatch(gateway, "big.b", Array(4).fill({ text: "x".repeat(100_000) }));
    for (let i = 0; i < 3; i += 1) await publish(gateway, "big.c", { text: "x".repeat(100_000) });

    const all = Object.entries({ a: 1300, b: 4, c: 3 }).flatMap(([name, length]) => Array.from({ length }, (_, i) => `big.${name}:${i + 1}`));
    await assertEachWay(gateway, "big.*", 0, all);
  });

  test("who was away is told what was trimmed, deleted and closed, and goes on", async () => {
    for (const name of ["seen", "cut", "gone", "again", "done"]) await fill(gateway, `away.${name}`, 2);
    const { position } = await patternReaders.pages(gateway, "away.*", 0);

    await call(gateway, "DELETE", at("away.seen", "/events?through=2"));
    for (const name of ["gone", "again"]) {
      await publish(gateway, `away.${name}`, 3);
      await call(gateway, "DELETE", at(`away.${name}`));
    }
    await publish(gateway, "away.cut", 3);
    await fill(gateway, "away.cut", 2, 4);
    await publish(gateway, "away.again", 4);
    await publish(gateway, "away.done", 3, { query: "?close=true" });

    const wanted = ["gone:deleted", "again:deleted", "cut:trimmed", "cut:5", "again:4", "done:3", "done:end"];
    await assertEachWay(
      gateway,
      "away.*",
      position,
      wanted.map((one) => `away.${one}`),
    );
    await assertEachWay(gateway, "away.*g*", 0, ["away.again:4"]);
    const messages = new Description((await call(gateway, "GET", "/asyncapi.json")).json);
    for (const item of (await patternReaders["a WebSocket"](gateway, "away.*", position)).items)
      messages.assertFits(["components", "messages", item["@type"], "payload"], item, "a message");
    new Description((await call(gateway, "GET", "/openapi.json")).json).assertDescribes("GET", "/events", await get("prefix=away."));
  });

  test("a pattern and a stream of the same name are two subscriptions", async () => {
    await withWs(gateway, "?stream=both", async (socket) => {
      await socket.ask({ match: "both" });
      await socket.ask({ match: "both" });
      await publish(gateway, "both", 1);
      assert.deepEqual((await socket.frames("both", 2)).map((frame) => frame.match).sort(), ["both", undefined]);

      assert.equal((await socket.ask({ "@type": "Unsubscribe", match: "both" })).match, "both");

      const listed = async () => (await call(gateway, "GET", "/subscriptions?stream=both")).json.subscriptions;
      await until(async () => (await listed()).length === 1, "the end of one");
      assert.equal((await listed())[0].match, undefined);
    });
  });

  test("what is for single streams, and what is no position, is refused", async () => {
    for (const more of ["stream=a", "prefix=a", "from=snapshot", "latestThrough=1"])
      assertProblem(await get(`match=a*&${more}`), 400, "invalid-parameter", more);
    for (const after of ["5", "", "0123456789abcdef", "0123456789abcdef--1", "0123456789abcdef-0.1", "0123456789abcdef-1x"])
      assertProblem(await get(`prefix=a&after=${after}`), 400, "invalid-cursor", after);
    assertProblem(await get("match="), 400, "invalid-name");
    assertProblem(await get("stream=a&limit=1"), 400, "invalid-parameter");
    assert.equal((await get("prefix=a&after=0123456789abcdef-1")).json.reason, "epoch");
  });

  test("readers that change between two gateways beside writers all get one order, with short positions", async (t) => {
    const both = [gateway, await startGateway(t, { store: gateway.store })];
    const random = generator(4);
    const heads = new Map();
    const write = async (_, writer) => {
      for (let i = 0; i < 40; i += 1) {
        const stream = `many.${random.between(1, 100)}`;
        const { last } = await publishBatch(both[writer % 2], stream, Array(random.between(1, 3)).fill(1));
        heads.set(stream, Math.max(last, heads.get(stream) ?? 0));
      }
    };
    const read = async () => {
      const got = [];
      const isDone = () => got.at(-1)?.["@type"] === "StreamEnded";
      while (!isDone())
        await withWs(both[random.between(0, 1)], `?match=many.*&after=${got.at(-1)?.position ?? 0}`, async (socket) => {
          for (let left = random.between(1, 100); left > 0 && !isDone(); left -= 1) got.push(await socket.next());
        });
      return got;
    };

    const reading = Promise.all(Array.from({ length: 4 }, read));
    await Promise.all(Array.from({ length: 6 }, write));
    await close(gateway, "many.last");
    const [first, ...others] = await reading;

    for (const other of others) assert.deepEqual(other.map(brief), first.map(brief));
    for (const [stream, head] of heads)
      assertDense(
        first.filter((one) => one.event?.streamId === stream).map((one) => one.cursor),
        1,
        head,
        stream,
      );
    assert.ok(first.every((one) => one.position.length < 40));
  });
});

test("a reader that stalls while its feed moves on continues from the store", async (t) => {
  const gateway = await startGateway(t, { args: ["--shards", "1"] });
  const [slow, quick] = [await WsClient.open(gateway, "?match=s*"), await WsClient.open(gateway, "?match=s*")];
  slow.socket.pause();

  for (let i = 0; i < 20; i += 1) await publish(gateway, "s", Buffer.alloc(900_000), { headers: { "content-type": "image/png" } });
  await quick.frames("s", 20);
  slow.socket.resume();

  assertDense(
    (await slow.frames("s", 20)).map((frame) => frame.cursor),
    1,
    20,
  );
});

test("a loss is told although the feed has the stream's later events from before it", async (t) => {
  const gateway = await startGateway(t, { args: ["--shards", "1"] });
  await publish(gateway, "w", 1);
  const { position } = await patternReaders.pages(gateway, "w*", 0);
  await publish(gateway, "w", 2);

  await withWs(gateway, "?match=w*", async (other) => {
    await fill(gateway, "w2", 600);
    await fill(gateway, "w", 2);
    await other.frames("w", 2);
    await call(gateway, "DELETE", at("w", "/events?through=3"));

    for (const [way, read] of Object.entries(patternReaders)) {
      const told = (await read(gateway, "w*", position)).items.map(brief).filter((one) => one.startsWith("w:"));
      assert.deepEqual(told, ["w:trimmed", "w:4"], way);
    }
  });
});

test("streams that the token may not read are left out without a word", async (t) => {
  const gateway = await startClosedGateway(t, { ours: { subscribe: ["t.ours*"] }, theirs: { subscribe: ["t.theirs*"] }, writer: { publish: ["*"] } });
  const { position } = await patternReaders.pages(gateway, "t.*", 0);
  await fill(gateway, "t.theirs", 3, 1);
  await fill(gateway, "t.ours", 1);
  await close(gateway, "t.theirs.closed");
  await fill(gateway, "t.theirs.gone", 1);
  await call(gateway, "DELETE", at("t.theirs.gone"));

  await assertEachWay({ ...gateway, headers: as("ours") }, "t.*", position, ["t.ours:1"]);
  assertProblem(await call(gateway, "GET", "/events?prefix=", { headers: as("writer") }), 403, "forbidden");
  await withWs(gateway, "?match=t.*", async (socket) => {
    for (const role of ["theirs", "ours"]) {
      await socket.ask({ "@type": "Authenticate", token: tokenOf(role) });
      await publish(gateway, role === "ours" ? "t.theirs" : "t.ours", 1);
      await publish(gateway, `t.${role}`, 1);
      assert.equal((await socket.typed("ReplicationFrame")).event.streamId, `t.${role}`);
    }
  });
  await withSse(gateway, "/events?match=t.*", { headers: as("ours") }, async (events) => {
    gateway.revoke("ours");
    assert.equal(await within(events.ended, "the end"), "cut");
  });
});

test("a position outlasts a restart, but no restore", async (t) => {
  const gateway = await startGateway(t, { args: unhurriedDrain });
  await fill(gateway, "r.a", 1);
  const putBack = await keepCopy(gateway);
  const position = await withSse(gateway, "/events?match=r.*", {}, async (events) => {
    const { id } = await events.named("position");
    await gateway.stop();
    assert.equal(await events.ended, "cut");
    return id;
  });
  await gateway.start();
  await publish(gateway, "r.a", 2);

  await withWs(gateway, `?match=r.*&after=${position}`, async (socket) => {
    assert.equal(brief(await socket.next()), "r.a:2");
    await letLook(gateway);
    await putBack();
    const { stream, match, "@type": type } = await socket.next();
    assert.deepEqual([type, match, stream], ["GapSignal", "r.*", undefined]);
  });
  await until(async () => (await call(gateway, "GET", `/events?prefix=r.&after=${position}`)).status === 409, "the new epoch");
});
