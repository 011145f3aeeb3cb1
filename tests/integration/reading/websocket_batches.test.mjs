// engines: sqlite
// builds: broad asan
//
// With "@batch", stored events arrive as arrays of the usual messages.

import assert from "node:assert/strict";
import { once } from "node:events";
import { before, describe, test } from "node:test";
import WebSocket from "ws";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { publish, publishBatch } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

const payloads = (count, bytes) => Array.from({ length: count }, (_, n) => ({ text: `é${n}`.padEnd(n % 3 === 0 ? bytes : 0, "x") }));

/** Returns the texts of all messages, once the subscription has caught up. Later ones are added. */
async function catchUp(t, gateway, request) {
  const socket = new WebSocket(`${gateway.base.replace("http", "ws")}/replication`);
  t.after(() => socket.terminate());
  const texts = [];
  socket.on("message", (data) => texts.push(`${data}`));
  await once(socket, "open");
  socket.send(JSON.stringify({ after: 0, ref: 1, ...request }));
  await until(() => texts.at(-1)?.includes('"CaughtUp"'), "the stored events");
  return texts;
}

const messagesIn = (texts) => texts.flatMap((text) => JSON.parse(text));
const batchesIn = (texts) => texts.filter((text) => text.startsWith("["));

describe("batches on a WebSocket", () => {
  const gateway = sharedGateway();
  before(async () => {
    for (const stream of ["device.a", "device.b"]) await publishBatch(gateway, stream, payloads(1000, 300));
  });

  for (const request of [{ stream: "device.a" }, { stream: "device.a", consumer: "c", after: undefined }, { match: "device.*" }])
    test(`have the messages of a plain subscription to ${JSON.stringify(request)}`, async (t) => {
      const plain = await catchUp(t, gateway, request);
      const batched = await catchUp(t, gateway, { ...request, "@batch": true });

      assert.deepEqual(messagesIn(batched), messagesIn(plain));
      assert.equal(batchesIn(plain).length, 0);
      assert.ok(batched.length < plain.length / 10, `${batched.length} messages`);
      assert.ok(batched.every((text) => text.length < 20_000));
    });

  test("end when the subscription has caught up", async (t) => {
    await publish(gateway, "live", 0);
    const texts = await catchUp(t, gateway, { stream: "live", "@batch": true });

    await publishBatch(gateway, "live", payloads(100, 0));

    await until(() => messagesIn(texts).at(-1).cursor === 101, "the live events");
    assert.equal(batchesIn(texts).length, 0);
  });

  test("omit large events", async (t) => {
    await publishBatch(gateway, "large", payloads(30, 70_000));

    const texts = await catchUp(t, gateway, { stream: "large", "@batch": true });

    assert.deepEqual([messagesIn(texts).filter(({ event }) => event).length, batchesIn(texts).length], [30, 0]);
  });
});

test("a compressed connection gets single messages", async (t) => {
  const gateway = await startGateway(t, { args: ["--websocket-compression", "on"] });
  await publishBatch(gateway, "s", payloads(100, 300));

  const texts = await catchUp(t, gateway, { stream: "s", "@batch": true });

  assert.deepEqual([messagesIn(texts).filter(({ event }) => event).length, batchesIn(texts).length], [100, 0]);
});
