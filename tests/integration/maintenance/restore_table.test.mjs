// engines: sqlite postgres
// builds: release
// extended: postgres
// load: long
//
// Whether a reader gets a gap after each way to restore a store, and after each event that is not a restore. Readers have the
// events 1 to 5, and backups have the events 1 to 3. Consumers must continue at event 3 in every case.

import assert from "node:assert/strict";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { program } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { logs } from "../../support/mirrors.mjs";
import { psqlOk, usesPostgres, withSql } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { letLook } from "../../support/restore.mjs";
import { needsMount, needsRight } from "../../support/tools.mjs";
import { command } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { Site, withoutMarkers } from "./support/site.mjs";

const [both, sqlite, postgres] = [true, !usesPostgres, usesPostgres];
const meta = usesPostgres ? "streamld.meta" : "streamld_meta";
const cannotWrite = /cannot write the restore marker/;
const cannotMount = needsMount();

const backUp = (s) => s.backUp();
const exportStore = (s) => s.export();
const markerOf = (s) => `${s.store}-seen`;

/** Runs a script while no gateway runs. */
const stopped = (script) => (s) => s.stop().then(() => s.sh(script));
const copyDirectory = (s) => stopped("cp -a data copy")(s).then(() => s.start());

/** After the first restore, the readers receive other events 4 and 5, which the second one removes. */
const twice = (restore) => async (s) => {
  await restore(s);
  await s.start();
  await s.readFiveEvents();
  await restore(s);
};

async function restoreElsewhere(s, ...options) {
  await s.useNewPlace();
  await s.restore(...options);
}

async function restoreIntoNewCluster(s, ...options) {
  await s.useNewServer();
  await s.restore(...options);
}

async function switchOver(s, standby) {
  await s.server.stop();
  standby.takeLogOf(s.server);
  s.server = await standby.start();
  await standby.promote();
}

const startReplica = async (s) => s.startAnother({ store: (await s.server.streamingStandby(s)).url(), args: ["--read-only"] });

/**
 * `act` runs when the readers have event 5. Its second argument is the result of `save`, which runs after event 3.
 * `prepare` runs before the first gateway starts, with the options `first`. With `server`, Postgres has a server of its own.
 */
