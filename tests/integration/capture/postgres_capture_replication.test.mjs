// engines: postgres
// builds: release
//
// A capture follows the writes of a session with the replica role, and those of logical replication.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { captureTools } from "../../support/capture.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { streamInfo } from "../../support/http.mjs";
import { binaries, PostgresServer, psqlOk, withParts } from "../../support/postgres.mjs";
import { readSample } from "../../support/releases.mjs";
import { runOk } from "../../support/run.mjs";
import { until } from "../../support/wait.mjs";

// This release has the same triggers as 0.4.0.
const earlierTables = readSample("59946ef1", "tables.sql");
const earlierScript = readSample("59946ef1", "scripts/postgres-offers.sql");
const columns = "id int PRIMARY KEY, v text";

function tools(gateway) {
  const all = captureTools(gateway);
  return {
    ...all,
    /** For example "row A" if a row trigger captures the table, and all triggers are enabled with ALWAYS. */
    triggers: (table) =>
      all.sql(`SELECT CASE WHEN bool_or(tgtype & 1 = 1) THEN 'row ' ELSE 'statement ' END || string_agg(DISTINCT tgenabled::text, '')
        FROM pg_trigger WHERE tgrelid = '${table}'::regclass`),
    async follows(table, ids) {
      await until(async () => (await all.sql(`SELECT string_agg(id || v, ' ' ORDER BY id) FROM ${table}`)) === ids, `${ids} in ${table}`);
      await until(async () => isDeepStrictEqual(await all.liveTable(table), await all.sqlTable(table)), `${ids} in the stream`);
    },
  };
}

