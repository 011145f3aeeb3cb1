// engines: sqlite
// builds: broad release
//
// Keys that expire, and streams that are closed as abandoned.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { createStreamStore } from "../../web/client/dist/store.js";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call } from "../support/http.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";
import { Clock } from "./support/clock.mjs";

describe("presence", () => {
  const gateway = sharedGateway();
  const hasRows = (stream, expected) =>
    until(async () => {
      const { events } = (await call(gateway, "GET", at(stream, "/events?from=latest"))).json;
      const rows = events.filter(({ deleted }) => !deleted).map(({ key, payload }) => `${key}=${payload}`);
      return rows.sort().join(" ") === expected;
    }, `the rows "${expected}"`);

  for (const transport of transports) {
    it(`onExpiry replaces the tombstone (${transport})`, async (t) => {
      await connect(t, gateway, { transport }).publish(`jobs-${transport}`, "running", { key: "a", ttl: 1, onExpiry: "lost & gone" });
      await hasRows(`jobs-${transport}`, "a=lost & gone");
    });

    it(`a reconnect restores the last accepted payload of each key that is still held (${transport})`, async (t) => {
      const stream = `room-${transport}`;
      await call(gateway, "PUT", at(stream, "/schema"), { headers: { "Content-Type": "application/json" }, body: '{"type":"integer"}' });
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const hold = (key, payload) => client.publish(stream, payload, { key, untilDisconnect: true });
      await record(client, stream).isIn("live");
      for (const key of "abcde") await hold(key, 1);
      await client.deleteKey(stream, "a");
      await client.publish(stream, 2, { key: "b" });
      await hold("c", 2);

      let pending;
      await away(async () => {
        const other = connect(t, gateway);
        for (const key of "bcde") await other.deleteKey(stream, key);
        pending = Promise.all([hold("d", 2), assert.rejects(hold("e", "text"), { code: "schema-violation" })]);
      });

      await pending;
      await hasRows(stream, "c=2 d=2 e=1");
    });
  }

  it("a key keeps an otherwise idle client connected, and is deleted when the client closes", async (t) => {
    const clock = new Clock(t);
    const client = connect(t, gateway, { transport: "websocket" });
    await client.publish("idle", 1, { key: "a", untilDisconnect: true });
    clock.advance(10_000);
    assert.equal(client.status.state, "open");
    await hasRows("idle", "a=1");
    client.close();
    await hasRows("idle", "");
  });

  it("over SSE, the client renews a ttl until the gateway rejects the key", async (t) => {
    const clock = new Clock(t);
    const logged = t.mock.method(console, "error", () => {}).mock;
    const request = t.mock.fn(fetch);
    const client = connect(t, gateway, { transport: "sse", fetch: request });
    await client.publish("renewed", 1, { key: "a", untilDisconnect: true });
    clock.advance(10_000);
    assert.equal((await client.publish("renewed", 0)).sequence, 3);
    assert.match(request.mock.calls[1].arguments[0], /\?key=a&ttl=30$/);

    await call(gateway, "POST", at("renewed", "/events?close=true"));
    clock.advance(10_000);
    await until(() => logged.callCount() === 1, "the logged error");
    clock.advance(10_000);
    assert.equal(client.status.state, "idle");
  });

  it("a client with a key returns to its WebSocket after a fallback", async (t) => {
    const clock = new Clock(t);
    let suffix = "";
    class Socket extends WebSocket {
      constructor(url) {
        super(url + suffix);
      }
    }
    const { client, proxy } = await connectWithAbsence(t, gateway, { WebSocket: Socket });
    const uses = (transport) => until(() => client.status.state === "open" && client.status.transport === transport, transport);
    await client.publish("returned", 1, { key: "a", untilDisconnect: true });
    suffix = "-missing";
    proxy.cut();
    await uses("sse");

    suffix = "";
    clock.advance(10_000);
    await uses("websocket");
    await hasRows("returned", "a=1");
  });

  it("untilDisconnect needs a key and excludes ttl", async (t) => {
    for (const options of [{}, { key: "a", ttl: 5 }])
      await assert.rejects(connect(t, gateway).publish("invalid", 1, { untilDisconnect: true, ...options }), TypeError);
  });

  // The gateway's clock cannot be advanced, so both shortest periods pass together.
  it("a ttl deletes a key, and closeAfter ends every kind of reader with a reason", async (t) => {
    const clients = transports.map((transport) => connect(t, gateway, { transport }));
    for (const [index, client] of clients.entries()) await client.publish("brief", 1, { key: `${index}`, ttl: 1 });
    await clients[0].publish("silent", 1, { key: "a" });
    await clients[0].setRetention("silent", { closeAfter: 1 });
    await hasRows("brief", "");

    for (const client of clients) {
      for (const start of [{ after: 0 }, { after: 1 }, { after: 1, latestThrough: 0, keyPrefix: "a" }]) {
        const { subscription } = record(client, "silent", start);
        await subscription.closed;
        assert.equal(subscription.endReason, "abandoned");
      }
      for (const view of [createStreamStore("silent", { client }), createStreamCollection("silent", { client })]) {
        t.after(view.subscribe(() => {}));
        await until(() => view.getSnapshot().hasEnded, "the end");
        assert.equal(view.getSnapshot().endReason, "abandoned");
      }
      const end = await new Promise((onEnd) => client.subscribeMatching("sil*", { after: 0, onEvent() {}, onEnd }));
      assert.deepEqual(end, { stream: "silent", head: 1, reason: "abandoned" });
    }
  });
});
