// engines: postgres
// builds: release

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { PostgresServer, SqlSession } from "../../support/postgres.mjs";

test("a transaction that is prepared publishes at its commit, if its notifications are off", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false, settings: { max_prepared_transactions: 2 } });
  const gateway = await startGateway(t, { store: server.url() });
  const session = await SqlSession.open(server.url());
  t.after(() => session.close());

  await session.run("BEGIN; SELECT streamld.publish('s', '1')");
  await assert.rejects(session.run("PREPARE TRANSACTION 'loud'"), /NOTIFY/);
  await session.run("BEGIN; SET LOCAL streamld.notify = 'off'; SELECT streamld.publish('s', '2'); PREPARE TRANSACTION 'quiet'");
  const reader = call(gateway, "GET", at("s", "/events?after=0&wait=30"));
  await session.run("COMMIT PREPARED 'quiet'");

  const { events } = (await reader).json;
  assert.deepEqual(
    events.map(({ sequence, payload }) => [sequence, payload]),
    [[1, 2]],
  );
});
