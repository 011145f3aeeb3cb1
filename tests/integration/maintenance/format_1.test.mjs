// engines: sqlite postgres
// builds: release
// load: long
//
// The commands on stores that earlier commits wrote in format 1. See tests/fixtures/README.md.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { publish, readAll } from "../../support/http.mjs";
import { brief, patternReaders } from "../../support/pattern_readers.mjs";
import { forThisVersion, freshDatabase, psqlOk, SqlSession, usesPostgres } from "../../support/postgres.mjs";
import { run, SqliteSession, sqliteOk } from "../../support/process.mjs";
import { readSample, samplePath } from "../../support/releases.mjs";
import { command, exportOf, move, withoutExpiredKey, withoutPositions, withoutVersion } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";

const engine = usesPostgres ? "postgres" : "sqlite";
const sql = usesPostgres ? psqlOk : sqliteOk;
const firstCommit = "3e99097";
const lastCommit = "bb3e10a";
const serve = ["serve", "--listen", "127.0.0.1:0", "--store"];

const readFixture = (commit, extension) => readSample(commit, `${engine}.${extension}`);

async function oldStore(t, commit = lastCommit) {
  if (usesPostgres) {
    const database = await freshDatabase();
    t.after(database.drop);
    await psqlOk(database.url, (await forThisVersion(readFixture(commit, "sql"))).replace(/^ALTER .* OWNER TO postgres;$/gm, ""));
    return database.url;
  }
  const directory = mkdtempSync(join(tmpdir(), "streamld-it-"));
  t.after(() => rmSync(directory, { recursive: true }));
  copyFileSync(samplePath(commit, "sqlite.db"), join(directory, "old.db"));
  return join(directory, "old.db");
}

const verifiedFormat = async (store) => Number(/schema version (\d+)/.exec(await command(["verify", store]))[1]);

/** Apart from new fields, the export must be the one that the earlier commit wrote, byte for byte. */
async function assertContents(store, commit, { keepsExpiredKey = false } = {}) {
  const lines = (text) => withoutVersion(keepsExpiredKey ? text : withoutExpiredKey(text)).split("\n");
  const exported = withoutPositions(await exportOf(store)).replace(/,"snapshotTrimmed":\w+|,"origins":"[^"]*"/g, "");
  assert.deepEqual(lines(exported), lines(readFixture(commit, "export")));
}

async function assertPositionsResume(gateway, commit) {
  for (const line of readFixture(commit, "positions").trim().split("\n")) {
    const { match, after, events, signals } = JSON.parse(line);
    const { items } = await patternReaders.pages(gateway, match, after);
    assert.deepEqual(items.filter((item) => item.streamId).map(brief), events);
    assert.deepEqual(
      items
        .filter((item) => !item.streamId)
        .map(brief)
        .sort(),
      signals,
    );
  }
}

for (const commit of [firstCommit, "3046d72", lastCommit]) {
  describe(`a store of commit ${commit}`, () => {
    test("is exported and verified in format 1, and migrate keeps its contents", async (t) => {
      const store = await oldStore(t, commit);
      await assertContents(store, commit, { keepsExpiredKey: true });
      assert.equal(await verifiedFormat(store), 1);

      const { stdout, stderr } = await runToEnd(["migrate", store]);

      assert.match(stdout, /^Done: schema version 2/, stderr);
      assert.match(stderr, /migrating .*events_total=\d+/);
      assert.equal(await verifiedFormat(store), 2);
      await assertContents(store, commit, { keepsExpiredKey: true });
      assert.match(await command(["migrate", store]), /^Nothing to do/);
    });

    test("has an export that still imports", async (t) => {
      const { store } = await startGateway(t);
      await command(["import", store, "--keep-epochs"], readFixture(commit, "export"));
      await assertContents(store, commit);
      assert.equal(await verifiedFormat(store), 2);
    });

    test("moves to a new store without a migration", async (t) => {
      const target = await startGateway(t);
      await move({ store: await oldStore(t, commit) }, target);
      await assertContents(target.store, commit);
      assert.equal(await verifiedFormat(target.store), 2);
      if (commit !== firstCommit) await assertPositionsResume(target, commit);
    });

    test("is migrated by serve, and keeps pattern positions and the user's objects", async (t) => {
      const store = await oldStore(t, commit);
      const gateway = await startGateway(t, { store });
      await until(() => /migrating/.test(gateway.stderr), "the migration in the log");
      await assertContents(store, commit);
      if (commit !== firstCommit) {
        await assertPositionsResume(gateway, commit);
        assert.equal(await sql(store, "SELECT payload FROM stock WHERE key = 'tea';"), '{"left":4}');
        await sql(store, "INSERT INTO purchase VALUES (4, 'oat');");
        await until(async () => (await readAll(gateway, "shop.sales", { after: 3 }))[0]?.key === "oat", "the trigger's event");
      }
      await gateway.stop();
    });
  });
}

