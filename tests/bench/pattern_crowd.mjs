// Many subscribers of a prefix with 1,000 streams, and a new stream each second. Each must get each first event:
//   STREAMLD_BIN=... node tests/bench/pattern_crowd.mjs [SUBSCRIBERS [SECONDS]]

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { WsClient } from "../support/websocket.mjs";

const [subscribers = 10_000, seconds = 30] = process.argv.slice(2).map(Number);
const gateway = await new Gateway().start();
const crowd = [];
try {
  for (let i = 0; i < 1000; i += 1) await publish(gateway, `orders.${i}`, i);
  const before = await gateway.rss();
  while (crowd.length < subscribers) crowd.push(...(await Promise.all(Array.from({ length: 100 }, () => WsClient.open(gateway, "?match=orders.*")))));
  const bytes = ((await gateway.rss()) - before) / crowd.length;

  const cpu = await gateway.cpuSeconds();
  for (let i = 0; i < seconds; i += 1) {
    const second = pause(1000);
    await publish(gateway, `orders.new-${i}`, i);
    for (const one of crowd) {
      const { event } = await one.next();
      assert.deepEqual([event.streamId, event.sequence], [`orders.new-${i}`, 1]);
    }
    await second;
  }
  const micros = (((await gateway.cpuSeconds()) - cpu) * 1e6) / seconds / crowd.length;
  console.log(
    `${crowd.length} subscribers got all ${seconds} first events: ${bytes.toFixed(0)} bytes each, ${micros.toFixed(1)} us of CPU a delivery`,
  );
} finally {
  for (const one of crowd) one.terminate();
  await gateway.discard();
}
