// engines: postgres
// builds: release
// tools: pgbouncer
// load: long
//
// The migration from format 1. The stores are built with that format's own SQL files and functions.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call, publish, streamInfo } from "../../support/http.mjs";
import { logs, succeeds } from "../../support/mirrors.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { forThisVersion, psql, psqlOk, SqlSession } from "../../support/postgres.mjs";
import { asGateway, createDatabase, dump, schemaOf } from "../../support/postgres_schema.mjs";
import { readSample, samplePath } from "../../support/releases.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

const read = (name) => readSample("bb3e10a", `postgres-schema/${name}`);
const [initial, ...additions] = readdirSync(samplePath("bb3e10a", "postgres-schema"))
  .filter((name) => /^\d/.test(name))
  .sort()
  .map(read);
const printedSql = async (flag) => (await runToEnd(["sql", "--engine", "postgres", flag])).stdout;
const formatOf = (url) => psqlOk(url, "SELECT value FROM streamld.meta WHERE key = 'schema_version'");

/** A store of the first release with its roles and the stream `s`, to which `count` additions were applied later. */
const oldStore = (t, count = additions.length) =>
  createDatabase(
    t,
    `BEGIN; ${initial} ${read("roles.sql")}
    SELECT streamld.publish('s', n::text, 'k') FROM generate_series(1, 3) AS n;
    SELECT streamld.gateway_trim('s', 1, false, false, 1000);
    ${additions.slice(0, count).join("")}
    INSERT INTO streamld.meta VALUES ('schema_version', '1'), ('additions', '${count}'); COMMIT;`,
  );

async function openSession(t, url, settings) {
  const session = await SqlSession.open(url, settings);
  t.after(() => session.close());
  return session;
}

async function assertServeRefuses(url, reason) {
  const { code, stderr } = await runToEnd(["serve", "--listen", "127.0.0.1:0", "--store", url]);
  assert.notEqual(code, 0);
  assert.match(stderr, reason);
  assert.match(stderr, /streamld migrate/);
  assert.equal(await formatOf(url), "1");
}

test("with any number of additions, the migrated schema and its privileges equal a new one", async (t) => {
  const expected = await schemaOf(await createDatabase(t, await printedSql("--roles")));
  for (let count = 0; count <= additions.length; count += 1) {
    await t.test(`${count} additions`, async (step) => {
      const url = await oldStore(step, count);
      await succeeds("verify", url);

      await succeeds("migrate", url);

      assert.deepEqual(await schemaOf(url), expected);
      assert.equal(await psqlOk(asGateway(url), "SELECT streamld.publish('s', '4'); SELECT count(*) FROM streamld.events"), "4\n3");
      await succeeds("verify", url);
    });
  }
});

test("the printed migration can run twice, and keeps the user's objects and grants", async (t) => {
  const url = await oldStore(t);
  const wrapper = `{"streamldtype":"application/json","id":"7","data":[1]}`;
  await psqlOk(
    url,
    await forThisVersion(`SELECT streamld.publish('s', '${wrapper}', 'w', 'application/vnd.streamld.attributed+json');
    CREATE VIEW mine AS SELECT e.*, l.deleted, s.epoch, r.count
      FROM streamld.events AS e, streamld.latest('s') AS l, streamld.stream AS s, streamld.retention AS r ORDER BY e.sequence;
    CREATE FUNCTION streamld.keep_five() RETURNS void BEGIN ATOMIC SELECT streamld.set_retention('s', count => 5); END;
    CREATE FUNCTION forbid() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'immutable'; END $$;
    CREATE TRIGGER forbid BEFORE UPDATE ON streamld.event EXECUTE FUNCTION forbid();
    CREATE PUBLICATION listed FOR TABLE streamld.event, streamld.stream_head, streamld.journal_queue;
    GRANT EXECUTE ON FUNCTION streamld.set_retention TO streamld_publisher;
    GRANT EXECUTE ON FUNCTION streamld.latest TO PUBLIC;`),
  );
  const usage = `SET ROLE streamld_publisher; SELECT streamld.keep_five(); SELECT * FROM streamld.latest('s'); RESET ROLE;
    TABLE mine; SELECT tablename FROM pg_publication_tables ORDER BY 1;`;
  const before = await psqlOk(url, usage);

  await psqlOk(url, (await printedSql("--additions")).repeat(2));

  assert.equal(await psqlOk(url, usage), before);
  assert.equal(await psqlOk(url, "SELECT attributes FROM streamld.event WHERE key = 'w'"), '"id":"7"');
  assert.match((await psql(url, "UPDATE streamld.event SET key = key")).stderr, /immutable/);
});

