// engines: postgres
// builds: release
//
// Installing a capture and comparing its rows hold up neither the application nor other changes.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { withSql } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

describe("a load on Postgres", () => {
  const gateway = sharedGateway();
  const { sql, attempt, capture, liveTable, assertEqualTables, events } = captureTools(gateway);

  test("the command lets writers pass while it waits for a long transaction", async () => {
    await sql("CREATE TABLE held (id int PRIMARY KEY)");
    await withSql(gateway.store, async (job) => {
      await job.run("BEGIN; INSERT INTO held VALUES (1)");
      const command = capture("held", "--columns", "*");
      const isWaiting = "SELECT count(*) > 0 FROM pg_locks WHERE relation = 'held'::regclass AND NOT granted";
      await until(() => job.value(isWaiting), "the command's request for its lock");
      await sql("INSERT INTO held VALUES (2)");
      await job.run("COMMIT");
      await command;
    });
    await assertEqualTables("held");
  });

  test("the command plans again after the migration that it has waited for", async () => {
    await sql("CREATE TABLE raced (id int PRIMARY KEY, title text, hidden text); INSERT INTO raced VALUES (1, 'a', 'secret')");
    await capture("raced", "--columns", "id,title");
    await withSql(gateway.store, async (migration) => {
      await migration.run("BEGIN; ALTER TABLE raced RENAME title TO old; ALTER TABLE raced RENAME hidden TO title");
      const command = attempt("raced");
      const isWaiting = "SELECT count(*) > 0 FROM pg_locks WHERE relation = 'raced'::regclass AND NOT granted";
      await until(() => migration.value(isWaiting), "the command's request for its lock");
      await migration.run("COMMIT");
      assert.match((await command).stderr, /has taken the published name/);
    });
  });

  test("a change is published between two batches, and gateways leave the load to the command", async () => {
    // The cast stops the load at its last row, but only after the change is committed.
    await sql(`CREATE TYPE gate AS ENUM ('first', 'last');
      CREATE FUNCTION pass(gate) RETURNS json LANGUAGE sql AS $$ SELECT pg_advisory_xact_lock_shared(length($1::text)); SELECT '0'::json $$;
      CREATE CAST (gate AS json) WITH FUNCTION pass;
      CREATE TABLE large (id int PRIMARY KEY, g gate); INSERT INTO large SELECT generate_series(1, 2000); UPDATE large SET g = 'first' WHERE id = 1;
      UPDATE large SET g = 'last' WHERE id = 2000`);
    await withSql(gateway.store, async (gates) => {
      const reached = (key) =>
        until(
          () =>
            gates.value(`SELECT count(*) > 0 FROM pg_locks WHERE classid = 0 AND objid = ${key} AND NOT granted
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`),
          `gate ${key}`,
        );
      await gates.run("SELECT pg_advisory_lock(4), pg_advisory_lock(5)");
      const command = capture("large", "--columns", "*");
      await reached(5);
      await sql("INSERT INTO large VALUES (0)");
      await gates.run("SELECT pg_advisory_unlock(5)");
      await reached(4);
      assert.deepEqual((await liveTable("large"))[0], { id: 0, g: null });
      const expiry = await gates.value("SELECT expires_at::text FROM streamld.capture_lease WHERE stream = 'large'");
      await until(() => gates.value("SELECT clock_timestamp() > $1", [expiry]), "the end of the first lease");
      await gates.run("SELECT pg_advisory_unlock(4)");
      await command;
    });
    assert.equal((await events("large")).length, 2001);
    assert.doesNotMatch(gateway.stderr, /repaired a capture stream=large/);
  });

  test("batches cover a composite key of types from an extension", async () => {
    await sql(`CREATE EXTENSION citext; CREATE TABLE wide (a citext, b timestamptz, c int, PRIMARY KEY (a, b, c));
      INSERT INTO wide SELECT a, to_timestamp(b / 7.0), c FROM unnest('{a,B,"c,\\"",D}'::text[]) AS a, generate_series(1, 9) AS b, generate_series(1, 23) AS c`);
    assert.match((await capture("wide", "--columns", "*")).stdout, /\(828 rows\)/);
  });
});
