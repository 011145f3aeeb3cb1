// engines: postgres
// builds: release
// extended: postgres
// tools: repack
// load: long
//
// Restore detection as a table. Readers have the events 1 to 10 when something happens to the database. A connected reader, one
// that returns with its epoch, and a pattern reader must all either continue at event 11 ("kept") or be told of a gap.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { binaries, PostgresServer, psqlOk } from "../../support/postgres.mjs";
import { letLook } from "../../support/restore.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { command, exportOf } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { Deployment, postgresTool } from "./support/recovery.mjs";

const publishBySql = (d, count) => d.sql(`SELECT streamld.publish('s', '0') FROM generate_series(1, ${count});`);

async function readEverything(d) {
  await d.readTenEvents();
  await d.readPattern();
}

/** `before` runs while the old primary is up. `after` runs on the promoted standby, which the gateway cannot reach meanwhile. */
async function failOver(d, { isLossless, before = () => d.readPattern(), after }) {
  const standby = d.server.standby(d.t);
  await d.readTenEvents();
  await before();
  await d.server.stop("immediate");
  if (isLossless) standby.takeLogOf(d.server);
  if (after) return d.replaceServer(standby, () => standby.promote().then(after));
  await d.replaceServer(standby);
  await standby.promote();
}

async function recoverToPoint(d, before = () => {}) {
  const backup = d.server.backup(d.t);
  await d.sql("SELECT pg_create_restore_point('eight');");
  await readEverything(d);
  await before();
  await d.server.stop("immediate");
  backup.takeLogOf(d.server);
  backup.recoverTo("eight");
  await d.replaceServer(backup);
}

const keepEpochs = (d) => command(["restore", "--keep-epochs", d.server.url("postgres", "app")]);

const dump = (d) => postgresTool("pg_dump", "--clean", "--if-exists", d.server.url());

// The gateway, not the restore, must be the victim of a deadlock between the two.
const load = (d, script) => d.sql(`SET deadlock_timeout = '1min'; BEGIN; ${script} COMMIT;`);

/** The gateway has seen no publish since its start. */
async function restartGateway(d) {
  await d.readPattern();
  await d.stopGateway();
  await d.gateway.start();
  await streamInfo(d.gateway, "s");
}

const kept = {
  async "restart, crash, and restart again"(d) {
    await readEverything(d);
    for (const mode of ["fast", "immediate", "fast"]) {
      await d.restart(mode);
      await d.gatewayRecovers();
    }
  },
  async "failover without loss, and a later restart"(d) {
    await failOver(d, { isLossless: true });
    await d.gatewayRecovers();
    await d.restart("fast");
  },
  async "failover without loss; a restart and SQL publishes before the gateway reconnects"(d) {
    await failOver(d, { isLossless: true, after: () => publishBySql(d, 5) });
  },
  async "failover without loss, and then a restart of the gateway"(d) {
    await failOver(d, { isLossless: true });
    await d.gatewayRecovers();
    await letLook(d.gateway);
    await d.stopGateway();
  },
  async "failover while no gateway runs, declared lossless by the operator"(d) {
    await failOver(d, { isLossless: true, before: () => d.stopGateway(), after: () => keepEpochs(d) });
  },
  async "dump and restore of the current state"(d) {
    await readEverything(d);
    await load(d, await dump(d));
  },
  async "logical replication, declared complete, with SQL publishes before a gateway starts"(d) {
    await readEverything(d);
    await d.stopGateway();
    await d.replaceServer(await d.replicateLogically());
    await keepEpochs(d);
    await publishBySql(d, 2);
  },
  async "logical replication under a running gateway"(d) {
    await readEverything(d);
    await d.replaceServer(await d.replicateLogically());
  },
  async "pg_upgrade after a failover"(d) {
    await failOver(d, { isLossless: true });
    await d.gatewayRecovers();
    await d.stopGateway();
    const next = await PostgresServer.create(d.t, { fsync: false, cached: false });
    await next.stop();
    await d.server.stop();
    next.upgradeFrom(d.server);
    await d.replaceServer(next);
  },
  async "VACUUM FULL, CLUSTER and REINDEX"(d) {
    await readEverything(d);
    await d.sql(
      "SET deadlock_timeout = '1min'; VACUUM FULL FREEZE; CLUSTER streamld.stream_identity USING stream_identity_pkey; REINDEX SCHEMA streamld;",
    );
    await letLook(d.gateway);
  },
  async pg_repack(d) {
    await readEverything(d);
    await d.sql("CREATE EXTENSION pg_repack;");
    const tables = ["meta", "stream_identity", "event", "journal_head"].map((name) => `--table=streamld.${name}`);
    await postgresTool("pg_repack", "--host=127.0.0.1", `--port=${d.server.port}`, "--username=postgres", "--dbname=postgres", ...tables);
    await letLook(d.gateway);
  },
};

