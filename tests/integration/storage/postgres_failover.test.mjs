// engines: postgres
// builds: release
//
// What a quick failover depends on: finding the primary among several hosts, and catching up on many streams at once.
// tests/failover has the test with real failovers.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { freePort } from "../../support/port.mjs";
import { freshDatabase, SqlSession, withSql } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

test("with several hosts, a gateway tries the last known primary first, and reports why it refuses", async (t) => {
  const database = await freshDatabase();
  const { host, port } = new URL(database.url);
  const target = { port };
  const [first, second] = [await CutProxy.open(t, target), await CutProxy.open(t, { port })];
  const closedPort = await freePort();
  const hosts = [first.port, second.port, closedPort].map((number) => `127.0.0.1:${number}`);
  const gateway = await startGateway(t, { store: database.url.replace(host, hosts.join(",")) });
  t.after(() => database.drop());
  const recovery = () => until(async () => (await call(gateway, "POST", at("s", "/events"), { body: "1" })).status === 201, "a publish");

  target.port = closedPort;
  first.cut();
  await recovery();
  target.port = port;
  // Skip sessions that are still logging in, because a failed login makes the gateway try the other hosts.
  const endSessions = `SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
    WHERE datname = current_database() AND pid <> pg_backend_pid() AND query <> ''`;
  await withSql(database.url, (session) => session.run(endSessions));
  await recovery();
  assert.equal(first.open, 0, "the gateway returned to the former primary");

  await database.drop();
  await until(async () => /does not exist/.test((await call(gateway, "GET", at("s"))).text), "the primary's error");
});

describe("a transaction of another process on many streams", () => {
  const gateway = sharedGateway({ args: ["--shards", "1"] });
  const names = (prefix, count) => Array.from({ length: count }, (_, index) => `${prefix}${index}`);
  const publishToAll = "SELECT streamld.publish(name, to_json(name || $2)::text) FROM unnest($1::text[]) AS name";

  /** Returns the number of reads that the delivery took. */
  const deliver = (streams, padding) =>
    withWs(gateway, "", async (client) => {
      for (const stream of streams) client.send({ stream, after: 0, ref: stream });
      for (const _ of streams) await client.typed("CaughtUp");
      const before = await metric(gateway, "streamld_store_reads_total");
      await withSql(gateway.store, (session) => session.run(publishToAll, [streams, padding]));
      for (const stream of streams) assert.equal((await client.frame(stream)).event.payload, stream + padding);
      return (await metric(gateway, "streamld_store_reads_total")) - before;
    });

  test("reaches the subscribers with a few reads", async () => {
    const reads = await deliver(names("small", 60), "");
    assert.ok(reads < 45, `${reads} reads`);
  });

  test("reaches the subscribers if the events exceed the size of one read", () => deliver(names("large", 20), "x".repeat(150_000)));

  test("releases the waiting publishes in a few commits, in order, except on a stream that is still locked", async (t) => {
    const streams = names("held", 40);
    const [many, one] = [await SqlSession.open(gateway.store), await SqlSession.open(gateway.store)];
    t.after(() => Promise.all([many.close(), one.close()]));
    await many.run(publishToAll, [[...streams, "locked"], ""]);
    for (const session of [many, one]) await session.run("BEGIN");
    await many.run(publishToAll, [streams, ""]);
    await one.run(publishToAll, [["locked"], ""]);

    await withWs(gateway, "", async (client) => {
      for (const ref of [3, 4]) for (const stream of streams) client.send({ "@type": "Publish", stream, payload: ref, ref });
      const blocked = publish(gateway, "locked", 3);
      await until(async () => (await metric(gateway, "streamld_store_held_streams")) === streams.length + 1, "the waiting publishes");
      await many.run("COMMIT");
      for (let count = 0; count < 2 * streams.length; count += 1) {
        const { sequence, ref } = await client.typed("Published");
        assert.equal(sequence, ref);
      }
      await one.run("COMMIT");
      await blocked;
    });
    const commits = await many.value("SELECT count(DISTINCT xmin::text)::int FROM streamld.event WHERE sequence = 3");
    assert.ok(commits < 20, `${commits} commits`);
  });
});
