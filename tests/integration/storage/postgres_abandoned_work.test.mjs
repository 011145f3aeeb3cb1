// engines: postgres
// builds: release
// tools: pgbouncer
// load: idle
//
// Work that streamld abandons also ends on the server. These tests need real time, because Postgres enforces the limits.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { describe, test } from "node:test";
import { program, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { psqlOk, SqlSession } from "../../support/postgres.mjs";
import { preparedDatabase } from "../../support/prepared_database.mjs";
import { runOk } from "../../support/run.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

const documentedConnections = 18;
const idleLimitSeconds = 60;

/** A store, a session that can hold locks in it, and a function that counts the other sessions that meet a condition. */
async function openStore(t, isPooled) {
  const database = await preparedDatabase(program);
  const [holder, observer] = [await SqlSession.open(database.url), await SqlSession.open(database.url)];
  t.after(() => Promise.all([holder.close(), observer.close()]).then(database.drop));
  const others = `datname = current_database() AND backend_type = 'client backend' AND pid NOT IN (${holder.backend}, ${observer.backend})`;
  return {
    direct: database.url,
    url: isPooled ? await startPgBouncer(t, database.url, 40) : database.url,
    holder,
    count: (condition = "true") => observer.value(`SELECT count(*)::int FROM pg_stat_activity WHERE ${others} AND ${condition}`),
  };
}

function startCommand(t, ...args) {
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "ignore"] });
  t.after(() => child.kill("SIGKILL"));
  return child;
}

/** Starts an export whose output nobody reads, so that it stalls inside its transaction. */
async function stallExport(t, store) {
  await psqlOk(store.direct, "SELECT count(streamld.publish('s', to_json(repeat('x', 10000)))) FROM generate_series(1, 500)");
  const exporting = startCommand(t, "export", store.url);
  await once(exporting.stdout, "readable");
  await until(() => store.count("state = 'idle in transaction' AND state_change < now() - interval '1s'"), "the export stalls");
  return exporting;
}

const sendRequests = (gateway) =>
  Array.from({ length: 12 }, (_, n) =>
    n % 4 === 0 ? call(gateway, "POST", at("s", "/events"), { body: "1" }) : call(gateway, "GET", at("s", `/events?last=${n}`)),
  );

const transactionsEnd = (store) => until(async () => (await store.count("xact_start IS NOT NULL")) === 0, "no transaction", 2 * idleLimitSeconds);

describe("abandoned work", { concurrency: true, skip: needsCommand(pgbouncer, "--version") }, () => {
  test("a gateway's start outlasts the limit for a lock", async (t) => {
    const store = await openStore(t, false);
    await store.holder.run("BEGIN; LOCK TABLE streamld.meta");
    const starting = startGateway(t, { store: store.url });

    await until(() => store.count("wait_event_type = 'Lock' AND query_start > backend_start + interval '29s'"), "a second wait");
    await store.holder.run("COMMIT");

    await (await starting).stop();
  });

  for (const [route, isPooled] of Object.entries({ directly: false, "through PgBouncer": true })) {
    test(`a locked table does not multiply the sessions of a gateway that connects ${route}`, async (t) => {
      const store = await openStore(t, isPooled);
      const gateway = await startGateway(t, { store: store.url, args: ["--postgres-listen-url", store.direct] });
      await publish(gateway, "s", 1);
      await store.holder.run("BEGIN; LOCK TABLE streamld.event");

      for (let round = 0; round < 4; round += 1)
        for (const response of await Promise.all(sendRequests(gateway))) assertProblem(response, 503, "store-unavailable");

      const sessions = await store.count();
      assert.ok(sessions <= documentedConnections, `${sessions} sessions`);
      await store.holder.run("COMMIT");
      assert.ok((await publish(gateway, "s", 2)) >= 2);
      await gateway.stop();
    });

    test(`the statements of a frozen gateway that connects ${route} stop waiting for a lock`, async (t) => {
      const store = await openStore(t, isPooled);
      const gateway = await startGateway(t, { store: store.url, args: ["--postgres-listen-url", store.direct] });
      await publish(gateway, "s", 1);
      await store.holder.run("BEGIN; LOCK TABLE streamld.event");
      const responses = Promise.allSettled(sendRequests(gateway));
      await until(async () => (await store.count("wait_event_type = 'Lock'")) >= 2, "statements wait");

      gateway.signal("SIGSTOP");

      await transactionsEnd(store).finally(() => gateway.kill9());
      await responses;
    });

    test(`a frozen capture command that connects ${route} loses its locks`, async (t) => {
      const store = await openStore(t, isPooled);
      await psqlOk(store.direct, "CREATE TABLE first (id int PRIMARY KEY); CREATE TABLE orders (id int PRIMARY KEY)");
      await runOk(program, "capture", store.direct, "first", "--columns", "*");
      await store.holder.run("BEGIN; INSERT INTO streamld.capture_lease VALUES ('orders', 'test', now())");
      const capture = startCommand(t, "capture", store.url, "orders", "--columns", "*");
      await until(() => store.count("wait_event = 'transactionid'"), "the command waits inside a transaction");

      capture.kill("SIGSTOP");
      await store.holder.run("ROLLBACK");

      await transactionsEnd(store);
    });

    test(`a frozen export that connects ${route} loses its snapshot`, async (t) => {
      const store = await openStore(t, isPooled);
      const exporting = await stallExport(t, store);

      exporting.kill("SIGSTOP");

      await transactionsEnd(store);
    });

    test(`an export that connects ${route} outlasts the idle limit while it waits for a pipe`, async (t) => {
      const store = await openStore(t, isPooled);
      const exporting = await stallExport(t, store);
      const exited = once(exporting, "exit");

      const isOld = `xact_start < now() - interval '${idleLimitSeconds + 5}s'`;
      await until(() => store.count(isOld), "the limit has passed", 2 * idleLimitSeconds);

      assert.equal((await text(exporting.stdout)).match(/x{10000}/g).length, 500);
      assert.deepEqual(await exited, [0, null]);
    });
  }
});