const gap = {
  async "failover with loss"(d) {
    await failOver(d, { isLossless: false });
  },
  async "failover with loss; a crash and a restart before the gateway reconnects"(d) {
    const after = () => d.sql("SELECT pg_switch_wal();").then(() => d.restart("immediate"));
    await failOver(d, { isLossless: false, after });
  },
  async "failover with loss; SQL publishes reuse the numbers before the gateway reconnects"(d) {
    await failOver(d, { isLossless: false, before() {}, after: () => publishBySql(d, 5) });
  },
  async "failover with loss and reused numbers, for a gateway that has seen no publish"(d) {
    await failOver(d, { isLossless: false, before: () => restartGateway(d), after: () => publishBySql(d, 5) });
  },
  async "failover with loss while no gateway runs"(d) {
    await failOver(d, { isLossless: false, before: () => d.stopGateway() });
  },
  async "failover without loss while no gateway runs, which looks the same"(d) {
    await failOver(d, { isLossless: true, before: () => d.stopGateway() });
  },
  async "point-in-time recovery"(d) {
    await recoverToPoint(d);
  },
  async "point-in-time recovery while no gateway runs"(d) {
    await recoverToPoint(d, () => d.stopGateway());
  },
  async "restore of a file system snapshot, on the same timeline"(d) {
    const snapshot = d.server.backup(d.t);
    await readEverything(d);
    await d.replaceServer(snapshot, () => d.sql("SELECT pg_switch_wal();"));
  },
  async "restore of an older dump, for a gateway that has seen no publish"(d) {
    const script = await dump(d);
    await d.readTenEvents();
    await restartGateway(d);
    await load(d, script);
    await until(async () => (await streamInfo(d.gateway, "s")).epoch !== d.epoch, "the next poll");
  },
  async "logical replication while no gateway runs, which looks like a restore"(d) {
    await readEverything(d);
    await d.stopGateway();
    await d.replaceServer(await d.replicateLogically());
  },
  async "switch to a logical replica that lacks events"(d) {
    const replica = await d.replicateLogically();
    await readEverything(d);
    await d.replaceServer(replica);
  },
};

const skips = { pg_repack: needsCommand(join(binaries(), "pg_repack"), "--version") };

for (const [expected, rows] of Object.entries({ kept, gap })) {
  describe(expected, () => {
    for (const [name, happen] of Object.entries(rows)) {
      test(name, { skip: skips[name] ?? false }, async (t) => {
        const deployment = await Deployment.start(t);
        await happen(deployment);
        assert.equal(await deployment.outcome(), expected, deployment.gateway.stderr);
      });
    }
  });
}

describe("a failover between two polls", () => {
  /** Returns the epoch of `s` before and after a failover that loses only what `change` does. */
  async function epochsAround(t, change) {
    const d = await Deployment.start(t, ["--postgres-notify", "off", "--poll-interval", "1m"]);
    await d.readPattern(); // The standby gets the whole journal.
    const before = (await streamInfo(d.gateway, "s")).epoch;
    const standby = d.server.standby(t);
    await change(d);
    await d.replaceServer(standby, () => standby.promote());
    await d.gatewayRecovers();
    return [before, (await streamInfo(d.gateway, "s")).epoch];
  }

  const changes = {
    async "SQL events that the gateway knows only from a read"(d) {
      await publishBySql(d, 2);
      assert.equal((await readAll(d.gateway, "s")).length, 10);
    },
    async "a close"(d) {
      assert.ok((await call(d.gateway, "POST", at("s", "/events?close=true"))).status < 300);
    },
    async "a deletion"(d) {
      assert.equal((await call(d.gateway, "DELETE", at("s"))).status, 204);
    },
  };
  for (const [name, change] of Object.entries(changes)) {
    test(`renews the epochs if it loses ${name}`, async (t) => assert.notEqual(...(await epochsAround(t, change))));
  }

  test("keeps the epochs if it loses only the application's own writes", async (t) => {
    assert.equal(
      ...(await epochsAround(t, (d) => d.sql("CREATE TABLE own AS SELECT generate_series(1, 1000);").then(() => readAll(d.gateway, "s")))),
    );
  });
});

