// engines: sqlite
// builds: release
//
// The verdicts on slopes and sizes, for hours that are made up, and the one on what a real gateway keeps.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { generator } from "../support/random.mjs";
import { withSse } from "../support/sse.mjs";
import { judgeDeletionCost } from "./deletion_cost.mjs";
import { judgeResources, untilDeserted } from "./resources.mjs";
import { judgeSlope } from "./slope.mjs";

/** What is found in a run whose figures scatter by 4, and one of which has `added(minute)` more. */
function found(figure, added, minutes = 60) {
  const random = generator(1);
  const near = (level) => level + 4 * random.real();
  const samples = Array.from({ length: minutes * 12 }, (_, i) => ({
    minute: i / 12,
    memory: near(100),
    descriptors: near(30),
    store: near(20),
    wal: near(16),
  }));
  for (const sample of samples) sample[figure] += added(sample.minute);
  const texts = [];
  judgeResources(samples, { minutes, publishedMiB: 2.5 * minutes, deletedMiB: 0.06 * minutes }, (_, text) => texts.push(text));
  return texts.join("\n");
}

for (const [name, figure, added, expected, minutes] of [
  ["a leak of 10 MiB an hour is found", "memory", (minute) => minute / 6, /^memory: .*$/],
  ["a leak in steps is found", "memory", (minute) => 8 * Math.floor(minute / 20), /^memory: .*$/],
  ["a leak is found in half an hour", "memory", (minute) => minute, /^memory: .*$/, 30],
  ["one descriptor lost in each round is found", "descriptors", (minute) => Math.floor(minute / 3), /^descriptors: .*$/],
  ["a store that keeps a fifth of what is trimmed is found", "store", (minute) => minute / 2, /^store: .*$/],
  ["a write-ahead log that was too long once is found", "wal", (minute) => (minute === 2 ? 120 : 0), /^the write-ahead log .*$/],
  ["a cache that fills during the warm-up is no leak", "memory", (minute) => Math.min(4 * minute, 48), /^$/],
  ["a peak at the end is no leak", "memory", (minute) => (minute > 59 ? 200 : 0), /^$/],
  ["memory that is given back is no leak", "memory", (minute) => -minute, /^$/],
  ["a shorter run has no verdict on slopes", "memory", (minute) => minute, /^$/, 29],
])
  test(name, () => assert.match(found(figure, added, minutes), expected));

test("slope and noise are those that are worked out by hand", () => {
  // The line rises by 0.8 a window, and misses the values by -0.4, 0.8, -1, 1.2 and -0.6.
  const points = [1, 3, 2, 5, 4].map((value, i) => ({ minute: 15 + 3 * i, value }));
  const { level, perHour, noise, verdict } = judgeSlope(points, 30, 8);
  assert.deepEqual([level, perHour.toFixed(2), noise.toFixed(2), verdict], [3, "16.00", "20.78", "within noise"]);
});

test("the cost of a deleted stream is the sum over all tables and indexes", () => {
  const findingFor = (space) => judgeDeletionCost("postgres", Array(1024).fill("job.123456"), space).finding;
  const space = { table: 43 * 8192, small: 8192 };
  assert.equal(findingFor(space), null);
  assert.equal(findingFor({ ...space, index: 17 * 8192 }), "a deleted stream keeps 432 bytes, and the limit is 430: table 320, index 112");
});

test("a connection that stays at the end is found", async (t) => {
  const site = { steady: await startGateway(t) };
  await withSse(site.steady, "/streams/orders/events", {}, () => assert.rejects(untilDeserted(site, 0), /it keeps 1 readers/));
  await untilDeserted(site);
});