const gap = [
  [sqlite, "streamld restore", { save: backUp, act: (s) => s.stop().then(() => s.command(join(s.root, "backup"))) }],
  [sqlite, "streamld restore under a running gateway", { save: backUp, act: (s) => s.command(join(s.root, "backup")) }],
  [both, "cp over the file, or pg_restore into the same database", { save: backUp, act: (s) => s.restore() }],
  [both, "cp to a new directory, or pg_restore into a new database", { save: backUp, act: (s) => restoreElsewhere(s) }],
  [both, "the same backup twice", { save: backUp, act: twice((s) => s.restore()) }],
  [both, "a restore, and then streamld restore", { save: backUp, act: (s) => s.restore().then(() => s.command()) }],
  [
    both,
    "a restore, and SQL publishes that reuse the numbers before a gateway starts",
    {
      save: backUp,
      async act(s) {
        await s.restore();
        // The SQLite marker tells two events with the same number apart by the second in which they were published.
        const second = Math.floor(Date.now() / 1000);
        await until(() => usesPostgres || Date.now() >= 1000 * (second + 1), "the next second");
        await s.sql(
          (usesPostgres ? "SELECT streamld.publish('s', '0');" : "INSERT INTO streamld_publish (stream, payload) VALUES ('s', '0');").repeat(5),
        );
      },
    },
  ],
  [
    sqlite,
    "cp after kill -9",
    {
      save: backUp,
      async act(s) {
        await until(() => / 5 \d+\n$/.test(readFileSync(markerOf(s), "utf8")), "event 5 in the marker");
        await s.gateway.kill9();
        await s.restore();
      },
    },
  ],
  [sqlite, "cp of the directory, over its files", { save: copyDirectory, act: stopped("cp -a copy/. data") }],
  [sqlite, "cp of the directory, in its place", { save: copyDirectory, act: stopped("rm -r data; cp -a copy data") }],
  [sqlite, "cp of the directory, to a new place", { save: copyDirectory, act: (s) => s.stop().then(() => s.useDirectory("copy")) }],
  [sqlite, "cp of the directory twice", { save: copyDirectory, act: twice(stopped("rm -r data; cp -a copy data")) }],
  [sqlite, "sqlite3 .restore", { save: backUp, act: stopped("sqlite3 data/events.db '.restore backup'") }],
  [
    sqlite,
    "sqlite3 .dump",
    { save: (s) => s.sh("sqlite3 data/events.db .dump >dump"), act: stopped("rm data/events.db; sqlite3 data/events.db <dump") },
  ],
  [
    sqlite,
    "cp of a backup without a marker over the file",
    { first: withoutMarkers, save: (s) => s.backUp().then(() => s.restart()), act: (s) => s.restore() },
  ],
  [
    both,
    "a backup without a marker in a new place, and then streamld restore",
    { first: withoutMarkers, save: backUp, act: (s) => restoreElsewhere(s).then(() => s.command()) },
  ],
  [postgres, "pg_restore --single-transaction", { save: backUp, act: (s) => s.restore("--single-transaction") }],
  [postgres, "pg_restore into a new cluster", { save: backUp, act: (s) => restoreIntoNewCluster(s) }],
  [
    postgres,
    "pg_restore --single-transaction into a new cluster, with the transaction ID of the marker",
    {
      server: {},
      save: backUp,
      async act(s) {
        const marker = `FROM ${meta} WHERE key = 'restore_marker'`;
        const id = await s.sql(`SELECT value ${marker}`);
        await s.useNewServer();
        await withSql(s.store, (session) => until(() => session.value("SELECT txid_current() + 1 >= $1", [id]), "the ID"));
        await s.restore("--single-transaction");
        assert.equal(await s.sql(`SELECT xmin ${marker}`), id);
      },
    },
  ],
  [
    postgres,
    "pg_restore, with a read replica that starts first",
    {
      server: {},
      save: backUp,
      async act(s) {
        await s.restore();
        const replica = await startReplica(s);
        assert.equal((await call(replica, "GET", s.readers[0])).status, 503);
        await s.start();
        await until(async () => (await call(replica, "GET", s.readers[0])).status === 409, "a gap on the replica");
      },
    },
  ],
  [both, "import", { save: exportStore, act: (s) => s.importElsewhere() }],
  [both, "the same export twice", { save: exportStore, act: twice((s) => s.importElsewhere()) }],
  [
    both,
    "a restore of a store that was imported earlier",
    {
      async save(s) {
        await s.export();
        await s.importElsewhere("--keep-epochs");
        await s.start();
        await s.backUp();
      },
      act: (s) => s.restore(),
    },
  ],
  [both, "a move by a copy without --keep-epochs", { act: (s) => s.backUp().then(() => restoreElsewhere(s)) }],
  [
    sqlite,
    "a copy of a store that --keep-epochs has just accepted",
    {
      async act(s) {
        await stopped("cp -a data copy")(s);
        s.useDirectory("copy");
        await s.command("--keep-epochs");
        await stopped("cp -a copy again")(s);
        s.useDirectory("again");
      },
    },
  ],
];

