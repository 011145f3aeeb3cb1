// engines: postgres
// builds: release
// load: light
//
// The sweeper's archive of deletions, through the schema's functions. No gateway runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withSql } from "../../support/postgres.mjs";
import { openStore, place, rowsRead } from "../../support/postgres_schema.mjs";
import { until } from "../../support/wait.mjs";

const expireJobs = (count) => `SELECT streamld.publish('job.' || n, '1'), streamld.delete_stream('job.' || n),
  CASE WHEN n % 100 = 0 THEN streamld.publish('job.live' || n % 3, '1') END FROM generate_series(1, ${count}) AS n; ${place}`;

// Other tests' transactions can keep a deletion's task waiting, so the tasks are made to look old.
async function sweep(db) {
  await db.run("UPDATE streamld.leftover SET written = '3'");
  await until(() => db.value("SELECT is_at_end AND NOT is_unfinished FROM streamld.sweep(NULL, 1000)"), "the end of the sweep");
}

async function entries(db, { after = 0, prefix = "", streams = [], prefixes = [], withDeletions = true }) {
  const head = await db.value("SELECT head::int FROM streamld.journal_head");
  const sql = "SELECT place::int, kind, stream, through FROM streamld.read_entries($1, $2, 97, $3, $4, $5)";
  const found = [];
  for (let position = after; position < head;) {
    const page = await db.run(sql, [position, prefix, streams, prefixes, withDeletions]);
    position = page.pop().place;
    found.push(...page);
  }
  return found;
}

test("a key checkpoint that exceeds the sweeper's budget does not stop the archive", async (t) => {
  const { db } = await openStore(t);
  await db.run(`${expireJobs(1)}; SELECT streamld.publish('table', '1', 'key' || n) FROM generate_series(1, 4200) AS n; ${place}`);

  await db.run("SELECT streamld.sweep(NULL, 1000)");

  assert.equal(await db.value("SELECT key_count::int FROM streamld.key_checkpoint"), 4200);
  assert.equal(await db.value("SELECT min(position)::int FROM streamld.journal"), -2);
});

test("a poll beside a long transaction reads only the new deletions, including that transaction's", async (t) => {
  const { db, url } = await openStore(t);
  const snapshot = await withSql(url, async (slow) => {
    await slow.run("BEGIN; SELECT streamld.publish('slow', '1'), streamld.delete_stream('slow')");
    await db.run(expireJobs(99));
    const before = await db.value("SELECT pg_current_snapshot()::text");
    await slow.run("COMMIT");
    return before;
  });

  const poll = async () => assert.deepEqual(await db.run("SELECT name FROM streamld.changed_streams($1, 198, 100)", [snapshot]), [{ name: "slow" }]);
  assert.ok((await rowsRead(db, "deleted%", poll)) < 10);
});

test("archived deletions", async (t) => {
  const { db } = await openStore(t);
  await db.run(expireJobs(2000));
  const all = await entries(db, {});
  await sweep(db);
  assert.equal(all.length, 2020);
  assert.ok((await db.value("SELECT count(*)::int FROM streamld.journal WHERE position < 0")) > 1400);

  await t.test("keep their positions in every kind of read", async () => {
    for (const after of [0, 1001, 3400]) {
      const expected = (pattern) => all.filter((entry) => entry.place > after && pattern.test(entry.stream));
      for (const prefix of ["", "job.", "job.1", "job.19", "job.l", "none"]) {
        assert.deepEqual(await entries(db, { after, prefix }), expected(new RegExp(`^${prefix}`)));
      }
      const narrowed = { after, prefix: "job.", streams: ["job.900", "job.live1"], prefixes: ["job.17"] };
      assert.deepEqual(await entries(db, narrowed), expected(/^job\.(900$|live1$|17)/));
    }
  });

  await t.test("are not read by a reader that does not need them", async () => {
    for (const prefix of ["", "job."]) {
      const read = async () =>
        assert.deepEqual(
          await entries(db, { prefix, withDeletions: false }),
          all.filter((entry) => entry.kind === 0),
        );
      assert.equal(await rowsRead(db, "deleted%", read), 0);
      assert.ok((await rowsRead(db, "journal%", read, "fetched")) < 1100);
    }
  });

  await t.test("make the follower use the general read", async () => {
    assert.equal((await db.run("SELECT FROM streamld.follow_journal(0, 4096, 0)")).length, 0);
  });

  await t.test("are removed when the name is deleted again", async () => {
    await db.run(expireJobs(50));
    await sweep(db);

    assert.equal(await db.value("SELECT count(*)::int FROM streamld.journal WHERE kind = 2"), 2000);
  });
});
