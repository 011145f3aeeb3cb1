// engines: postgres
// builds: release
// load: light
//
// What operators read in the log of the server and in that of the gateway is true and worth reading.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { PostgresServer, SqlSession } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

async function served(t) {
  const server = await PostgresServer.create(t, { fsync: false });
  const gateway = await startGateway(t, { store: server.url() });
  await publish(gateway, "s", 1);
  const owner = await SqlSession.open(server.url());
  t.after(() => owner.close());
  return { server, gateway, owner };
}

const post = (gateway) => call(gateway, "POST", at("s", "/events"), { body: "2" });

describe("the server's log", () => {
  test("has no errors of publishers that wait for a held stream", async (t) => {
    const { server, gateway, owner } = await served(t);
    const holder = await SqlSession.open(server.url());
    await holder.run("BEGIN; SELECT streamld.publish('s', '2')");

    const answer = post(gateway);
    // It waits several times, each in a transaction of its own.
    const begun = new Set();
    await until(async () => {
      const time = await owner.value("SELECT xact_start::text FROM pg_stat_activity WHERE wait_event_type = 'Lock'");
      if (time) begun.add(time);
      return begun.size === 3;
    }, "the third wait");
    await holder.run("COMMIT");
    await holder.close();

    assert.equal((await answer).status, 201);
    await assert.rejects(owner.run("SELECT 1 / 0")); // The log is written in order.
    await until(() => server.log.includes("division by zero"), "the log is read so far");
    assert.doesNotMatch(server.log, /lock timeout/);
  });
});

describe("the gateway's log", () => {
  test("says that the store has recovered when a missing standby is back, not before", async (t) => {
    const { server, gateway, owner } = await served(t);
    const other = await SqlSession.open(server.url());
    t.after(() => other.close());
    await server.configure({ synchronous_standby_names: "nobody" });
    await until(async () => (await call(gateway, "GET", "/readyz")).status === 503, "it notices");

    // A commit by SQL has the stream until a standby confirms it. The gateway's publish learns only that it has to wait.
    const committed = other.run("SELECT streamld.publish('s', '2')");
    const isWaiting = "SELECT wait_event = 'SyncRep' FROM pg_stat_activity WHERE pid = $1";
    await until(() => owner.value(isWaiting, [other.backend]), "the commit waits for a standby");
    const answer = post(gateway);
    await until(() => /writes keep failing: .*synchronous standby/.test(gateway.stderr), "the problem");
    assert.doesNotMatch(gateway.stderr, /has recovered/);

    await server.configure({});
    await committed;
    await answer;
    await until(() => /the store has recovered/.test(gateway.stderr), "it says so");
  });
});
