// engines: postgres
// builds: release
// extended: postgres
// load: long
//
// docs/operations/application-database.md. Each case has its own server, because roles belong to the whole server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd, startGateway } from "../support/gateway.mjs";
import { publish, readAll } from "../support/http.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { forThisVersion, PostgresServer, psql, psqlOk } from "../support/postgres.mjs";
import { dump, schemaOf } from "../support/postgres_schema.mjs";
import { readSample } from "../support/releases.mjs";
import { listedProblem, problemsOf } from "../support/status.mjs";
import { until } from "../support/wait.mjs";

const path = "docs/operations/application-database.md";
const rolesScript = (await runToEnd(["sql", "--engine", "postgres", "--roles"])).stdout;

/** A hosted service: neither the owner of the database nor the application is a superuser. Returns the URL of each role. */
async function hostedDatabase(t) {
  const server = await PostgresServer.create(t, { fsync: false });
  await psqlOk(server.url(), "CREATE ROLE admin LOGIN CREATEROLE CREATEDB");
  for (const sql of ["CREATE DATABASE shop", "CREATE ROLE shop LOGIN"]) await psqlOk(server.url("postgres", "admin"), sql);
  await psqlOk(server.url("shop"), "GRANT CREATE ON SCHEMA public TO shop");
  return (role) => server.url("shop", role);
}

/** 0.3.0 stores the same as this sample. */
async function loadEarlierStore(as, owner) {
  const sample = await forThisVersion(readSample("59946ef1", "postgres.sql"));
  await psqlOk(as("postgres"), sample.replaceAll(/OWNER TO postgres/g, `OWNER TO ${owner}`));
  await psqlOk(as("postgres"), "SELECT streamld.publish('earlier', '1')");
}

function openRecipe(t, as) {
  const urls = ["admin", "shop", "shop_gateway"].map((role) => [`postgres://${role}@127.0.0.1/shop`, as(role)]);
  return openManualPage(t, path, { replace: Object.fromEntries(urls) });
}

const gatewayOf = (page) => ({ port: Number(new URL(page.url()).port) });
const payloads = async (page, stream) => (await readAll(gatewayOf(page), stream)).map(({ payload }) => payload);
const errorOf = async (url, sql) => /ERROR: .*/.exec((await psql(url, sql)).stderr)?.[0] ?? "";

test("the recipe works in an empty database, and the gateway reports what it cannot repair", async (t) => {
  const as = await hostedDatabase(t);
  const page = await openRecipe(t, as);
  await page.run();
  assert.deepEqual(await payloads(page, "mail"), [{ order: 1 }]);
  assert.match(await errorOf(as("shop_gateway"), "TABLE orders"), /permission denied for table orders/);

  await psqlOk(as("shop"), "ALTER TABLE orders DROP state");

  const problem = () => listedProblem(gatewayOf(page), "capture-stale").then(JSON.stringify);
  await until(async () => /may not repair captures; run `streamld capture`/.test(await problem()), "the remedy in the status");
  assert.match(page.output("gateway"), /warning.*orders/);
  await page.shell('streamld capture "$APP" orders --columns id');
  await until(async () => (await problemsOf(gatewayOf(page))).length === 0, "no problems");
});

test("the recipe works with the application's store of 0.3.0", async (t) => {
  const as = await hostedDatabase(t);
  await loadEarlierStore(as, "shop");
  const page = await openRecipe(t, as);

  await page.run();

  assert.deepEqual(await payloads(page, "earlier"), [1]);
});

