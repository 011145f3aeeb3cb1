// The cost of filters and of conflation:
//   STREAMLD_BIN=... node tests/bench/views.mjs [SUBSCRIBERS [SECONDS]]

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../integration/support/gateway.mjs";
import { call, publish } from "../integration/support/http.mjs";
import { metric } from "../integration/support/metrics.mjs";
import { WsClient } from "../integration/support/websocket.mjs";

const [subscribers = 10_000, seconds = 20] = process.argv.slice(2).map(Number);
const groups = 100;

async function withCrowd(count, queryOf, use) {
  const gateway = await new Gateway().start();
  const crowd = [];
  try {
    while (crowd.length < count)
      crowd.push(...(await Promise.all(Array.from({ length: groups }, (_, group) => WsClient.open(gateway, `?stream=s${queryOf(group)}`)))));
    return await use(gateway, crowd);
  } finally {
    for (const one of crowd) one.terminate();
    await gateway.discard();
  }
}

/** In each round, every subscriber gets one event, which takes `publishes` publishes. */
const microsPerDelivery = (publishes, queryOf, streamOf = () => "s") =>
  withCrowd(subscribers, queryOf, async (gateway, crowd) => {
    const rounds = 10;
    const before = await gateway.cpuSeconds();
    for (let round = 0; round < rounds; round += 1) {
      for (let group = 0; group < publishes; group += 1) await publish(gateway, streamOf(group), { text: "x".repeat(200), round, group });
      for (const one of crowd) assert.equal((await one.next()).event.payload.round, round);
    }
    return ((((await gateway.cpuSeconds()) - before) * 1e6) / rounds / crowd.length).toFixed(1);
  });

for (let turn = 0; turn < 3; turn += 1) {
  const plain = await microsPerDelivery(1, () => "");
  const split = await microsPerDelivery(groups, String, (group) => `s${group}`);
  const filtered = await microsPerDelivery(groups, (group) => `&where=/group=${group}`);
  console.log(`CPU per delivery: ${plain} us with one stream, ${split} us with ${groups} streams, ${filtered} us with ${groups} filters`);
}

await withCrowd(
  groups,
  () => "&conflate=1s",
  async (gateway, crowd) => {
    const body = Array.from({ length: 1000 }, (_, n) => `{"key":"k${n % 100}","payload":${n}}\n`).join("");
    const headers = { "content-type": "application/x-ndjson; profile=envelope" };
    const began = performance.now();
    const megabytes = [];
    for (let batch = 1; batch <= seconds * 10; batch += 1) {
      assert.equal((await call(gateway, "POST", "/streams/s/events", { headers, body })).status, 201);
      await pause(Math.max(0, began + batch * 100 - performance.now()));
      if (batch % 50 === 0) megabytes.push(Math.round((await gateway.rss()) / 1e6));
    }
    const elapsed = (performance.now() - began) / 1000;
    const rate = (await metric(gateway, "streamld_events_delivered_total")) / crowd.length / elapsed;
    console.log(
      `conflate=1s: ${Math.round((seconds * 10_000) / elapsed)} updates/s, ${rate.toFixed(0)} events/s per reader, MB every 5 s: ${megabytes.join(" ")}`,
    );
  },
);
