// What `streamld capture` costs the application's writes, and how long a repair makes them wait:
//   STREAMLD_BIN=... node tests/bench/capture.mjs [ROWS [SECONDS]]
// For Postgres, also set STREAMLD_TEST_STORE=postgres and STREAMLD_TEST_POSTGRES_FILE.

import { DatabaseSync } from "node:sqlite";
import { setTimeout as pause } from "node:timers/promises";
import { captureTools, rebuild } from "../support/capture.mjs";
import { Gateway } from "../support/gateway.mjs";
import { at, streamInfo } from "../support/http.mjs";
import { SqlSession, usesPostgres } from "../support/postgres.mjs";
import { withSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";
import { measureTriggerCosts } from "./capture_costs.mjs";

const [rows = 50_000, seconds = 3] = process.argv.slice(2).map(Number);
const gateway = await new Gateway().start();
const { capture, drained, assertEqualTables } = captureTools(gateway);
const sessions = [];

/** run() compiles its SQL each time. prepare() returns a function of one parameter. */
async function connect() {
  if (usesPostgres) {
    const { client } = await SqlSession.open(gateway.store);
    const prepare = (sql) => (value) => client.query({ name: sql, text: sql.replace("?", "$1"), values: [value] });
    return { run: (sql) => client.query(sql), prepare, close: () => client.end() };
  }
  const db = new DatabaseSync(gateway.path, { timeout: 60_000 });
  db.exec("PRAGMA synchronous = FULL");
  const prepare = (sql) => {
    const statement = db.prepare(sql);
    return (value) => statement.run(value);
  };
  return { run: (sql) => db.exec(sql), prepare, close: () => db.close() };
}

async function milliseconds(work) {
  const started = performance.now();
  await work();
  return performance.now() - started;
}

const rowsPerSecond = async (work) => Math.round((rows * 1000) / (await milliseconds(work)));

async function commitsPerSecond(writers) {
  const end = performance.now() + seconds * 1000;
  let count = 0;
  await Promise.all(
    writers.map(async (write) => {
      while (performance.now() < end) await write(1 + (count++ % rows));
    }),
  );
  return Math.round(count / seconds);
}

const columns = "id integer PRIMARY KEY, customer text, status text, total integer, note text";
const insertRows = (table, count = rows) => `
  WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < ${count})
  INSERT INTO ${table} SELECT id, 'customer ' || id, 'new', 0, '${"x".repeat(100)}' FROM n`;

/** Returns the rows per second of each workload. */
async function measureWrites(table) {
  const [db] = sessions;
  const update = `UPDATE ${table} SET total = total + 1 WHERE id = ?`;
  const workloads = {
    "bulk insert": () => rowsPerSecond(() => db.run(insertRows(table))),
    "prepared update": () => commitsPerSecond([db.prepare(update)]),
    "unprepared update": () => commitsPerSecond([(id) => db.run(update.replace("?", id))]),
    ...(usesPostgres && { "8 writers": () => commitsPerSecond(sessions.map((each) => each.prepare(update))) }),
    "bulk update": () => rowsPerSecond(() => db.run(`UPDATE ${table} SET total = total + 1`)),
    "bulk delete": () => rowsPerSecond(() => db.run(`DELETE FROM ${table} WHERE id > 0`)),
  };
  const rates = {};
  for (const [name, measure] of Object.entries(workloads)) {
    rates[name] = await measure();
    await drained(table);
  }
  return rates;
}

/** A migration drops the triggers and changes all 100,000 rows. A writer then updates a row every 5 ms until the repair ends. */
async function measureRepair() {
  const [db] = sessions;
  await db.run(`CREATE TABLE rebuilt (${columns}); ${insertRows("rebuilt", 100_000)}`);
  await capture("rebuilt", "--columns", "*");
  const isStale = async () => (await streamInfo(gateway, "rebuilt")).stale;
  await until(async () => !(await isStale()), "the end of the first load");
  await db.run(
    `BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${rebuild("rebuilt", columns, "SELECT id, customer, 'migrated', total, note FROM rebuilt")} COMMIT`,
  );
  const update = db.prepare("UPDATE rebuilt SET total = total + 1 WHERE id = ?");
  const waits = [];
  const elapsed = await milliseconds(async () => {
    await until(isStale, "the stale state");
    while (await isStale()) {
      if (waits.length === 30_000) throw new Error(`the repair does not end\n${gateway.stderr}`);
      waits.push(await milliseconds(() => update(1 + ((waits.length * 7919) % 100_000))));
      await pause(5);
    }
  });
  await assertEqualTables("rebuilt");
  console.log(
    `Repair of 100,000 rows: ${(elapsed / 1000).toFixed(1)} s; the longest of ${waits.length} writes took ${Math.round(Math.max(...waits))} ms`,
  );
}

try {
  console.table(await measureTriggerCosts());
  while (sessions.length < (usesPostgres ? 8 : 1)) sessions.push(await connect());
  const [db] = sessions;
  for (const table of ["plain", "captured", "loaded"]) await db.run(`CREATE TABLE ${table} (${columns})`);
  await capture("captured", "--columns", "*");
  console.log(`Rows per second on ${gateway.engine}:`);
  console.table({ plain: await measureWrites("plain"), captured: await measureWrites("captured") });

  await db.run(insertRows("loaded"));
  console.log(`Initial load: ${await rowsPerSecond(() => capture("loaded", "--columns", "*"))} rows per second`);
  await withSse(gateway, at("loaded", "/events"), {}, async (reader) => {
    const delays = [];
    while (delays.length < 51)
      delays.push(await milliseconds(() => Promise.all([db.run("UPDATE loaded SET total = total + 1 WHERE id = 1"), reader.message()])));
    console.log(`From write to subscriber, for consecutive writes: ${delays.sort((a, b) => a - b)[25].toFixed(1)} ms (median)`);
  });
  await measureRepair();
} finally {
  for (const session of sessions) await session.close();
  await gateway.discard();
}
