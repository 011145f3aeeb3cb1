// engines: postgres
// builds: release
// load: light
//
// The cost of the schema's journal search. No gateway runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openStore, place, rowsRead } from "../../support/postgres_schema.mjs";

test("reading the journal with a prefix costs about as much as it returns", async (t) => {
  const { db } = await openStore(t);
  await db.run(`SELECT count(streamld.publish(CASE WHEN n % 5000 = 0 THEN 'rare.' || n WHEN n % 9 = 0 THEN 'some.' || n % 7
    ELSE 'busy.' || n % 1000 END, '1')) FROM generate_series(1, 10000) AS n; ${place}; ANALYZE`);

  for (const prefix of ["none.", "rare.", "some.", "busy.77", "busy.", ""]) {
    const found = [];
    const read = await rowsRead(db, "journal%", async () => {
      for (let after = 0; after < 10_000;) {
        const page = await db.run("SELECT place::int FROM streamld.read_entries($1, $2, 200, '{}', '{}', true)", [after, prefix]);
        after = page.pop().place;
        found.push(...page);
      }
    });

    const expected = `SELECT position::int AS place FROM streamld.journal JOIN streamld.stream ON id = stream_id
      WHERE starts_with(name, $1) ORDER BY position`;
    assert.deepEqual(found, await db.run(expected, [prefix]));
    assert.ok(read < 200 + 6 * found.length, `${prefix}: ${read} rows for ${found.length} entries`);
  }
});