const noGap = [
  [both, "a restart", { act: (s) => s.stop() }],
  [both, "kill -9", { act: (s) => s.gateway.kill9() }],
  [sqlite, "a power cut that leaves an empty marker", { act: (s) => s.gateway.kill9().then(() => s.sh(": >data/events.db-seen")) }],
  [
    sqlite,
    "a power cut that leaves an older marker",
    { save: (s) => s.restart().then(() => s.sh("ln data/events.db-seen older")), act: stopped("mv older data/events.db-seen") },
  ],
  [
    postgres,
    "a power cut",
    {
      server: {},
      async act(s) {
        await s.gateway.kill9();
        await s.server.stop("immediate");
        await s.server.start();
      },
    },
  ],
  [
    sqlite,
    "a full disk",
    {
      skip: cannotMount,
      prepare: (s) => s.mount("mount -t tmpfs -o size=24m,nr_inodes=16 none data"),
      async act(s) {
        // Without a free inode, a publish succeeds but the marker cannot be replaced.
        await until(async () => {
          await s.sh("touch $(seq -f data/ballast%g 16) || true");
          await s.publish("other");
          return cannotWrite.test(s.gateway.stderr);
        }, "a warning");
        await s.sh("cat /dev/zero >data/ballast1 || true");
        await s.stop();
        await s.sh("rm data/ballast*");
      },
    },
  ],
  [
    postgres,
    "a full disk",
    {
      skip: cannotMount,
      server: { small: "200m" },
      async act(s) {
        s.server.fill();
        await s.restart();
        await s.epoch();
        await s.stop();
        s.server.makeRoom();
      },
    },
  ],
  [sqlite, "chown, chmod and touch", { skip: process.getuid() !== 0, act: stopped("chown -R 1:1 data; chmod -R g+w data; touch data/*") }],
  [
    sqlite,
    "a remount",
    {
      skip: cannotMount || needsRight("sh", "-c", "losetup --find && mkfs.ext4 -V"),
      prepare: (s) => s.mount("truncate -s 32M disk && mkfs.ext4 -q -I 256 disk && mount -o loop disk data"),
      act: stopped("umount data; mount -o loop disk data"),
    },
  ],
  [sqlite, "a renamed directory", { act: (s) => stopped("mv data renamed")(s).then(() => s.useDirectory("renamed")) }],
  [
    postgres,
    "a renamed database with a new owner",
    {
      server: {},
      async act(s) {
        await s.stop();
        await psqlOk(s.server.url("template1"), "CREATE ROLE heir; ALTER DATABASE postgres RENAME TO renamed;");
        s.store = s.server.url("renamed");
        await s.sql(`ALTER DATABASE renamed OWNER TO heir; ALTER TABLE ${meta} OWNER TO heir;`);
      },
    },
  ],
  [
    both,
    "VACUUM, or VACUUM FULL",
    { act: (s) => s.stop().then(() => s.sql(usesPostgres ? `VACUUM FULL FREEZE ${meta}, streamld.stream_head` : "VACUUM")) },
  ],
  [
    sqlite,
    "a new container on the same volume",
    {
      skip: cannotMount,
      async act(s) {
        await s.stop();
        await s.mount("mkdir volume && mount --bind data volume && mount -t tmpfs none data");
        s.useDirectory("volume");
      },
    },
  ],
  [
    sqlite,
    "a new container that mounts only the database",
    {
      skip: cannotMount,
      async act(s) {
        await s.stop();
        await s.mount("mkdir volume && touch volume/events.db && mount --bind data/events.db volume/events.db");
        s.useDirectory("volume");
        await s.start();
        await logs(s.gateway, cannotWrite);
      },
    },
  ],
  [both, "an upgrade from a version without markers", { first: withoutMarkers, act: (s) => s.stop() }],
  [
    both,
    "a rollback to that version, which deletes and recreates the newest stream",
    {
      async act(s) {
        await s.publish("other");
        await s.restart(withoutMarkers);
        assert.ok((await call(s.gateway, "DELETE", at("other"))).status < 300);
        await s.publish("other");
        await s.stop();
      },
    },
  ],
  [
    both,
    "a second gateway, which outlives the first",
    {
      async act(s) {
        const second = await s.startAnother();
        await s.publish("other");
        await s.stop();
        s.gateway = second;
      },
    },
  ],
  [postgres, "a read replica", { server: {}, act: async (s) => assert.equal((await call(await startReplica(s), "GET", s.readers[0])).status, 200) }],
  [
    postgres,
    "a failover that loses nothing",
    {
      server: {},
      save: (s) => s.server.standby(s),
      async act(s, standby) {
        await switchOver(s, standby);
        await s.publish("other");
        await letLook(s.gateway);
      },
    },
  ],
  [
    sqlite,
    "a marker that is removed, and then replaced by a copy, under a running gateway",
    {
      async act(s) {
        const inode = () => statSync(markerOf(s), { throwIfNoEntry: false })?.ino;
        await s.sh("rm data/events.db-seen");
        await until(inode, "a new marker");
        // A copy that is made within the same tick of the kernel's clock would have the same birth time.
        await s.sh("until cp data/events.db-seen copy && [ copy -nt data/events.db-seen ]; do rm copy; done; ln -f copy data/events.db-seen");
        const copy = statSync(join(s.root, "copy")).ino;
        await until(() => ![copy, undefined].includes(inode()), "another marker");
        await s.gateway.kill9();
      },
    },
  ],
  [
    postgres,
    "a table that is rewritten under a running gateway, as by pg_repack",
    {
      async act(s) {
        await s.sql(`UPDATE ${meta} SET value = value`);
        await until(async () => (await s.sql(`SELECT xmin = value::xid8::xid FROM ${meta} WHERE key = 'restore_marker'`)) === "t", "a new marker");
        await s.gateway.kill9();
      },
    },
  ],
  [
    sqlite,
    "a marker that cannot be written, and is missing later",
    {
      async act(s) {
        await stopped("rm data/events.db-seen; mkdir data/events.db-seen")(s);
        await s.start();
        await logs(s.gateway, cannotWrite);
        await s.publish("other");
        await stopped("rmdir data/events.db-seen")(s);
      },
    },
  ],
  [
    postgres,
    "a marker that cannot be written",
    {
      prepare: (s) => s.sql(`ALTER TABLE ${meta} ADD CONSTRAINT refuse CHECK (key <> 'restore_marker')`),
      async act(s) {
        await logs(s.gateway, cannotWrite);
        await s.stop();
        await s.sql(`ALTER TABLE ${meta} DROP CONSTRAINT refuse`);
      },
    },
  ],
  [
    both,
    "a move by cp or pg_restore, with --keep-epochs",
    {
      async act(s) {
        await s.backUp();
        await restoreElsewhere(s);
        await s.command("--keep-epochs");
      },
    },
  ],
  [
    sqlite,
    "a move by cp of the directory, with --keep-epochs",
    {
      async act(s) {
        await stopped("cp -a data copy")(s);
        s.useDirectory("copy");
        await s.command("--keep-epochs");
      },
    },
  ],
  [
    postgres,
    "a switchover while no gateway runs, with --keep-epochs",
    {
      server: {},
      save: (s) => s.server.standby(s),
      async act(s, standby) {
        await s.stop();
        await switchOver(s, standby);
        await s.command("--keep-epochs");
      },
    },
  ],
  [
    both,
    "a move by two imports with --keep-epochs",
    {
      save: (s) => s.export().then(() => s.exported),
      async act(s, earlier) {
        await s.export();
        const last = s.exported;
        s.exported = earlier;
        await s.importElsewhere("--keep-epochs");
        await command(["import", s.store, "--keep-epochs"], last);
      },
    },
  ],
  [
    sqlite,
    "an import with --keep-epochs into an application's new database, beside the marker of an earlier store",
    {
      async act(s) {
        await s.export();
        await s.publish("other");
        await stopped("rm data/events.db; sqlite3 data/events.db 'CREATE TABLE orders (id)'")(s);
        await command(["import", s.store, "--keep-epochs"], s.exported);
      },
    },
  ],
  // This restore cannot be detected, so the operator must run `streamld restore`.
  [both, "a backup without a marker in a new place", { first: withoutMarkers, save: backUp, act: (s) => restoreElsewhere(s) }],
];

