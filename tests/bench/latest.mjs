// What from=latest costs as the log grows: STREAMLD_BIN=... node tests/bench/latest.mjs [EVENTS...]

import assert from "node:assert/strict";
import { Gateway } from "../support/gateway.mjs";
import { call, publish } from "../support/http.mjs";
import { withSse } from "../support/sse.mjs";

const keys = 10_000;
const lengths = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100_000, 1_000_000];
const body = Array.from({ length: keys }, (_, i) => JSON.stringify({ key: `item-${i}`, payload: { price: i } })).join("\n");
const headers = { "content-type": "application/x-ndjson; profile=envelope" };
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1].toFixed(1);

async function measure(gateway) {
  await publish(gateway, "table", 1); // Another head, so that nothing is remembered.
  const began = performance.now();
  return withSse(gateway, "/streams/table/events?from=latest", { keepText: false }, async (events) => {
    await events.message();
    const first = performance.now() - began;
    await events.messages(keys - 1);
    return { first, all: performance.now() - began };
  });
}

const gateway = await new Gateway().start();
try {
  let head = 0;
  for (const length of lengths) {
    for (; head < length; head += keys) assert.equal((await call(gateway, "POST", "/streams/table/events", { headers, body })).status, 201);
    const runs = [];
    while (runs.length < 9) runs.push(await measure(gateway));
    const [first, all] = [median(runs.map((run) => run.first)), median(runs.map((run) => run.all))];
    console.log(`${head} events: first after ${first} ms, all after ${all} ms, ${((await gateway.rss()) / 1e6).toFixed(0)} MB`);
  }
} finally {
  await gateway.discard();
}
