// engines: sqlite postgres
// builds: broad asan release
// extended: asan
// load: light
//
// What a gateway repairs after a migration, and what it leaves stale. The cases run together, because each one waits
// until the schema has been unchanged for some seconds.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publish, streamInfo } from "../../support/http.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { generator, seed } from "../../support/random.mjs";
import { deleteStream, setRule, trimmedTo } from "../../support/retention.mjs";
import { until, workloadSeconds } from "../../support/wait.mjs";

const columns = "id integer PRIMARY KEY, n integer, hidden text";
const create = (table) => `CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 1, 'secret'), (2, 2, 'secret'), (3, 3, 'secret')`;
const transaction = (statements) => `BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${statements}; COMMIT`;

describe("a gateway", { concurrency: true }, () => {
  const gateway = sharedGateway();
  const { sql, capture, events, liveTable, sqlTable, assertEqualTables, problems, repaired, declined, logged } = captureTools(gateway);

  // The migrations take turns, because a command waits only ten seconds for SQLite's write lock. No repair starts
  // on SQLite before the last one has ended.
  let previous;
  async function migrate(table, selection, migration) {
    const own = Promise.allSettled([previous]).then(async () => {
      await sql(create(table));
      await capture(table, "--columns", selection);
      await sql(transaction(migration));
    });
    previous = own;
    await own;
    await Promise.allSettled([previous]);
  }

  test("repairs a rebuilt table with its columns, although one has a new type", async () => {
    const rows = "SELECT *, 'secret' FROM retyped WHERE id < 3";
    await migrate("retyped", "id,n", rebuild("retyped", "id integer PRIMARY KEY, n text, hidden text, added text", rows));
    await repaired("retyped");
    await sql("UPDATE retyped SET n = 'x' WHERE id = 2");
    assert.deepEqual(await liveTable("retyped"), { 1: { id: 1, n: "1" }, 2: { id: 2, n: "x" } });
    assert.equal(await problems("retyped"), "");
  });

  test("adds no column to a capture of all columns, and reports no problem", async () => {
    await migrate("widened", "*", rebuild("widened", `${columns}, added text`, "SELECT *, 'new' FROM widened"));
    await repaired("widened");
    assert.equal((await events("widened")).length, 3);
    assert.equal(await problems("widened"), "");
  });

  test("remembers a new table name and a dropped hidden column for a later repair", async () => {
    await migrate("named", "id,n", "ALTER TABLE named DROP hidden; ALTER TABLE named RENAME TO renamed");
    await until(async () => (await problems("named")) === "", "updated triggers");
    await sql(transaction(rebuild("renamed", "id integer PRIMARY KEY, n integer", "VALUES (1, 1)")));
    await repaired("named");
    assert.deepEqual(await liveTable("named"), { 1: { id: 1, n: 1 } });
  });

  test("repairs what changed although the triggers stayed", async () => {
    const migration = usesPostgres
      ? "ALTER TABLE unseen ALTER n TYPE integer USING n * 100"
      : "CREATE UNIQUE INDEX unseen_n ON unseen (n); REPLACE INTO unseen VALUES (4, 1, '')";
    await migrate("unseen", "*", migration);
    await repaired("unseen");
    await assertEqualTables("unseen");
  });

  test("publishes nothing from a table in which a hidden column has replaced a published one", async () => {
    await migrate("swapped", "id,n", rebuild("swapped", "id integer PRIMARY KEY, n text", "SELECT id, hidden FROM swapped"));
    await declined("swapped", "'hidden', which has vanished");
    await sql("INSERT INTO swapped VALUES (4, 'secret')");
    assert.equal((await events("swapped")).length, 3);
    assert.equal(await problems("swapped"), "columns-changed\ntriggers-missing");
  });

  test("repairs a rebuild although all published values have changed since", async () => {
    await migrate("written", "id,n", `${rebuild("written", columns)} UPDATE written SET n = n + 10`);
    await repaired("written");
    assert.deepEqual((await liveTable("written"))[3], { id: 3, n: 13 });
  });

  for (const [table, change, migration, row] of [
    ["unhidden", "a rebuild drops a hidden column", rebuild("$", "id integer PRIMARY KEY, n integer", "SELECT id, n FROM $"), { id: 9, n: null }],
    [
      "narrowed",
      "a published column is dropped",
      usesPostgres ? "ALTER TABLE $ DROP n" : rebuild("$", "id integer PRIMARY KEY, hidden text", "SELECT id, hidden FROM $"),
      { id: 9 },
    ],
    ...(usesPostgres
      ? [["readded", "a published column is added again", "ALTER TABLE $ DROP n, DROP hidden, ADD n text DEFAULT 'secret'", { id: 9 }]]
      : []),
    ["relabeled", "a published column and the key are renamed", "ALTER TABLE $ RENAME n TO m; ALTER TABLE $ RENAME id TO k", { k: 9, m: null }],
    [
      "replaced",
      "a copy takes the table's name",
      `CREATE TABLE $_new (${columns}); INSERT INTO $_new SELECT * FROM $; ALTER TABLE $ RENAME TO $_old; ALTER TABLE $_new RENAME TO $`,
      { id: 9, n: null },
    ],
  ])
    test(`needs no operator after ${change}`, async () => {
      await migrate(table, "id,n", migration.replaceAll("$", table));
      await repaired(table);
      await sql(`INSERT INTO ${table} (${Object.keys(row)[0]}) VALUES (9)`);
      const rows = await liveTable(table);
      assert.deepEqual([Object.keys(rows), Object.keys(rows[1]), rows[9]], [["1", "2", "3", "9"], Object.keys(row), row]);
      assert.equal(await problems(table), "");
    });

  test("does not follow a table with other rows that takes the name, even after it has seen the rename", async () => {
    await migrate("reused", "id,n", "ALTER TABLE reused RENAME TO reused_old");
    await until(async () => (await problems("reused")) === "", "updated triggers");
    await sql(transaction(`${create("reused")}; UPDATE reused SET n = -n`));
    await declined("reused", "has other rows");
    assert.equal((await events("reused")).length, 3);
  });

  for (const [table, forge] of [
    ["posted", (key) => publish(gateway, "posted", { id: 0 }, { query: `?key=${key}` })],
    [
      "called",
      (key) =>
        sql(
          usesPostgres
            ? `SELECT streamld.publish('called', '0', key => '${key}')`
            : `INSERT INTO streamld_publish (stream, key, payload) VALUES ('called', '${key}', '0')`,
        ),
    ],
  ])
    test(`reports and corrects a direct publish: ${table}`, async () => {
      await migrate(table, "*", "SELECT 1");
      await forge(1);
      await forge(9);
      await logged(new RegExp(`'${table}' is live, but .*published directly`));
      const expected = await sqlTable(table);
      await until(async () => isDeepStrictEqual(await liveTable(table), expected) && (await problems(table)) === "", "the correction");
    });

  test("waits until an empty table has rows", async () => {
    await migrate("emptied", "*", `DROP TABLE emptied; CREATE TABLE emptied (${columns})`);
    await declined("emptied", "is empty");
    await sql("INSERT INTO emptied VALUES (7, 7, '')");
    await repaired("emptied");
    await assertEqualTables("emptied");
  });

  test("restores trimmed rows, even under a rule without keepLatest", async () => {
    await migrate("trimmed", "*", "SELECT 1");
    await setRule(gateway, "trimmed", { count: 0 });
    assert.equal((await call(gateway, "DELETE", at("trimmed", "/events?through=3"))).status, 200);
    await repaired("trimmed");
    await trimmedTo(gateway, "trimmed", 0);
    assert.equal((await call(gateway, "GET", at("trimmed", "/events?from=latest"))).json.events.length, 3);
  });

  test("does not undo the deletion of a stream", async () => {
    await migrate("deleted", "*", "SELECT 1");
    await deleteStream(gateway, "deleted");
    await sql("UPDATE deleted SET n = 0 WHERE id = 1");
    await declined("deleted", "was deleted");
    assert.equal((await streamInfo(gateway, "deleted")).count, 1);
  });

  test(`repairs nothing with --capture-repair off, and others survive a kill and concurrent writes (seed ${seed})`, async (t) => {
    const idle = await startGateway(t, { args: ["--capture-repair", "off"] });
    const tools = captureTools(idle);
    await tools.sql(create("large"));
    await tools.capture("large", "--columns", "*");
    const rows = "WITH RECURSIVE s (n) AS (SELECT 2 UNION ALL SELECT n + 1 FROM s WHERE n < 4000) SELECT n, 0, '' FROM s";
    await tools.sql(transaction(rebuild("large", columns, rows)));
    await tools.declined("large", "--capture-repair is off");

    const [victim, ...others] = await Promise.all([1, 2, 3].map(() => startGateway(t, { store: idle.store })));
    await until(async () => (await streamInfo(idle, "large")).head > 3, "the start of the repair");
    await victim.kill9();
    const random = generator();
    await until(
      async () => {
        const id = random.between(1, 4000);
        await tools.sql(`UPDATE large SET n = n + 1 WHERE id % 200 = ${id % 200}; DELETE FROM large WHERE id = ${id}`);
        return (await tools.problems("large")) === "";
      },
      "the end of the repair",
      workloadSeconds,
    );

    await tools.assertEqualTables("large");
    const versions = new Map();
    for (const { key, payload, deleted } of (await tools.events("large")).slice(3)) {
      const version = deleted ? Infinity : payload.n;
      assert.ok(version > (versions.get(key) ?? -1), `row ${key} is repeated or out of order`);
      versions.set(key, version);
    }
    for (const other of others) await other.stop();
  });
});