describe("a gateway that starts on a standby with lost commits, which is promoted between two polls", () => {
  async function startOnStandby(t) {
    const d = await Deployment.start(t, ["--postgres-notify", "off", "--poll-interval", "1m"]);
    const standby = d.server.standby(t);
    await d.readTenEvents();
    await d.stopGateway();
    await d.replaceServer(standby);
    await d.gateway.start();
    assert.equal((await streamInfo(d.gateway, "s")).epoch, d.epoch);
    return d;
  }

  test("renews the epochs before its first publish", async (t) => {
    const d = await startOnStandby(t);
    await d.server.promote();

    await d.gatewayRecovers();

    assert.match(await d.sql("SELECT key FROM streamld.meta;"), /epochs_renewed/);
    assert.equal(await d.outcome(), "gap");
  });

  test("neither publishes nor reads while the renewal fails", async (t) => {
    const d = await startOnStandby(t);
    // The trigger must exist when the gateway first sees the primary.
    d.gateway.signal("SIGSTOP");
    try {
      await d.server.promote();
      await d.sql(`CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
        CREATE TRIGGER fail BEFORE INSERT OR UPDATE ON streamld.meta EXECUTE FUNCTION fail();`);
    } finally {
      d.gateway.signal("SIGCONT");
    }

    assert.equal((await call(d.gateway, "POST", at("s", "/events"), { body: "9" })).status, 503);
    assert.equal((await call(d.gateway, "GET", at("s"))).status, 503);

    await d.sql("DROP FUNCTION fail CASCADE;");
    assert.equal(await d.outcome(), "gap");
  });

  test("renews the epochs before its first read", async (t) => {
    const d = await startOnStandby(t);
    await d.server.promote();

    assert.notEqual(await until(async () => (await call(d.gateway, "GET", at("s"))).json.epoch, "a read"), d.epoch);
  });
});

test("an import into the oldest, empty stream is not taken for a restore", async (t) => {
  const source = await startGateway(t, { engine: "sqlite" });
  await publish(source, "imported", 1);
  const gateway = await startGateway(t);
  await call(gateway, "PUT", at("imported"));
  await publish(gateway, "other", 1);
  const { epoch } = await streamInfo(gateway, "other");
  await letLook(gateway);

  await command(["import", gateway.store], await exportOf(source.store));
  await letLook(gateway);

  assert.equal((await streamInfo(gateway, "other")).epoch, epoch);
  assert.doesNotMatch(gateway.stderr, /was restored/);
});

test("a role that cannot read the timeline gets a warning, and a running gateway still detects a loss", async (t) => {
  const d = await Deployment.start(t);
  await d.sql("REVOKE EXECUTE ON FUNCTION pg_control_system() FROM PUBLIC;");

  await failOver(d, { isLossless: false });

  assert.equal(await d.outcome(), "gap");
  assert.equal(d.gateway.stderr.match(/warn.*cannot read the server's timeline.*permission denied/g).length, 1);
});

test("a gateway that may not advance the sequences refuses to start until the owner runs migrate", async (t) => {
  const owner = await startGateway(t);
  await publish(owner, "s", 1);
  await call(owner, "GET", "/events?prefix=s&after=0");
  await owner.stop();
  const url = new URL(owner.store);
  url.username = `${url.pathname.slice(1)}_gateway`;
  const grants = ["USAGE ON SCHEMA streamld", "SELECT ON ALL TABLES IN SCHEMA streamld", "SELECT ON streamld.journal_serial"];
  await psqlOk(owner.store, `CREATE ROLE ${url.username} LOGIN; ${grants.map((what) => `GRANT ${what} TO ${url.username};`).join(" ")}`);
  await psqlOk(owner.store, "ALTER SEQUENCE streamld.journal_serial RESTART;");

  const refused = await runToEnd(["serve", "--listen", "127.0.0.1:0", "--store", url.href]);
  assert.notEqual(refused.code, 0);
  assert.match(refused.stderr, /logical replication.*streamld migrate/);

  assert.equal((await runToEnd(["migrate", owner.store])).code, 0);
  await startGateway(t, { store: url.href });
});
