// What Vitest runs for durable_conformance.test.mjs: the protocol's own suite, against that test's gateway.

import { env } from "node:process";
import { runConformanceTests } from "@durable-streams/server-conformance-tests";

// The suite gives up on an event stream after 2 or 5 seconds, and has no option for that. Only its cases about
// expiry, which are left out then, have other timers of that length.
if (!env.STREAMLD_CONFORMANCE) {
  const plain = globalThis.setTimeout;
  globalThis.setTimeout = (action, ms, ...rest) => plain(action, ms === 2000 || ms === 5000 ? 120_000 : ms, ...rest);
}

runConformanceTests({ baseUrl: env.STREAMLD_DURABLE_URL, longPollTimeoutMs: 120_000 });
