// engines: sqlite
// builds: broad release
// load: light
//
// The client uses the best transport that delivers, and returns to a better one in the background.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import WebSocket from "ws";
import { allTransports, connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

const transportOf = ({ transport, polling }) => (polling ? "polling" : transport);
const uses = (client, transport) => client.status.state === "open" && transportOf(client.status) === transport;

/** A response that has headers, but never gets a body. */
const heldResponse = (signal) =>
  new Response(new ReadableStream({ start: (body) => signal.addEventListener("abort", () => body.error(signal.reason)) }));

/** The faults can change during a test: `refusesSockets`, `swallowsFrames`, `buffersSse`, `refusesSse` and `errorStatus`. */
function faultyNetwork(faults) {
  const network = { ...faults, sockets: [], eventStreams: [], requests: 0 };
  class Socket extends WebSocket {
    constructor(url) {
      super(network.refusesSockets ? url.replace("/replication", "/missing") : url);
      network.sockets.push(this);
    }

    send(text) {
      if (!network.swallowsFrames) super.send(text);
    }
  }
  const request = async (url, init) => {
    const isSse = new Headers(init.headers).get("Accept") === "text/event-stream";
    network.requests += 1;
    if (isSse) network.eventStreams.push(init.signal);
    if (network.errorStatus) return new Response("An error page", { status: network.errorStatus });
    if (isSse && network.refusesSse) return new Response("Blocked", { status: 403 });
    return isSse && network.buffersSse ? heldResponse(init.signal) : fetch(url, init);
  };
  return Object.assign(network, { options: { WebSocket: Socket, fetch: request } });
}

describe("a client", () => {
  const gateway = sharedGateway();

  function connectThrough(t, faults, options) {
    const clock = new Clock(t);
    const network = faultyNetwork(faults);
    const client = connect(t, gateway, { ...network.options, ...options });
    const statuses = [];
    client.onStatus((status) => statuses.push(status));
    return { clock, network, client, statuses };
  }

  for (const outage of ["refused", "hung"]) {
    for (const worse of ["sse", "polling"]) {
      it(`returns to WebSocket if an outage with ${outage} connections ends while it tries ${worse}`, async (t) => {
        const stream = `${outage}-${worse}`;
        const proxy = await CutProxy.open(t, gateway);
        const clock = new Clock(t);
        const client = connect(t, proxy);
        const reader = record(client, stream, { after: 0 });
        await reader.reached(await publish(gateway, stream, 1));

        let isDown = true;
        client.onStatus((status) => {
          if (!isDown || status.state !== "connecting" || transportOf(status) !== worse) return;
          isDown = false;
          proxy.speakAgain();
          proxy.cut();
        });
        proxy.goSilent();
        if (outage === "refused") {
          proxy.server.on("connection", () => isDown && proxy.cut());
          proxy.cut();
        }
        await publish(gateway, stream, 2);
        await clock.advanceUntil(() => !isDown, `an attempt with ${worse}`);
        await until(() => uses(client, "websocket"), "a WebSocket");
        await reader.reached(await publish(gateway, stream, 3));

        assert.deepEqual(reader.numbers, [1, 2, 3]);
      });
    }
  }

  it("returns from polling to SSE if WebSocket stays blocked", async (t) => {
    const { clock, network, client } = connectThrough(t, { refusesSockets: true, buffersSse: true });
    const reader = record(client, "to-sse", { after: 0 });
    await clock.advanceUntil(() => client.status.polling, "polling");

    network.buffersSse = false;
    await reader.reached(await publish(gateway, "to-sse", 1));
    await until(() => uses(client, "sse"), "SSE");
    await reader.reached(await publish(gateway, "to-sse", 2));

    assert.deepEqual(reader.numbers, [1, 2]);
  });

  it("that only publishes becomes idle after its return to WebSocket, and starts there next time", async (t) => {
    const { clock, network, client } = connectThrough(t, { refusesSockets: true });
    await client.publish("idle", 1);
    network.refusesSockets = false;
    await until(async () => {
      if (client.status.state === "idle") await client.publish("idle", 1); // A stall has prevented the trial.
      return client.status.transport === "websocket";
    }, "a WebSocket");

    clock.advance(5000);
    assert.equal(client.status.state, "idle");
    client.subscribe("idle");
    assert.equal(client.status.transport, "websocket");
  });

  it("polls if a proxy refuses only event streams", async (t) => {
    const { client } = connectThrough(t, { refusesSockets: true, refusesSse: true });

    await record(client, "no-sse", { after: 0 }).reached(await publish(gateway, "no-sse", 1));

    assert.equal(client.status.polling, true);
  });

  it("with a ticket never polls", async (t) => {
    const { clock, network, client, statuses } = connectThrough(t, { refusesSockets: true, buffersSse: true }, { ticket: () => "unused" });
    client.subscribe("ticket");

    await clock.advanceUntil(() => network.eventStreams.length >= 5, "five attempts with SSE");

    assert.equal(network.requests, network.eventStreams.length);
    assert.ok(!statuses.some(({ polling }) => polling));
  });

  it("does not report open after a handshake or headers without a message", async (t) => {
    const { clock, network, client, statuses } = connectThrough(t, { swallowsFrames: true, buffersSse: true });
    const reader = record(client, "unproven");
    await until(() => network.sockets[0]?.readyState >= WebSocket.OPEN, "the handshake");

    await clock.advanceUntil(() => client.status.polling, "polling");
    await reader.isIn("live");

    const firstOpen = statuses.find(({ state }) => state === "open");
    assert.deepEqual(firstOpen, { state: "open", transport: "sse", polling: true });
  });

  for (const transport of ["sse", "polling"]) {
    it(`does not report open for a proxy's error page over ${transport}`, async (t) => {
      const { network, client, statuses } = connectThrough(t, { errorStatus: 502 }, { transport });
      const reader = record(client, "error-page");

      await until(() => network.requests >= 4, "several attempts");
      network.errorStatus = 403;
      await assert.rejects(within(reader.subscription.closed, "the refusal"), { code: "http-403" });

      assert.ok(!statuses.some(({ state }) => state === "open"));
    });
  }

  it("that polls is not live while a proxy reports an outage", async (t) => {
    const { network, client } = connectThrough(t, {}, { transport: "polling" });
    const reader = record(client, "outage");
    await reader.isIn("live");

    network.errorStatus = 502;

    await reader.isIn("connecting");
    assert.notEqual(client.status.state, "open");
  });

  it("that polls fails only the subscription whose name is not valid Unicode", async (t) => {
    const client = connect(t, gateway, { transport: "polling" });
    const reader = record(client, "valid");

    await assert.rejects(within(client.subscribe("\ud83d").closed, "the error"), { code: "invalid-parameter" });
    await reader.isIn("live");
  });

  it("that publishes continuously still leaves a buffered SSE", async (t) => {
    const { clock, client, statuses } = connectThrough(t, { refusesSockets: true, buffersSse: true });
    const reader = record(client, "busy", { after: 0 });

    for (let second = 0; second < 10; second += 1) {
      await client.publish("busy", second);
      clock.advance(1000);
    }

    assert.equal(client.status.polling, true);
    assert.ok(!statuses.some(({ state, polling }) => state === "open" && !polling));
    await reader.reached(10);
  });

  describe("leaves no timer or connection if it is closed", () => {
    async function assertClosesAll({ clock, network, client }) {
      client.close();
      await nextTask();

      assert.equal(clock.clientTimers, 0);
      assert.ok(network.sockets.every(({ readyState }) => readyState >= WebSocket.CLOSING));
      assert.ok(network.eventStreams.every(({ aborted }) => aborted));
    }

    for (const transport of allTransports) {
      it(`with a subscription and a pending publish over ${transport}`, async (t) => {
        const setup = connectThrough(t, {}, { transport });
        await record(setup.client, "closed").isIn("live");
        assert.ok(setup.clock.clientTimers > 0);
        setup.client.publish("closed", 1).catch(() => {});
        await nextTask();
        await assertClosesAll(setup);
      });
    }

    it("while SSE waits for a ticket", async (t) => {
      const ticket = t.mock.fn(() => new Promise(() => {}));
      const setup = connectThrough(t, {}, { transport: "sse", ticket });
      setup.client.subscribe("closed");
      await until(() => ticket.mock.callCount() > 0, "the call of the ticket function");
      await assertClosesAll(setup);
    });

    for (const [transport, fault, attempts] of [
      ["WebSocket", "swallowsFrames", "sockets"],
      ["SSE", "refusesSockets", "eventStreams"],
    ]) {
      it(`during a background trial of ${transport}`, async (t) => {
        const setup = connectThrough(t, { [fault]: true, buffersSse: true });
        const { clock, network, client } = setup;
        client.subscribe("closed");
        await clock.advanceUntil(() => client.status.polling, "polling");
        await until(() => network[attempts].length > 1, "the trial");
        await assertClosesAll(setup);
      });
    }
  });
});
