// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// A refused script from `streamld capture --print` changes nothing, even if its client continues after an error.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { Gateway } from "../../support/gateway.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { run, SqliteSession } from "../../support/process.mjs";

const columns = "id integer PRIMARY KEY, tenant text, title text, private boolean";
const meta = usesPostgres ? "streamld.meta" : "streamld_meta";

describe("a printed script", () => {
  const gateway = new Gateway();
  const { sql, capture, dump } = captureTools(gateway);
  before(async () => (await gateway.start()).stop());
  after(() => gateway.discard());

  const runInShell = (input) => (usesPostgres ? run("psql", ["-Xq", gateway.store], { input }) : run("sqlite3", [gateway.path], { input }));
  const clients = [
    (script) => script,
    (script) => `BEGIN;\n${script}COMMIT;\n`,
    (script) => (usesPostgres ? `\\set ON_ERROR_ROLLBACK on\nBEGIN;\n${script}COMMIT;\n` : `.bail on\n${script}`),
  ];

  if (!usesPostgres)
    test("changes nothing if it cannot get the write lock at first", async (t) => {
      await sql(`CREATE TABLE locked (${columns})`);
      const { stdout: script } = await capture("locked", "--print", "--columns", "*");
      const expected = await dump();
      const [holder, client] = [new SqliteSession(gateway.path), new SqliteSession(gateway.path)];
      t.after(() => Promise.all([holder.close(), client.close()]));
      const afterLock = script.indexOf("INSERT INTO");

      await holder.run("BEGIN IMMEDIATE;");
      await Promise.allSettled([client.run(`.timeout 0\n${script.slice(0, afterLock)}`)]);
      await holder.run("COMMIT;");
      await Promise.allSettled([client.run(script.slice(afterLock))]);

      assert.ok((await dump()) === expected, "the database is unchanged");
    });

  const refusals = [
    ["a later condition", (table) => capture(table, "--where", "private=false"), /again with --where/],
    ["a later selection", (table) => capture(table, "--columns", "id"), /again with --columns/],
    ["another table", (table) => sql(`ALTER TABLE ${table} RENAME TO ${table}_old; CREATE TABLE ${table} (${columns})`), /another table/],
    ["a replaced tenant column", (table) => sql(rebuild(table, columns, `SELECT id, 'a', title, private FROM ${table}`)), /change their tenant/],
    ["a missing column", (table) => sql(`ALTER TABLE ${table} RENAME title TO name`), /column.*title/],
    ["another format", () => sql(`UPDATE ${meta} SET value = '3' WHERE key = 'schema_version'`), /format 2/],
  ];
  for (const [index, [cause, change, message]] of refusals.entries())
    test(`changes nothing if it is refused because of ${cause}`, async () => {
      const table = `t${index}`;
      await sql(`CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 'a', 'one', false), (2, 'b', 'two', true)`);
      await capture(table, "--stream", `${table}.{tenant}`, "--columns", "*");
      const { stdout: script } = await capture(table, "--print");
      assert.equal((await runInShell(script)).stderr, "");
      await change(table);
      const expected = await dump();

      for (const client of clients) assert.match((await runInShell(client(script))).stderr, message);

      assert.ok((await dump()) === expected, "the database is unchanged");
    });
});
