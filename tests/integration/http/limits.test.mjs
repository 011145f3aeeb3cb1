// engines: sqlite
// builds: release asan
// load: alone
//
// Clients that take more than their share: whoever has a place is served as before, a health check gets through, and
// memory stays flat. STREAMLD_LIMITS_CONNECTIONS=10000 makes it the long form, for figures: twice as many are offered.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { env } from "node:process";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publishBatch } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { isSlow } from "../../support/scale.mjs";
import { until } from "../../support/wait.mjs";

const limit = Number(env.STREAMLD_LIMITS_CONNECTIONS ?? 200);
const isLong = env.STREAMLD_LIMITS_CONNECTIONS !== undefined;
const publishes = isLong ? 5000 : 100;
const mebibyte = 1 << 20;
// A connection that waits costs some 5 KB, and one reader that does not read 64 KB and a batch.
const riseMax = (isLong ? 1200 : 64) * mebibyte;

const isFull = async (gateway) => (await metric(gateway, "streamld_connections")) >= limit;
const crowds = [
  { kind: "silent", count: 2 * limit, isThere: isFull },
  { kind: "slow-heads", count: 2 * limit, isThere: isFull },
  { kind: "slow-bodies", count: 2 * limit, isThere: isFull },
  { kind: "unread-readers", count: 2 * limit, isThere: isFull },
  { kind: "dropped", count: 1000, isThere: async (gateway) => (await metric(gateway, "streamld_connections_opened_total")) > 300 },
];

/** Begins the crowd, as many programs as it takes: each has a limit of open files, too. */
function gather(t, gateway, kind, count) {
  const crowd = fileURLToPath(new URL("support/crowd.mjs", import.meta.url));
  const each = 10_000;
  for (let left = count; left > 0; left -= each) {
    const part = spawn("node", [crowd, kind, gateway.port, Math.min(left, each)]);
    t.after(() => part.kill("SIGKILL"));
  }
}

/** Milliseconds in which 99 of 100 publishes were answered, one after the other on one connection. */
async function publishAll(gateway) {
  const times = [];
  for (let i = 0; i < publishes; i += 1) {
    const begun = performance.now();
    const answer = await call(gateway, "POST", at("served", "/events"), { body: "1" });
    times.push(performance.now() - begun);
    assert.equal(answer.status, 201, answer.text);
  }
  return times.sort((a, b) => a - b)[Math.floor(publishes * 0.99)];
}

describe("a crowd that takes more than its share", () => {
  for (const { kind, count, isThere } of crowds) {
    test(`${kind}: others are served, and memory stays flat`, async (t) => {
      const gateway = await startGateway(t, { args: ["--max-connections", `${limit}`, "--head-timeout", "1s", "--body-timeout", "1s"] });
      await publishBatch(gateway, "crowded", Array(500).fill({ pad: "x".repeat(1000) }));
      const quiet = await publishAll(gateway);
      const before = await gateway.rss();

      gather(t, gateway, kind, count);
      await until(() => isThere(gateway), "the crowd is there", 60);
      const busy = await publishAll(gateway);
      const begun = Date.now();
      assert.equal((await call(gateway, "GET", "/healthz", { fresh: true })).status, 200);
      const health = Date.now() - begun;
      const rise = (await gateway.rss()) - before;

      t.diagnostic(
        `p99 of a publish ${quiet.toFixed(1)} ms alone, ${busy.toFixed(1)} ms with them; a health check ${health} ms; ` +
          `${(rise / mebibyte).toFixed(1)} MiB more memory`,
      );
      if (!isSlow) assert.ok(rise < riseMax, `${rise}`);
    });
  }
});
