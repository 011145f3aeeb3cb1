// engines: postgres
// builds: release
// load: light
//
// One kind of work cannot take the Postgres connections that another kind needs.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { startHoldingGateway } from "../../support/held_read.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { PostgresServer, SqlSession, withParts } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

async function startServer(t) {
  const server = await PostgresServer.create(t, { fsync: false });
  const admin = await SqlSession.open(server.url());
  t.after(() => admin.close());
  return { server, admin };
}

const save = (gateway, consumer) => call(gateway, "PUT", at("s", `/consumers/${consumer}`), { body: '{"offset":1}', fresh: true });

describe("the scheduler", () => {
  test("delivers live events while reads of history use all of their connections", async (t) => {
    const { server, admin } = await startServer(t);
    const { gateway, release, untilHeld } = await startHoldingGateway(t, server.url(), "hold this read");
    await publish(gateway, "old", '"hold this read"');
    const readers = [await openSse(gateway, at("news", "/events")), await openSse(gateway, "/events?prefix=news")];
    const before = await metric(gateway, "streamld_store_reads_total");
    let answered = 0;
    const history = Array.from({ length: 30 }, () => call(gateway, "GET", at("old", "/events/1"), { fresh: true }).finally(() => (answered += 1)));
    await untilHeld();
    await until(async () => (await metric(gateway, "streamld_store_reads_total")) >= before + 30, "the reads have arrived");

    await admin.run("SELECT streamld.publish('news', '1')");

    for (const reader of readers) await reader.message();
    assert.equal(answered, 0);
    release();
    await Promise.all(history);
    for (const reader of readers) reader.close();
  });

  for (const limit of [3, 100])
    test(`serves reads while writes wait for a standby, with CONNECTION LIMIT ${limit}`, async (t) => {
      const { server, admin } = await startServer(t);
      await admin.run(`CREATE ROLE limited LOGIN CONNECTION LIMIT ${limit}; GRANT CREATE ON DATABASE postgres TO limited`);
      const gateway = await startGateway(t, { store: server.url("postgres", "limited") });
      await publish(gateway, "s", 1);
      await server.configure({ synchronous_standby_names: "nobody" });

      const saves = Array.from({ length: 30 }, (_, n) => save(gateway, `c${n}`));
      const waiting = "SELECT count(*)::int FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
      await until(async () => (await admin.value(waiting)) >= Math.min(limit - 2, 8), "the commits wait");

      for (let read = 0; read < 10; read += 1) assert.equal((await call(gateway, "GET", at("s", "/events/1"))).status, 200);
      await server.configure({});
      await Promise.all(saves);
    });

  test("does not reconnect for each write that a read-only server refuses", async (t) => {
    const { server } = await startServer(t);
    const network = await CutProxy.open(t, server);
    const gateway = await startGateway(t, { store: withParts(server.url(), { port: network.port }) });
    await publish(gateway, "s", 1);
    await server.configure({ default_transaction_read_only: "on" });
    const [before, start] = [network.accepted, Date.now()];

    for (let round = 0; round < 100; round += 1) {
      assert.equal((await call(gateway, "POST", at("s", "/events"), { body: "1" })).status, 503);
      assert.equal((await save(gateway, "c")).status, 503);
    }

    // The gateway does reconnect from time to time, to look for a primary.
    assert.ok(network.accepted - before < 50 + (Date.now() - start) / 1000, `${network.accepted - before} connections`);
  });
});
