// engines: postgres
// builds: release
// load: light
//
// Rules of the SQL functions that show only between two sessions, or in the catalog.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd } from "../../support/gateway.mjs";
import { SqlSession } from "../../support/postgres.mjs";
import { openStore } from "../../support/postgres_schema.mjs";
import { until } from "../../support/wait.mjs";

test("a retry of publish_once() that waits for the first attempt returns its event", async (t) => {
  const { db, url } = await openStore(t);
  const other = await SqlSession.open(url);
  t.after(() => other.close());
  const publish = "SELECT streamld.publish_once('s', 'k', '1')::int";
  const pid = await other.value("SELECT pg_backend_pid()");
  await db.run("SELECT streamld.publish('s', '0')");
  await db.run("BEGIN");
  assert.equal(await db.value(publish), 2);

  const retry = other.value(publish);
  await until(() => db.value("SELECT pg_backend_pid() = ANY (pg_blocking_pids($1))", [pid]), "the retry to wait");
  await db.run("COMMIT");

  assert.equal(await retry, 2);
});

test("no function that runs with its owner's privileges uses the caller's search_path", async (t) => {
  const { db, url } = await openStore(t);
  await db.run("CREATE TABLE orders (id integer PRIMARY KEY)");
  assert.equal((await runToEnd(["capture", url, "orders", "--columns", "*"])).code, 0);

  const functions = await db.run(`SELECT oid::regprocedure::text AS name, proconfig @> '{"search_path=pg_catalog, pg_temp"}' AS is_safe
    FROM pg_proc WHERE pronamespace = 'streamld'::regnamespace AND prosecdef`);

  assert.ok(functions.length > 30, `${functions.length} functions`);
  assert.deepEqual(
    functions.filter((each) => !each.is_safe),
    [],
  );
});
