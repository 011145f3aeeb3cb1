// engines: postgres
// builds: release
// extended: postgres
//
// The relay skips the deleted entries that a snapshot retains, but never a queued change. Most tests call the gateway's
// functions themselves, to control the order of commits and to count buffers.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { freshDatabase, SqlSession } from "../../support/postgres.mjs";
import { readSample } from "../../support/releases.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { until } from "../../support/wait.mjs";

const earlierScript = `BEGIN; ${readSample("22965a4e", "scripts/postgres-issues.sql")} COMMIT`;
const createTables = `${readSample("22965a4e", "tables.sql")} DELETE FROM issue`;
const step = "SELECT streamld.capture_relay(name, '', false) FROM streamld.capture_backlog() AS name";
const hasIndex = "SELECT to_regclass('streamld.capture_queue_written') IS NOT NULL";

/** `project` is an SQL expression, which can use the row's `id`. */
const insert = (first, last = first, project = "'p'") =>
  `INSERT INTO issue SELECT id, ${project}, 'new', false FROM generate_series(${first}, ${last}) AS id`;

async function connect(t, store) {
  async function open() {
    const session = await SqlSession.open(store);
    t.after(() => session.close());
    return session;
  }
  const db = await open();
  async function relay() {
    await db.run(step);
    return db.value("SELECT count(*) = 0 FROM streamld.capture_backlog()");
  }
  const history = () =>
    db.value(`SELECT string_agg(concat(key, '=', payload_text::json ->> 'title'), ' ' ORDER BY sequence)
      FROM streamld.events WHERE stream = 'issue.p'`);
  return { ...captureTools({ engine: "postgres", store }), db, open, history, relayAll: () => until(relay, "an empty backlog") };
}

async function withoutGateway(t) {
  const database = await freshDatabase();
  t.after(() => database.drop());
  const tools = await connect(t, database.url);
  await tools.sql(createTables);
  await tools.capture("issue", "--stream", "issue.{project}", "--columns", "*");
  await tools.relayAll();
  return { ...tools, store: database.url };
}

test("a change that commits after later ones were relayed is published, also from a subtransaction", async (t) => {
  const { db, open, relayAll, history } = await withoutGateway(t);
  const late = await open();
  await late.run(`BEGIN; SAVEPOINT s; ${insert(1)}; RELEASE s`);
  for (const id of [2, 3]) {
    await db.run(insert(id));
    await relayAll();
  }
  await late.run("COMMIT; UPDATE issue SET title = 'edited' WHERE id = 1");
  await relayAll();
  assert.equal(await history(), "2=new 3=new 1=new 1=edited");
});

test("the changes of a key stay in order if they commit during a step", async (t) => {
  const { db, open, relayAll, history } = await withoutGateway(t);
  const late = await open();
  await db.run(`CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
    CREATE TRIGGER gate AFTER INSERT ON streamld.stream_identity EXECUTE FUNCTION pass()`);
  await late.run(`SELECT pg_advisory_lock(1); BEGIN; ${insert(1)}`);
  await db.run(insert(2));
  const relayed = relayAll();
  const blocksRelay = "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
  await until(() => late.value(blocksRelay), "the relay's arrival at the gate");
  await late.run("UPDATE issue SET title = 'edited' WHERE id = 1; COMMIT");
  await late.run("SELECT pg_advisory_unlock(1)");
  await relayed;
  assert.equal(await history(), "2=new 1=new 1=edited");
});

test("restored entries are published, whatever their transaction IDs are", async (t) => {
  const { db, sql, dump, relayAll, history } = await withoutGateway(t);
  await db.run(`${insert(1, 2)}; UPDATE streamld.capture_queue SET written = CASE key WHEN '1' THEN '3' ELSE '9000000000' END::xid8`);
  await sql(`DROP SCHEMA streamld CASCADE; DROP TABLE issue, offer; ${await dump()}`);
  await db.run(insert(3));
  await relayAll();
  assert.equal(await history(), "1=new 2=new 3=new");
});

