// engines: sqlite
// builds: broad asan
//
// Query plans in a file that an application has analyzed. The statements are read from the sources and the views from the
// schema, so new ones are covered, too. The application is a connection of a recent SQLite with STAT4.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { DatabaseSync } from "@photostructure/sqlite";
import { startGateway } from "../../support/gateway.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { until } from "../../support/wait.mjs";

const sources = new URL("../../../store/sqlite/", import.meta.url);
const setupCode = /^(admin|capture|file|schema)\/|^epochs/;

/** The statements that are one string literal, and those that pass their WHERE clause to a function such as select_events(). */
function statementsIn(file) {
  const source = readFileSync(new URL(file, sources), "utf8");
  const literals = [...source.matchAll(/R"\((.*?)\)"(\s*\)?\s+\+)?|"([^"\n]*)"(\s*\)?\s+\+)?/gs)].map(([, raw, rawPlus, plain, plus]) => ({
    sql: (raw ?? plain).trim(),
    isPart: Boolean(rawPlus ?? plus),
  }));
  const select = literals.find(({ isPart }) => isPart)?.sql;
  return literals
    .filter(({ sql, isPart }) => !isPart && /^(WHERE|(SELECT|INSERT|UPDATE|DELETE)\s.*streamld_)/s.test(sql))
    .map(({ sql }) => (sql.startsWith("WHERE") ? `${select} ${sql}` : sql))
    .map((sql) => ({ file, name: sql, sql }));
}

const engineStatements = readdirSync(sources, { recursive: true })
  .filter((file) => file.endsWith(".cpp") && !setupCode.test(file))
  .flatMap(statementsIn);

/** A read of each view by its first column, and each write that its triggers accept. */
function viewStatements(db) {
  const views = db.prepare(
    "SELECT t.name AS view, c.name AS first FROM sqlite_schema AS t, pragma_table_info(t.name) AS c WHERE t.type = 'view' AND c.cid = 0",
  );
  const trigger = db.prepare("SELECT 1 FROM sqlite_schema WHERE tbl_name = ? AND instr(sql, 'INSTEAD OF ' || ?)");
  return views.all().flatMap(({ view, first }) => {
    const writes = [`INSERT INTO ${view} (${first}) VALUES (?)`, `UPDATE ${view} SET ${first} = ?`, `DELETE FROM ${view} WHERE ${first} = ?`];
    const accepted = writes.filter((sql) => trigger.get(view, sql.split(" ")[0]));
    return [`SELECT * FROM ${view} WHERE ${first} = ?`, ...accepted].map((sql) => ({ name: sql, sql }));
  });
}

/** The opcodes of each statement, with the table or index that it opens. Unlike EXPLAIN QUERY PLAN, this includes triggers. */
function programs(db) {
  db.exec("SELECT count(*) FROM sqlite_schema"); // EXPLAIN does not notice a new schema.
  return [...engineStatements, ...viewStatements(db)].map(({ name, sql }) => {
    const steps = db.prepare(`EXPLAIN ${sql}`).all();
    return { name, program: steps.map(({ opcode, p2 }) => (/^Open(Read|Write)$/.test(opcode) ? `${opcode} ${p2}` : opcode)).join() };
  });
}

const changedSince = (expected, db) => programs(db).flatMap(({ name, program }, i) => (program === expected[i].program ? [] : [name]));
const analyzedTables = (db) =>
  db
    .prepare("SELECT tbl FROM sqlite_stat1 UNION SELECT tbl FROM sqlite_stat4")
    .all()
    .map(({ tbl }) => tbl);

function openApplication(t, gateway) {
  const db = new DatabaseSync(gateway.path, { timeout: 60_000 });
  t.after(() => db.close());
  db.exec(`BEGIN IMMEDIATE;
    CREATE TABLE orders (id INTEGER PRIMARY KEY, customer TEXT UNIQUE);
    INSERT INTO orders VALUES (1, 'a');
    INSERT INTO streamld_publish_once (stream, idempotency_key, key, payload, is_snapshot) VALUES ('s', 'once', 'k', '1', 1);
    COMMIT`);
  return db;
}

