// engines: postgres
// builds: release
// load: light
//
// Servers at their limits: a synchronous standby that is away, no seat left for another session.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Gateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { PostgresServer, SqlSession, withSql } from "../../support/postgres.mjs";
import { until } from "../../support/wait.mjs";

const standbyIsAway = { synchronous_standby_names: "nobody" };

describe("a synchronous standby that is away", () => {
  test("publishers that give up leave no sessions behind, and all works when it is back", async (t) => {
    const server = await PostgresServer.create(t);
    const gateway = await startGateway(t, { store: server.url() });
    await publish(gateway, "s", 0);
    await server.configure(standbyIsAway);

    const save = (who) => call(gateway, "PUT", at("s", `/consumers/c${who}`), { body: '{"offset":1}', seconds: 1 }).catch(() => null);
    for (let round = 0; round < 8; round += 1) await Promise.all(Array.from({ length: 8 }, (_, n) => save(`${round}.${n}`)));

    const sessions = "SELECT count(*)::int FROM pg_stat_activity WHERE application_name LIKE 'streamld%'";
    const left = await withSql(server.url(), (session) => session.value(sessions));
    assert.ok(left <= 20, `${left} sessions`);
    await server.configure({});
    await until(async () => (await call(gateway, "POST", at("s", "/events"), { body: "1" })).status === 201, "publishing");
  });

  test("a cancelled wait for it is reported as a failure, even if the server suppresses warnings", async (t) => {
    const server = await PostgresServer.create(t, { settings: { client_min_messages: "error" } });
    const gateway = await startGateway(t, { store: server.url() });
    await publish(gateway, "s", 0);
    await server.configure(standbyIsAway);

    let isAnswered = false;
    const answer = call(gateway, "POST", at("s", "/events"), { body: "1" }).finally(() => (isAnswered = true));
    const cancel = "SELECT count(pg_cancel_backend(pid))::int FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    // The first commit that waits may be one of the gateway's upkeep.
    await withSql(server.url(), (session) => until(() => session.run(cancel).then(() => isAnswered), "the answer"));

    const problem = assertProblem(await answer, 503, "store-unavailable");
    assert.match(problem.detail, /no standby .* has confirmed/);
  });
});

describe("a server without a free seat", () => {
  const seats = { max_connections: 24, superuser_reserved_connections: 0 };

  async function takeAll(server) {
    const taken = [];
    for (;;) {
      try {
        taken.push(await SqlSession.open(server.url()));
      } catch (error) {
        assert.equal(error.code, "53300");
        return taken;
      }
    }
  }

  test("a running gateway serves everybody over the sessions that it has", async (t) => {
    const server = await PostgresServer.create(t, { settings: seats });
    const gateway = await startGateway(t, { store: server.url() });
    await publish(gateway, "s", 0);
    await call(gateway, "GET", at("s", "/events?after=0"));
    const others = await takeAll(server);

    const reads = Array.from({ length: 16 }, () => call(gateway, "GET", at("s", "/events?after=0")));
    const publishes = Array.from({ length: 16 }, () => call(gateway, "POST", at("s", "/events"), { body: "1" }));

    for (const answer of await Promise.all(reads)) assert.equal(answer.status, 200, answer.text);
    for (const answer of await Promise.all(publishes)) assert.equal(answer.status, 201, answer.text);
    for (const session of others) await session.close();
  });

  test("a publish that waits for a lock takes over a connection from the readers", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false, settings: seats });
    const gateway = await startGateway(t, { store: server.url() });
    await publish(gateway, "s", 0);
    const holder = await SqlSession.open(server.url());
    t.after(() => holder.close());
    // Reads that wait for a table lock open one connection each.
    await holder.run("BEGIN; LOCK TABLE streamld.consumer");
    const reads = [1, 2, 3].map(() => call(gateway, "GET", at("s", "/consumers"), { fresh: true }));
    const blocked = "SELECT count(*)::int FROM pg_locks WHERE NOT granted AND relation = 'streamld.consumer'::regclass";
    await until(async () => (await holder.value(blocked)) >= 3, "three blocked reads");
    await holder.run("COMMIT; BEGIN; SELECT streamld.publish('s', '1')");
    await Promise.all(reads);
    const others = await takeAll(server);

    const answer = call(gateway, "POST", at("s", "/events"), { body: "2" });
    const waiting = "SELECT count(*)::int FROM pg_locks WHERE NOT granted";
    await until(async () => (await holder.value(waiting)) > 0, "the publish waits in the database");
    await holder.run("COMMIT");

    assert.equal((await answer).status, 201);
    for (const session of others) await session.close();
  });

  for (const limit of [2, 3])
    test(`a role with CONNECTION LIMIT ${limit} is enough to publish, read and deliver`, async (t) => {
      const server = await PostgresServer.create(t, { fsync: false });
      const admin = await SqlSession.open(server.url());
      t.after(() => admin.close());
      await admin.run(`CREATE ROLE limited LOGIN CONNECTION LIMIT ${limit}; GRANT CREATE ON DATABASE postgres TO limited`);
      const gateway = await startGateway(t, { store: server.url("postgres", "limited") });
      await publish(gateway, "s", 0);
      const next = call(gateway, "GET", at("s", "/events?after=1&wait=30"), { fresh: true });

      // Without a notification, only the gateway's poll can find this event.
      await admin.run("SET streamld.notify = off; SELECT streamld.publish('s', '1')");
      assert.equal((await next).json.events.length, 1);

      const reads = Array.from({ length: 16 }, () => call(gateway, "GET", at("s", "/consumers")));
      const publishes = Array.from({ length: 16 }, () => call(gateway, "POST", at("s", "/events"), { body: "1" }));
      for (const answer of await Promise.all(reads)) assert.equal(answer.status, 200, answer.text);
      for (const answer of await Promise.all(publishes)) assert.equal(answer.status, 201, answer.text);
    });

  test("a start waits for one and says so", async (t) => {
    const server = await PostgresServer.create(t, { settings: seats });
    const others = await takeAll(server);

    const gateway = new Gateway({ store: server.url() });
    t.after(() => gateway.discard());

    const starting = gateway.start();
    await until(() => /too many clients already; trying again for \d+ s/.test(gateway.stderr), "it says what it waits for");
    for (const session of others) await session.close();

    await starting;
    await publish(gateway, "s", 0);
  });
});
