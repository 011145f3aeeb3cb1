// engines: sqlite
// builds: broad asan release
// extended: asan
//
// A SQLite file that also belongs to an application, with its own connections, functions, collations and triggers.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { operatorFile } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { run, sqliteOk } from "../../support/process.mjs";
import { samplePath } from "../../support/releases.mjs";
import { python } from "../../support/tools.mjs";
import { command } from "../../support/transfer.mjs";
import { until, within } from "../../support/wait.mjs";

/** Runs SQL in an application that defines the collation `unicase` and the function slug(). */
async function runApplication(path, sql) {
  const script = `
import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=30)
db.create_collation("unicase", lambda a, b: (a.casefold() > b.casefold()) - (a.casefold() < b.casefold()))
db.create_function("slug", 1, str.lower, deterministic=True)
db.executescript(sys.argv[2])`;
  const { code, stderr } = await run(python, ["-c", script, path, sql]);
  assert.equal(code, 0, stderr);
}

function format1Store(t) {
  const path = operatorFile("", t);
  copyFileSync(samplePath("3046d72", "sqlite.db"), path);
  return path;
}

const applicationTables = {
  collation: "CREATE TABLE mine (name TEXT COLLATE unicase UNIQUE)",
  "collation in a primary key": "CREATE TABLE mine (name TEXT COLLATE unicase PRIMARY KEY) WITHOUT ROWID",
  "function in a constraint": "CREATE TABLE mine (name TEXT CHECK (slug(name) <> ''))",
  "function in an index": "CREATE TABLE mine (name TEXT); CREATE INDEX by_slug ON mine (slug(name))",
  "function in a generated column": "CREATE TABLE mine (name TEXT, short TEXT NOT NULL AS (slug(name)))",
  tokenizer: "CREATE VIRTUAL TABLE mine USING fts5 (name, tokenize = 'ascii')",
};

for (const [name, definition] of Object.entries(applicationTables)) {
  test(`a backup that needs the application's ${name} is intact, and is restored`, async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 3);
    const renameTokenizer = "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 'ascii', 'own') WHERE name = 'mine'";
    await runApplication(gateway.path, `${definition}; INSERT INTO mine (name) VALUES ('ann'), ('Bob'); ${renameTokenizer}`);
    const backup = `${gateway.dir}/backup.db`;
    await command(["backup", gateway.store, backup]);

    assert.match(await command(["verify", backup]), /is intact: 1 stream, 3 events/);
    await command(["restore", gateway.store, backup]);
  });
}

test("damage is still found beside a table that cannot be checked", async (t) => {
  const gateway = await startGateway(t);
  await gateway.stop();
  await runApplication(gateway.path, `${applicationTables.collation}; CREATE TABLE other (word TEXT UNIQUE); INSERT INTO other VALUES ('findable')`);
  await runApplication(gateway.path, "PRAGMA wal_checkpoint(TRUNCATE)");
  const bytes = readFileSync(gateway.path);
  bytes.write("x", bytes.indexOf("findable"));
  writeFileSync(gateway.path, bytes);

  const { code, stdout, stderr } = await runToEnd(["verify", gateway.store]);

  assert.equal(code, 1);
  assert.match(stdout, /missing from index/);
  assert.match(stderr, /the table mine \(no such collation sequence: unicase\)/);
});

