// engines: postgres
// builds: release
// extended: postgres
// tools: orms rails
//
// The recipes of docs/guides/capture-migrations.md, with Django, Alembic and Active Record on both engines.

import assert from "node:assert/strict";
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { captureTools } from "../support/capture.mjs";
import { Gateway, startGateway } from "../support/gateway.mjs";
import { freshDatabase } from "../support/postgres.mjs";
import { run } from "../support/process.mjs";
import { until } from "../support/wait.mjs";
import { alembic, django, openProject, rails } from "./support/frameworks.mjs";

async function freshFile() {
  const dir = await mkdtemp(join(tmpdir(), "streamld-recipe-"));
  const path = join(dir, "shop.db");
  return { path, url: `sqlite:${path}`, drop: () => rm(dir, { recursive: true }) };
}

async function assertSqliteSettings(project, path) {
  await project.call("begin");
  assert.match((await run("sqlite3", [path, "BEGIN IMMEDIATE"])).stderr, /database is locked/);
  assert.equal(await project.call("pragma", "busy_timeout"), 5000);
  assert.equal(await project.call("pragma", "wal_autocheckpoint"), 0);
  await project.call("commit");
}

/** The gateway repairs nothing, because the migrations alone must leave a working capture. */
function prepareGateway(t, database) {
  const gateway = new Gateway({ store: database.path ?? database.url, args: ["--capture-repair", "off"] });
  t.after(() => gateway.discard().finally(database.drop));
  return { gateway, ...captureTools(gateway) };
}

/** Returns the project's directory. */
async function followRecipe(t, framework, database) {
  const { gateway, sql, liveTable, problems } = prepareGateway(t, database);
  const project = await openProject(t, framework, database.url);
  await project.apply("0001", [framework.createTable("orders", "order")]);
  if (database.path) await assertSqliteSettings(project, database.path);

  await project.guide.run({ until: "Drop a published column" });
  await project.copyMigration("0002");
  await project.call("migrate", "0002");
  await until(() => project.stderr.includes("Skipped orders_1.sql"), "the warning about a database without a store");
  await project.call("roll_back", "0001");

  await gateway.start();
  await sql("INSERT INTO orders (id, status, total, card) VALUES (1, 'new', 10, 'secret')");
  await project.call("migrate", "0002");
  await sql("INSERT INTO orders (id, status, total, card) VALUES (2, 'new', 20, 'secret')");
  const rows = { 1: { id: 1, status: "new", total: 10 }, 2: { id: 2, status: "new", total: 20 } };
  assert.deepEqual(await liveTable("orders"), rows);

  if (framework !== django) {
    const schema = await project.call("describe_schema");
    assert.match(schema, /orders/);
    // Rails 7.2 lists every Postgres schema by name. A gateway creates its store in an empty one.
    assert.doesNotMatch(schema.replace('create_schema "streamld"', ""), /streamld/);
  }

  await project.call("roll_back", "0001");
  await sql("UPDATE orders SET status = 'paid'");
  assert.deepEqual(await liveTable("orders"), rows, "the capture is removed");
  await project.call("migrate", "0002");

  await project.guide.run();
  await project.copyMigration("0003");
  await project.call("migrate", "0003");
  await sql("UPDATE orders SET status = 'sent' WHERE id = 2");
  assert.deepEqual(await liveTable("orders"), { 1: { id: 1, status: "paid" }, 2: { id: 2, status: "sent" } });
  assert.equal(await problems("orders"), "");

  const restored = { 1: { id: 1, status: "paid", total: null }, 2: { id: 2, status: "sent", total: null } };
  await project.call("roll_back", "0002");
  assert.deepEqual(await liveTable("orders"), restored, "the first script publishes the column again");
  await project.call("migrate", "0003");
  assert.deepEqual(await liveTable("orders"), { 1: { id: 1, status: "paid" }, 2: { id: 2, status: "sent" } });
  return project.guide.dir;
}

/** Runs all migrations of the project in `dir` in a new deployment. */
async function deploy(t, framework, database, dir) {
  const { gateway, sql, liveTable, problems } = prepareGateway(t, database);
  await gateway.start();
  const project = await openProject(t, framework, database.url);
  await project.call("add_migration", "0001", [framework.createTable("orders", "order")]);
  await cp(dir, project.guide.dir, { recursive: true });
  await project.call("migrate", "0003");
  await sql("INSERT INTO orders (id, status, card) VALUES (1, 'new', 'secret')");
  assert.deepEqual(await liveTable("orders"), { 1: { id: 1, status: "new" } });
  assert.equal(await problems("orders"), "");
}

async function undoHiding(t, database) {
  const { gateway, sql, capture, events, liveTable } = prepareGateway(t, database);
  await gateway.start();
  const print = async (...options) => (await capture("orders", "--print", ...options)).stdout;
  await sql("CREATE TABLE orders (id integer PRIMARY KEY, status text); INSERT INTO orders VALUES (1, 'new')");
  const first = await print("--columns", "id,status");
  await sql(first);
  const hide = await print("--columns", "id", "--where", "status=new", "--drop-history");
  await sql(hide);
  assert.doesNotMatch(JSON.stringify(await events("orders")), /status/);
  await assert.rejects(sql(first), /print this script again/);

  await sql(await print("--columns", "id,status", "--where", "*"));
  await sql(first);
  assert.deepEqual(await liveTable("orders"), { 1: { id: 1, status: "new" } });
}

const databases = Object.entries({ SQLite: freshFile, Postgres: freshDatabase });

for (const framework of [django, alembic, rails]) {
  describe(`the migrations of ${framework.name} add, remove and narrow a capture`, { skip: framework.skip() }, () => {
    for (const [engine, create] of databases) {
      test(`on ${engine}`, async (t) => {
        const dir = await followRecipe(t, framework, await create());
        await deploy(t, framework, await create(), dir);
      });
    }
  });
}

for (const [engine, create] of databases) {
  test(`on ${engine}, only a later script rolls back one that hides something`, async (t) => undoHiding(t, await create()));
}

const runSql = `
import sys, django.conf
django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1]}})
from django.db import connection, migrations
with connection.schema_editor() as editor:
    migrations.RunSQL(sys.stdin.read()).database_forwards("shop", editor, None, None)`;

test("Django's RunSQL splits a script for SQLite correctly", { skip: django.skip() }, async (t) => {
  const gateway = await startGateway(t, { engine: "sqlite" });
  const { sql, capture, liveTable } = captureTools(gateway);
  await sql('CREATE TABLE t (a TEXT, "end" TEXT UNIQUE, PRIMARY KEY (a, "end"))');
  const script = await capture("t", "--columns", "*", "--drop-history", "--print");
  const { code, stderr } = await run("/usr/bin/python3", ["-c", runSql, gateway.path], { input: script.stdout });
  assert.equal(code, 0, stderr);
  await sql("INSERT INTO t VALUES ('x', 'y')");
  assert.deepEqual(await liveTable("t"), { '["x","y"]': { a: "x", end: "y" } });
});