// Logical replication inserts an entry with the transaction ID and the serial that it had on the other server.
const foreignEntries = {
  "an old transaction ID": { foreign: "written = '3'" },
  "a future transaction ID": { foreign: "written = '9000000000'" },
  "a later change that has overtaken it": { foreign: "written = '3'", title: "edited", isOvertaken: true },
  "a serial beyond that of a later change": { foreign: "written = '3', serial = serial + 1e15", title: "edited" },
};
describe("a gateway publishes the current row after another server has queued a change with", { concurrency: true }, () => {
  for (const [subject, { foreign, title = "new", isOvertaken }] of Object.entries(foreignEntries))
    test(subject, async (t) => {
      const { db, store, relayAll } = await withoutGateway(t);
      await db.run(`${insert(1)}; UPDATE streamld.capture_queue SET ${foreign}`);
      await db.run("UPDATE issue SET title = $1 WHERE title <> $1", [title]);
      if (isOvertaken) await relayAll();

      const gateway = await startGateway(t, { store });

      const { repaired, liveTable } = captureTools(gateway);
      await repaired("issue.{project}", "issue.p");
      assert.equal((await liveTable("issue.p"))[1].title, title);
      await gateway.stop();
    });

  test("an old transaction ID, while the gateway is running", async (t) => {
    const { db, store, drained, history } = await withoutGateway(t);
    const gateway = await startWithClock(t, { store });
    await db.run(insert(1));
    await drained("issue.p");

    await db.run(`${insert(2)}; UPDATE streamld.capture_queue SET written = '3'`);

    // The gateway checks the queue every 30 seconds, and at least every five minutes.
    const warning = until(() => /the captured stream/.test(gateway.stderr), "the warning", 330);
    await advanceUntil(gateway, warning, 330);
    await drained("issue.p");
    assert.equal(await history(), "1=new 2=new");
    await gateway.stop();
  });
});

test("the check of the queue accepts local changes, also late ones from a subtransaction", async (t) => {
  const { db, open, relayAll, problems } = await withoutGateway(t);
  const late = await open();
  await late.run(`BEGIN; SAVEPOINT s; ${insert(1)}; RELEASE s`);
  await db.run(insert(2));
  await relayAll();
  await late.run(`COMMIT; ${insert(3, 9, "'p' || id")}; TRUNCATE issue`);

  await db.run("SELECT streamld.capture_check_queue()");

  assert.equal(await problems("issue.{project}"), "");
});

test("the relay serves more streams than it can list, and lists them again afterwards", async (t) => {
  const { db, sql, relayAll } = await withoutGateway(t);
  await db.run(`${insert(1, 1000, "'a'")}; ${insert(1001, 2100, "'b' || id")}`);
  const isListed = () => db.value("SELECT firsts IS NOT NULL FROM streamld.capture_progress");
  await db.run(step);
  assert.equal(await isListed(), false);
  await until(() => relayAll().then(isListed), "a new list");
  await relayAll();
  assert.equal(await sql("SELECT count(*) FROM streamld.events"), "2100");
});

const obstacles = {
  "a snapshot": "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1",
  "a writer with many uncommitted changes": `BEGIN; ${insert(-10000, -1, "'open'")}`,
  "a locked stream with a queued change": `${insert(-1, -1, "'held'")}; COMMIT; BEGIN; SELECT streamld.publish('issue.held', '0')`,
};
for (const [obstacle, begin] of Object.entries(obstacles)) {
  test(`polls, waits and steps read no retained rows beside ${obstacle}`, async (t) => {
    const { db, sql, open, relayAll } = await withoutGateway(t);
    const newest = "SELECT streamld.capture_newest_queued('issue.p', 'NaN')";
    const buffers = `SELECT sum(pg_stat_get_xact_blocks_fetched(oid))::int
      FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname ~ '^capture_(queue|head|progress)'`;
    async function buffersOfChange(id) {
      await db.run(insert(id));
      await db.run("BEGIN");
      const before = await db.value(buffers);
      await db.run(`${step}; ${newest}; ${step}`);
      const count = (await db.value(buffers)) - before;
      await db.run("COMMIT");
      return count;
    }
    const holder = await open();
    await holder.run(begin);
    await db.run(insert(1, 10000));
    while (await db.value(newest)) await db.run(step);
    // This leaves as many versions of the saved head as 10,000 single steps would.
    await db.run(`DO $$ DECLARE version tid := (SELECT ctid FROM streamld.capture_head); BEGIN
      SET LOCAL enable_seqscan = off;
      FOR n IN 1..10000 LOOP UPDATE streamld.capture_head SET head = n WHERE ctid = version RETURNING ctid INTO version; END LOOP; END $$`);
    await db.run("ANALYZE streamld.capture_queue, streamld.capture_head, streamld.capture_progress");

    await buffersOfChange(10001); // Planning reads buffers too.
    const count = await buffersOfChange(10002);
    t.diagnostic(`${count} buffers`);
    assert.ok(count > 0 && count < 150, `${count} buffers`);

    await holder.run("COMMIT");
    await relayAll();
    assert.equal(await sql("SELECT count(key) FROM streamld.events"), await sql("SELECT count(*) FROM issue"));
  });
}

