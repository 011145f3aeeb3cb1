// Measures the buckets of a week with one sample per second, against a tenth of the events and against the compressed range.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/buckets.mjs [ROUNDS [sqlite|postgres]]

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import http from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway } from "../support/gateway.mjs";
import { call, publish, publishBatch } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import { generator } from "../support/random.mjs";
import { withSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";
import { withPostgres } from "./postgres.mjs";

const rounds = Number(process.argv[2] ?? 5);
const engine = process.argv[3];
const weekSeconds = 604_800;
const query = "field=/load&time=/t&steps=2000";
const reads = {
  buckets: { path: `/streams/week/buckets?${query}` },
  "buckets of a tenth": { path: `/streams/tenth/buckets?${query}` },
  "buckets of a pattern": { path: `/events/buckets?match=week*&${query}` },
  range: { path: "/streams/week/events", accept: "application/x-ndjson" },
};

async function publishWeek(gateway, stream, intervalSeconds) {
  const { between } = generator();
  const sample = (_, i) => ({ t: 1_767_225_600 + i * intervalSeconds, load: between(0, 9999) / 100 });
  const samples = Array.from({ length: weekSeconds / intervalSeconds }, sample);
  for (let i = 0; i < samples.length; i += 5000) await publishBatch(gateway, stream, samples.slice(i, i + 5000));
}

async function read(gateway, { path, accept = "application/json" }) {
  const answer = await call(gateway, "GET", path, { headers: { accept, "accept-encoding": "gzip" } });
  assert.equal(answer.status, 200);
  return answer.bytes.length;
}

const longestLiveDelay = (gateway, request) =>
  withSse(gateway, "/streams/live/events", { keepText: false }, async (live) => {
    const deliver = () => Promise.all([publish(gateway, "live", 1), live.message()]);
    await deliver();
    const reading = read(gateway, request);
    let longest = 0;
    do {
      const began = performance.now();
      await deliver();
      longest = Math.max(longest, performance.now() - began);
    } while (!(await Promise.race([reading, pause(5)])));
    return longest;
  });

/** The restart empties the gateway's caches and resets its peak memory. */
async function measure(gateway, request) {
  await gateway.stop();
  await gateway.start();
  const [cpuBefore, began] = [await gateway.cpuSeconds(), performance.now()];
  return {
    KB: (await read(gateway, request)) / 1000,
    ms: performance.now() - began,
    "CPU ms": ((await gateway.cpuSeconds()) - cpuBefore) * 1000,
    "peak MiB": /VmHWM:\s*(\d+)/.exec(await readFile(`/proc/${gateway.pid}/status`, "utf8"))[1] / 1024,
    "live max ms": await longestLiveDelay(gateway, request),
  };
}

/** Several readers share the shard, so that none finishes before the gateway notices that they have left. */
async function abandonReads(gateway, length) {
  const opened = () => metric(gateway, "streamld_readers_opened_total");
  const left = () => metric(gateway, "streamld_readers_ended_total", { reason: "client_left" });
  const ended = () => until(async () => (await metric(gateway, "streamld_readers")) === 0, "all reads have ended");
  await ended();
  const [openedBefore, leftBefore] = [await opened(), await left()];
  const requests = Array.from({ length }, () => http.get(gateway.base + reads.buckets.path).on("error", () => {}));
  await until(async () => (await opened()) === openedBefore + length, "all reads have started");
  const began = performance.now();
  for (const request of requests) request.destroy();
  await ended();
  console.log(`${(await left()) - leftBefore} of ${length} abandoned reads stopped early, within ${Math.round(performance.now() - began)} ms`);
}

function spread(values) {
  const sorted = values.map(Math.round).sort((a, b) => a - b);
  return `${sorted[sorted.length >> 1]} (${sorted[0]}–${sorted.at(-1)})`;
}

async function measureStore(store) {
  const gateway = await new Gateway({ store, args: ["--shards", "1"] }).start();
  try {
    await publishWeek(gateway, "week", 1);
    await publishWeek(gateway, "tenth", 10);
    const results = Object.keys(reads).map((name) => ({ name, runs: [] }));
    for (let round = 0; round < rounds; round += 1) for (const { name, runs } of results) runs.push(await measure(gateway, reads[name]));
    const summarize = (runs) => Object.fromEntries(Object.keys(runs[0]).map((column) => [column, spread(runs.map((run) => run[column]))]));
    console.table(results.map(({ name, runs }) => ({ engine: gateway.engine, name, ...summarize(runs) })));
    await abandonReads(gateway, 16);
  } finally {
    await gateway.discard();
  }
}

if (engine !== "postgres") await measureStore();
if (engine !== "sqlite") await withPostgres(measureStore);
