// engines: postgres
// builds: release
// extended: postgres
//
// `streamld capture` on Postgres: concurrent writers and gateways, types, partitions, dumps and roles.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { Gateway, runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, streamInfo } from "../../support/http.mjs";
import { freshDatabase, psql, psqlOk, sharedServer, withParts, withSql } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { generator, seed } from "../../support/random.mjs";
import { until } from "../../support/wait.mjs";

describe("capture on Postgres", () => {
  const args = ["--poll-interval", "200ms", "--capture-repair", "off"];
  const gateway = sharedGateway({ args });
  const { sql, attempt, capture, events, sqlTable, liveTable, assertEqualTables, logged } = captureTools(gateway);

  test("each change arrives once and in order, with concurrent writers, two gateways and kill -9", async (t) => {
    await sql("CREATE TABLE counters (id int PRIMARY KEY, n int); INSERT INTO counters SELECT generate_series(1, 8), 0");
    const other = await startGateway(t, { store: gateway.store, args: [...args, "--postgres-notify", "off"] });
    let isDone = false;
    const writers = [1, 2, 3].map((writer) =>
      withSql(gateway.store, async (session) => {
        const random = generator(seed + writer);
        const update = (low) => `UPDATE counters SET n = n + 1 WHERE id = ${random.between(low, low + 3)}`;
        while (!isDone) {
          await session.run(`BEGIN; ${update(1)}`);
          await session.run(`${update(5)}; ${random.chance(0.2) ? "ROLLBACK" : "COMMIT"}`);
        }
      }),
    );
    try {
      await capture("counters", "--columns", "*");
      for (const victim of [gateway, other]) {
        const { head } = await streamInfo(victim, "counters");
        await until(async () => (await streamInfo(victim, "counters")).head > head + 100, "more changes");
        await victim.kill9();
        await victim.start();
      }
    } finally {
      isDone = true;
      await Promise.all(writers);
    }

    const all = await events("counters");
    for (const { id, n } of Object.values(await sqlTable("counters"))) {
      const values = all.filter(({ payload }) => payload.id === id).map(({ payload }) => payload.n);
      assertDense(values, values[0], n, `the values of row ${id}`);
    }
  });

  test("an open transaction delays no other writer, even if it holds the stream's lock", async () => {
    await sql("CREATE TABLE late (id int PRIMARY KEY)");
    await capture("late", "--columns", "*");
    await withSql(gateway.store, async (slow) => {
      await slow.run("BEGIN; INSERT INTO late VALUES (1)");
      await sql("INSERT INTO late VALUES (2)");
      assert.deepEqual(await liveTable("late"), { 2: { id: 2 } });
      await slow.run("SELECT streamld.publish('late', '0', 'direct')");
      await sql("INSERT INTO late VALUES (3)");
      await slow.run("COMMIT");
    });
    assert.deepEqual(
      (await events("late")).map(({ key }) => key),
      ["2", "direct", "1", "3"],
    );
  });

  test("the encoding does not depend on the writer's settings", async () => {
    await sql(`CREATE DOMAIN large AS bigint;
      CREATE TABLE typed (id timestamptz PRIMARY KEY, d large, l bigint[], n numeric, j json, b bytea, ok boolean, i interval)`);
    await capture("typed", "--columns", "*");
    await sql(`SET timezone = 'Asia/Tokyo'; SET bytea_output = escape;
      INSERT INTO typed VALUES ('2030-01-01 09:00', 9007199254740993, '{1,NULL,-9007199254740993}', 1.50, '{"a":\n"\\u0000"}', 'a', true, '1 day')`);
    const id = "2030-01-01T00:00:00+00:00";
    assert.deepEqual(await liveTable("typed"), {
      [id]: { id, d: "9007199254740993", l: [1, null, "-9007199254740993"], n: 1.5, j: { a: "\0" }, b: "61", ok: true, i: "P1D" },
    });

    await sql("UPDATE typed SET j = (repeat('[', 70) || repeat(']', 70))::json");
    assert.match(atob((await events("typed")).at(-1).payload["@value"]), /"j":\[{70}/, "JSON beyond the depth limit arrives as Base64");
  });

  test("a session can still write after a captured column is retyped or dropped", async () => {
    await sql("CREATE TABLE shifting (id int PRIMARY KEY, a int, b int)");
    await capture("shifting", "--columns", "*");
    await sql(`INSERT INTO shifting VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3);
      ALTER TABLE shifting ALTER id TYPE bigint, ALTER a TYPE text; UPDATE shifting SET a = 'x';
      ALTER TABLE shifting DROP b; UPDATE shifting SET id = id + 10; DELETE FROM shifting WHERE id > 11`);
    assert.deepEqual(await liveTable("shifting"), { 11: { id: 11, a: "x" } });
  });

  test("COPY, moved rows and TRUNCATE are captured in a partitioned table", async () => {
    await sql(`CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
      CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF parts DEFAULT;
      INSERT INTO parts SELECT generate_series(5, 1200)`);
    await capture("parts", "--columns", "*");
    await sql("UPDATE parts SET id = 5000 WHERE id = 5; TRUNCATE low; COPY low FROM STDIN;\n1\n2\n\\.\n");
    await assertEqualTables("parts");
    await sql("ALTER TABLE parts DETACH PARTITION high; BEGIN; TRUNCATE parts; INSERT INTO parts VALUES (2); COMMIT");
    assert.deepEqual(await liveTable("parts"), { 2: { id: 2 } });
    await logged(/'parts'.*rows may have changed/);
  });

  test("the trigger does not change lastval()", async () => {
    await sql("CREATE TABLE numbered (id int GENERATED ALWAYS AS IDENTITY (START 70000) PRIMARY KEY)");
    await capture("numbered", "--columns", "*");
    assert.equal(await sql("INSERT INTO numbered DEFAULT VALUES; SELECT lastval()"), "70000");
  });

  test("SERIALIZABLE writers do not conflict, even with a snapshot from before the first capture", async (t) => {
    const database = await freshDatabase();
    t.after(() => database.drop());
    const tools = captureTools({ engine: "postgres", store: database.url });
    await tools.sql("CREATE TABLE t (id int PRIMARY KEY)");
    await withSql(database.url, async (early) => {
      await early.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1");
      await tools.capture("t", "--columns", "*");
      await early.run("INSERT INTO t VALUES (1)");
      await tools.sql("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t VALUES (2); COMMIT");
      await early.run("INSERT INTO t VALUES (3); COMMIT");
    });
    assert.equal(await tools.sql("SELECT key FROM streamld.capture_queue ORDER BY serial"), "1\n2\n3");
  });

  test("SERIALIZABLE writers that insert twice in one statement do not conflict", async () => {
    await sql("CREATE TABLE serial (id int PRIMARY KEY)");
    await capture("serial", "--columns", "*");
    const begin = (n) => `BEGIN ISOLATION LEVEL SERIALIZABLE; DO 'BEGIN INSERT INTO serial VALUES (${n}); INSERT INTO serial VALUES (-${n}); END'`;
    await withSql(gateway.store, async (early) => {
      await early.run(begin(1));
      await sql(`${begin(2)}; COMMIT`);
      await early.run("INSERT INTO serial VALUES (3); COMMIT");
    });
    await assertEqualTables("serial");
  });

  test("new changes follow those restored from a cluster with a higher WAL position", async (t) => {
    const database = await freshDatabase();
    t.after(() => database.drop());
    const tools = captureTools({ engine: "postgres", store: database.url });
    await tools.sql("CREATE TABLE t (id int PRIMARY KEY)");
    await tools.capture("t", "--columns", "*");
    await tools.sql("INSERT INTO t VALUES (1); TRUNCATE t; INSERT INTO t VALUES (2); UPDATE streamld.capture_queue SET serial = serial + 1e15");
    await tools.sql((await run("pg_dump", ["--clean", database.url])).stdout);
    await tools.sql("UPDATE t SET id = 1");
    await tools.capture("t", "--remove");
    assert.equal(await tools.sql("SELECT key FROM streamld.latest('t') WHERE NOT deleted"), "1");
  });

  test("writes succeed without access to the queue, and each capture is reported until it is repaired", async (t) => {
    const database = await freshDatabase();
    const [owner, heir] = [`${database.name}_owner`, `${database.name}_heir`];
    t.after(async () => {
      await database.drop();
      await psqlOk(sharedServer(), `DROP ROLE ${owner}, ${heir}`);
    });
    const tools = captureTools({ engine: "postgres", store: database.url });
    await tools.sql(`CREATE ROLE ${owner}; CREATE ROLE ${heir}; CREATE TABLE t (id int PRIMARY KEY); ALTER TABLE t OWNER TO ${owner}`);
    for (const stream of ["a", "b"]) await tools.capture("t", "--stream", stream, "--columns", "*");
    const causes = [
      (await run("pg_dump", ["--clean", "--no-privileges", database.url])).stdout,
      `REVOKE ALL ON SCHEMA streamld FROM ${owner}`,
      `REASSIGN OWNED BY ${owner} TO ${heir}; DROP OWNED BY ${owner}`,
      "REFRESH MATERIALIZED VIEW streamld.capture_origin WITH NO DATA",
    ];
    for (const [id, cause] of causes.entries()) {
      const { code, stderr } = await psql(database.url, `DELETE FROM t; ${cause};\nTRUNCATE public.t; INSERT INTO public.t VALUES (${id})`);
      assert.equal(code, 0, stderr);
      assert.match(stderr, /WARNING: .*changes are not published/);
      for (const stream of ["a", "b"]) {
        assert.match((await tools.capture("t", "--stream", stream)).stdout, /\(1 row\).*Resolved: .*lost access to the queue/s);
      }
    }
    assert.equal(await tools.sql("TABLE streamld.capture_problems"), "");
  });

  test("a qualified name with capital letters gets a hint about quotes", async () => {
    await sql('CREATE SCHEMA s; CREATE TABLE s."User" (id int PRIMARY KEY)');
    const [, name] = (await attempt("s.User")).stderr.match(/capital letters: '(.*)'/);
    await capture(name, "--columns", "*");
  });

  test("a deferrable primary key is refused", async () => {
    await sql("CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE)");
    assert.match((await attempt("deferred")).stderr, /deferrable primary key/);
  });

  test("a capture works with minimal privileges, and survives a dump with queued changes", async (t) => {
    const database = await freshDatabase();
    const roles = ["store", "owner", "writer", "gateway", "admin"].map((role) => `${database.name}_${role}`);
    const [store, owner, writer, server, admin] = roles;
    const as = (user) => withParts(database.url, { user });
    const limited = new Gateway({ store: as(server), args });
    t.after(async () => {
      await limited.discard();
      await database.drop();
      await psqlOk(sharedServer(), `DROP ROLE ${roles}`);
    });
    const schema = await runToEnd(["sql", "--engine", "postgres", "--roles"]);
    await psqlOk(
      database.url,
      `${roles.map((role) => `CREATE ROLE ${role} LOGIN;`).join("")}
      ALTER ROLE ${store} CREATEROLE; GRANT CREATE ON DATABASE ${database.name} TO ${store}, ${owner};
      SET ROLE ${store}; ${schema.stdout} RESET ROLE; GRANT streamld_gateway TO ${server}; GRANT ${store}, ${owner} TO ${admin};
      SET ROLE ${owner}; CREATE SCHEMA app; CREATE TABLE app.notes (id int PRIMARY KEY); ALTER TABLE app.notes ENABLE ROW LEVEL SECURITY;
      CREATE POLICY anyone ON app.notes USING (true); GRANT USAGE ON SCHEMA app TO ${writer}; GRANT INSERT ON app.notes TO ${writer}`,
    );

    await psqlOk(database.url, `GRANT USAGE ON SCHEMA app TO ${store}`);
    const install = (role) => runToEnd(["capture", as(role), "app.notes", "--columns", "*", "--where", "*"]);
    assert.match((await install(owner)).stderr, /must own both.*role \w+_store/);
    assert.match((await install(store)).stderr, /must own both.*role \w+_owner/);
    const installed = await install(admin);
    assert.deepEqual([installed.code, installed.stderr], [0, ""]);
    await psqlOk(as(writer), "INSERT INTO app.notes VALUES (1), (2)");
    assert.match((await psql(as(writer), "TABLE streamld.capture_queue")).stderr, /permission denied/);
    await psqlOk(database.url, (await run("pg_dump", ["--clean", database.url])).stdout);
    await limited.start();
    await psqlOk(as(writer), "INSERT INTO app.notes VALUES (3)");

    await until(async () => (await streamInfo(limited, "notes")).head === 3, "three rows");
    // This gateway may not update the restored triggers.
    assert.equal(await psqlOk(as(server), "SELECT problem FROM streamld.capture_problems"), "table-altered");
    await psqlOk(database.url, "ALTER TABLE app.notes FORCE ROW LEVEL SECURITY");
    assert.match((await runToEnd(["capture", as(admin), "app.notes"])).stderr, /use a role with BYPASSRLS/);
  });
});