describe("a capture", { concurrency: true }, () => {
  const gateway = sharedGateway();
  const { sql, capture, triggers, problems, repaired, assertEqualTables } = tools(gateway);
  const asReplica = (text) => sql(`SET session_replication_role = replica;\n${text}`);

  for (const [table, definition, level] of [
    ["plain", "", "statement A"],
    ["parted", "PARTITION BY RANGE (id); CREATE TABLE parted_all PARTITION OF parted DEFAULT", "row A"],
  ])
    test(`publishes each kind of write with the replica role: ${table}`, async () => {
      await sql(`CREATE TABLE ${table} (${columns}) ${definition}`);
      await capture(table, "--columns", "id,v");
      assert.equal(await triggers(table), level);

      for (const write of [
        `INSERT INTO ${table} VALUES (1, 'a'), (2, 'b')`,
        `UPDATE ${table} SET v = 'c' WHERE id = 1`,
        `DELETE FROM ${table} WHERE id = 2`,
        `COPY ${table} FROM STDIN;\n3\td\n\\.\n`,
        `TRUNCATE ${table}`,
        ...(definition ? ["INSERT INTO parted_all VALUES (4, 'e')", "TRUNCATE parted_all"] : []),
      ]) {
        await asReplica(write);
        await assertEqualTables(table, write);
      }
      assert.equal(await problems(table), "");
    });

  test("fires with the replica role again after ENABLE TRIGGER ALL and a repair", async () => {
    await sql(`CREATE TABLE reset (${columns})`);
    await capture("reset", "--columns", "id,v");

    await sql("ALTER TABLE reset ENABLE TRIGGER ALL");
    await asReplica("INSERT INTO reset VALUES (1, 'missed')");

    await repaired("reset");
    assert.equal(await triggers("reset"), "statement A");
    await assertEqualTables("reset");
  });

  test("returns to statement triggers when the table no longer needs a row trigger", async () => {
    await sql(`CREATE TABLE forced (${columns}); ALTER TABLE forced FORCE ROW LEVEL SECURITY`);
    await capture("forced", "--columns", "id,v", "--where", "*");
    assert.equal(await triggers("forced"), "row A");

    await sql("ALTER TABLE forced NO FORCE ROW LEVEL SECURITY");

    await until(async () => (await triggers("forced")) === "statement A", "statement triggers");
  });

  const isUpdated = "SELECT bool_and(strpos(prosrc, 'session_replication_role') > 0) FROM pg_proc JOIN streamld.capture ON proname = name";
  const enableAlways = `DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE offer ENABLE ALWAYS TRIGGER %I', name || '_insert') FROM streamld.capture); END $$;`;

  /** Returns a stopped gateway whose store has the capture `offers` of an earlier release. */
  async function withEarlierCapture(t, further = "") {
    const own = await startGateway(t);
    await own.stop();
    await psqlOk(own.store, `${earlierTables} ${earlierScript} ${further}`);
    // The trigger records every problem that would make the capture stale, however briefly.
    await psqlOk(
      own.store,
      `CREATE TABLE noted (problem text);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN INSERT INTO public.noted VALUES (NEW.problem); RETURN NULL; END';
      CREATE TRIGGER note AFTER INSERT ON streamld.capture_stale FOR EACH ROW EXECUTE FUNCTION note()`,
    );
    return own;
  }

  async function assertPublishes(own, role) {
    const { sql, liveTable } = tools(own);
    await sql(`SET session_replication_role = ${role}; UPDATE offer SET title = 'Changed' WHERE slug = 'tea'`);
    assert.equal((await liveTable("offers")).tea.title, "Changed");
  }

  for (const [level, further] of [
    ["statement A", ""],
    ["row A", `${enableAlways} ${earlierScript}`],
  ])
    test(`of an earlier release is updated once, and stays live: ${level}`, async (t) => {
      const own = await withEarlierCapture(t, further);
      const { sql, capture, triggers, repaired } = tools(own);

      await own.start();

      await until(async () => (await sql(isUpdated)) === "t", "the update");
      assert.equal(await triggers("offer"), level);
      await assertPublishes(own, "replica");
      const generation = () => sql("SELECT generation FROM streamld.capture_record WHERE stream = 'offers'");
      const updated = await generation();
      assert.equal(await sql("TABLE noted"), "");
      // Another update would precede this repair.
      await sql(`CREATE TABLE witness (${columns})`);
      await capture("witness", "--columns", "id");
      await sql("ALTER TABLE witness ENABLE TRIGGER ALL");
      await repaired("witness");
      assert.equal(await generation(), updated);
    });

  test("returns to statement triggers after an earlier script has run again", async (t) => {
    const own = await withEarlierCapture(t);
    const { sql, capture, triggers } = tools(own);
    await capture("offer");
    await sql(earlierScript);
    assert.equal(await triggers("offer"), "row A");

    await own.start();

    await until(async () => (await triggers("offer")) === "statement A", "statement triggers");
    await assertPublishes(own, "replica");
  });

  test("of an earlier release is served by a gateway that may not update it", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const schema = await runToEnd(["sql", "--engine", "postgres", "--roles"]);
    await psqlOk(server.url(), `${schema.stdout} CREATE ROLE limited LOGIN IN ROLE streamld_gateway; ${earlierTables} ${earlierScript}`);

    const limited = await startGateway(t, { store: server.url("postgres", "limited") });

    const admin = { ...limited, store: server.url() };
    await assertPublishes(admin, "origin");
    assert.ok(!(await streamInfo(limited, "offers")).stale);
    assert.equal(await tools(admin).triggers("offer"), "statement O");
    await tools(admin).capture("offer");
    assert.equal(await tools(admin).triggers("offer"), "statement A");
    await limited.stop();
  });

  describe("on a logical replica", { concurrency: true }, () => {
    const settings = { wal_level: "logical", wal_retrieve_retry_interval: "100ms", shared_buffers: "8MB", max_connections: 40 };
    const writes = "INSERT INTO item VALUES (3, 'c'); UPDATE item SET v = 'x' WHERE id = 1; DELETE FROM item WHERE id = 2";

    /** Two databases of one server. A subscription within a server cannot create its slot itself. */
    async function databases(t) {
      const server = await PostgresServer.create(t, { fsync: false, settings });
      const source = server.url();
      const replica = withParts(source, { database: "replica" });
      await psqlOk(source, `CREATE DATABASE replica; CREATE TABLE item (${columns}); INSERT INTO item VALUES (1, 'a'), (2, 'b')`);
      async function subscribe(tables) {
        await psqlOk(source, `CREATE PUBLICATION copy FOR ${tables}; SELECT pg_create_logical_replication_slot('copy', 'pgoutput')`);
        await psqlOk(replica, `CREATE SUBSCRIPTION copy CONNECTION '${source}' PUBLICATION copy WITH (create_slot = false)`);
        await until(
          async () => (await psqlOk(replica, "SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel")) === "t",
          "the initial copy",
        );
      }
      return { source, replica, subscribe };
    }

    for (const order of ["before", "after"])
      test(`follows a table that is subscribed ${order} it`, async (t) => {
        const { source, replica, subscribe } = await databases(t);
        const own = await startGateway(t, { store: replica });
        const { sql, capture, triggers, repaired, follows, problems } = tools(own);
        await sql(`CREATE TABLE item (${columns})`);

        if (order === "before") await subscribe("TABLE item");
        await capture("item", "--columns", "id,v");
        if (order === "after") await subscribe("TABLE item");
        await psqlOk(source, writes);

        if (order === "after") await repaired("item");
        await follows("item", "1x 3c");
        assert.equal(await triggers("item"), "row A");
        await psqlOk(source, "TRUNCATE item; INSERT INTO item VALUES (4, 'd'), (5, 'e'); UPDATE item SET id = 6 WHERE id = 5");
        await follows("item", "4d 6e");
        assert.equal(await problems("item"), "");

        await sql("DROP SUBSCRIPTION copy");
        await capture("item");
        assert.equal(await triggers("item"), "statement A");
        await own.stop();
      });

    for (const [level, setup] of [
      ["statement", ""],
      ["row", "ALTER TABLE item FORCE ROW LEVEL SECURITY"],
    ])
      test(`publishes nothing twice if the store is replicated too: ${level} triggers`, async (t) => {
        const { source, replica, subscribe } = await databases(t);
        const old = await startGateway(t, { store: source });
        await psqlOk(source, setup);
        await tools(old).capture("item", "--columns", "id,v", "--where", "*");
        await psqlOk(replica, await runOk(join(binaries(), "pg_dump"), "--schema-only", source));
        await psqlOk(replica, "REFRESH MATERIALIZED VIEW streamld.capture_origin"); // Otherwise, the triggers could not queue anything.

        await subscribe("ALL TABLES");
        await psqlOk(source, `${writes}; TRUNCATE item; INSERT INTO item VALUES (4, 'd')`);
        await tools(old).follows("item", "4d");
        const published = await tools(old).events("item");
        await old.stop();
        await psqlOk(source, "INSERT INTO streamld.meta VALUES ('last write', '')");
        await until(() => psqlOk(replica, "SELECT 1 FROM streamld.meta WHERE key = 'last write'"), "the replica");

        assert.equal(await psqlOk(replica, "SELECT count(*) FROM streamld.capture_queue"), "0");
        await psqlOk(replica, "DROP SUBSCRIPTION copy");
        const moved = await startGateway(t, { store: replica });
        const { sql, events, follows } = tools(moved);
        await sql("INSERT INTO item VALUES (5, 'e')");
        await follows("item", "4d 5e");
        assert.deepEqual(
          (await events("item")).map(({ key }) => key),
          [...published.map(({ key }) => key), "5"],
        );
        await moved.stop();
      });
  });
});
