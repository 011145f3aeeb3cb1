// engines: postgres
// builds: release
// tools: postgres18
//
// Postgres 17 ends a session whose transaction lasts longer than transaction_timeout. An export is one long transaction.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { env } from "node:process";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { program, runToEnd } from "../../support/gateway.mjs";
import { endsWithUs, PostgresServer, psqlOk, withSql } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

const bin = env.STREAMLD_TEST_POSTGRES_18;
const skip = !bin && "STREAMLD_TEST_POSTGRES_18 does not name the programs of Postgres 18 or later";

test("an export outlasts the role's transaction_timeout", { skip }, async (t) => {
  const server = await PostgresServer.create(t, { fsync: false, bin });
  await psqlOk(server.url(), (await runToEnd(["sql", "--engine", "postgres"])).stdout);
  await psqlOk(
    server.url(),
    `SELECT count(streamld.publish('s', to_json(repeat('x', 10000)))) FROM generate_series(1, 500);
     CREATE ROLE exporter SUPERUSER LOGIN;
     ALTER ROLE exporter SET transaction_timeout = '2s';`,
  );

  // Nothing reads the output yet, so the export stalls inside its transaction.
  const exporting = endsWithUs(spawn(program, ["export", server.url("postgres", "exporter")], { stdio: ["ignore", "pipe", "inherit"] }));
  const exited = once(exporting, "exit");
  await once(exporting.stdout, "readable");
  const isWithinTimeout = "SELECT count(*) > 0 FROM pg_stat_activity WHERE usename = 'exporter' AND xact_start > now() - interval '2.5s'";
  await withSql(server.url(), (session) => until(async () => !(await session.value(isWithinTimeout)), "the timeout has passed"));
  const output = await text(exporting.stdout);

  assert.deepEqual(await exited, [0, null]);
  assert.equal(output.match(/x{10000}/g).length, 500);
});
