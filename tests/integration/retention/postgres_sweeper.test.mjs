// engines: postgres
// builds: release
// load: light
//
// The schema's sweeper and key checkpoints. No gateway runs, so the tests control every step.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd } from "../../support/gateway.mjs";
import { succeeds } from "../../support/mirrors.mjs";
import { openStore, place, rowsRead } from "../../support/postgres_schema.mjs";

const tombstone = "application/vnd.streamld.tombstone+json";

async function sweepAll(db) {
  await db.run(place);
  while (await db.value("SELECT count(*) > 0 FROM streamld.leftover")) await db.run("SELECT streamld.sweep(NULL, 2000)");
}

const publishKeys = (db, count, keys) =>
  db.run(`SELECT count(streamld.publish('s', '1', (n % ${keys})::text)) FROM generate_series(1, ${count}) AS n`);
const compact = (db, through, age = 0) => db.run("SELECT streamld.trim_stream('s', $1, false, false, NULL, true, $2)", [through, age]);

test("the table is correct after every step of compaction, purging and checkpointing", async (t) => {
  const { db, url } = await openStore(t);
  await db.run("SELECT setseed(0.34); CREATE TABLE history (sequence bigint, key text, deleted boolean)");
  const expected = `SELECT sequence, key FROM (SELECT DISTINCT ON (key) * FROM history ORDER BY key, sequence DESC) AS h
    WHERE key IS NOT NULL AND NOT deleted ORDER BY sequence`;
  const actual = "SELECT sequence, key FROM streamld.latest('s') WHERE NOT deleted";

  for (let round = 1; round <= 20; round += 1) {
    await db.run(`INSERT INTO history
      SELECT streamld.publish('s', 'null', key, CASE WHEN deleted THEN '${tombstone}' END), key, deleted
      FROM (SELECT nullif(floor(random() ^ 2 * 400), 0)::text, random() < 0.3 FROM generate_series(1, 400)) AS e (key, deleted)`);
    await compact(db, round * 400 - (round % 3) * 250, round % 4 === 0 ? 3600 : 0);
    await db.run(place);
    const table = await db.run(expected);
    for (const budget of [1, 70, 300, round % 2 ? 5000 : 20]) {
      await db.run("SELECT streamld.sweep(NULL, $1)", [budget]);
      assert.deepEqual(await db.run(actual), table, `round ${round}, budget ${budget}`);
    }
  }
  await compact(db, 8000);
  await sweepAll(db);

  assert.deepEqual(await db.run("SELECT sequence, key FROM streamld.event ORDER BY sequence"), await db.run(expected));
  await succeeds("verify", url);
});

test("compaction costs as much as the newly trimmed events, and verify finds an event that it missed", async (t) => {
  const { db, url } = await openStore(t);
  await publishKeys(db, 3000, 1500);
  await db.run("ANALYZE");
  await compact(db, 2990);
  await sweepAll(db);

  const read = await rowsRead(db, "event%", () => compact(db, 3000).then(() => sweepAll(db)));

  assert.ok(read < 100, `${read} rows`);
  assert.equal(await db.value("SELECT count(*)::int FROM streamld.event"), 1500);
  await db.run("INSERT INTO streamld.event (stream_id, sequence, created_at, key, payload) VALUES (1, 1, 0, '1', '1')");
  const { stdout, stderr } = await runToEnd(["verify", url]);
  assert.match(stdout + stderr, /compacted range of stream "s"/);
});

test("with a checkpoint, finding the newest events reads only the events after it", async (t) => {
  const { db } = await openStore(t);
  await publishKeys(db, 4100, 1000);
  await sweepAll(db);
  await publishKeys(db, 10, 1000);
  const newest = (through) => db.run(`SELECT * FROM streamld.newest_per_key(1, 0, ${through}, 0, NULL) ORDER BY sequence`);
  const cached = [await newest(4105), await newest(4000)];

  assert.equal(await rowsRead(db, "event%", () => newest(4110)), 10);
  await db.run("DELETE FROM streamld.key_checkpoint");
  assert.deepEqual([await newest(4105), await newest(4000)], cached);
});

test("the idempotency key of a trimmed event is deleted after a day, without another trim", async (t) => {
  const { db } = await openStore(t);
  await db.run("SELECT streamld.publish_once('s', n::text, '1') FROM generate_series(1, 2) AS n");
  const tokens = () => db.value("SELECT array_agg(token ORDER BY token) FROM streamld.idempotency");
  const age = (hours) =>
    db.run(`UPDATE streamld.idempotency SET created_at = created_at - ${hours * 3600};
      UPDATE streamld.sweep_progress SET revisit_at = revisit_at - ${hours * 3600}`);
  await age(23);
  await compact(db, 1);
  await sweepAll(db);
  assert.deepEqual(await tokens(), ["1", "2"]);

  await age(3);
  await db.run("SELECT streamld.sweep(NULL, 2000)");

  assert.deepEqual(await tokens(), ["2"]);
});
