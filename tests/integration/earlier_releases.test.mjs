// The stores and the documented SQL of commit 98071e8 keep working. See tests/fixtures/format-2/.

import assert from "node:assert/strict";
import { copyFileSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { captureTools, rebuild } from "./support/capture.mjs";
import { operatorFile } from "./support/credentials.mjs";
import { startGateway } from "./support/gateway.mjs";
import { at, call, publish, readAll, streamInfo } from "./support/http.mjs";
import { freshDatabase, psqlOk, usesPostgres } from "./support/postgres.mjs";
import { sqliteOk } from "./support/process.mjs";
import { command, exportOf } from "./support/transfer.mjs";
import { until } from "./support/wait.mjs";

const fixture = (extension) => new URL(`../fixtures/format-2/98071e8/${usesPostgres ? "postgres" : "sqlite"}.${extension}`, import.meta.url);

async function oldStore(t) {
  if (usesPostgres) {
    const database = await freshDatabase();
    t.after(database.drop);
    await psqlOk(database.url, readFileSync(fixture("sql"), "utf8").replace(/^ALTER .* OWNER TO postgres;$/gm, ""));
    return database.url;
  }
  const path = operatorFile("", t);
  copyFileSync(fixture("db"), path);
  return path;
}

const list = (names) => names.split(" ").map((name) => `'${name}'`);

/** One line for each documented function and view, with everything that a caller can depend on. */
async function documentedSql(store) {
  if (!usesPostgres) {
    const views = list("publish publish_once latest close delete retention schemas capture_problems");
    const columns = `SELECT v.name, (SELECT group_concat(name) FROM pragma_table_info(v.name)) FROM sqlite_schema AS v WHERE v.name GLOB 'streamld_*' AND substr(v.name, 10) IN (${views})`;
    return (await sqliteOk(store.replace("sqlite:", ""), columns)).split("\n");
  }
  const functions = list("publish publish_once latest save_offset close delete_stream set_retention remove_retention set_schema remove_schema");
  const views = list("events stream retention schemas capture_problems");
  const signatures = `
    SELECT proname, pg_get_function_arguments(oid), pg_get_function_result(oid)
    FROM pg_proc
    WHERE pronamespace = 'streamld'::regnamespace AND proname IN (${functions});
    SELECT relname, string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)
    FROM pg_class
    JOIN pg_attribute ON attrelid = oid AND attnum > 0
    WHERE relnamespace = 'streamld'::regnamespace AND relname IN (${views})
    GROUP BY relname;`;
  return (await psqlOk(store, signatures)).split("\n");
}

test("its documented functions and views are unchanged, in a new store and in an updated one", async (t) => {
  const old = await oldStore(t);
  const recorded = await documentedSql(old);
  assert.equal(recorded.length, usesPostgres ? 21 : 8);
  const fresh = await startGateway(t);
  // Capturing a table installs capture_problems.
  await (usesPostgres ? psqlOk(fresh.store, "CREATE TABLE t (id int PRIMARY KEY)") : sqliteOk(fresh.path, "CREATE TABLE t (id INTEGER PRIMARY KEY)"));
  await command(["capture", fresh.store, "t"]);

  await command(["migrate", old]);

  for (const store of [old, fresh.store]) {
    const current = await documentedSql(store);
    assert.deepEqual(
      recorded.filter((line) => !current.includes(line)),
      [],
    );
  }
});

test("its store has the same contents before and after `migrate`, and can be served", async (t) => {
  const store = await oldStore(t);
  const recorded = readFileSync(fixture("export"), "utf8");

  assert.equal(await exportOf(store), recorded);
  await command(["migrate", store]);
  assert.equal(await exportOf(store), recorded);

  const gateway = await startGateway(t, { store });
  const { head } = await streamInfo(gateway, "shop.orders");
  assert.equal((await readAll(gateway, "shop.orders")).at(-1).sequence, head);
  assert.equal(await publish(gateway, "shop.orders", { n: "next" }), head + 1);
  await gateway.stop();
  assert.match(await command(["verify", store]), /is intact/);
});

test("its captures keep publishing, and a gateway upgrades and repairs them with their columns", async (t) => {
  const gateway = await startGateway(t, { store: await oldStore(t) });
  const { sql, drained, repaired } = captureTools(gateway);
  const rows = async (stream) => {
    await drained(stream);
    const { events } = (await call(gateway, "GET", at(stream, "/events?from=latest"))).json;
    return events.filter(({ deleted }) => !deleted).map(({ payload }) => payload);
  };
  await sql(`DELETE FROM orders; INSERT INTO orders VALUES (1, 'old', 'secret', 1, 'a');
    ${rebuild("seat", "name text PRIMARY KEY, added text", "VALUES ('Z9', 'secret')")}`);

  await repaired("db.seats");
  await until(async () => (await streamInfo(gateway, "db.orders")).capture.columns.length > 0, "the upgrade");
  await sql("INSERT INTO orders VALUES (2, 'new', 'secret', 2, 'b')");

  assert.deepEqual(await rows("db.seats"), [{ name: "Z9" }]);
  assert.deepEqual(await rows("db.orders"), [
    { id: 1, status: "old", total: 1 },
    { id: 2, status: "new", total: 2 },
  ]);
  await gateway.stop();
});

test("its hidden columns stay hidden after a swap of names, and after --remove", async (t) => {
  const store = await oldStore(t);
  const { sql, capture } = captureTools({ engine: usesPostgres ? "postgres" : "sqlite", store, path: store });
  const swap = "ALTER TABLE orders RENAME card TO x; ALTER TABLE orders RENAME status TO card; ALTER TABLE orders RENAME x TO status";
  await sql(swap);
  await assert.rejects(capture("orders"), /--columns/);
  await sql(swap);
  await capture("orders", "--remove");
  assert.match((await capture("orders")).stdout, /stream db.orders .*Subscribers see: id, status, total\n/s);
});
