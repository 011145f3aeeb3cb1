// engines: postgres
// builds: release
//
// docs/operations/remove.md must leave the application's database as it was before streamld, on both engines.

import assert from "node:assert/strict";
import { test } from "node:test";
import { captureTools } from "../support/capture.mjs";
import { startGateway } from "../support/gateway.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { PostgresServer, psqlOk } from "../support/postgres.mjs";
import { sqliteOk } from "../support/process.mjs";

const path = "docs/operations/remove.md";

// The last name matches LIKE 'streamld_%', but does not belong to streamld.
const application = `
  CREATE TABLE orders (id INTEGER PRIMARY KEY, status TEXT UNIQUE, card TEXT);
  CREATE TABLE notes (id INTEGER PRIMARY KEY, tenant TEXT);
  CREATE VIEW order_ids AS SELECT id FROM orders;
  CREATE TABLE streamlds (id INTEGER);`;

/** Captures two tables and changes them while a gateway runs, and then stops the gateway. */
async function useStreamld(t, store) {
  const gateway = await startGateway(t, { store });
  const { sql, capture, assertEqualTables } = captureTools(gateway);
  await capture("orders", "--columns", "*");
  await capture("notes", "--stream", "notes.{tenant}", "--columns", "id");
  await sql("INSERT INTO orders VALUES (1, 'new', '4242'); INSERT INTO notes VALUES (1, 'north')");
  await assertEqualTables("orders");
  await gateway.stop();
}

async function assertApplicationWorks(sql) {
  const rows = await sql(`
    INSERT INTO orders VALUES (2, 'paid', '1881');
    UPDATE orders SET status = 'sent' WHERE id = 1;
    DELETE FROM notes;
    ALTER TABLE orders RENAME COLUMN status TO state;
    ALTER TABLE orders DROP COLUMN card;
    ALTER TABLE notes RENAME TO remarks;
    SELECT * FROM orders ORDER BY id;`);
  assert.equal(rows, "1|sent\n2|paid");
}

test("removing streamld from a SQLite file", async (t) => {
  const page = await openManualPage(t, path);
  const file = `${page.dir}/shop.db`;
  const sql = (text) => sqliteOk(file, text);
  await sql(application);
  const schema = await sql(".schema");
  await useStreamld(t, file);

  await page.run();

  assert.equal(await sql(".schema"), schema);
  await assertApplicationWorks(sql);
});

// Roles belong to the whole server, so this test needs its own.
test("removing streamld and its roles from Postgres", async (t) => {
  const page = await openManualPage(t, path);
  const server = await PostgresServer.create(t, { fsync: false });
  await psqlOk(server.url(), "CREATE ROLE shop LOGIN CREATEROLE; CREATE DATABASE shop OWNER shop");
  const url = server.url("shop", "shop");
  const sql = (text) => psqlOk(url, text);
  const objects = `
    SELECT nspname FROM pg_namespace WHERE nspname !~ '^pg_' UNION ALL SELECT tgname FROM pg_trigger
    UNION ALL SELECT proname FROM pg_proc UNION ALL SELECT relname FROM pg_class UNION ALL SELECT rolname FROM pg_roles ORDER BY 1`;
  await sql(application);
  const before = await sql(objects);
  await sql(await page.shell("streamld sql --engine postgres --roles"));
  await useStreamld(t, url);

  await sql(namedBlock(path, "schema"));
  await psqlOk(server.url(), namedBlock(path, "roles"));

  assert.equal(await sql(objects), before);
  await assertApplicationWorks(sql);
});