test("queued journal entries and unfinished deletions are completed after the migration", async (t) => {
  const url = await oldStore(t);
  await psqlOk(url, "SELECT streamld.publish('gone', '1'), streamld.delete_stream('gone'), streamld.publish('gone', '2')");
  await succeeds("migrate", url);

  await startGateway(t, { store: asGateway(url) });

  await until(async () => (await psqlOk(url, "SELECT count(*) FROM streamld.leftover WHERE NOT is_waiting")) === "0", "the sweep");
  assert.equal(await psqlOk(url, "SELECT array_agg(sequence ORDER BY stream_id, sequence) FROM streamld.event"), "{2,3,2}");
  assert.equal(await psqlOk(url, "SELECT array_agg(kind ORDER BY position) FROM streamld.journal"), "{0,2,0}");
  assert.equal(await psqlOk(url, "SELECT array_agg(has_trimmed_snapshot ORDER BY stream_id) FROM streamld.stream_head"), "{t,f}");
});

test("a migration that fails changes nothing and names the obstacle", async (t) => {
  const url = await oldStore(t);
  await psqlOk(url, "CREATE VIEW internals AS TABLE streamld.leftover");
  const before = await dump(url);

  await assertServeRefuses(url, /view public.internals depends on/);

  assert.equal(await dump(url), before);
});

test("gateways that start together migrate once, despite an application's session, and keep the epochs", async (t) => {
  const url = await oldStore(t);
  const epoch = await (await openSession(t, url)).value("SELECT epoch FROM streamld.stream");

  const gateways = await Promise.all([1, 2, 3].map(() => startGateway(t, { store: url })));

  for (const gateway of gateways) assert.equal((await streamInfo(gateway, "s")).epoch, epoch);
});

test("the migration waits for a publisher's open transaction", async (t) => {
  const url = await oldStore(t);
  const publisher = await openSession(t, url);
  await publisher.run("BEGIN; SELECT streamld.publish('s', '4')");
  const migrating = succeeds("migrate", url);
  const waiters = "SELECT count(*)::int FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
  await until(() => publisher.value(waiters), "the migration waits");

  await publisher.run("COMMIT");
  await migrating;

  assert.equal(await publisher.value("SELECT streamld.publish('s', '5')"), "5");
  await succeeds("verify", url);
});

for (const name of ["streamld", "custom name"]) {
  test(`serve does not migrate beside a session called "${name}"`, async (t) => {
    const url = await oldStore(t);
    await openSession(t, url, { application_name: name });

    await assertServeRefuses(url, /another gateway may be using it/);
  });
}

test("serve does not migrate without the owner's privileges", async (t) => {
  await assertServeRefuses(asGateway(await oldStore(t)), /may not change the schema/);
});

test("serve does not migrate through a pooler, but the command does", { skip: needsCommand(pgbouncer, "--version") }, async (t) => {
  const pooled = await startPgBouncer(t, await oldStore(t));

  await assertServeRefuses(pooled, /pooler/);
  await succeeds("migrate", pooled);

  assert.equal(await formatOf(pooled), "2");
});

test("the command does not migrate beside a gateway's session, but does beside an application's", async (t) => {
  const url = await oldStore(t);
  await openSession(t, url, { application_name: "shop" });
  const gateway = await SqlSession.open(url, { application_name: "streamld" });

  const { code, stderr } = await runToEnd(["migrate", url]);
  await gateway.close();

  assert.equal(code, 1);
  assert.match(stderr, /another gateway may be using it.*"streamld".*Stop all gateways/);
  await succeeds("migrate", url);
});

for (const count of [0, additions.length]) {
  test(`a dump with ${count} additions that is loaded under a gateway is served only after a migration`, async (t) => {
    const url = await oldStore(t, count);
    const backup = await dump(url, "--clean", "--if-exists");
    const gateway = await startGateway(t, { store: url, args: ["--poll-interval", "100ms"] });
    await publish(gateway, "s", 4);
    const { epoch } = await streamInfo(gateway, "s");
    const schema = await schemaOf(url);

    // Like pg_restore, this continues when the schema cannot be dropped because it contains newer objects.
    await psqlOk(url, `\\set ON_ERROR_STOP off\nSET deadlock_timeout = '1min';\n${backup}`);
    await logs(gateway, /has format 1.*streamld migrate/);
    assert.equal((await call(gateway, "POST", at("s", "/events"), { body: "4" })).status, 503);
    assert.equal((await call(gateway, "PUT", at("s", "/consumers/c"), { body: '{"offset":1}' })).status, 503);
    await succeeds("migrate", url);

    await until(async () => (await streamInfo(gateway, "s")).epoch !== epoch, "a new epoch");
    assert.equal(await publish(gateway, "s", 4), 4);
    assert.deepEqual(await schemaOf(url), schema);
    await succeeds("verify", url);
  });
}
