// Updates a table of 10,000 keys under keepLatest, prints the store's size, and checks every row.
//
//   STREAMLD_BIN=build/release/streamld node tests/bench/compaction.mjs [UPDATES]

import assert from "node:assert/strict";
import { Gateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { generator } from "../support/random.mjs";
import { setRule } from "../support/retention.mjs";
import { diskBytes, megabytes } from "./disk_use.mjs";

const updates = Number(process.argv[2] ?? 10_000_000);
const keys = 10_000;
const batch = 1000;
const chance = generator(1);
const expected = new Map();

/** A tenth of the keys are written only once, at the start. */
function update(n) {
  const key = `item-${n < keys ? n : chance.between(keys / 10, keys - 1)}`;
  expected.set(key, n);
  return `{"key":"${key}","payload":{"n":${n},"text":"${"x".repeat(230)}"}}`;
}

const gateway = await new Gateway().start();
try {
  await setRule(gateway, "table", { count: keys, keepLatest: true });
  const headers = { "content-type": "application/x-ndjson; profile=envelope" };
  const began = performance.now();
  for (let done = 0; done < updates;) {
    const body = Array.from({ length: batch }, (_, i) => update(done + i)).join("\n");
    assert.equal((await call(gateway, "POST", "/streams/table/events", { headers, body })).status, 201);
    done += batch;
    const seconds = Math.round((performance.now() - began) / 1000);
    if (done % (updates / 10) === 0) console.log(`${done} updates after ${seconds} s: ${megabytes(await diskBytes(gateway))}`);
  }
  const { text } = await call(gateway, "GET", "/streams/table/events?from=latest", { headers: { accept: "application/x-ndjson" } });
  const rows = text.match(/.+/g).map((line) => JSON.parse(line));
  assert.deepEqual(new Map(rows.map(({ key, payload }) => [key, payload.n])), expected);
  console.log(`all ${rows.length} rows are correct`);
} finally {
  await gateway.discard();
}
