// engines: sqlite
// builds: broad release
//
// A connection that is dead without a word: no reset, no end, nothing.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

describe("a silent connection", () => {
  const gateway = sharedGateway();

  for (const transport of transports) {
    it(`over ${transport} is given up after a while, and nothing is missed`, async (t) => {
      await fill(gateway, transport, 3);
      const proxy = await CutProxy.open(t, gateway);
      const clock = new Clock(t);
      const client = connect(t, proxy, { transport });
      const reasons = [];
      client.onStatus(({ reason }) => reasons.push(reason));
      const reader = record(client, transport, { after: 0 });
      await reader.isIn("live");

      proxy.goSilent();
      await publish(gateway, transport, { n: 4 });
      proxy.speakAgain();
      clock.advance(30_000);
      assert.equal(client.status.state, "open", "it may still come");
      clock.advance(15_000);
      await reader.reached(4, 60); // Node may try an old connection of its pool first, which is as silent.

      assertDense(reader.numbers, 1, 4);
      assert.ok(reasons.includes("the gateway stopped responding"), `${reasons}`);
    });
  }

  it("is given up also where the clock was set back", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    const clock = new Clock(t);
    const client = connect(t, proxy);
    const reader = record(client, "set-back");
    await reader.isIn("live");

    proxy.goSilent();
    clock.setBack(3_600_000);
    clock.advance(45_000);

    assert.notEqual(client.status.state, "open");
  });

  it("with nothing to tell is kept, since the gateway answers when it is asked", async (t) => {
    let received = 0;
    class Counted extends WebSocket {
      constructor(url) {
        super(url);
        this.on("message", () => (received += 1));
      }
    }
    const clock = new Clock(t);
    const client = connect(t, gateway, { transport: "websocket", WebSocket: Counted });
    const reader = record(client, "quiet");
    await reader.isIn("live");

    for (let minute = 0; minute < 5; minute += 1) {
      const before = received;
      clock.advance(30_000);
      await until(() => received > before, "a sign of life");
    }

    assert.deepEqual(reader.states, ["catching-up", "live"]);
    assert.equal(client.status.state, "open");
  });

  for (const transport of transports) {
    it(`over ${transport} is kept if the client's own timers are late`, async (t) => {
      const clock = new Clock(t);
      const client = connect(t, gateway, { transport, token: async () => "unused" });
      const reasons = [];
      client.onStatus(({ reason }) => reason && reasons.push(reason));
      const reader = record(client, `late-${transport}`);
      clock.pause(60_000);
      await reader.isIn("live");

      for (let round = 0; round < 3; round += 1) {
        clock.pause(60_000);
        clock.pause(60_000);
        await reader.reached(await publish(gateway, `late-${transport}`, round));
      }

      assert.deepEqual([reasons, reader.states], [[], ["catching-up", "live"]]);
    });
  }

  it("that never opens is given up, too", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    proxy.goSilent();
    const clock = new Clock(t);
    const client = connect(t, proxy);
    const tried = [];
    client.onStatus(({ state, transport }) => state === "connecting" && tried.push(transport));
    const reader = record(client, "hanging");
    await until(() => proxy.accepted >= 1, "the handshake");

    proxy.speakAgain();
    clock.advance(11_000);
    await reader.isIn("live");

    assert.deepEqual(tried.slice(0, 2), ["websocket", "sse"], "as where a proxy swallows the handshake");
  });
});
