// engines: sqlite postgres
// builds: asan
// extended: postgres
//
// The conformance suite of Durable Streams, which runs in Vitest.
// STREAMLD_CONFORMANCE=all adds the cases that a busy machine or chance can fail.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { env, execPath } from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { startGateway } from "../../support/gateway.mjs";
import { run } from "../../support/process.mjs";

const here = (path) => fileURLToPath(new URL(path, import.meta.url));

// An event belongs to one stream, and its offset names that stream's epoch: a fork could share neither.
const refused = ["Fork - "];
const unsteady = [
  "TTL Expiration Behavior", // They race real TTLs of a second or two.
  "Property-Based Tests", // Without a seed.
  "should receive data with offset=now long-poll when appended", // It races the end of the long-poll.
  // These have time limits of their own.
  "should handle large payload appropriately",
  "longpoll-closed-stream-immediate",
  "sse-closed-stream-connection-closes",
  "sse-live-reader-receives-final-append-on-close",
];
const { leftOut, count } = env.STREAMLD_CONFORMANCE ? { leftOut: refused, count: 250 } : { leftOut: [...refused, ...unsteady], count: 214 };

test("the gateway passes the conformance suite of Durable Streams", async (t) => {
  const args = ["--durable-streams", "/ds", "--heartbeat", "500ms", "--allow-origin", "https://example.com"];
  const gateway = await startGateway(t, { args });
  const report = join(gateway.dir, "report.json");
  env.STREAMLD_DURABLE_URL = `${gateway.base}/ds`;

  const vitest = [here("../../node_modules/vitest/vitest.mjs"), "run", "durable_conformance.spec", `--root=${here("../..")}`, "--no-cache"];
  const choice = [`--testNamePattern=^(?!.*(${leftOut.join("|")}))`, "--testTimeout=120000", "--reporter=json", `--outputFile=${report}`];
  const { code, stderr } = await run(execPath, [...vitest, ...choice], { seconds: 600 });

  assert.ok(existsSync(report), stderr);
  const cases = JSON.parse(await readFile(report, "utf8")).testResults.flatMap((file) => file.assertionResults);
  const passed = cases.filter((one) => one.status === "passed");
  for (const section of new Set(cases.map((one) => one.ancestorTitles[0]))) {
    const countIn = (some) => some.filter((one) => one.ancestorTitles[0] === section).length;
    t.diagnostic(`${section}: ${countIn(passed)} of ${countIn(cases)}`);
  }
  const failures = cases.filter((one) => one.status === "failed").map((one) => `${one.fullName}: ${one.failureMessages[0]}`);
  assert.deepEqual(failures, []);
  assert.equal(passed.length, count, stderr);
  assert.equal(code, 0, stderr);
});
