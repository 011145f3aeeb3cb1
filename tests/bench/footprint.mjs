// Measures the memory of an idle gateway, and the disk space that an event needs beyond its payload, on both engines:
//   STREAMLD_BIN=... node tests/bench/footprint.mjs [EVENTS]

import assert from "node:assert/strict";
import { Gateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { diskBytes, megabytes } from "./disk_use.mjs";
import { withPostgres } from "./postgres.mjs";

const events = Number(process.argv[2] ?? 300_000);
const batch = 1000;
const payload = "x".repeat(254); // 256 bytes as JSON.
const layouts = {
  "batches to one stream": () => ({ streamId: "one" }),
  "batches to one stream, with keys of 16 bytes": (n) => ({ streamId: "one", key: `key-${n}`.padEnd(16, "-") }),
  "one event per commit and stream": (n) => ({ streamId: `user.${n % batch}` }),
};

async function measure(options, name) {
  const gateway = await new Gateway(options).start();
  try {
    const idle = await gateway.rss();
    await gateway.stop(); // A stopped gateway leaves no write-ahead log on SQLite.
    const before = await diskBytes(gateway);
    await gateway.start();
    for (let first = 0; first < events; first += batch) {
      const lines = Array.from({ length: batch }, (_, i) => JSON.stringify({ ...layouts[name](first + i), payload }));
      const response = await call(gateway, "POST", "/events", { headers: { "content-type": "application/x-ndjson" }, body: lines.join("\n") });
      assert.equal(response.status, 201, response.text);
    }
    await gateway.stop();
    const overhead = Math.round(((await diskBytes(gateway)) - before) / events) - 256;
    console.log(`${gateway.engine}, ${name}: ${overhead} bytes per event; ${megabytes(idle)} of memory when idle`);
  } finally {
    await gateway.discard();
  }
}

for (const name of Object.keys(layouts)) {
  await measure({ engine: "sqlite" }, name);
  await withPostgres((store) => measure({ store }, name));
}
