// engines: sqlite
// builds: broad asan
//
// `streamld capture` on SQLite: REPLACE, dynamic types, rebuilt tables and backups.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

describe("capture on SQLite", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "200ms", "--capture-repair", "off"] });
  const { sql, capture, liveTable, assertEqualTables, logged, problems } = captureTools(gateway);

  for (const [table, definition, write] of [
    ["collation", "(id, a, b, PRIMARY KEY (id COLLATE NOCASE)) WITHOUT ROWID", "REPLACE INTO $ VALUES ('P', 1, 1)"],
    ["rowid", "(id PRIMARY KEY, a, b)", "REPLACE INTO $ (rowid, id) VALUES (1, 'r')"],
    ["clause", "(id PRIMARY KEY, a UNIQUE ON CONFLICT REPLACE, b INT UNIQUE ON CONFLICT REPLACE)", "INSERT INTO $ VALUES ('r', 'x', '2')"],
    ["default", "(id PRIMARY KEY, a UNIQUE NOT NULL DEFAULT 'x', b)", "REPLACE INTO $ VALUES ('r', NULL, 3)"],
    ["generated", "(id PRIMARY KEY, a, b, c AS (length(a) + b) UNIQUE)", "UPDATE OR REPLACE $ SET b = 1 WHERE id = 'q'"],
    ["moved", "(id PRIMARY KEY, a, b)", "UPDATE OR REPLACE $ SET rowid = 1 WHERE id = 'q'"],
    ["partial", "(id PRIMARY KEY, a, b); CREATE UNIQUE INDEX partial ON $ (length(a)) WHERE b = 1", "UPDATE OR REPLACE $ SET b = 1 WHERE id = 'q'"],
    ["rename", "(id PRIMARY KEY, a UNIQUE, b)", "ALTER TABLE $ RENAME a TO z; REPLACE INTO $ VALUES ('r', 'y', 3); ALTER TABLE $ RENAME z TO a"],
    [
      "expression",
      `(id PRIMARY KEY, a, b); CREATE UNIQUE INDEX "i(" ON $ (lower([a] || ',)') /* , */ DESC, b > 0.5) WHERE $.b < 9 -- )\n`,
      "REPLACE INTO $ VALUES ('r', 'X', 3), ('s', 'Y', 9)",
    ],
  ]) {
    test(`a row that REPLACE deletes gets a tombstone: ${table}`, async () => {
      const name = `by_${table}`;
      await sql(`CREATE TABLE $ ${definition}; INSERT INTO $ VALUES ('p', 'x', 1), ('q', 'y', 2)`.replaceAll("$", name));
      await capture(name, "--columns", "*");
      await sql(write.replaceAll("$", name));
      const rows = await liveTable(name);
      assert.ok(!(rows.p && rows.q), "a row was replaced");
      await assertEqualTables(name);
    });
  }

  test("a recent SQLite gets its usual results, even for values that cannot be published", async (t) => {
    await sql("CREATE TABLE loose (id PRIMARY KEY, a)");
    await capture("loose", "--columns", "*");
    const db = new DatabaseSync(gateway.path, { timeout: 60_000 });
    t.after(() => db.close());
    const rows = "(NULL, 1), (CAST(x'ff' AS TEXT), 1), ('nul', 'a' || char(0)), (x'ab', 1e300), (1.5, char(8, 13, 127))";

    assert.deepEqual({ ...db.prepare(`INSERT OR FAIL INTO loose VALUES ${rows}`).run() }, { changes: 5, lastInsertRowid: 5 });
    assert.deepEqual(await liveTable("loose"), { ab: { id: "ab", a: 1e300 }, 1.5: { id: 1.5, a: "\b\r\x7f" } });
    assert.equal(await sql("SELECT problem, changes FROM streamld_capture_problems WHERE stream = 'loose'"), "invalid-key|2\ninvalid-value|1");
  });

  test("each value keeps its type, whatever the first column's type is", async (t) => {
    await sql("CREATE TABLE mixed (r REAL, id INTEGER PRIMARY KEY, t TEXT, n); INSERT INTO mixed VALUES (1, 1, '1', '1.0')");
    await capture("mixed", "--columns", "*");
    await sql("INSERT INTO mixed VALUES (2, 2, '2', 2); UPDATE mixed SET oid = 4 WHERE id = 2");
    const db = new DatabaseSync(gateway.path, { timeout: 60_000 });
    t.after(() => db.close());
    db.exec("ALTER TABLE mixed RENAME n TO m; INSERT INTO mixed VALUES (3, 3, '3', '03'); ALTER TABLE mixed RENAME m TO n");
    await assertEqualTables("mixed");
  });

  test("a column can have a collation that only the application knows, but a key needs --print", async () => {
    // Only the sqlite3 shell has the collation `uint`.
    await sql("CREATE TABLE sorted (a COLLATE uint, id INTEGER PRIMARY KEY, b COLLATE uint); INSERT INTO sorted VALUES ('a1', 1, 'b')");
    await capture("sorted", "--columns", "*");
    await sql("UPDATE sorted SET a = 'a01'; CREATE TABLE by_uint (id COLLATE uint PRIMARY KEY); INSERT INTO by_uint VALUES ('k')");
    await assertEqualTables("sorted");
    await assert.rejects(capture("by_uint", "--columns", "*"), /no such collation.*--print/);
    await sql(`BEGIN IMMEDIATE; ${(await capture("by_uint", "--print", "--columns", "*")).stdout} COMMIT`);
    await assertEqualTables("by_uint");
  });

  test("a change is published although a commit to many streams included the captured one", async () => {
    await sql("CREATE TABLE busy (id INTEGER PRIMARY KEY)");
    await capture("busy", "--columns", "*");
    const isStaged = async () => {
      await Promise.all(Array.from({ length: 60 }, (_, n) => publish(gateway, n % 6 ? `other${n % 6}` : "busy", n)));
      return (await sql("SELECT count(DISTINCT name) >= 5 FROM streamld_staged")) === "1";
    };
    await until(isStaged, "staged events");
    await sql("INSERT INTO busy VALUES (1)");
    assert.deepEqual((await liveTable("busy"))[1], { id: 1 });
  });

  test("a table that a migration has rebuilt is reported, and can be captured again", async () => {
    await sql("CREATE TABLE rebuilt (id INTEGER PRIMARY KEY, a UNIQUE); INSERT INTO rebuilt VALUES (1, 1)");
    await capture("rebuilt", "--columns", "*");
    await sql(
      "CREATE TABLE next (id INTEGER PRIMARY KEY, b); INSERT INTO next VALUES (2, 2); DROP TABLE rebuilt; ALTER TABLE next RENAME TO rebuilt",
    );
    await logged(/'rebuilt'.*triggers were dropped/);
    await capture("rebuilt");
    assert.deepEqual(await liveTable("rebuilt"), { 2: { id: 2 } });
    await capture("rebuilt", "--columns", "*");
    await assertEqualTables("rebuilt");
  });

  test("VACUUM does not look like a rebuild, but restored triggers do", async () => {
    await sql("CREATE TABLE filler AS SELECT zeroblob(50000); CREATE TABLE packed (id INTEGER PRIMARY KEY, hidden)");
    await capture("packed", "--columns", "id");
    await sql("DROP TABLE filler; VACUUM; ALTER TABLE packed DROP hidden");
    assert.equal(await problems("packed"), "table-altered");
    const triggers = await sql("SELECT sql || ';' FROM sqlite_master WHERE type = 'trigger' AND tbl_name = 'packed'");
    await sql(`${rebuild("packed", "id INTEGER PRIMARY KEY", "VALUES (1)")} ${triggers} VACUUM`);
    assert.equal(await problems("packed"), "changes-missed\ntable-altered");
  });

  test("another run, or the removal of the capture, repairs writes after a legacy rename", async () => {
    await sql("CREATE TABLE legacy0 (id INTEGER PRIMARY KEY, a UNIQUE)");
    await capture("legacy0", "--columns", "*");
    for (const [n, options] of [[], ["--remove"]].entries()) {
      const insert = `INSERT INTO legacy${n + 1} VALUES (${n}, ${n})`;
      await assert.rejects(sql(`PRAGMA legacy_alter_table = ON; ALTER TABLE legacy${n} RENAME TO legacy${n + 1}; ${insert}`), /no such table/);
      await capture(`legacy${n + 1}`, ...options);
      await sql(insert);
    }
    assert.deepEqual(await liveTable("legacy0"), { 0: { id: 0, a: 0 } });
  });

  test("an unpublished unique column can be dropped after DROP INDEX and another run", async () => {
    await sql("CREATE TABLE narrowed (id INTEGER PRIMARY KEY, a); CREATE UNIQUE INDEX narrowed_a ON narrowed (a)");
    await capture("narrowed", "--columns", "id");
    await assert.rejects(sql("DROP INDEX narrowed_a; ALTER TABLE narrowed DROP a"), /no such column/);
    await capture("narrowed");
    await sql("ALTER TABLE narrowed DROP a; INSERT INTO narrowed VALUES (1)");
    await assertEqualTables("narrowed");
  });

  test("a capture survives kill -9, and the restore of a backup", async () => {
    await sql("CREATE TABLE kept (id INTEGER PRIMARY KEY)");
    await capture("kept", "--columns", "*");
    await gateway.kill9();
    const backup = join(gateway.dir, "backup.db");
    for (const [id, command] of ["backup", "restore"].entries()) {
      await sql(`INSERT INTO kept VALUES (${id})`);
      const { code, stderr } = await runToEnd([command, gateway.store, backup]);
      assert.equal(code, 0, stderr);
    }
    await gateway.start();
    await sql("INSERT INTO kept VALUES (2)");
    assert.deepEqual(Object.keys(await liveTable("kept")), ["0", "2"]);
    assert.equal(await sql("SELECT count(*) FROM streamld_capture_problems WHERE stream = 'kept'"), "0");
  });
});
