// engines: sqlite
// builds: broad release
//
// What a client is told to do by the very functions that it calls, and that closing it ends everything.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { fill } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

/** Counts what is opened. */
function countedSockets() {
  return class Counted extends WebSocket {
    static opened = 0;

    constructor(url) {
      super(url);
      Counted.opened += 1;
    }
  };
}

describe("a client", () => {
  const gateway = sharedGateway();
  const nobody = { base: "http://127.0.0.1:1" };

  for (const state of ["connecting", "waiting"]) {
    it(`that is closed when it says "${state}" stays closed`, async (t) => {
      const clock = new Clock(t);
      const Socket = countedSockets();
      const client = connect(t, nobody, { WebSocket: Socket, transport: "websocket" });
      client.onStatus((status) => status.state === state && client.close());
      const { closed } = client.subscribe("s");

      await within(closed, "the subscription's end");
      const { opened } = Socket;
      clock.advance(60_000);

      assert.equal(client.status.state, "closed");
      assert.equal(Socket.opened, opened);
    });
  }

  it("that is closed when a subscription loses its connection stays closed", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    const client = connect(t, proxy);
    const subscription = client.subscribe("lost", { onState: (state) => state === "connecting" && client.close() });
    await until(() => subscription.state === "live", "a live subscription");

    proxy.cut();
    await within(subscription.closed, "the subscription's end");

    assert.equal(client.status.state, "closed");
  });

  it("that is closed ends a subscription whose gap nobody has decided on", async (t) => {
    await fill(gateway, "undecided", 3, 2);
    const client = connect(t, gateway);
    const reader = record(client, "undecided", { after: 0, gap: () => new Promise(() => {}) });
    await reader.isIn("recovering");

    client.close();

    await within(reader.subscription.closed, "its end");
    assert.equal(reader.subscription.state, "closed");
  });

  it("that is closed does not repeat a rejected request with the next user's token", async (t) => {
    const tokens = ["alice", "bob"];
    const fetch = async () => {
      client.close();
      return new Response('{"type":"/problems/unauthorized"}', { status: 401, headers: { "Content-Type": "application/problem+json" } });
    };
    const client = connect(t, gateway, { fetch, token: () => tokens.shift() });

    await assert.rejects(client.read("s"), { code: "unauthorized" });

    assert.deepEqual(tokens, ["bob"]);
  });

  it("lets its connection go when the last subscription has ended at a gap", async (t) => {
    await fill(gateway, "stopped", 3, 2);
    const client = connect(t, gateway);
    await assert.rejects(within(client.subscribe("stopped", { after: 0, gap: "stop" }).closed, "its end"), { code: "gap" });

    await until(() => client.status.state === "idle", "an idle client");
  });
});
