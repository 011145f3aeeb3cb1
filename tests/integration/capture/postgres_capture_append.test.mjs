// engines: postgres
// builds: release
//
// A load appends rows directly to their streams, and queues only those that it cannot append.

import assert from "node:assert/strict";
import { test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { freshDatabase, withSql } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

const template = "t.{tenant}";

/** Creates the table `t`. Encoding a row that has a `gate` waits for the advisory lock 1. */
async function createTable(t, rows) {
  const database = await freshDatabase();
  t.after(() => database.drop());
  const tools = captureTools({ engine: "postgres", store: database.url });
  await tools.sql(`CREATE TYPE gate AS ENUM ('wait');
    CREATE FUNCTION pass(gate) RETURNS json LANGUAGE sql AS $$ SELECT pg_advisory_xact_lock_shared(1); SELECT '0'::json $$;
    CREATE CAST (gate AS json) WITH FUNCTION pass;
    CREATE TABLE t (id text PRIMARY KEY, tenant text, value json, gate gate); INSERT INTO t ${rows}`);
  const load = () => tools.capture("t", "--stream", template, "--columns", "*");

  /** Calls `work` after the load has taken its snapshot, and before it appends. `resume` lets the load continue. */
  const duringLoad = (work) =>
    withSql(database.url, async (session) => {
      await session.run("INSERT INTO t VALUES ('gate', 'gate', '0', 'wait'); SELECT pg_advisory_lock(1)");
      const command = load();
      const blocksLoad = "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
      await until(() => session.value(blocksLoad), "the load's arrival at the gate");
      const resume = () => session.run("SELECT pg_advisory_unlock_all()");
      await work(session, resume);
      await resume();
      await command;
    });

  /** Returns a stream's events as `key=value`. A tombstone has no value. */
  const history = (stream) =>
    tools.sql(`SELECT string_agg(concat(key, '=', payload_text::json ->> 'value'), ' ' ORDER BY sequence)
      FROM streamld.events WHERE stream = '${stream}'`);

  // Vacuum never shrinks the queue.
  const hasUsedQueue = async () => (await tools.sql("SELECT pg_relation_size('streamld.capture_queue')")) !== "0";
  return { ...tools, url: database.url, load, duringLoad, history, hasUsedQueue };
}

for (const stream of ["t", template]) {
  test(`a load of ${stream} writes each row once, and a second load writes none`, async (t) => {
    const { sql, capture, problems, hasUsedQueue, url } = await createTable(t, "SELECT n, n % 20 FROM generate_series(1, 500) AS n");
    for (const [load, options] of Object.entries({ first: ["--columns", "*"], second: [] })) {
      assert.match((await capture("t", "--stream", stream, ...options)).stdout, /\(500 rows\)/);
      assert.equal(await sql("SELECT count(*) FROM streamld.events WHERE stream IN ('t', 't.' || key::int % 20)"), "500", load);
      await sql("SELECT streamld.capture_check_heads(NULL)");
      assert.equal(await problems(stream), "");
    }
    assert.equal(await hasUsedQueue(), false);
    assert.equal((await runToEnd(["verify", url])).code, 0);
  });
}

test("a gateway's repair queues its rows, because only the relay waits for the check for a restore", async (t) => {
  const { sql, load, history, hasUsedQueue, url } = await createTable(t, "VALUES ('1', 'a', '1')");
  await load();
  await sql("ALTER TABLE t DISABLE TRIGGER USER; UPDATE t SET value = '2'; ALTER TABLE t ENABLE TRIGGER USER");
  assert.equal(await hasUsedQueue(), false);

  const gateway = await startGateway(t, { store: url });
  await until(async () => (await history("t.a")) === "1=1 1=2", "the repair");
  await gateway.stop();
  assert.equal(await hasUsedQueue(), true);
});

test("changes that commit during a batch follow its rows", async (t) => {
  const { duringLoad, history } = await createTable(t, "VALUES ('1', 'a', '1'), ('2', 'b', '1'), ('3', 'c', '1')");
  await duringLoad((session) =>
    session.run("UPDATE t SET value = '2' WHERE id = '1'; DELETE FROM t WHERE id = '2'; UPDATE t SET tenant = 'a' WHERE id = '3'"),
  );
  assert.equal(await history("t.a"), "1=1 1=2 3=1");
  assert.equal(await history("t.b"), "2=1 2=");
  assert.equal(await history("t.c"), "3=1 3=");
});

test("a locked stream receives its rows later, in order, and delays no other stream of the batch", async (t) => {
  const { sql, duringLoad, history } = await createTable(t, "VALUES ('1', 'a', '1'), ('2', 'b', '1')");
  await duringLoad(async (session, resume) => {
    await sql("UPDATE t SET value = '2' WHERE id = '1'");
    await session.run("BEGIN; SELECT streamld.publish('t.a', '0')");
    await resume();
    await until(async () => (await history("t.b")) === "2=1", "the other tenant's row");
    await session.run("ROLLBACK");
  });
  assert.equal(await history("t.a"), "1=1 1=2");
});

test("a load does not conceal a direct publish", async (t) => {
  const { duringLoad, history, problems } = await createTable(t, "VALUES ('1', 'a', '1')");
  await duringLoad((session) => session.run(`SELECT streamld.publish('t.a', '{"value": 0}', 'direct')`));
  assert.equal(await history("t.a"), "direct=0 1=1");
  assert.equal(await problems(template), "direct-publish");
});

test("a load reports the rows that it cannot publish, and publishes the others", async (t) => {
  const rows = "VALUES ('', 'a', '1'), ('1', 'a', '1'), ('2', chr(9), '1'), ('3', 'closed', '1'), ('4', 'a', to_json(repeat('x', 17000000)))";
  const { duringLoad, history, problems } = await createTable(t, rows);
  await duringLoad((session) => session.run("SELECT streamld.lock_or_create('t.closed'); SELECT streamld.close('t.closed')"));
  assert.equal(await history("t.a"), "1=1 4=");
  assert.equal(await problems(template), "invalid-key\ninvalid-stream\nrow-too-large\nstream-closed");
});

test("a batch queues the rows beyond its limit of 16 MiB", async (t) => {
  const { load, hasUsedQueue } = await createTable(t, "SELECT n, 'a', to_json(repeat('x', 6000000)) FROM generate_series(1, 3) AS n");
  assert.match((await load()).stdout, /\(3 rows\)/);
  assert.equal(await hasUsedQueue(), true);
});

test("a load marks deeply nested JSON for validation by gateways", async (t) => {
  const { sql, load } = await createTable(t, "VALUES ('1', 'b', '[]'), ('2', 'b', (repeat('[', 64) || repeat(']', 64))::json), ('3', 'a', '[]')");
  await load();
  assert.equal(await sql("SELECT key FROM streamld.event WHERE NOT is_validated"), "2");
});
