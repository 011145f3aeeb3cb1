// Captured tables, changed with the engine's own shell and read through a gateway.

import assert from "node:assert/strict";
import { join } from "node:path";
import { runToEnd } from "./gateway.mjs";
import { readAll, streamInfo } from "./http.mjs";
import { binaries, psqlOk, withSql } from "./postgres.mjs";
import { run, sqliteOk } from "./process.mjs";
import { until, workloadSeconds } from "./wait.mjs";

/** The table that a subscriber builds from these events, as an object by key. */
export function tableFrom(events) {
  const rows = {};
  for (const { key, payload, deleted } of events) {
    if (deleted) delete rows[key];
    else rows[key] = payload;
  }
  return rows;
}

export const byId = (rows) => Object.fromEntries(rows.map((row) => [row.id, row]));

/** The statements with which migration tools replace a table by a copy, which has no triggers. */
export const rebuild = (table, columns, rows = `SELECT * FROM ${table}`) =>
  `CREATE TABLE ${table}_new (${columns}); INSERT INTO ${table}_new ${rows}; DROP TABLE ${table}; ALTER TABLE ${table}_new RENAME TO ${table};`;

const repairable = /loading|triggers-missing|changes-missed|columns-changed|rows-trimmed|stream-deleted|table-replaced|direct-publish|type-widened/;

export function captureTools(gateway) {
  const isPostgres = gateway.engine === "postgres";
  const sql = (text) => (isPostgres ? psqlOk(gateway.store, text) : sqliteOk(gateway.path, `PRAGMA trusted_schema = OFF;\n${text};`));
  const attempt = (...args) => runToEnd(["capture", gateway.store, ...args]);

  async function capture(...args) {
    const result = await attempt(...args);
    assert.equal(result.code, 0, result.stderr);
    return result;
  }

  /** Waits until all committed changes of the stream are published. */
  async function drained(stream) {
    if (!isPostgres) return;
    const isEmpty = "SELECT count(*) = 0 FROM streamld.capture_queue WHERE stream = $1";
    await withSql(gateway.store, (session) => until(() => session.value(isEmpty, [stream]), "an empty capture queue"));
  }

  async function events(stream) {
    await drained(stream);
    return readAll(gateway, stream, { after: 0 });
  }

  async function sqlTable(table) {
    const json = await sql(isPostgres ? `SELECT json_agg(t) FROM ${table} AS t` : `.mode json\nSELECT * FROM ${table}`);
    return byId(JSON.parse(json || "[]"));
  }

  /** The whole database as SQL, without the lines that differ after a rollback or in each dump. */
  async function dump() {
    if (!isPostgres) return sqliteOk(gateway.path, ".dump");
    const { code, stdout, stderr } = await run(join(binaries(), "pg_dump"), [gateway.store]);
    assert.equal(code, 0, stderr);
    return stdout.replace(/^(\\(un)?restrict|SELECT pg_catalog.setval).*/gm, "");
  }

  const liveTable = async (stream) => tableFrom(await events(stream));
  const assertEqualTables = async (table, message) => assert.deepEqual(await liveTable(table), await sqlTable(table), message);
  // A gateway repairs one capture at a time, so a test can wait for the repairs of all concurrent tests.
  const logged = (pattern) => until(() => pattern.test(gateway.stderr), `the log message ${pattern}`, workloadSeconds);
  const problems = (stream) => sql(`SELECT problem FROM streamld${isPostgres ? "." : "_"}capture_problems WHERE stream = '${stream}' ORDER BY 1`);

  /** Waits until a gateway has repaired the capture, and no longer reports `stream` as stale. A template needs both names. */
  async function repaired(name, stream = name) {
    await logged(new RegExp(`repaired a capture stream="?${name}["\\s]`));
    // The message can be an earlier one, because a gateway also logs it after it has completed a slow first load.
    await until(async () => !repairable.test(await problems(name)), `the repair of ${name}`, workloadSeconds);
    await until(async () => !(await streamInfo(gateway, stream)).stale, `the end of the stale state of ${stream}`);
  }

  /** Waits until the gateway has declined the repair for this reason. */
  async function declined(stream, reason) {
    await logged(new RegExp(`'${stream}' is not repaired automatically: .*${reason}`));
    assert.equal((await streamInfo(gateway, stream)).stale, true);
  }

  return { problems, repaired, declined, sql, attempt, capture, drained, dump, events, sqlTable, liveTable, assertEqualTables, logged };
}
