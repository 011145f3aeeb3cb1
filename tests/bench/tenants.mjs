// Compares the processor time of an idle gateway, and of loading one tenant's table, with 10 and with 100,000 tenants:
//   STREAMLD_BIN=... node tests/bench/tenants.mjs [TENANTS [ROUNDS]]
// For Postgres, also set STREAMLD_TEST_STORE=postgres and STREAMLD_TEST_POSTGRES_FILE. The times then include those of the
// gateway's sessions, so the server must run on this machine.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { captureTools } from "../support/capture.mjs";
import { as, tokenLines } from "../support/credentials.mjs";
import { Gateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { usesPostgres } from "../support/postgres.mjs";

const [tenants = 100_000, rounds = 5] = process.argv.slice(2).map(Number);
const [idleSeconds, loads, tenantRows] = [3, 200, 20];
const gateways = [new Gateway(), new Gateway()];

async function prepare(gateway, count) {
  await gateway.start();
  await gateway.stop();
  const { sql, capture } = captureTools(gateway);
  await sql(`CREATE TABLE orders (id integer PRIMARY KEY, tenant integer, item text);
    WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < ${count + tenantRows - 1})
    INSERT INTO orders SELECT id, CASE WHEN id > ${count} THEN 7 ELSE id END, 'tea' FROM n`);
  const started = performance.now();
  await capture("orders", "--stream", "orders.{tenant}", "--columns", "*");
  console.log(`Capturing ${count} tenants took ${((performance.now() - started) / 1000).toFixed(1)} s`);
  writeFileSync(`${gateway.dir}/tokens`, tokenLines({ tenant: { subscribe: ["orders.7"] } }));
  await gateway.start("--tokens", `${gateway.dir}/tokens`);
}

/** The nanoseconds that each thread of the gateway and of its sessions has run. */
async function threadTimes(gateway) {
  const sessions = "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE 'streamld%'";
  const pids = [gateway.pid, ...(usesPostgres ? (await captureTools(gateway).sql(sessions)).split("\n") : [])];
  const files = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}/schedstat`));
  return new Map(files.map((file) => [file, Number.parseInt(readFileSync(file, "utf8"), 10)]));
}

async function processorMs(gateway, work) {
  const before = await threadTimes(gateway);
  await work();
  return [...(await threadTimes(gateway))].reduce((sum, [thread, time]) => sum + time - (before.get(thread) ?? 0), 0) / 1e6;
}

async function loadMs(gateway, path) {
  const total = await processorMs(gateway, async () => {
    for (let n = 0; n < loads; n += 1)
      assert.equal((await call(gateway, "GET", path, { headers: { ...as("tenant"), accept: "application/json" } })).json.events.length, tenantRows);
  });
  return total / loads;
}

const workloads = {
  "idle, ms per second": async (gateway) => (await processorMs(gateway, () => pause(idleSeconds * 1000))) / idleSeconds,
  "load of the stream, ms": (gateway) => loadMs(gateway, "/streams/orders.7/events?from=latest"),
  "load of the pattern, ms": (gateway) => loadMs(gateway, "/events?match=orders.*&from=latest"),
};
const median = (values) => Number(values.sort((a, b) => a - b)[values.length >> 1].toFixed(2));

try {
  await prepare(gateways[0], 10);
  await prepare(gateways[1], tenants);
  // A gateway checks each stream against the retention rule once after its start.
  console.log(`The first five seconds after the start cost ${Math.round(await processorMs(gateways[1], () => pause(5000)))} ms`);
  const results = {};
  for (const [name, measure] of Object.entries(workloads)) {
    const pairs = [];
    while (pairs.length < rounds) pairs.push(await Promise.all(gateways.map(measure)));
    results[name] = {
      "10 tenants": median(pairs.map(([few]) => few)),
      [`${tenants} tenants`]: median(pairs.map(([, many]) => many)),
      ratio: median(pairs.map(([few, many]) => many / few)),
    };
  }
  console.table(results);
  assert.ok(
    Object.values(results).every(({ ratio }) => ratio <= 2),
    "the target is a ratio of at most 2",
  );
} finally {
  for (const gateway of gateways) await gateway.discard();
}