test("export reads the states of format 1 that are between the fixtures", async (t) => {
  const store = await oldStore(t, firstCommit);
  const directory = samplePath(lastCommit, `${engine}-schema`);
  const [, ...additions] = readdirSync(directory)
    .filter((name) => /^\d/.test(name))
    .sort();
  for (const name of additions) {
    await sql(store, `BEGIN; ${readFileSync(join(directory, name), "utf8")} COMMIT;`);
    await assertContents(store, firstCommit);
  }
});

test("no other command migrates, and each names streamld migrate", async (t) => {
  const store = await oldStore(t);
  for (const [expected, ...args] of [
    [0, "check", "--store", store],
    [1, "check", "--store", store, "--migrate", "off"],
    ...(usesPostgres ? [[1, "streams", "--store", store]] : []), // It reads a copy of a SQLite file.
    [1, "publish", "a", "1", "--store", store],
    [1, "import", store],
    [1, ...serve, store, "--migrate", "off"],
  ]) {
    const { code, stderr } = await run(program, args, { input: readFixture(firstCommit, "export") });
    assert.equal(code, expected, `${args}: ${stderr}`);
    assert.match(stderr, /streamld migrate/);
  }
  assert.equal(await verifiedFormat(store), 1);
  await assertContents(store, lastCommit);
});

test("serve refuses a store that another gateway may be using, but migrate converts it", async (t) => {
  const store = await oldStore(t);
  const other = usesPostgres ? await SqlSession.open(store, { application_name: "streamld" }) : new SqliteSession(store);
  t.after(() => other.close());
  await other.run("SELECT count(*) FROM purchase;");

  const { code, stderr } = await runToEnd([...serve, store]);

  assert.equal(code, 1);
  assert.match(stderr, /streamld migrate/);
  assert.equal(await verifiedFormat(store), 1);
  // On Postgres, the command refuses only a session that has the name of a gateway.
  if (usesPostgres) await other.run("SET application_name = 'shop'");
  await command(["migrate", store]);
  assert.equal(await verifiedFormat(store), 2);
});

test("restore renews the epochs of a store and leaves it in format 1", async (t) => {
  const store = await oldStore(t);
  await command(["restore", store]);
  assert.equal(await verifiedFormat(store), 1);
  const { epoch } = JSON.parse((await exportOf(store)).split("\n")[1]);
  assert.ok(!readFixture(lastCommit, "export").includes(epoch));
});

test("a backup in format 1 restores to a new file unchanged, and under a gateway in format 2", {
  skip: usesPostgres && "pg_dump backs up Postgres",
}, async (t) => {
  const store = await oldStore(t);
  await command(["backup", store, `${store}.backup`]);
  await assertContents(`${store}.backup`, lastCommit);
  const gateway = await startGateway(t, { store });
  await publish(gateway, "shop.orders", "12");

  for (const target of [store, `${store}.new`]) await command(["restore", target, `${store}.backup`]);

  assert.equal(await verifiedFormat(`${store}.new`), 1);
  assert.equal(await verifiedFormat(`${store}.backup`), 1);
  assert.equal(await publish(gateway, "shop.orders", "12"), 12);
  await gateway.stop();
});

/** Holds the migration after its first change to the schema. */
async function delayPostgres(store) {
  const session = await SqlSession.open(store);
  await session.run(`
    CREATE FUNCTION hold() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(7); END';
    CREATE EVENT TRIGGER hold ON ddl_command_end EXECUTE FUNCTION hold();
    SELECT pg_advisory_lock(7)`);
  const waiting = "SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";
  return { hasBegun: () => session.value(waiting), release: () => session.close() };
}

/** Adds more events than SQLite caches, so that the migration writes to the -wal file long before it commits. */
async function delaySqlite(store) {
  await sqliteOk(
    store,
    "INSERT INTO streamld_publish (stream, payload, content_type) SELECT 'large', zeroblob(4000), 'image/png' FROM generate_series(1, 25000);",
  );
  return { hasBegun: () => statSync(`${store}-wal`, { throwIfNoEntry: false })?.size > 1e6, release() {} };
}

for (const [signal, args] of [
  ["SIGKILL", ["migrate"]],
  ["SIGTERM", ["migrate"]],
  ["SIGTERM", serve],
]) {
  test(`${signal} during a migration by ${args[0]} leaves the store intact`, async (t) => {
    const store = await oldStore(t);
    const delay = await (usesPostgres ? delayPostgres : delaySqlite)(store);
    t.after(delay.release);
    const counts = async () => /intact: (.*), schema/.exec(await command(["verify", store]))[1];
    const before = await counts();
    const child = spawn(program, [...args, store], { stdio: "ignore" });
    t.after(() => child.kill("SIGKILL"));
    const exit = once(child, "exit");
    // Nothing holds a SQLite migration, so it can finish first on a busy machine.
    await until(() => child.exitCode === 0 || delay.hasBegun(), "the migration has begun");

    child.kill(signal);
    await exit;
    await delay.release();

    assert.equal(await counts(), before);
    await command(["migrate", store]);
    assert.equal(await counts(), before);
    assert.equal(await verifiedFormat(store), 2);
  });
}
