// Measures how far the Postgres relay lags behind 16 writers whose transactions each change the rows of ten tenants:
//   STREAMLD_BIN=... STREAMLD_TEST_POSTGRES_FILE=... node tests/bench/tenant_relay.mjs [CHANGES_PER_SECOND [SECONDS]]
// The lag counts from the time at which a write was due until a subscriber has it. A deadlock fails the run.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { captureTools } from "../support/capture.mjs";
import { Gateway } from "../support/gateway.mjs";
import { withSql } from "../support/postgres.mjs";
import { generator } from "../support/random.mjs";
import { withSse } from "../support/sse.mjs";

const [rate = 5000, seconds = 60] = process.argv.slice(2).map(Number);
const [writers, tenants, rowsPerCommit] = [16, 1000, 10];
const commits = Math.round((rate * seconds) / rowsPerCommit);
const gateway = await new Gateway({ engine: "postgres" }).start();
const { sql, capture } = captureTools(gateway);

/** Each writer has its own row of every tenant, so only the capture could make writers wait for each other. */
async function write({ client }, writer, start) {
  const random = generator(writer);
  const text = "UPDATE orders SET due = $1 FROM unnest($2::int[]) AS chosen WHERE id = chosen";
  for (let commit = writer; commit < commits; commit += writers) {
    const due = start + (commit * seconds * 1000) / commits;
    const ids = new Set();
    while (ids.size < rowsPerCommit) ids.add(writer * tenants + random.between(0, tenants - 1));
    await pause(Math.max(0, due - performance.now()));
    await client.query({ name: "update", text, values: [due, [...ids]] });
  }
}

async function receiveLags(reader) {
  const lags = new Float64Array(commits * rowsPerCommit);
  for (let n = 0; n < lags.length; n += 1) {
    const { due } = (await reader.message()).frame.event.payload;
    lags[n] = performance.now() - due;
  }
  return lags.sort();
}

try {
  await sql(`CREATE TABLE orders (id int PRIMARY KEY, tenant int, due float8, note text);
    INSERT INTO orders SELECT n, n % ${tenants}, 0, repeat('x', 50) FROM generate_series(0, ${writers * tenants - 1}) AS n; ANALYZE orders`);
  await capture("orders", "--stream", "orders.{tenant}", "--columns", "*");
  const [lags] = await withSse(gateway, "/events?match=orders.*", { keepText: false }, (reader) => {
    const start = performance.now() + 1500;
    const writing = Array.from({ length: writers }, (_, writer) => withSql(gateway.store, (session) => write(session, writer, start)));
    return Promise.all([receiveLags(reader), ...writing]);
  });
  const quantile = (share) => Math.round(lags[Math.floor(share * (lags.length - 1))]);
  console.log(`${lags.length} changes in ${seconds} s, with fsync = ${await sql("SHOW fsync")}`);
  console.log(`Lag: median ${quantile(0.5)} ms, 99th percentile ${quantile(0.99)} ms, maximum ${quantile(1)} ms`);
  assert.equal(await sql("SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()"), "0");
  assert.ok(quantile(1) < 1000, "the target is a lag under one second");
} finally {
  await gateway.discard();
}
