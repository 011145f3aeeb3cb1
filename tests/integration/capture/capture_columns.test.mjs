// engines: sqlite postgres
// builds: broad asan release
// extended: asan
//
// `streamld capture` keeps a hidden column hidden, whatever has happened to the table. No gateway runs.

import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { Gateway } from "../../support/gateway.mjs";
import { exportOf } from "../../support/transfer.mjs";

const columns = "id integer PRIMARY KEY, shown text, hidden text";
const rename = (from, to) => `ALTER TABLE $ RENAME ${from} TO ${to};`;
const swap = rename("shown", "other") + rename("hidden", "shown") + rename("other", "hidden");

describe("without --columns, the command", () => {
  const gateway = new Gateway();
  const { sql, attempt, capture } = captureTools(gateway);
  before(async () => (await gateway.start()).stop());
  after(() => gateway.discard());

  async function captured(table) {
    await sql(`CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 'a', 'secret'), (2, 'b', 'secret too')`);
    await capture(table, "--stream", `db.${table}`, "--columns", "id,shown");
  }

  test("keeps the stream and the columns after a removal and a rebuild", async () => {
    await captured("kept");
    await capture("kept", "--remove");
    await sql(rebuild("kept", `${columns}, added text`, "SELECT *, 'secret' FROM kept"));
    assert.match((await capture("kept")).stdout, /stream db.kept .*Subscribers see: id, shown\nNot published: +hidden, added\n/s);
  });

  for (const [table, change, migration, reason] of [
    ["taken", "a hidden column takes a published name", rename("shown", "other") + rename("hidden", "shown"), /has taken the published name 'shown'/],
    ["swapped", "two names are swapped", swap, /has taken the published name 'shown'/],
    [
      "narrowed",
      "a rebuild loses a hidden name",
      rebuild("$", "id integer PRIMARY KEY, shown text", "SELECT id, hidden FROM $"),
      /2 of 2 rows .*'hidden', which has vanished/,
    ],
    [
      "keyed",
      "a hidden column takes the name of the key",
      rebuild("$", "id integer PRIMARY KEY, shown text", "SELECT length(hidden), shown FROM $"),
      /'hidden', which has vanished/,
    ],
    ["rekeyed", "a hidden column becomes the key", rebuild("$", "id integer, shown text, hidden text PRIMARY KEY"), /primary key.*has changed/],
  ]) {
    test(`refuses after ${change}`, async () => {
      await captured(table);
      await sql(`${migration} UPDATE $ SET id = 3 WHERE id = 2`.replaceAll("$", table));
      const { code, stderr } = await attempt(table);
      assert.equal(code, 1);
      assert.match(stderr, reason);
      await capture(table, "--columns", "id", ...(table === "rekeyed" ? ["--print", "--keep-history"] : []));
    });
  }

  test("refuses a table that was renamed and then rebuilt, until --stream names its stream", async () => {
    await captured("former");
    await sql(`ALTER TABLE former RENAME TO latter; ${rebuild("latter", columns)}`);
    assert.match((await attempt("latter")).stderr, /a new capture needs --columns/);
    assert.match((await capture("latter", "--stream", "db.former")).stdout, /Subscribers see: id, shown\n/);
  });

  test("accepts a rebuild that drops a hidden and a published column, and changes types", async () => {
    await sql(`CREATE TABLE typed (${columns}, n integer, r integer, lost text); INSERT INTO typed VALUES (1, 'a\n"é\\', 'secret', 1, 2, '')`);
    await capture("typed", "--columns", "id,shown,n,r,lost");
    await sql(rebuild("typed", "id integer PRIMARY KEY, shown text, n text, r real", "SELECT id, shown, n, r FROM typed"));
    await sql("INSERT INTO typed (id) VALUES (2), (3), (4)");
    assert.match((await capture("typed")).stdout, /\(4 rows\).*Subscribers see: id, shown, n, r\n/s);
  });

  test("refuses a rebuild that moves one row among thousands to another tenant, but not a move before it", async () => {
    const rows = "WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 3000) SELECT n, 'a', '' FROM s";
    await sql(`CREATE TABLE owned (${columns}); INSERT INTO owned ${rows}`);
    await capture("owned", "--stream", "owned.{shown}", "--columns", "*");
    await sql(`UPDATE owned SET shown = 'b' WHERE id = 1; ${rebuild("owned", columns)}`);
    await capture("owned");

    await sql(`${rebuild("owned", columns)} UPDATE owned SET shown = 'b' WHERE id = 2`);
    await assert.rejects(capture("owned"), /1 of 3000 published rows would change their tenant/);
    await capture("owned", "--columns", "*");

    await sql(`${rebuild("owned", columns)} UPDATE owned SET shown = 'secret'`);
    await assert.rejects(capture("owned", "--columns", "*"), /choose another prefix/);
  });

  test("keeps the columns of a table that was renamed before the removal", async () => {
    await captured("early");
    await sql(`ALTER TABLE early RENAME TO late; CREATE TABLE early (${columns})`);
    await capture("late", "--remove");
    assert.match((await capture("late")).stdout, /stream db.early .*Subscribers see: id, shown\n/s);
  });

  test("prints a script that neither widens a later selection nor takes over another table's stream", async () => {
    await sql(`CREATE TABLE scripted (${columns}); INSERT INTO scripted VALUES (1, 'a', 'secret')`);
    await capture("scripted", "--columns", "id,shown");
    const script = `BEGIN; ${(await capture("scripted", "--print")).stdout} COMMIT`;
    await capture("scripted", "--columns", "id");
    await assert.rejects(sql(script), /again with --columns/);
    await sql(`ALTER TABLE scripted RENAME TO moved; CREATE TABLE scripted (${columns})`);
    await assert.rejects(sql(`BEGIN; ${(await capture("scripted", "--print")).stdout} COMMIT`), /already captures another table/);
  });

  test("has published no hidden value in any of these cases", async () => {
    if (gateway.engine === "postgres") await sql("SELECT streamld.capture_relay_all(stream) FROM streamld.capture");
    const events = await exportOf(gateway.store);
    assert.match(events, /shown/);
    assert.doesNotMatch(events, /secret/);
  });
});
