// engines: sqlite
// builds: broad release
//
// What no gateway should send, and a client must not pass on: here its WebSocket brings it all the same.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { createClient } from "../../web/client/dist/index.js";
import { connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish } from "../support/http.mjs";

/** A WebSocket that remembers itself, and takes messages from the test. */
function openSockets() {
  const sockets = [];
  class Socket extends WebSocket {
    constructor(url) {
      super(url);
      sockets.push(this);
    }

    bring(message) {
      this.emit("message", Buffer.from(JSON.stringify(message)), false);
    }
  }
  return { Socket, sockets };
}

const frame = (stream, sequence) => ({
  "@type": "ReplicationFrame",
  cursor: sequence,
  event: { "@type": "EventEnvelope", streamId: stream, sequence, isSnapshot: false, createdAt: 0, payload: "false" },
});

describe("the client", () => {
  const gateway = sharedGateway();

  it("drops what comes twice", async (t) => {
    await fill(gateway, "twice", 3);
    const { Socket, sockets } = openSockets();
    const reader = record(connect(t, gateway, { transport: "websocket", WebSocket: Socket }), "twice", { after: 0 });
    await reader.isIn("live");

    for (const sequence of [3, 1, 2]) sockets[0].bring(frame("twice", sequence));
    sockets[0].bring(frame("nobody asked for it", 1));
    await publish(gateway, "twice", { n: 4 });
    await reader.reached(4);

    assertDense(reader.numbers, 1, 4);
    assert.equal(sockets.length, 1);
  });

  it("does not go on over a hole: it asks for the log again", async (t) => {
    await fill(gateway, "hole", 3);
    const { Socket, sockets } = openSockets();
    const client = connect(t, gateway, { transport: "websocket", WebSocket: Socket });
    const reasons = [];
    client.onStatus(({ reason }) => reasons.push(reason));
    const reader = record(client, "hole", { after: 0 });
    await reader.isIn("live");

    sockets[0].bring(frame("hole", 5));
    await publish(gateway, "hole", { n: 4 });
    await reader.reached(4);

    assertDense(reader.numbers, 1, 4);
    assert.equal(sockets.length, 2);
    assert.ok(reasons.includes('an event before 5 is missing from "hole"'), `${reasons}`);
  });

  it("says at once what it was not given", async () => {
    // Server rendering creates these clients, but does not use them.
    for (const client of [createClient(), createClient({ url: "/live", shared: true, transport: "websocket" })]) {
      const lacksUrl = { name: "TypeError", message: /url/ };
      assert.throws(() => client.subscribe("s"), lacksUrl);
      await assert.rejects(client.publish("s", 1), lacksUrl);
      await assert.rejects(client.publishMany([{ stream: "s", payload: 1 }]), lacksUrl);
      await assert.rejects(client.saveOffset("s", "c", 1), lacksUrl);
    }
    assert.throws(() => createClient({ url: "localhost:8080" }), { name: "TypeError", message: /http/ });
  });

  it("goes on after an error in what its user gave it", async (t) => {
    await fill(gateway, "thrown", 3);
    const uncaught = [];
    const others = process.listeners("uncaughtException");
    process.removeAllListeners("uncaughtException");
    process.on("uncaughtException", (error) => uncaught.push(error.message));
    t.after(() => {
      process.removeAllListeners("uncaughtException");
      for (const other of others) process.on("uncaughtException", other);
    });
    const numbers = [];
    const client = connect(t, gateway);
    const subscription = client.subscribe("thrown", {
      after: 0,
      onEvent({ sequence }) {
        numbers.push(sequence);
        throw new Error(`event ${sequence}`);
      },
    });

    for await (const { sequence } of subscription) if (sequence === 3) break;

    assertDense(numbers, 1, 3);
    assert.deepEqual(uncaught, ["event 1", "event 2", "event 3"]);
  });
});