test("each error names the next step", async (t) => {
  const as = await hostedDatabase(t);
  const followAdvice = async () => psqlOk(as("admin"), /run: ((?:GRANT|CREATE ROLE) .*)/.exec(await errorOf(as("shop"), rolesScript))[1]);
  const startError = async () => (await runToEnd(["serve", "--listen", "127.0.0.1:0", "--store", as("gateway")])).stderr;
  await psqlOk(as("admin"), "CREATE ROLE gateway LOGIN");
  assert.match(await startError(), /whose tables you will capture.* streamld sql --engine postgres --roles .* GRANT streamld_gateway TO gateway/);

  await followAdvice();
  await followAdvice();
  await psqlOk(as("shop"), rolesScript);

  assert.match(await errorOf(as("gateway"), rolesScript), /belongs to the role shop; run this script as that role/);
  await psqlOk(as("admin"), /its owner is shop.*--roles.*needs: (GRANT .*)/.exec(await startError())[1]);
  await publish(await startGateway(t, { store: as("gateway") }), "s", 1);
});

for (const owner of ["admin", "former_gateway"])
  test(`the recipe works after a transfer of the store of 0.3.0 from ${owner}`, async (t) => {
    const as = await hostedDatabase(t);
    await psqlOk(as("admin"), "CREATE ROLE former_gateway LOGIN");
    await loadEarlierStore(as, owner);
    const page = await openRecipe(t, as);
    assert.match(await errorOf(as("shop"), rolesScript), /transfer the store/);

    await page.shell(`ADMIN=${as("admin")}\n${namedBlock(path, "transfer")}`);
    await page.run();

    assert.deepEqual(await payloads(page, "earlier"), [1]);
    assert.match(await errorOf(as("former_gateway"), "TABLE streamld.event"), /permission denied/);
  });

test("the script restores the privileges after a restore without them, and grants no trigger function", async (t) => {
  const as = await hostedDatabase(t);
  const page = await openRecipe(t, as);
  await page.run({ until: "After each migration" });
  await page.stop("gateway");
  const before = await schemaOf(as("postgres"));
  await psqlOk(as("shop"), rolesScript);
  assert.deepEqual(await schemaOf(as("postgres")), before);
  await psqlOk(as("postgres"), await dump(as("postgres"), "--clean", "--no-privileges"));
  await psqlOk(as("admin"), "CREATE ROLE mailer LOGIN IN ROLE streamld_publisher");

  await psqlOk(as("shop"), rolesScript);

  assert.equal(await errorOf(as("mailer"), "SELECT streamld.publish('mail', '2')"), "");
  assert.match(await errorOf(as("mailer"), "SELECT streamld.latest('orders')"), /permission denied/);
  const triggers = "FROM pg_proc WHERE proname LIKE 'streamld_capture%'";
  assert.equal(await psqlOk(as("shop_gateway"), `SELECT string_agg(has_function_privilege(oid, 'EXECUTE')::text, ',') ${triggers}`), "false");
  await page.start("gateway", 'streamld serve --store "$GATEWAY"');
  await page.shell('streamld capture "$APP" orders');
  await psqlOk(as("shop"), "INSERT INTO orders VALUES (2, 'paid', '1881')");
  await until(async () => (await payloads(page, "orders")).at(-1).id === 2, "the captured change");
});

test("the script accepts a schema that an administrator has created for the application", async (t) => {
  const as = await hostedDatabase(t);
  await psqlOk(as("admin"), "CREATE SCHEMA streamld; GRANT ALL ON SCHEMA streamld TO shop WITH GRANT OPTION");

  await (await openRecipe(t, as)).run();
});

test("the recipe works with roles that another role has created, after the page's grant", async (t) => {
  const as = await hostedDatabase(t);
  await psqlOk(as("postgres"), "CREATE ROLE streamld_publisher; CREATE ROLE streamld_reader; CREATE ROLE streamld_gateway");
  await psqlOk(as("postgres"), namedBlock(path, "admin-option"));

  await (await openRecipe(t, as)).run({ until: "After each migration" });
});

test("the script refuses a store in format 1, and names the migration", async (t) => {
  const as = await hostedDatabase(t);
  await psqlOk(as("postgres"), await forThisVersion(readSample("3046d72", "postgres.sql")));

  assert.match(await errorOf(as("postgres"), rolesScript), /run streamld migrate/);
});