test("a gateway updates the queue of an earlier script, whose trigger then loses no late change", async (t) => {
  const gateway = await startGateway(t);
  const { db, sql, open, drained, history } = await connect(t, gateway.store);
  const late = await open();
  const hasNewFunctions = "SELECT prosrc ~ 'capture_queued' FROM pg_proc WHERE proname = 'capture_relay'";
  const triggerVersion = "SELECT xmin::text FROM pg_proc WHERE starts_with(proname, 'streamld_capture_')";
  async function commitLate(id, condition) {
    await late.run(`BEGIN; ${insert(id)}`);
    await until(() => db.value(condition), condition);
    await db.run(insert(id + 1));
    await drained("issue.p");
    await late.run("COMMIT");
    await drained("issue.p");
  }
  // The lease keeps the gateway from replacing the trigger.
  await sql(`${createTables}; ${earlierScript}; INSERT INTO streamld.capture_lease VALUES ('issue.{project}', 'test', now() + '1 hour')`);
  const installed = await db.value(triggerVersion);

  await commitLate(1, hasNewFunctions); // The open transaction postpones the index.
  await until(() => db.value(hasIndex), "the index");
  await commitLate(3, "SELECT firsts IS NOT NULL FROM streamld.capture_progress");
  assert.equal(await db.value(triggerVersion), installed);
  await sql(earlierScript);
  await commitLate(5, hasNewFunctions);

  assert.equal(await history(), "2=new 1=new 4=new 3=new 6=new 5=new");
});

test("an update adds nothing that a logical replica lacks, and keeps the schema readable for dumps", async (t) => {
  const gateway = await startGateway(t);
  await gateway.stop();
  const { db, sql, capture } = await connect(t, gateway.store);
  await sql(`${createTables}; ${earlierScript}; CREATE PUBLICATION replica FOR ALL TABLES; GRANT SELECT ON streamld.capture_queue TO pg_monitor`);
  const published = `SELECT count(*) FROM pg_publication_tables JOIN information_schema.columns ON (table_schema, table_name) = (schemaname, tablename)`;
  const before = await db.value(published);

  await capture("offer", "--columns", "*");
  assert.equal(await db.value(published), before);
  assert.equal(await db.value("SELECT has_table_privilege('pg_monitor', 'streamld.capture_progress', 'SELECT')"), true);

  await db.run("ALTER TABLE streamld.capture_queue ADD written xid8");
  await capture("offer");
  assert.equal(await db.value(hasIndex), true);
});

test("the command adds the index to an earlier queue with entries, but a printed script does not", async (t) => {
  const gateway = await startGateway(t);
  await gateway.stop();
  const { db, sql, capture, relayAll, history } = await connect(t, gateway.store);
  await sql(`${createTables}; ${earlierScript}; ${insert(1)}`);

  await sql((await capture("offer", "--print", "--columns", "*")).stdout);
  assert.equal(await db.value(hasIndex), false);
  await capture("offer");
  assert.equal(await db.value(hasIndex), true);

  await db.run("SELECT streamld.capture_relay('offer', '', false)");
  await db.run(insert(2));
  await relayAll();
  assert.equal(await history(), "1=new 2=new");
});

test("the command replaces the shared functions only after they or the store's privileges have changed", async (t) => {
  const { db, sql, capture } = await withoutGateway(t);
  const version = () => db.value("SELECT xmin::text FROM pg_proc WHERE proname = 'capture_relay'");
  async function replacesAfter(change) {
    await sql(change);
    const before = await version();
    await capture("offer");
    return (await version()) !== before;
  }
  await capture("offer", "--columns", "*"); // The first capture has granted privileges to the table's owner.

  assert.equal(await replacesAfter(insert(1)), false);
  for (const change of ["ALTER FUNCTION streamld.capture_lock COST 7", "GRANT INSERT ON streamld.event TO pg_monitor"])
    assert.equal(await replacesAfter(change), true, change);
});
