// engines: postgres
// builds: release
// tools: pgbouncer
//
// Reads cost few statements and rows, also through PgBouncer. The server counts them with pg_stat_statements.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertSequences, at, call, publish, readAll } from "../../support/http.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { PostgresServer, withSql } from "../../support/postgres.mjs";
import { publishMany, streamNames } from "../../support/publish_many.mjs";
import { withSse } from "../../support/sse.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";
import { publishRounds } from "./fleet.mjs";

const pageReads = "^\\s*(WITH RECURSIVE page|SELECT.*read_pages)";
const searches = "^SELECT.*newest_per_key";

test("the cost of reads", { skip: needsCommand(pgbouncer, "--version") }, async (t) => {
  const server = await PostgresServer.create(t, { fsync: false, settings: { shared_preload_libraries: "pg_stat_statements" } });
  const sql = (text, parameters) => withSql(server.url(), (db) => db.run(text, parameters));
  await sql("CREATE EXTENSION pg_stat_statements");
  const gateway = await startGateway(t, { store: await startPgBouncer(t, server.url()), args: ["--shards=1"] });

  const costOf = async (pattern) =>
    (await sql("SELECT sum(calls)::int AS calls, sum(rows)::int AS rows FROM pg_stat_statements WHERE query ~ $1", [pattern]))[0];
  /** Publishes `count` events, and resets the counters. */
  async function load(count, eventOf) {
    for (let first = 0; first < count; first += 1000) {
      const events = Array.from({ length: 1000 }, (_, n) => ({ payload: 1, ...eventOf(first + n) }));
      assert.ok((await publishMany(gateway, events)).status < 300);
    }
    await sql("SELECT pg_stat_statements_reset()");
  }

  await t.test("a missing stream and a small table need no extra statement", async () => {
    await load(1000, (n) => ({ streamId: "small", key: `${n % 5}` }));

    await withSse(gateway, at("missing", "/events"), {}, () => {});
    assertSequences((await call(gateway, "GET", at("small", "/events?from=latest"))).json.events, 996, 1000);

    assert.equal((await costOf("^\\s*WITH RECURSIVE page")).calls, 1);
    assert.equal((await costOf(`${searches}|^\\s*SELECT head\\s+FROM streamld.deleted_stream`)).calls, null);
  });

  await t.test("a pattern's small tables are read in batches", async () => {
    await load(2000, (n) => ({ streamId: `document.${n % 500}`, key: `${n % 1000}` }));

    const rows = await withSse(gateway, "/events?match=document.*&from=latest", {}, (reader) => reader.messages(1000));

    assert.ok(rows.every(({ frame }) => frame.event.sequence > 2));
    const { calls } = await costOf(`${pageReads}|${searches}`);
    assert.ok(calls > 0 && calls <= 20, `${calls} statements`);
  });

  await t.test("a chart of a fleet reads each stream once for each slice, not for each journal entry", async () => {
    await publishRounds(gateway, streamNames("device", 50), 60, () => ({ payload: 1 }));
    await sql("SELECT pg_stat_statements_reset()");

    assert.equal((await call(gateway, "GET", "/events/buckets?match=device.*")).status, 200);

    const { calls, rows } = await costOf(pageReads);
    assert.ok(calls > 0 && calls <= 3 && rows < 3300, `${calls} statements, ${rows} rows`);
  });

  await t.test("a pattern finds a time with a few statements, however many streams it has", async () => {
    const meters = streamNames("meter", 1500);
    const report = (payload) => publishRounds(gateway, meters, 2, () => ({ payload }));
    await report("early");
    const page = async (query) => (await call(gateway, "GET", `/events?match=meter.*&${query}`, { headers: { accept: "application/json" } })).json;
    const since = (await page("last=1")).events[0].createdAtMs + 1;
    await until(() => Date.now() >= since, "the next millisecond");
    meters.reverse();
    await report("late");
    await sql("SELECT pg_stat_statements_reset()");

    const { events } = await page(`since=${since}&limit=1`);

    assert.deepEqual([events[0].sequence, events[0].payload], [3, "late"]);
    const { calls } = await costOf("read_entries|RECURSIVE halves");
    assert.ok(calls > 0 && calls <= 25, `${calls} statements`);
  });

  await t.test("readers at different heads share one load", async () => {
    await load(2000, (n) => ({ streamId: "orders", key: `${n}` }));

    for (let n = 0; n < 10; n += 1) {
      await publish(gateway, "orders", 2, { query: `?key=${n}` });
      assertSequences(await readAll(gateway, "orders", { query: "from=latest" }), n + 2, n + 2001);
    }

    const { rows } = await costOf(pageReads);
    assert.ok(rows >= 2000 && rows < 3000, `${rows} rows`);
  });

  await t.test("a large table is searched once, in steps", async () => {
    // The sweeper would otherwise write a checkpoint, which makes the steps unnecessary.
    await sql(`CREATE FUNCTION skip_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
      CREATE TRIGGER skip_row BEFORE INSERT ON streamld.key_checkpoint FOR EACH ROW EXECUTE FUNCTION skip_row()`);
    await load(40_000, (n) => ({ streamId: "large", key: `${n % 35_000}` }));

    assertSequences(await readAll(gateway, "large", { query: "from=latest" }), 5001, 40_000);

    assert.equal((await costOf(searches)).calls, 3);
  });

  await t.test("the rows that changed last need one short search", async () => {
    await load(5000, (n) => ({ streamId: "board", key: `${n}` }));

    assertSequences(await readAll(gateway, "board", { query: "from=latest&last=50" }), 4951, 5000);

    assert.equal((await costOf(searches)).calls, 1);
    const { rows } = await costOf(pageReads);
    assert.ok(rows < 2500, `${rows} of 5,000 rows were read`);
  });

  await t.test("a key prefix reads only its rows, and its pages and readers share one search", async () => {
    await sql("SELECT pg_stat_statements_reset()");

    for (const filter of ["", "&where==1"])
      assert.equal((await readAll(gateway, "large", { query: `from=latest&key-prefix=30${filter}` })).length, 1111);

    assert.equal((await costOf(searches)).calls, 1);
    assert.ok((await costOf(pageReads)).rows < 1200);
  });

  await t.test("readers with a prefix each share a table that fits in one page", async () => {
    await load(1000, (n) => ({ streamId: "shared", key: `u${n % 30}/${n % 300}` }));

    const tables = await Promise.all(Array.from({ length: 30 }, (_, n) => readAll(gateway, "shared", { query: `from=latest&key-prefix=u${n}/` })));

    for (const [n, rows] of tables.entries())
      assert.deepEqual(
        rows.map(({ key }) => key.split("/")[0]),
        Array(10).fill(`u${n}`),
      );
    assert.ok((await costOf(searches)).calls <= 2);
  });

  await t.test("a prefix of most keys uses the checkpoint, and a narrow one does not", async () => {
    await sql("DROP TRIGGER skip_row ON streamld.key_checkpoint");
    await load(20_000, (n) => ({ streamId: "users", key: `u${n}` }));
    await sql("SELECT streamld.checkpoint_keys(id, 0, 20000, 0) FROM streamld.stream_identity WHERE name = 'users'");
    const buffersFor = async (prefix, rows) => {
      await sql("SELECT pg_stat_statements_reset()");
      assert.equal((await readAll(gateway, "users", { query: `from=latest&key-prefix=${prefix}` })).length, rows);
      const [{ buffers }] = await sql("SELECT sum(shared_blks_hit + shared_blks_read)::int AS buffers FROM pg_stat_statements WHERE query ~ $1", [
        searches,
      ]);
      return buffers;
    };

    assert.ok((await buffersFor("u", 20_000)) < 10_000); // A walk needs several for each key.
    await buffersFor("u77", 111);
    const { rows } = await costOf(pageReads);
    assert.ok(rows < 5000, `${rows} rows`);
  });
  await gateway.stop();
});

test("Postgres does not compile the query for the status of captures", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false, settings: { shared_preload_libraries: "pg_stat_statements", autovacuum: "off" } });
  const sql = (text) => withSql(server.url(), (db) => db.run(text));
  await sql("CREATE EXTENSION pg_stat_statements; CREATE TABLE orders (id int PRIMARY KEY)");

  const { code, stderr } = await runToEnd(["capture", server.url(), "orders", "--columns", "id"]);

  assert.equal(code, 0, stderr);
  const compiled = "SELECT sum(jit_functions)::int AS functions FROM pg_stat_statements WHERE query ~ 'needs_inspection\\s+FROM'";
  assert.deepEqual(await sql(compiled), [{ functions: 0 }]);
});
