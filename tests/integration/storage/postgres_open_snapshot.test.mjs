// engines: postgres
// builds: release
// load: light
//
// Reading a stream's head while an open snapshot retains the row's dead versions. No gateway runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withSql } from "../../support/postgres.mjs";
import { openStore } from "../../support/postgres_schema.mjs";

const statements = [
  "SELECT * FROM streamld.stream WHERE name = 's1'",
  "SELECT * FROM streamld.events WHERE stream = 's1' AND sequence = 7",
  "SELECT * FROM streamld.latest('s1')",
  "SELECT streamld.save_offset('s1', 'worker', 1)",
];

async function buffers(db, statement) {
  await db.run(statement); // Loads the catalog.
  const [{ Plan: plan }] = await db.value(`EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) ${statement}`);
  return plan["Shared Hit Blocks"] + plan["Shared Read Blocks"];
}

for (const streams of [1, 20]) {
  test(`with ${streams} streams, the views and functions do not read the dead versions of a head`, async (t) => {
    const { db, url } = await openStore(t);
    await db.run("ALTER TABLE streamld.stream_head SET (autovacuum_enabled = off); SET synchronous_commit = off");
    await db.run(`SELECT streamld.publish('s' || n, '1') FROM generate_series(1, ${streams}) AS n`);

    await withSql(url, async (dump) => {
      await dump.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      await db.run("DO $$ BEGIN FOR n IN 1..6000 LOOP PERFORM streamld.publish('s1', '1'); COMMIT; END LOOP; END $$");
      await db.run("VACUUM ANALYZE");

      assert.ok((await db.value("SELECT relpages FROM pg_class WHERE relname = 'stream_head'")) > 60);
      for (const statement of statements) {
        const count = await buffers(db, statement);
        assert.ok(count < 50, `${count} buffers for ${statement}`);
      }
    });
  });
}
