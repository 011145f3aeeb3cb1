// engines: sqlite postgres
// builds: broad asan
//
// The order of a WebSocket's publishes to one stream when one of them fails.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { publish, readAll } from "../../support/http.mjs";
import { lockStream } from "../../support/stream_lock.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { withWs } from "../../support/websocket.mjs";

const send = (socket, stream, payload, more) => socket.ask({ "@type": "Publish", stream, payload, ...more });
const outcome = (answer) => answer.type ?? answer["@type"];
const payloads = async (gateway, stream) => (await readAll(gateway, stream)).map(({ payload }) => payload);

test("a publish that is queued behind one that times out fails too", async (t) => {
  const gateway = await startWithClock(t);
  await publish(gateway, "s", 0);
  const lock = await lockStream(t, gateway, "s");
  await withWs(gateway, "", async (socket) => {
    // Postgres can still commit a publish after its timeout, so the repetitions need keys.
    const sendOnce = (n, isPipelined) => send(socket, "s", n, { idempotencyKey: `${n}`, "@pipelined": isPipelined });
    const first = sendOnce(1, false);
    await socket.ask({ "@type": "Unsubscribe", stream: "none" });
    await gateway.advance(6);
    const second = sendOnce(2, false);
    await socket.ask({ "@type": "Unsubscribe", stream: "none" });
    assert.equal(outcome(await advanceUntil(gateway, first, 5)), "store-unavailable");
    await lock.run("COMMIT;");

    assert.equal(outcome(await second), "store-unavailable");
    assert.equal(outcome(await send(socket, "other", 1, { "@pipelined": true })), "Published");
    assert.equal(outcome(await sendOnce(3, true)), "store-unavailable");
    await Promise.all([1, 2, 3].map((n) => sendOnce(n, n > 1)));
  });
  assert.deepEqual(await payloads(gateway, "s"), [0, 1, 2, 3]);
});

test("after the rate limit, pipelined publishes fail until the client starts again", async (t) => {
  const gateway = await startWithClock(t, { args: ["--publish-rate", "1"] });
  await withWs(gateway, "", async (socket) => {
    const answers = await Promise.all(Array.from({ length: 50 }, (_, n) => send(socket, "s", n, { "@pipelined": n > 0 })));
    const stored = answers.findIndex((answer) => outcome(answer) !== "Published");
    assert.ok(stored > 0, "the publishes within the limit are stored");
    assert.deepEqual(new Set(answers.slice(stored).map(outcome)), new Set(["too-many-requests"]));

    await gateway.advance(10);
    assert.equal(outcome(await send(socket, "s", 50, { "@pipelined": true })), "too-many-requests");
    assert.equal(outcome(await send(socket, "s", stored)), "Published");
    assert.deepEqual(await payloads(gateway, "s"), [...Array(stored + 1).keys()]);
  });
});

test("a permanent failure does not affect later publishes", async (t) => {
  const gateway = await startGateway(t);
  await withWs(gateway, "", async (socket) => {
    const pipelined = { "@pipelined": true };
    const answers = await Promise.all([
      send(socket, "s", 1, { idempotencyKey: "k" }),
      send(socket, "s", 2, { idempotencyKey: "k", ...pipelined }),
      send(socket, "s", 3, { ttl: 5, ...pipelined }),
      send(socket, "s", 4, pipelined),
    ]);
    assert.deepEqual(answers.map(outcome), ["Published", "idempotency-conflict", "invalid-parameter", "Published"]);
  });
  assert.deepEqual(await payloads(gateway, "s"), [1, 4]);
});