const misleadingStatistics = {
  "one event": "ANALYZE",
  "PRAGMA optimize": "PRAGMA optimize = 0x10002",
  "one key in one stream": `INSERT INTO streamld_publish_once (stream, idempotency_key, key, payload)
    WITH RECURSIVE c (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < 200) SELECT 's', 'n' || n, 'k', '1' FROM c;
    ANALYZE`,
  "many streams with one idempotency key": `INSERT INTO streamld_publish (stream, payload)
    WITH RECURSIVE c (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < 200) SELECT 's' || n, '1' FROM c;
    ANALYZE`,
  "indexes that select nothing": "ANALYZE; UPDATE sqlite_stat1 SET stat = '1000000 1000000 1000000 unordered'; ANALYZE sqlite_schema",
};

/** Returns the programs from before the statistics. It compares inside the transaction, where no gateway can have removed them. */
function mislead(db, sql) {
  const expected = programs(db);
  db.exec(`BEGIN IMMEDIATE; ${sql}`);
  const changed = changedSince(expected, db);
  db.exec("COMMIT");
  assert.notDeepEqual(changed, [], "the statistics change some plans");
  return expected;
}

describe("query plans", { concurrency: true }, () => {
  test("without statistics, only the listed statements scan a table", async (t) => {
    const db = openApplication(t, await startGateway(t));
    const scans = engineStatements.flatMap(({ file, sql }) =>
      db
        .prepare(`EXPLAIN QUERY PLAN ${sql}`)
        .all()
        .filter(({ detail }) => /^SCAN (?!CONSTANT|\d|\(subquery|streamld_next_id)/.test(detail))
        .map(({ detail }) => `${file}: ${detail}`),
    );

    assert.deepEqual(scans.sort(), [
      "append/staging_merge.cpp: SCAN streamld_staged_event", // Stops at the first row that is not due.
      "append/write_transaction.cpp: SCAN sqlite_schema", // The search for users' triggers.
      "append/write_transaction.cpp: SCAN sqlite_schema",
      "consumer_table.cpp: SCAN c", // All consumers.
      "read/reader.cpp: SCAN chain", // The staged events of one stream.
      "read/reader.cpp: SCAN chain",
      "retention/expiry_table.cpp: SCAN streamld_key_expiry USING COVERING INDEX streamld_key_expiry_due", // Only 50,001 rows, after an outage.
      "retention/inspection.cpp: SCAN streamld_pattern_consumer", // Only the first row.
      "retention/sweeper.cpp: SCAN s", // The code appends an indexed condition.
      "retention/sweeper.cpp: SCAN streamld_deleted USING COVERING INDEX streamld_deleted_changed", // Only 1,001 rows.
      "retention/sweeper.cpp: SCAN streamld_staged_event", // Only the first row.
      "rule_tables.cpp: SCAN streamld_schema_rule", // All schemas, and their version.
      "rule_tables.cpp: SCAN streamld_schema_rule",
      "stream_table.cpp: SCAN pragma_table_info VIRTUAL TABLE INDEX 0:", // Only if the format is not recorded.
    ]);
  });

  for (const [kind, sql] of Object.entries(misleadingStatistics))
    test(`a running gateway restores every plan and keeps the application's statistics: ${kind}`, async (t) => {
      const db = openApplication(t, await startGateway(t));
      const expected = mislead(db, sql);

      await until(() => analyzedTables(db).join() === "orders", "the removal of the store's statistics");

      assert.deepEqual(changedSince(expected, db), []);
    });

  test("a gateway restores every plan before it listens", async (t) => {
    const gateway = await startGateway(t);
    await gateway.stop();
    const db = openApplication(t, gateway);
    const expected = mislead(db, "ANALYZE");

    await gateway.start();

    assert.deepEqual(changedSince(expected, db), []);
  });

  test("a publish by SQL finds its stream and its idempotency key by index while no gateway runs", async (t) => {
    const gateway = await startGateway(t);
    await gateway.stop();
    mislead(openApplication(t, gateway), misleadingStatistics["many streams with one idempotency key"]);

    const plan = await sqliteOk(
      gateway.path,
      ".eqp trigger\nINSERT INTO streamld_publish_once (stream, idempotency_key, payload) VALUES ('s', 'next', '2');",
    );

    assert.match(plan, /SEARCH streamld_idempotency USING PRIMARY KEY/);
    assert.doesNotMatch(plan, /SCAN (i|s|streamld_idempotency|streamld_stream)\b/);
  });
});
