// engines: postgres
// builds: release
// load: light
//
// What read_pages() reads for one page of a long stream.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openStore, rowsRead } from "../../support/postgres_schema.mjs";

test("a page costs as much as its own events, even if the statistics know only one key", async (t) => {
  const { db } = await openStore(t);
  await db.run(`SELECT streamld.publish('s', '12', 'common') FROM generate_series(1, 2000);
    ANALYZE;
    SELECT streamld.publish('s', '12', 'rare')`);

  for (const [key, after, through, bytes, sequences, scanned] of [
    ["", 10, 9999, 100, [11, 12, 13], 13],
    ["", 10, 9999, 3, [11, 12], 12],
    ["common", 10, 9999, 100, [11, 12, 13], 13],
    ["common", 10, 9999, 1, [11], 11],
    ["common", 10, 12, 100, [11, 12], 12],
    ["common", 1997, 9999, 100, [1998, 1999, 2000], 2001],
    ["rare", 0, 9999, 100, [2001], 2001],
    ["rare", 0, 2000, 100, [], 2000],
  ]) {
    const sql = `SELECT sequence::int, scanned::int
      FROM streamld.read_pages('{s}', '{${after}}', '{${through}}', '{"${key}"}', '{3}', '{${bytes}}', 1000)`;
    const expected = [...sequences.map((sequence) => ({ sequence, scanned: null })), { sequence: null, scanned }];
    assert.deepEqual(await db.run(sql), expected, sql);
    const read = await rowsRead(db, "event%", () => db.run(sql));
    assert.ok(read < 10, `${read} rows for ${sql}`);
  }
});