async function startSite(t, row = {}) {
  const s = await Site.create(t, row);
  await row.prepare?.(s);
  await s.start(row.first);
  await s.begin();
  const saved = await row.save?.(s);
  await s.readFiveEvents();
  await row.act?.(s, saved);
  return s;
}

describe("a reader gets", { concurrency: 3 }, () => {
  for (const [title, rows, expected] of [
    ["a gap", gap, "gap"],
    ["no gap", noGap, 6],
  ])
    for (const [, name, row] of rows.filter(([applies]) => applies))
      test(`${title} after ${name}`, { skip: row.skip ?? false }, async (t) => {
        const s = await startSite(t, row);
        if (!s.gateway.isRunning) await s.start();
        await until(async () => (await s.publish()) > 5, "event 6");

        for (const path of s.readers) assert.equal(await s.firstOf(path), expected, path);
        for (const path of [at("s", "/events?consumer=worker"), "/events?limit=100&match=s*&consumer=worker"])
          assert.equal(await s.firstOf(path), 3, path);
        const epoch = await s.epoch();
        await s.restart();
        assert.equal(await s.epoch(), epoch, "the next start keeps the epoch");
      });
});

describe("a restored store", { concurrency: 3 }, () => {
  const restored = { save: backUp, act: (s) => s.restore() };
  const onRenewal = (s, statement) =>
    s.sql(`CREATE FUNCTION on_renewal() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${statement}; RETURN NULL; END $$;
      CREATE TRIGGER on_renewal AFTER UPDATE OF epoch ON streamld.stream_identity FOR EACH ROW EXECUTE FUNCTION on_renewal();`);

  test("is renewed once by gateways that start together", async (t) => {
    const s = await startSite(t, restored);
    const startAll = () => Promise.all([1, 2, 3].map(() => s.startAnother()));
    let gateways;
    if (usesPostgres) {
      await s.sql("CREATE TABLE renewal ()");
      await onRenewal(s, "INSERT INTO public.renewal DEFAULT VALUES");
      const waiting =
        "SELECT count(*) = 3 FROM pg_locks JOIN pg_database AS d ON d.oid = database WHERE datname = current_database() AND objid = -2 AND NOT granted";
      gateways = await withSql(s.store, async (session) => {
        await session.run("SELECT pg_advisory_lock(1400130628, -2)");
        const started = startAll();
        await until(() => session.value(waiting), "three renewals");
        await session.run("SELECT pg_advisory_unlock_all()");
        return started;
      });
    } else {
      gateways = await startAll();
    }

    assert.equal(new Set(await Promise.all(gateways.map((gateway) => s.epoch(gateway)))).size, 1);
    await Promise.all(gateways.map((gateway) => gateway.stop()));
    const reports = gateways.filter(({ stderr }) => /was restored/.test(stderr));
    assert.equal(usesPostgres ? Number(await s.sql("SELECT count(*) FROM renewal")) : reports.length, 1);
  });

  if (usesPostgres)
    test("is not served while the renewal fails", async (t) => {
      const s = await startSite(t, restored);
      await onRenewal(s, "RAISE 'refused'");
      await s.start();

      assert.equal((await call(s.gateway, "POST", at("s", "/events"), { body: "0" })).status, 503);
      assert.equal((await call(s.gateway, "GET", at("s"))).status, 503);

      await s.sql("DROP FUNCTION on_renewal CASCADE");
      assert.equal(await s.publish(), 4);
      assert.equal(await s.firstOf(s.readers[0]), "gap");
    });

  test("is not changed by commands that only read, and verify counts both consumers", async (t) => {
    const s = await startSite(t, restored);
    const state = async () => [
      await s.sql(
        `SELECT epoch FROM ${usesPostgres ? "streamld.stream" : "streamld_stream"}; SELECT value FROM ${meta} WHERE key = 'restore_marker';`,
      ),
      sqlite && readFileSync(markerOf(s), "utf8"),
    ];
    const before = await state();

    assert.match(await command(["verify", s.store]), /\b2 consumers/);
    await s.export();
    for (const args of [["streams"], ["read", "s"], ["tail", "s", "--after", "0", "--limit", "1"]]) await command([...args, "--store", s.store]);

    assert.deepEqual(await state(), before);
    await s.start();
    assert.equal(await s.firstOf(s.readers[0]), "gap");
  });

  test("still gives a gap to a pattern's consumer whose position was invalid", async (t) => {
    const s = await startSite(t, restored);
    const table = usesPostgres ? "streamld.pattern_consumer" : "streamld_pattern_consumer";
    await s.sql(`INSERT INTO ${table} (pattern, name, position) SELECT pattern, 'foreign', '0123456789abcdef-1' FROM ${table}
      UNION ALL SELECT pattern, 'ahead', substr(position, 1, 17) || '5' FROM ${table};`);
    await s.start();
    await until(async () => (await s.publish()) > 6, "event 7");

    const firstOf = (consumer) => s.firstOf(`/events?limit=100&match=s*&consumer=${consumer}`);
    assert.deepEqual([await firstOf("worker"), await firstOf("foreign"), await firstOf("ahead")], [3, "gap", "gap"]);
  });
});

test("a repeated import keeps the new epochs, and cannot return to those of the source", async (t) => {
  const s = await startSite(t, { save: exportStore });
  const source = s.store;
  await s.importElsewhere();
  await s.start();
  const epoch = await s.epoch();
  const input = await command(["export", source]);

  assert.match((await run(program, ["import", s.store, "--keep-epochs"], { input })).stderr, /got a new epoch in an earlier import/);
  await command(["import", s.store], input);

  assert.equal(await s.firstOf(at("s", `/events?after=3&epoch=${epoch}`)), 4);
  assert.equal(await s.firstOf(s.readers[0]), "gap");
});
