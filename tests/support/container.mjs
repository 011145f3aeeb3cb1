// A gateway that sees a memory limit. The kernel does not enforce it, so the tests compare it with the peak.
// The scenario `memory` of ./dev deployments has a real limit.

import assert from "node:assert/strict";
import { startGateway } from "./gateway.mjs";
import { metric } from "./metrics.mjs";
import { until } from "./wait.mjs";

export const mebibyte = 2 ** 20;
export const limit = 256 * mebibyte;

/** Options for startGateway(). */
export function underLimit(bytes) {
  const files = "/sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes";
  return {
    before: ["unshare", "--mount", "--propagation", "private"],
    shell: `mount -t tmpfs none /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory && echo ${bytes} | tee ${files} >/dev/null || exit 1;`,
  };
}

/** Returns the options for startGateway() with a memory limit of `bytes`. The value "max" means unlimited. */
export const inContainer = (bytes, ...args) => ({
  args: [...(args.includes("--shards") ? [] : ["--shards", "2"]), "--durable-streams", "/durable", ...args],
  ...underLimit(bytes),
});

export const startWithLimit = (t, bytes, ...args) => startGateway(t, inContainer(bytes, ...args));

export const heldBytes = (gateway, pool) => metric(gateway, "streamld_memory_reserved_bytes", pool && { pool });
export const becomesIdle = (gateway) => until(async () => (await heldBytes(gateway)) === 0, "all memory to be released");

export async function assertPeak(t, gateway, bytes = limit) {
  const peak = await gateway.rss("VmHWM");
  t.diagnostic(`the peak was ${Math.round(peak / mebibyte)} MiB`);
  assert.ok(peak < bytes, `the peak was ${peak / mebibyte} MiB`);
}
