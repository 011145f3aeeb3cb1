// engines: sqlite
// builds: broad asan
// load: light
//
// What the contract promises in seconds of silence. One test waits for the real timers, and the others advance the gateway's clock.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publishBatch, subscriptionCount } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { opcodes, RawConnection, RawWebSocket } from "../../support/raw.mjs";
import { RawEventStream, withSse } from "../../support/sse.mjs";
import { untilStalled } from "../../support/stalled_sockets.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { until } from "../../support/wait.mjs";

const start = (t) => startWithClock(t, { args: ["--shards", "1"] });
const backlog = Array.from({ length: 3000 }, (_, n) => ({ n, pad: "z".repeat(4000) }));

async function connect(t, gateway, bytes) {
  const connection = await RawConnection.open(gateway.port);
  t.after(() => connection.destroy());
  connection.write(bytes);
  await gateway.advance(0); // The gateway has now read the bytes.
  return connection;
}

/** The gateway checks its connections several times per second, so the clock must not jump over those checks. */
async function advanceInSteps(gateway, seconds, step = 1) {
  for (let passed = 0; passed < seconds; passed += step) await gateway.advance(step);
}

describe("deadlines", { concurrency: true }, () => {
  test("with the real clock, an event stream says something after 15 s", async (t) => {
    const gateway = await startGateway(t);
    const begun = Date.now();
    await withSse(gateway, at("silent", "/events"), {}, async (stream) => {
      await stream.named("position");
      await until(() => stream.comments >= 1, "a comment");
      assert.ok(Date.now() - begun > 7000, `${Date.now() - begun} ms`);
    });
  });

  test("an event stream says something at least every 15 s", async (t) => {
    const gateway = await start(t);
    await withSse(gateway, at("silent", "/events"), {}, async (stream) => {
      await stream.named("position");
      for (const count of [1, 2]) {
        await gateway.advance(17);
        await until(() => stream.comments >= count, `comment ${count}`);
      }
    });
  });

  test("a WebSocket is pinged every 20 s and lives as long as it answers", async (t) => {
    const gateway = await start(t);
    await fill(gateway, "pinged", 1);
    const socket = await RawWebSocket.open(gateway, "/replication?stream=pinged&after=0");
    t.after(() => socket.destroy());
    await socket.message();
    // Each ping is due between 6 s before and 4 s after its time. A client that does not answer is closed in place of the third.
    for (let ping = 1; ping <= 3; ping += 1) {
      await advanceInSteps(gateway, ping === 1 ? 14 : 10);
      assert.equal(socket.frames.peek().filter(({ opcode }) => opcode === opcodes.ping).length, 0, `ping ${ping} is early`);
      await advanceInSteps(gateway, 10);
      await socket.control(opcodes.ping);
      await gateway.advance(0);
    }
    assert.equal(await subscriptionCount(gateway, "pinged"), 1);
  });

  test("a WebSocket that answers no ping is dead after two", async (t) => {
    const gateway = await start(t);
    await fill(gateway, "dead", 1);
    const socket = await RawWebSocket.open(gateway, "/replication?stream=dead&after=0", { answersPings: false });
    await socket.message();

    await advanceInSteps(gateway, 36);
    assert.equal(await subscriptionCount(gateway, "dead"), 1);
    await advanceInSteps(gateway, 30);

    await until(() => socket.frames.isEnded, "the end of the connection");
    await until(async () => (await subscriptionCount(gateway, "dead")) === 0, "its subscription is gone");
  });

  test("a request head that never ends gets status 408, even if bytes keep arriving", async (t) => {
    const gateway = await start(t);
    const slow = await connect(t, gateway, "GET /streams HTTP/1.1\r\nHost: localhost\r\nX-Slow: ");
    await gateway.advance(10);
    slow.write("x");
    await gateway.advance(0);

    await gateway.advance(7);

    assert.equal((await slow.readAnswer()).status, 408);
    await slow.ended();
  });

  test("a body that stops coming gets status 408, and nothing is stored", async (t) => {
    const gateway = await start(t);
    const half = await connect(t, gateway, `POST ${at("half", "/events")} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{"a":`);

    await gateway.advance(62);

    assert.equal((await half.readAnswer()).status, 408);
    await half.ended();
    assert.equal((await call(gateway, "GET", at("half"))).status, 404);
  });

  test("an event stream whose client reads nothing for a minute is let go", async (t) => {
    const gateway = await start(t);
    await publishBatch(gateway, "stuck", backlog);
    const stuck = await RawEventStream.open(gateway, at("stuck", "/events?after=0"));
    t.after(() => stuck.close());
    stuck.pause();
    await untilStalled(gateway, 1);

    await advanceInSteps(gateway, 55, 5);
    assert.equal(await subscriptionCount(gateway, "stuck"), 1);
    await advanceInSteps(gateway, 30, 5);

    await until(async () => (await subscriptionCount(gateway, "stuck")) === 0, "it is let go");
  });

  test("a client that asked for the reason and reads again in time learns that it was too slow", async (t) => {
    const gateway = await start(t);
    await publishBatch(gateway, "slow", backlog);
    const readers = [];
    for (const target of [at("slow", "/events?after=0"), "/events?match=slow&after=0"]) {
      const reader = await RawEventStream.open(gateway, `${target}&disconnect=event`);
      t.after(() => reader.close());
      reader.pause();
      readers.push(reader);
    }
    await untilStalled(gateway, 2);

    await until(() => gateway.advance(1).then(async () => (await metric(gateway, "streamld_readers")) === 0), "both are ended", 120);

    for (const reader of readers) {
      reader.resume();
      assert.equal((await reader.named("disconnect")).body.reason, "too-slow");
    }
  });

  test("an idle connection outlives a proxy's minute", async (t) => {
    const gateway = await start(t);
    const request = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";
    const idle = await connect(t, gateway, request);
    assert.equal((await idle.readAnswer()).status, 200);

    await gateway.advance(65);

    idle.write(request);
    assert.equal((await idle.readAnswer()).status, 200);
  });
});
