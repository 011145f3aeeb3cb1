// Fills a store with a format 1 gateway, and measures the time and the peak disk use of its migration.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/migration.mjs OLD_BINARY [EVENTS]

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Gateway, runToEnd } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { diskBytes, megabytes } from "./disk_use.mjs";

const [oldBinary, events = 10_000_000] = process.argv.slice(2);
const batch = 1000;
const headers = { "content-type": "application/x-ndjson; profile=envelope" };
const body = Array.from({ length: batch }, (_, i) => JSON.stringify({ key: `key${i % 100}`, payload: "x".repeat(254) })).join("\n");

const gateway = await new Gateway({ shell: `exec '${oldBinary}' "$@";` }).start();
try {
  for (let n = 0; n < events / batch; n += 1)
    assert.equal((await call(gateway, "POST", `/streams/s${n % 1000}/events`, { headers, body })).status, 201);
  await gateway.stop();

  const sizes = [await diskBytes(gateway)];
  const began = performance.now();
  const migration = runToEnd(["migrate", gateway.store], 3600);
  while (!(await Promise.race([migration, pause(100)]))) sizes.push(await diskBytes(gateway));
  const seconds = (performance.now() - began) / 1000;
  const { code, stderr } = await migration;
  assert.equal(code, 0, stderr);
  sizes.push(await diskBytes(gateway));
  console.log(`${seconds.toFixed(1)} s; before ${megabytes(sizes[0])}, peak ${megabytes(Math.max(...sizes))}, after ${megabytes(sizes.at(-1))}`);

  const verified = await runToEnd(["verify", gateway.store], 3600);
  assert.equal(verified.code, 0, verified.stdout);
  console.log(verified.stdout);
} finally {
  await gateway.discard();
}