test("the gateway does not restart the log while another program holds the checkpoint lock", async (t) => {
  const gateway = await startGateway(t);
  // The salt in the log's header changes with each restart, and byte 121 of the -shm file is the checkpoint lock.
  const salt = () => readFileSync(`${gateway.path}-wal`).readUInt32BE(16);
  const holdLock =
    "import fcntl, sys; file = open(sys.argv[1], 'r+b'); fcntl.lockf(file, fcntl.LOCK_EX, 1, 121); print(flush=True); sys.stdin.read()";
  const checkpoint = () => until(async () => /^0\|(\d+)\|\1$/.test(await sqliteOk(gateway.path, "PRAGMA wal_checkpoint")), "a complete checkpoint");

  for (let round = 0; round < 3; round += 1) {
    await publish(gateway, "s", round);
    await checkpoint();
    const holder = spawn(python, ["-c", holdLock, `${gateway.path}-shm`], { stdio: ["pipe", "pipe", "inherit"] });
    t.after(() => holder.kill("SIGKILL"));
    await within(once(holder.stdout, "data"), "the lock");
    const before = salt();

    await publish(gateway, "s", round);

    assert.equal(salt(), before);
    holder.stdin.end();
    await once(holder, "exit");
  }
  const last = salt();
  await until(async () => (await checkpoint()) && (await publish(gateway, "s", 0)) && salt() !== last, "a restart without the lock");
});

test("a migration refuses to break the application's triggers and views, and names only those", async (t) => {
  const path = format1Store(t);
  const rule = (columns) => `INSERT INTO streamld_retention ${columns} VALUES (slug(NEW.name), NULL, 1000, NULL, NULL, NULL, NULL, 0)`;
  const named = "(stream, prefix, count, age, bytes, expire_after, expire_at, guard_consumers)";
  await runApplication(
    path,
    `CREATE TABLE customer (name TEXT COLLATE unicase PRIMARY KEY);
    CREATE TRIGGER unnamed AFTER UPDATE OF name ON customer BEGIN ${rule("")}; END;
    CREATE TRIGGER careful AFTER INSERT ON customer BEGIN ${rule(named)}; END;
    CREATE VIEW eight (a, b, c, d, e, f, g, h) AS SELECT * FROM streamld_retention;
    CREATE VIEW already_broken AS SELECT * FROM streamld_missing`,
  );

  const { code, stderr } = await runToEnd(["migrate", path]);

  assert.equal(code, 1);
  assert.deepEqual(stderr.match(/(?<=the )(trigger|view) \w+(?= \()/g), ["trigger unnamed", "view eight"]);
  await runApplication(path, "INSERT INTO customer VALUES ('a'); UPDATE customer SET name = 'b'; DROP TRIGGER unnamed; DROP VIEW eight");
  await command(["migrate", path]);
  await runApplication(path, "INSERT INTO customer VALUES ('c')");
});

test("commands with --store read a file in format 1 without changing it", async (t) => {
  const path = format1Store(t);
  const before = readFileSync(path);
  const [stream] = (await sqliteOk(path, "SELECT name FROM streamld_stream WHERE head > horizon ORDER BY name")).split("\n");

  assert.ok((await command(["streams", "--store", path])).includes(stream));
  assert.equal(JSON.parse(await command(["read", stream, "--store", path, "--last", "1", "--json"])).streamId, stream);
  for (const args of [["retention"], ["schema"], ["consumers", stream]]) await command([...args, "--store", path]);
  for (const args of [
    ["publish", stream, "1"],
    ["retention", stream, "--count", "1"],
    ["consumers", stream, "c", "--reset", "0"],
  ])
    assert.match((await runToEnd([...args, "--store", path])).stderr, /must be migrated/);

  assert.ok(readFileSync(path).equals(before));
});

test("the log has SQLite's message for an application's trigger that fails, but a client does not", async (t) => {
  const gateway = await startGateway(t);
  await runApplication(gateway.path, "CREATE TRIGGER mine AFTER INSERT ON streamld_stream BEGIN INSERT INTO audit VALUES (1); END");

  const { detail } = assertProblem(await call(gateway, "POST", at("s", "/events"), { body: "1" }), 503, "store-unavailable");

  assert.doesNotMatch(detail, /audit|cannot be read/);
  await until(() => /a statement has failed: no such table: main\.audit/.test(gateway.stderr), "the message in the log");
  await runApplication(gateway.path, "DROP TRIGGER mine");
  await publish(gateway, "s", 1);
});
