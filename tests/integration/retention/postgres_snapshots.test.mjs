// engines: postgres
// builds: release
//
// The rows of trimmed events are deleted piece by piece. While a report or a backup has a snapshot open, what was deleted
// still stands in the index: nobody may look at it again.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, fill } from "../../support/http.mjs";
import { PostgresServer, SqlSession } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

const ourSessions = "SELECT count(*)::int FROM pg_stat_activity WHERE application_name LIKE 'streamld%'";
const rowsLookedAt = `
  SELECT (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname = 'event')::int
    + (SELECT seq_tup_read FROM pg_stat_user_tables WHERE relname = 'event')::int`;

/** How many rows are looked at while `trim({gateway, owner, remove})` deletes all events beside an open snapshot. */
async function rowsLookedAtBy(t, events, trim) {
  const server = await PostgresServer.create(t, { fsync: false });
  const owner = await SqlSession.open(server.url());
  t.after(() => owner.close());
  const gateway = await startGateway(t, { store: server.url() });
  // Sessions hand in their counts when they end.
  const stop = async () => {
    await gateway.stop();
    await until(async () => (await owner.value(ourSessions)) === 0, "its sessions have ended");
  };
  await fill(gateway, "s", events);
  await stop();
  await owner.run("VACUUM ANALYZE streamld.event");
  const report = await SqlSession.open(server.url());
  t.after(() => report.close());
  await report.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 FROM streamld.stream");
  const before = await owner.value(rowsLookedAt);

  const remove = async (through) => {
    assert.equal((await call(gateway, "DELETE", at("s", `/events?through=${through}`))).status, 200);
  };
  // Rows lie in their order, so this looks at one.
  const oldest = () => owner.value("SELECT sequence::int FROM streamld.event LIMIT 1");
  const areGone = (through) => until(async () => ((await oldest()) ?? events + 1) > through, `${through} rows are gone`);
  await trim({ gateway, owner, remove, areGone });
  await areGone(events);
  await stop();

  const lookedAt = (await owner.value(rowsLookedAt)) - before;
  t.diagnostic(`${lookedAt} for ${events} events`);
  return lookedAt;
}

function assertAboutOnce(lookedAt, events) {
  assert.ok(lookedAt >= events && lookedAt < 1.5 * events, `${lookedAt} for ${events} events`);
}

test("a trim beside an open snapshot looks at each event about once", async (t) => {
  const lookedAt = await rowsLookedAtBy(t, 20_000, async ({ gateway, remove }) => {
    await gateway.start();
    await remove(20_000);
  });

  assertAboutOnce(lookedAt, 20_000);
});

test("so does one that comes while a starting gateway looks for what earlier ones have left", async (t) => {
  const lookedAt = await rowsLookedAtBy(t, 5000, async ({ gateway, owner, remove }) => {
    await owner.run("BEGIN; LOCK TABLE streamld.idempotency IN ACCESS EXCLUSIVE MODE");
    await gateway.start();
    await remove(5000);
    await owner.run("COMMIT");
  });

  assertAboutOnce(lookedAt, 5000);
});

test("so do many trims of one stream, one after the other", async (t) => {
  const lookedAt = await rowsLookedAtBy(t, 5000, async ({ gateway, remove, areGone }) => {
    await gateway.start();
    for (let through = 250; through <= 5000; through += 250) {
      await remove(through);
      await areGone(through);
    }
  });

  assertAboutOnce(lookedAt, 5000);
});

test("a trim of large events is deleted in small transactions, since publishers wait for each", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false });
  const gateway = await startGateway(t, { store: server.url() });
  const report = await SqlSession.open(server.url());
  t.after(() => report.close());
  const zeros = "decode(repeat('00', 300000), 'hex')";
  await report.run("ALTER TABLE streamld.event ALTER COLUMN payload SET STORAGE EXTERNAL"); // Not compressed.
  await report.run(`SELECT streamld.publish('s', ${zeros}, content_type => 'image/png') FROM generate_series(1, 20)`);
  await report.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 FROM streamld.stream");

  assert.equal((await call(gateway, "DELETE", at("s", "/events?through=20"))).status, 200);

  const deleted = "SELECT count(*)::int FROM streamld.event GROUP BY xmax::text ORDER BY min(sequence)";
  // An old snapshot still shows the rows, and who has deleted them.
  const left = "SELECT count(*)::int FROM streamld.event WHERE xmax::text = '0'";
  await until(async () => (await report.value(left)) === 0, "all rows are deleted");
  const pieces = (await report.run(deleted)).map(({ count }) => count);
  assert.deepEqual(pieces, [4, 4, 4, 4, 4]);
});

test("what a gateway that was killed has left of a trim goes at the next start", async (t) => {
  const gateway = await startGateway(t, { engine: "postgres" });
  await fill(gateway, "s", 5);
  await gateway.kill9();
  const owner = await SqlSession.open(gateway.store);
  t.after(() => owner.close());
  await owner.run("UPDATE streamld.stream_head SET horizon = 3, floor = 3");

  await gateway.start();

  const left = () => owner.run("SELECT sequence::int FROM streamld.event ORDER BY sequence").then((rows) => rows.map((row) => row.sequence));
  await until(async () => (await left()).length < 5, "rows are deleted");
  assert.deepEqual(await left(), [4, 5]);
});
