// engines: postgres
// builds: release asan
// tools: pgbouncer
// load: light
//
// Behind PgBouncer in transaction mode nobody can LISTEN: the gateway polls and says so, or listens past it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { spread } from "../../support/delays.mjs";
import { program, startGateway } from "../../support/gateway.mjs";
import { assertSequences, at, call, fill, publish, readAll } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { freshDatabase, PostgresServer, SqlSession, withSql } from "../../support/postgres.mjs";
import { runOk } from "../../support/run.mjs";
import { patient, scaled } from "../../support/scale.mjs";
import { openSse } from "../../support/sse.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

/** A database and the same behind PgBouncer. */
async function behindPgBouncer(t, sessions) {
  const database = await freshDatabase();
  const through = await startPgBouncer(t, database.url, sessions);
  return { database, through };
}

/** Runs SQL in each of the sessions that PgBouncer has at the server: in transactions that are open at the same time. */
async function inEachSession(through, sessions, sql) {
  const clients = await Promise.all(Array.from({ length: sessions }, () => SqlSession.open(through)));
  try {
    for (const client of clients) await client.run("BEGIN");
    const rows = [];
    for (const client of clients) rows.push(await client.run(sql));
    for (const client of clients) await client.run("COMMIT");
    return rows;
  } finally {
    for (const client of clients) await client.close();
  }
}

/** Times from a commit by SQL, past the gateway, to its reader. */
async function wakeTimes(gateway, url, stream, rounds) {
  await call(gateway, "PUT", at(stream));
  const reader = await openSse(gateway, at(stream, "/events"));
  await reader.named("position");
  const times = await withSql(url, async (session) => {
    const all = [];
    for (let n = 1; n <= rounds; n += 1) {
      const begun = performance.now();
      await session.run("SELECT streamld.publish($1, $2::text)", [stream, `${n}`]);
      assert.equal((await reader.message()).frame.cursor, n);
      all.push(performance.now() - begun);
    }
    return all;
  });
  reader.close();
  return spread(times);
}

describe("behind PgBouncer", { skip: needsCommand(pgbouncer, "--version") }, () => {
  test("publishing and reading work; wakes are by polling, and /readyz says so", async (t) => {
    const { database, through } = await behindPgBouncer(t);
    const gateway = await startGateway(t, { store: through, args: ["--poll-interval", "300ms"] });
    t.after(() => database.drop());

    await fill(gateway, "pooled", 1000, 10);
    const publishing = Array.from({ length: 16 }, (_, who) => publish(gateway, `pooled-${who % 4}`, { who }));
    await Promise.all(publishing);
    const stored = await readAll(gateway, "pooled", { after: 10 });

    assertSequences(stored, 11, 1000);
    await until(async () => (await metric(gateway, "streamld_store_wakes_by_polling")) === 1, "it has found out that it polls");
    const ready = await call(gateway, "GET", "/readyz");
    assert.deepEqual([ready.status, ready.json.wakes], [200, "polling"]);
    const times = await wakeTimes(gateway, database.url, "woken", scaled(15, 5));
    t.diagnostic(`from the commit to the reader: ${times.shown}`);
    assert.ok(times.p50 < patient(2) * 1000, times.shown);
  });

  test("the commands that open the store work", async (t) => {
    const [source, target] = [await behindPgBouncer(t), await behindPgBouncer(t)];
    t.after(() => Promise.all([source.database.drop(), target.database.drop()]));
    await withSql(source.through, (session) => session.run("CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (7)"));

    await runOk(program, "capture", source.through, "orders", "--columns", "*");
    await runOk("bash", "-o", "pipefail", "-c", '"$0" export "$1" | "$0" import "$2"', program, source.through, target.through);
    for (const command of ["migrate", "restore", "verify"]) await runOk(program, command, target.through);

    assert.equal(await runOk(program, "read", "orders", "--format", "payload", "--store", target.through), '{"id":7}\n');
  });

  test("with a listen URL past it wakes are immediate", async (t) => {
    const { database, through } = await behindPgBouncer(t);
    const gateway = await startGateway(t, { store: through, args: ["--postgres-listen-url", database.url, "--poll-interval", "5s"] });
    t.after(() => database.drop());

    await until(async () => (await metric(gateway, "streamld_store_wakes_by_polling")) === 0, "it listens");
    assert.equal((await call(gateway, "GET", "/readyz")).json.wakes, "notified");
    const times = await wakeTimes(gateway, database.url, "woken", scaled(50, 10));

    t.diagnostic(`from the commit to the reader: ${times.shown}`);
    assert.ok(times.p50 < 2500, "far below the interval of polling");
  });

  test("what other clients set for their sessions does not reach the gateway", async (t) => {
    const { database, through } = await behindPgBouncer(t, 4);
    const gateway = await startGateway(t, { store: through, args: ["--postgres-listen-url", database.url] });
    t.after(() => database.drop());
    await publish(gateway, "s", 1);

    await inEachSession(through, 4, "SET default_transaction_read_only = on");

    for (let n = 2; n <= 10; n += 1) assert.equal(await publish(gateway, "s", n), n);
    assert.equal((await call(gateway, "PUT", at("s", "/consumers/c"), { body: '{"offset":2}' })).status, 200);
    assert.equal((await call(gateway, "DELETE", at("s", "/events?through=1"))).status, 200);
    assert.equal((await call(gateway, "PUT", at("new"))).status, 201);
  });

  test("a publish is as durable as the server has it, whatever others want for theirs", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const through = await startPgBouncer(t, server.url(), 4);
    const gateway = await startGateway(t, { store: through, args: ["--postgres-listen-url", server.url()] });
    await publish(gateway, "s", 1);
    await inEachSession(through, 4, "SET synchronous_commit = off");
    await server.configure({ synchronous_standby_names: "nobody" });

    let answer = null;
    const answered = call(gateway, "POST", at("s", "/events"), { body: "2" }).then((got) => (answer = got));
    const waiting = "SELECT count(*)::int FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    await until(async () => answer ?? (await withSql(server.url(), (session) => session.value(waiting))), "the commit waits for a standby");
    assert.equal(answer, null, "it is not acknowledged before");

    await server.configure({});
    assert.equal((await answered).status, 201);
  });

  test("nor does what the gateway sets reach other clients", async (t) => {
    const { database, through } = await behindPgBouncer(t, 2);
    t.after(() => database.drop());
    // PgBouncer itself keeps application_name and its like apart.
    const settings = `
      SELECT name, setting FROM pg_settings WHERE source = 'session'
        AND name NOT IN ('application_name', 'client_encoding', 'DateStyle', 'IntervalStyle', 'TimeZone', 'standard_conforming_strings')
      UNION ALL SELECT name, statement FROM pg_prepared_statements`;
    const before = await inEachSession(through, 2, settings);

    const gateway = await startGateway(t, { store: through, args: ["--postgres-listen-url", database.url] });
    await fill(gateway, "s", 10, 5);
    await call(gateway, "PUT", at("s", "/consumers/c"), { body: '{"offset":7}' });
    await readAll(gateway, "s", { after: 5 });

    assert.deepEqual(await inEachSession(through, 2, settings), before);
  });
});
