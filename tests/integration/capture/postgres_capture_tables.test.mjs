// engines: postgres
// builds: release
// tools: postgres18
// load: light
//
// Captures of unusual Postgres tables, and the changes to them that fire no trigger.

import assert from "node:assert/strict";
import { env } from "node:process";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { freshDatabase, PostgresServer, withSql } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { until } from "../../support/wait.mjs";

const partitioned = (table) => `
  CREATE TABLE ${table} (id int PRIMARY KEY, a int, b int) PARTITION BY RANGE (id);
  CREATE TABLE ${table}_low PARTITION OF ${table} FOR VALUES FROM (0) TO (100);
  CREATE TABLE ${table}_rest PARTITION OF ${table} DEFAULT;
  INSERT INTO ${table} VALUES (1, 1, 1), (2, 2, 2), (101, 0, 0)`;

describe("capture on Postgres", { concurrency: true }, () => {
  const gateway = sharedGateway();
  const { sql, capture, liveTable, assertEqualTables, problems, repaired, declined } = captureTools(gateway);

  test("disabled triggers are left alone, and the stream is repaired once they are enabled", async () => {
    await sql(partitioned("paused"));
    await capture("paused", "--columns", "*");
    await sql("ALTER TABLE paused_low DISABLE TRIGGER USER; UPDATE paused SET a = 7");
    await declined("paused", "the triggers are disabled");
    await sql("ALTER TABLE paused_low ENABLE TRIGGER USER");
    await repaired("paused");
    await assertEqualTables("paused");
  });

  for (const [table, change, statements] of [
    [
      "bulk",
      "triggers are disabled within a transaction",
      "ALTER TABLE $ DISABLE TRIGGER ALL; UPDATE $ SET id = 2; ALTER TABLE $ ENABLE TRIGGER ALL",
    ],
    ["undone", "a rename is undone", "ALTER TABLE $ RENAME state TO s; INSERT INTO $ VALUES (2, 'new'); ALTER TABLE $ RENAME s TO state"],
    [
      "doubled",
      "the key is replaced",
      "ALTER TABLE $ DROP CONSTRAINT $_pkey; INSERT INTO $ VALUES (1); DELETE FROM $ WHERE state IS NULL; ALTER TABLE $ ADD PRIMARY KEY (id)",
    ],
    ["labeled", "an enum value is renamed", "ALTER TYPE $_state RENAME VALUE 'new' TO 'open'"],
    ["adopted", "the table gets a parent", "CREATE TABLE $_parent (id int); ALTER TABLE $ INHERIT $_parent; UPDATE $_parent SET id = 2"],
  ]) {
    test(`the stream is repaired after ${change}`, async () => {
      const setup = "CREATE TYPE $_state AS ENUM ('new'); CREATE TABLE $ (id int PRIMARY KEY, state $_state); INSERT INTO $ VALUES (1, 'new')";
      await sql(setup.replaceAll("$", table));
      await capture(table, "--columns", "*");
      await sql(`BEGIN; ${statements.replaceAll("$", table)}; COMMIT`);
      await repaired(table);
      await sql(`INSERT INTO ${table} VALUES (9)`);
      await assertEqualTables(table);
    });
  }

  test("the stream is repaired after a partition is truncated under an old snapshot", async () => {
    await sql(partitioned("cut"));
    await capture("cut", "--columns", "*");
    await withSql(gateway.store, async (early) => {
      await early.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      await sql("INSERT INTO cut VALUES (3)");
      await early.run("TRUNCATE cut_low; COMMIT");
    });
    await repaired("cut");
    await assertEqualTables("cut");
  });

  test("without a gateway's help, only changes that can alter rows make the stream stale", async (t) => {
    const database = await freshDatabase();
    t.after(database.drop);
    const tools = captureTools({ engine: "postgres", store: database.url });
    const added = "CREATE TABLE #_2 PARTITION OF # FOR VALUES IN (2); INSERT INTO # VALUES (2)";
    const attached = (rows) => `CREATE TABLE #_2 (LIKE #); ${rows} ALTER TABLE # ATTACH PARTITION #_2 FOR VALUES IN (2)`;
    const changes = [
      [added, ""],
      [attached(""), ""],
      ["ALTER TABLE # ALTER a TYPE varchar(50)", ""],
      ["ALTER TABLE # ALTER a TYPE text", ""],
      ["ALTER TABLE # ALTER n TYPE bigint", "type-widened"],
      [attached("INSERT INTO #_2 VALUES (2);"), "changes-missed"],
      [`${added}; COMMIT; BEGIN; TRUNCATE #_2`, "changes-missed"],
      [`${added}; SELECT streamld.capture_inspect(); COMMIT; BEGIN; TRUNCATE #_2`, "changes-missed"],
      [
        `CREATE TABLE #_2 (LIKE #) PARTITION BY LIST (id); CREATE TABLE #_3 PARTITION OF #_2 DEFAULT; INSERT INTO #_2 VALUES (2);
         ALTER TABLE # ATTACH PARTITION #_2 FOR VALUES IN (2)`,
        "changes-missed",
      ],
      ["DROP TABLE #_1", "changes-missed"],
      ["ALTER TABLE # ALTER a TYPE varchar(1) USING left(a, 1)", "changes-missed"],
      ["ALTER TABLE # ALTER n TYPE text", "changes-missed"],
    ];
    for (const [index, [change, problem]] of changes.entries()) {
      const run = (text) => tools.sql(text.replaceAll("#", `t${index}`));
      await run(`CREATE TABLE # (id int PRIMARY KEY, a varchar(9), n int) PARTITION BY LIST (id);
        CREATE TABLE #_1 PARTITION OF # FOR VALUES IN (1); INSERT INTO # VALUES (1, 'abc', 1)`);
      await tools.capture(`t${index}`, "--columns", "*");
      await run(`BEGIN; ${change}; COMMIT`);
      assert.equal(await tools.problems(`t${index}`), problem, change);
    }
  });

  test("values that change together with a wider type are corrected", async () => {
    await sql("CREATE TABLE cents (id int PRIMARY KEY, n int); INSERT INTO cents VALUES (1, 2)");
    await capture("cents", "--columns", "*");
    await sql("ALTER TABLE cents ALTER id TYPE bigint, ALTER n TYPE bigint USING n * 100");
    await repaired("cents");
    await assertEqualTables("cents");
    assert.doesNotMatch(gateway.stderr, /warning.*'cents' may differ/);
  });

  test("a gateway updates the triggers of a restored dump", async (t) => {
    const database = await freshDatabase();
    const tools = captureTools({ engine: "postgres", store: database.url });
    await tools.sql("CREATE TABLE t (id int PRIMARY KEY)");
    await tools.capture("t", "--columns", "*");
    await tools.sql((await run("pg_dump", ["--clean", database.url])).stdout);
    assert.equal(await tools.problems("t"), "table-altered");
    await startGateway(t, { store: database.url });
    t.after(database.drop);
    await until(async () => (await tools.problems("t")) === "", "updated triggers");
  });

  test("a hidden column that takes a published name stays hidden from a writer with an old snapshot", async () => {
    await sql(partitioned("masked"));
    await capture("masked", "--columns", "id,a");
    await withSql(gateway.store, async (early) => {
      await early.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      await sql("ALTER TABLE masked DROP a; ALTER TABLE masked RENAME b TO a; ALTER TABLE masked ADD b int");
      await early.run("INSERT INTO masked VALUES (3, 3, 3); COMMIT");
    });
    assert.deepEqual((await liveTable("masked"))[3], { id: 3 });
    await declined("masked", "has taken the published name");
  });

  test("a row is published although another trigger then changes only its hidden column", async () => {
    await sql(`${partitioned("stamped")};
      CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE stamped SET b = b + 1 WHERE id = NEW.id; RETURN NULL; END';
      CREATE TRIGGER a_stamp AFTER UPDATE OF a ON stamped FOR EACH ROW EXECUTE FUNCTION stamp()`);
    await capture("stamped", "--columns", "a");
    await sql("UPDATE stamped SET a = 7");
    assert.deepEqual(await liveTable("stamped"), { 1: { a: 7 }, 2: { a: 7 }, 101: { a: 7 } });
  });

  test("a row that two foreign keys update ends in its final state", async () => {
    await sql(`CREATE TABLE people (id int PRIMARY KEY); INSERT INTO people VALUES (1);
      CREATE TABLE mail (id int PRIMARY KEY, a int REFERENCES people ON DELETE SET NULL, b int REFERENCES people ON DELETE SET NULL);
      INSERT INTO mail VALUES (1, 1, 1), (2, 1, 1)`);
    await capture("mail", "--columns", "*");
    await sql("DELETE FROM people");
    await assertEqualTables("mail");
  });

  test("keys of user-defined types, and a value that cannot be encoded, fail no write", async () => {
    await sql(`CREATE EXTENSION ltree; CREATE TYPE area AS ENUM ('eu'); CREATE DOMAIN region AS area; CREATE TYPE odd AS ENUM ('x');
      CREATE FUNCTION broken(odd) RETURNS json LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
      CREATE CAST (odd AS json) WITH FUNCTION broken;
      CREATE TABLE keyed (r region, path ltree, o odd, PRIMARY KEY (r, path))`);
    await capture("keyed", "--columns", "*");
    // psql sends statements that are joined with \; as one, so the second trigger looks its rows up.
    await sql("INSERT INTO keyed VALUES ('eu', 'a', NULL), ('eu', 'b', 'x') \\; UPDATE keyed SET path = path || 'z'");
    assert.deepEqual(Object.keys(await liveTable("keyed")), ['["eu","a.z"]']);
    assert.equal(await problems("keyed"), "invalid-value");
    await sql("ALTER TABLE keyed ALTER path TYPE text; UPDATE keyed SET o = NULL \\; DELETE FROM keyed");
    assert.deepEqual(await liveTable("keyed"), {});
  });

  test("copies from a schema-only dump publish nothing, and need --columns", async (t) => {
    const [source, staging] = [await startGateway(t), await freshDatabase()];
    t.after(staging.drop);
    const tools = captureTools(source);
    await tools.sql("CREATE TABLE t (id int PRIMARY KEY, hidden text); INSERT INTO t VALUES (1)");
    await tools.capture("t", "--columns", "id");
    const dump = async (...options) => (await run("pg_dump", ["--schema-only", ...options, source.store])).stdout;
    const copy = (await dump("--table", "t")).replaceAll("public.", "tenant.");
    await tools.sql(`CREATE SCHEMA tenant; ${copy}\nTRUNCATE tenant.t; INSERT INTO tenant.t VALUES (2)`);
    assert.deepEqual(await tools.liveTable("t"), { 1: { id: 1 } });

    const restored = captureTools({ engine: "postgres", store: staging.url });
    await restored.sql(`${await dump()}\nINSERT INTO public.t VALUES (3)`);
    await assert.rejects(restored.capture("t"), /a new capture needs --columns/);
    assert.match((await restored.capture("t", "--columns", "id")).stdout, /\(1 row\)/);
  });

  test("a restored trigger publishes, but not a hidden column that takes a published name", async (t) => {
    const database = await freshDatabase();
    t.after(database.drop);
    const tools = captureTools({ engine: "postgres", store: database.url });
    await tools.sql("CREATE TABLE t (gone int, id int PRIMARY KEY, a text, hidden text); ALTER TABLE t DROP gone");
    await tools.capture("t", "--columns", "a");
    await tools.sql((await run("pg_dump", ["--clean", database.url])).stdout);
    await tools.sql("INSERT INTO t VALUES (1, 'x', 'secret'); ALTER TABLE t DROP a; ALTER TABLE t RENAME hidden TO a; UPDATE t SET id = 2");
    assert.equal(await tools.sql("SELECT payload FROM streamld.capture_queue"), '{"a":"x"}');
    assert.match(await tools.problems("t"), /columns-changed/);
  });

  const bin = env.STREAMLD_TEST_POSTGRES_18;
  const skip = !bin && "STREAMLD_TEST_POSTGRES_18 does not name the programs of Postgres 18 or later";
  test("an unlogged table with a temporal key and a virtual column works, and is stale after a crash", { skip }, async (t) => {
    const server = await PostgresServer.create(t, { fsync: false, bin });
    const tools = captureTools({ engine: "postgres", store: server.url() });
    await tools.sql(`CREATE EXTENSION btree_gist;
      CREATE UNLOGGED TABLE t (id int, during int4range, twice int GENERATED ALWAYS AS (id * 2), PRIMARY KEY (id, during WITHOUT OVERLAPS))`);
    const { stdout, stderr } = await tools.capture("t", "--columns", "*");
    assert.match(stdout + stderr, /Not published: +twice\n.*unlogged/s);
    await tools.sql("INSERT INTO t VALUES (1, '[1,9)') \\; UPDATE t SET during = '[1,5)'; SELECT streamld.capture_relay_all('t')");
    assert.equal(await tools.sql("SELECT payload_text FROM streamld.latest('t') WHERE NOT deleted"), '{"id":1,"during":"[1,5)"}');
    assert.equal(await tools.problems("t"), "");

    await server.stop("immediate");
    await server.start();
    assert.equal(await tools.problems("t"), "changes-missed");
  });
});
