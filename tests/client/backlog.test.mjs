// engines: sqlite
// builds: broad release
//
// A long backlog arrives as a range, and the subscriber cannot tell the difference.

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { before, describe, it } from "node:test";
import WebSocket from "ws";
import { connect, record } from "../support/client.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { dateIn, jwt, operatorFile, tokenOf } from "../support/credentials.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { assertDense, at, call, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

const count = 6000;
const never = () => new Promise(() => {});
const ndjson = (body) => new Response(body, { headers: { "content-type": "application/x-ndjson" } });

/** Drops the frames in flight after an Unsubscribe, as if the gateway had stopped at once. Timing then has no effect. */
class PromptSocket extends WebSocket {
  #isStopping = false;

  send(text) {
    this.#isStopping ||= /"Unsubscribe".*"ref":[1-9]/.test(text);
    super.send(text);
  }

  emit(type, ...values) {
    if (type === "message" && this.#isStopping) {
      if (/"Unsubscribed"/.test(values[0])) this.#isStopping = false;
      if (/"(ReplicationFrame|Position)"/.test(values[0])) return false;
    }
    return super.emit(type, ...values);
  }
}

/** `respond` gets a function that sends the client's request. `counts.frames` is the number of events on the socket. */
function connectObserved(t, to, respond = (send) => send(), { WebSocket: Socket = PromptSocket, ...options } = {}) {
  const requests = [];
  const counts = { frames: 0, sent: 0 };
  class Counted extends Socket {
    constructor(url) {
      super(url);
      this.on("message", (data) => (counts.frames += data.includes("ReplicationFrame")));
    }
    send(text) {
      counts.sent += text.includes("SubscriptionRequest");
      super.send(text);
    }
  }
  const request = (url, init) => {
    requests.push(init);
    return respond(() => fetch(url, init));
  };
  return { client: connect(t, to, { transport: "websocket", WebSocket: Counted, fetch: request, ...options }), requests, counts };
}

describe("a backlog", () => {
  const gateway = sharedGateway();
  const remove = async (stream, rest) => assert.ok((await call(gateway, "DELETE", at(stream, rest))).status < 300);

  async function fillRows(stream) {
    const rows = Array.from({ length: count }, (_, n) => ({ key: `k${n % 5000}`, payload: { isOpen: n % 7 > 0, text: "Zoë" } }));
    const headers = { "content-type": "application/x-ndjson; profile=envelope" };
    await publish(gateway, stream, rows.map((row) => JSON.stringify(row)).join("\n"), { headers });
  }

  before(async () => {
    await fill(gateway, "short", 50);
    for (const stream of ["long", "trimmed", "compacted", "deleted"]) await fillRows(stream);
    await remove("trimmed", "/events?through=500");
    await remove("compacted", "/events?through=5500&keep-latest=true");
    await remove("deleted");
  });

  const where = { isOpen: true };
  for (const [stream, options, usesRange = true] of [
    ["long", { since: "-1h" }],
    ["long", { after: 0 }],
    ["long", { after: 17 }],
    ["long", { last: 4000 }],
    ["long", { since: "-1h", where }],
    ["long", { after: 0, where, removals: true }],
    ["long", { from: "latest", where }],
    ["trimmed", { after: 0 }],
    ["trimmed", { last: 9000 }],
    ["compacted", { from: "latest" }],
    ["compacted", { after: 0 }, false],
    ["deleted", { after: 0 }, false],
    ["deleted", { since: "-1h" }, false],
    ["long", { after: 0, key: "k7" }, false],
    ["short", { since: "-1h" }, false],
  ]) {
    it(`of "${stream}" with ${JSON.stringify(options)} is the same as over SSE`, async (t) => {
      const { client, requests, counts } = connectObserved(t, gateway);
      const readers = [client, connect(t, gateway), connect(t, gateway, { transport: "sse" })].map((one) => record(one, stream, options));
      for (const reader of readers) await reader.isIn("live");

      const [prompt, plain, expected] = readers.map(({ events, gaps, states }) => JSON.stringify({ gaps, states, events }));
      for (const actual of [prompt, plain]) assert.ok(actual === expected, `${actual.slice(0, 500)}\n${expected.slice(0, 500)}`);
      assert.equal(requests.length > 0, usesRange);
      if (usesRange) assert.ok(counts.frames <= 200, `${counts.frames} frames`);
    });
  }

  it("takes one message if it is short", async (t) => {
    for (const start of [{ after: 0 }, { after: 3 }, { last: 5000 }, { from: "latest" }]) {
      const { client, requests, counts } = connectObserved(t, gateway);
      await record(client, "short", start).isIn("live");
      assert.deepEqual([counts.sent, requests.length], [1, 0]);
    }
  });

  it("takes one message after a live subscription reconnects", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    const { client, requests, counts } = connectObserved(t, proxy);
    await publish(gateway, "missed", 1);
    const reader = record(client, "missed");
    await reader.isIn("live");
    proxy.hold();
    await fill(gateway, "missed", count);
    proxy.cut();
    await reader.reached(count + 1);
    assert.deepEqual([counts.sent, requests.length], [2, 0]);
  });

  for (const [name, options, change, reason] of [
    ["a trim", { after: 0 }, "/events?through=5000", "trimmed"],
    ["a trim behind a filter", { after: 0, where }, "/events?through=5000", "trimmed"],
    ["a trim of a resumed table", { after: 1, latestThrough: 1 }, "/events?through=5000", "trimmed"],
    ["a new epoch", { after: 1 }, "", "epoch"],
  ]) {
    it(`reports ${name} just before the range starts`, async (t) => {
      await fillRows(name);
      const { client } = connectObserved(t, gateway, async (send) => {
        await remove(name, change);
        await fillRows(name);
        return send();
      });
      const reader = record(client, name, { ...options, gap: "stop" });
      await assert.rejects(within(reader.subscription.closed, "the gap"), ({ gap }) => gap?.reason === reason);
      assert.ok(reader.numbers.every((sequence) => sequence < 5000));
    });
  }

  const edited = (edit) => async (send) => ndjson(edit(await (await send()).text()));
  for (const [name, respond] of Object.entries({
    "is blocked": () => Promise.reject(new TypeError("Failed to fetch")),
    "is refused": async () => new Response("", { status: 401 }),
    "is a login page": async () => new Response("<html>\n"),
    "ends within a line": edited((text) => text.slice(0, 100_000)),
    "lacks a line": edited((text) => text.replace(/.*"sequence":700,.*\n/, "")),
  })) {
    it(`continues on the socket if the range ${name}`, async (t) => {
      const { client, requests } = connectObserved(t, gateway, respond);
      const reader = record(client, "long", { since: "-1h" });
      await reader.isIn("live");
      assertDense(reader.numbers, 1, count);
      assert.deepEqual([reader.states, requests.length], [["catching-up", "live"], 1]);
    });
  }

  for (const [part, respond] of Object.entries({ header: never, body: async () => ndjson(new ReadableStream()) })) {
    it(`continues on the socket if the range's ${part} stalls, and tries no other`, async (t) => {
      const clock = new Clock(t);
      const { client, requests } = connectObserved(t, gateway, respond);
      const reader = record(client, "long", { after: 0 });
      await until(() => requests.length, "the request");
      clock.advance(6000);
      await reader.isIn("live");
      await record(client, "trimmed", { since: "-1h" }).isIn("live");
      assertDense(reader.numbers, 1, count);
      assert.deepEqual(
        requests.map(({ signal }) => signal.aborted),
        [true],
      );
    });
  }

  it("stops when the subscription is closed", async (t) => {
    const { client, requests } = connectObserved(t, gateway);
    const subscription = client.subscribe("long", { after: 0, onEvent: ({ sequence }) => sequence === 10 && subscription.close() });
    await subscription.closed;
    assert.ok(requests[0].signal.aborted);
    await record(client, "long", { last: 1 }).reached(count);
    assert.equal(subscription.position, 10);
  });

  it("of a closed stream fills no iterator's queue, and ends", async (t) => {
    await fill(gateway, "closed", 25_000);
    const { client, counts } = connectObserved(t, gateway, edited(String));
    await client.closeStream("closed");
    const subscription = client.subscribe("closed", { after: 0 });
    const numbers = [];
    for await (const { sequence } of subscription) numbers.push(sequence);
    assertDense(numbers, 1, 25_000);
    assert.deepEqual([subscription.hasEnded, counts.frames], [true, 0]);
  });

  it("loads for more streams than there are downloads at once", async (t) => {
    const streams = ["a", "b", "c", "d", "e"];
    for (const stream of streams) await fill(gateway, stream, 2500);
    const { client, requests } = connectObserved(t, gateway, undefined, { WebSocket });
    for (const reader of streams.map((stream) => record(client, stream, { since: "-1h" }))) {
      await reader.isIn("live");
      assertDense(reader.numbers, 1, 2500);
    }
    assert.equal(requests.length, streams.length);
  });

  it("sends the token, and stops when it is revoked", async (t) => {
    const closed = await startClosedGateway(t, { reader: { subscribe: ["*"] } });
    await fill(closed, "s", count);
    const { client, requests } = connectObserved(t, closed, never, { token: tokenOf("reader") });
    const reader = record(client, "s", { after: 0 });
    await until(() => requests.length, "the request");
    closed.revoke("reader");
    await assert.rejects(reader.subscription.closed, { code: "unauthorized" });
    assert.equal(requests[0].headers.get("authorization"), `Bearer ${tokenOf("reader")}`);
    assert.ok(requests[0].signal.aborted);
  });

  it("stops when a renewed token lacks the permission", async (t) => {
    const secret = "a shared secret of more than 32 bytes";
    const closed = await startClosedGateway(t, { other: { subscribe: ["other"] } }, ["--jwt-keys", operatorFile(secret, t)]);
    await fill(closed, "s", count);
    const clock = new Clock(t);
    const steps = new EventEmitter();
    class Observed extends PromptSocket {
      constructor(url) {
        super(url);
        this.on("message", (data) => steps.emit(JSON.parse(data)["@type"]));
      }
    }
    const respondAfterRenewal = (send) => once(steps, "Authenticated").then(send);
    const tokens = [jwt("HS256", secret, { exp: dateIn(600), streamld: { subscribe: ["s", "other"] } }), once(steps, "token").then(String)];
    clock.advance(585_000);
    const { client, requests } = connectObserved(t, closed, respondAfterRenewal, { WebSocket: Observed, token: () => tokens.shift() });
    await record(client, "other").isIn("live");
    clock.advance(13_000);
    const reader = record(client, "s", { after: 0 });
    await until(() => requests.length, "the request");
    steps.emit("token", tokenOf("other"));
    await assert.rejects(reader.subscription.closed, { code: "forbidden" });
    assert.deepEqual([requests[0].signal.aborted, reader.numbers], [true, []]);
  });

  it("has every event once after kill -9 during the download", async (t) => {
    const doomed = await startGateway(t);
    await fill(doomed, "s", 86_400);
    const proxy = await CutProxy.open(t, doomed);
    let restart;
    let bytes = 0;
    // Buffers could hold the entire range, so the first download receives nothing after the kill.
    async function transform(chunk, body) {
      body.enqueue(chunk.subarray(0, 500_000));
      bytes += chunk.length;
      if (bytes < 500_000) return;
      restart = doomed.kill9().then(() => doomed.start());
      await never();
    }
    const { client, requests } = connectObserved(t, proxy, async (send) =>
      restart ? send() : ndjson((await send()).body.pipeThrough(new TransformStream({ transform }))),
    );
    const reader = record(client, "s", { since: "-24h" });
    await reader.isIn("live");
    await restart;
    await reader.reached(await publish(doomed, "s", 0));
    assertDense(reader.numbers, 1, 86_401);
    assert.deepEqual([reader.gaps, reader.states, requests.length], [[], ["catching-up", "connecting", "catching-up", "live"], 2]);
  });
});
