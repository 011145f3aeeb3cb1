// Measures the export of many small streams, and their import into an empty store. Run it once for each engine.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/transfer.mjs [STREAMS]

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { openSync } from "node:fs";
import { join } from "node:path";
import { Gateway, program } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";

const streams = Number(process.argv[2] ?? 100_000);
const batch = { headers: { "content-type": "application/x-ndjson" }, body: '{"n":1}\n{"n":2}\n{"n":3}' };

async function fill(gateway) {
  let next = 0;
  const publisher = async () => {
    while (next < streams) assert.equal((await call(gateway, "POST", `/streams/s${next++}/events`, batch)).status, 201);
  };
  await Promise.all(Array.from({ length: 64 }, publisher));
}

function measure(command, store, stdio) {
  const began = performance.now();
  execFileSync(program, [command, store], { stdio, timeout: 3_600_000 });
  console.log(`${command}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
}

const [source, target] = [await new Gateway().start(), await new Gateway().start()];
try {
  await fill(source);
  await Promise.all([source.stop(), target.stop()]);
  const file = join(source.dir, "export.ndjson");
  measure("export", source.store, ["ignore", openSync(file, "w"), "pipe"]);
  measure("import", target.store, [openSync(file), "pipe", "pipe"]);
} finally {
  await Promise.all([source.discard(), target.discard()]);
}
