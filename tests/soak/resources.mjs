// What the steady gateway and its store take: sampled, and judged at the end.

import assert from "node:assert/strict";
import { parseMetrics, sum } from "../support/metrics.mjs";
import { until } from "../support/wait.mjs";
import { MiB } from "./plan.mjs";
import { textOf } from "./retry.mjs";
import { walAimMiB } from "./site.mjs";
import { judgeSlope } from "./slope.mjs";

/** Both engines go on writing while they make room, so they pass their aim. */
export const walMiBMax = 2 * walAimMiB;

/** Sizes are in MiB. `descriptors` are those beside connections, which come and go by the hundred. */
export async function takeSample({ steady, postgres }) {
  const metrics = parseMetrics(await textOf(steady, "/metrics"));
  const read = (name) => {
    assert.ok(metrics.types.has(name), `the metric ${name}`);
    return sum(metrics, name);
  };
  const isFromJob = ({ name, labels }) => name === "streamld_problems" && /^(listener-|poll-|wal-)/.test(labels.type);
  assert.deepEqual(
    metrics.samples.filter((sample) => isFromJob(sample) && sample.value > 0),
    [],
    "no problem of a background job",
  );
  const walBytes = postgres ? Number(await postgres.value("SELECT sum(size) FROM pg_ls_waldir()")) : read("streamld_store_log_bytes");
  // streamld_connections also counts each HTTP/2 stream after the first of its connection, which has no descriptor.
  const sockets = read("streamld_connections") - Math.max(0, read("streamld_http2_streams") - read("streamld_http2_connections"));
  return {
    memory: (await steady.rss()) / MiB,
    tails: read("streamld_tail_bytes") / MiB,
    readers: read("streamld_readers"),
    connections: sockets,
    http2Streams: read("streamld_http2_streams"),
    descriptors: read("streamld_process_open_fds") - sockets,
    store: read("streamld_store_bytes") / MiB,
    wal: walBytes / MiB,
  };
}

export const peak = (samples, figure) => samples.reduce((most, sample) => Math.max(most, sample[figure]), 0);

/** Reports what grows or is too large, and returns {figure, threshold, slope} of each figure that has a slope. */
export function judgeResources(samples, { minutes, publishedMiB, deletedMiB }, report) {
  if (peak(samples, "wal") > walMiBMax) report("size", `the write-ahead log had ${peak(samples, "wal").toFixed(0)} MiB`);
  const thresholds = { memory: 8, descriptors: 12, store: (publishedMiB / 10 + deletedMiB) / (minutes / 60) };
  return Object.entries(thresholds).map(([figure, threshold]) => {
    const points = samples.map((sample) => ({ minute: sample.minute, value: sample[figure] }));
    const slope = judgeSlope(points, minutes, threshold);
    if (slope?.verdict === "grows") report("growth", `${figure}: ${slope.perHour.toFixed(1)} more each hour`);
    return { figure, threshold, slope };
  });
}

/** When all clients have gone, the gateway has no reader, and no connection but the one that asks. */
export async function untilDeserted(site, seconds = 60) {
  let last;
  const isDeserted = async () => {
    last = await takeSample(site);
    return last.readers === 0 && last.connections === 1 && last.http2Streams === 0;
  };
  await until(isDeserted, "a gateway without clients", seconds).catch((error) => {
    throw last
      ? new Error(
          `${error.message}; it keeps ${last.readers} readers and ${last.connections - 1} connections, with ${last.http2Streams} HTTP/2 streams`,
        )
      : error;
  });
}
