// Assertions about the HTTP/2 metrics. They read the metrics over HTTP/1.1, which does not change them.

import assert from "node:assert/strict";
import { metric, readMetrics } from "../../support/metrics.mjs";
import { until } from "../../support/wait.mjs";

export const expectGauge = (gateway, name, value) => until(async () => (await metric(gateway, name)) === value, `${name} is ${value}`);
export const expectStreams = (gateway, count) => expectGauge(gateway, "streamld_http2_streams", count);

export async function expectIdle(gateway) {
  await expectGauge(gateway, "streamld_http2_connections", 0);
  await expectStreams(gateway, 0);
}

async function readLimits(gateway) {
  const { samples } = await readMetrics(gateway);
  const counters = samples.filter(({ name }) => name === "streamld_http2_limits_total" || name === "streamld_refused_total");
  return Object.fromEntries(counters.map(({ labels, value }) => [labels.limit, value]));
}

/** Runs `action`, and returns the increase of each limit's counter that changed. */
export async function limitsReachedBy(gateway, action) {
  const before = await readLimits(gateway);
  await action();
  const increases = Object.entries(await readLimits(gateway)).map(([limit, value]) => [limit, value - before[limit]]);
  return Object.fromEntries(increases.filter(([, increase]) => increase !== 0));
}

export async function expectLimits(gateway, expected, action) {
  assert.deepEqual(await limitsReachedBy(gateway, action), expected);
}
