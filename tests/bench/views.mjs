// The cost of filters and of conflation:
//   STREAMLD_BIN=... node tests/bench/views.mjs [SUBSCRIBERS [SECONDS]]

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../support/gateway.mjs";
import { call, publish, publishBatch } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import { WsClient } from "../support/websocket.mjs";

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

/** In each round, every subscriber gets one event. `publishRound` publishes the payloads of all groups, or one of them. */
const microsPerDelivery = (queryOf, publishRound) =>
  withCrowd(subscribers, queryOf, async (gateway, crowd) => {
    const rounds = 10;
    const before = await gateway.cpuSeconds();
    for (let round = 0; round < rounds; round += 1) {
      await publishRound(
        gateway,
        Array.from({ length: groups }, (_, group) => ({ text: "x".repeat(200), round, group })),
      );
      for (const one of crowd) assert.equal((await one.next()).event.payload.round, round);
    }
    return ((((await gateway.cpuSeconds()) - before) * 1e6) / rounds / crowd.length).toFixed(1);
  });

const oneByOne = (publishOne) => async (gateway, payloads) => {
  for (const payload of payloads) await publishOne(gateway, payload);
};
const byPayload = (group) => `&where=/group=${group}`;

// A commit costs as much as many deliveries, so compare the cases that have the same number of commits.
const cases = {
  "1 commit, unfiltered": [() => "", (gateway, payloads) => publish(gateway, "s", payloads[0])],
  "1 commit, 100 filters": [byPayload, (gateway, payloads) => publishBatch(gateway, "s", payloads)],
  "100 commits, 100 unfiltered streams": [String, oneByOne((gateway, payload) => publish(gateway, `s${payload.group}`, payload))],
  "100 commits, 100 filters": [byPayload, oneByOne((gateway, payload) => publish(gateway, "s", payload))],
  "100 commits, 100 keys": [
    (group) => `&key=${group}`,
    oneByOne((gateway, payload) => publish(gateway, "s", payload, { query: `?key=${payload.group}` })),
  ],
};

for (let turn = 0; turn < 3; turn += 1)
  for (const [name, [queryOf, publishRound]] of Object.entries(cases))
    console.log(`${name}: ${await microsPerDelivery(queryOf, publishRound)} us of CPU per delivery`);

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
