// engines: postgres
// builds: release
//
// While SQL publishers queue for the lock of NOTIFY, one gateway polls and notifies the others instead.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { forThisVersion, PostgresServer, psqlOk, SqlSession } from "../../support/postgres.mjs";
import { readSample } from "../../support/releases.mjs";
import { openSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";

// The function that this dump defines always notifies, so a gateway must update it.
const oldStore = readSample("98071e8", "postgres.sql");
const slowDisk = { commit_delay: 20_000, commit_siblings: 0 };
const isRelaying = "SELECT count(*) > 0 FROM pg_locks WHERE locktype = 'advisory' AND objid = (-5)::oid AND mode = 'ExclusiveLock'";

/** Begins a transaction and publishes. Returns true if the transaction will send a notification. */
async function beginPublish(session) {
  await session.run("BEGIN; SELECT streamld.publish('watched', '1')");
  return session.value("SELECT coalesce(current_setting('streamld.notified', true), '') <> ''");
}

async function beginSilentPublish(session) {
  await until(async () => {
    const notifies = await beginPublish(session);
    if (notifies) await session.run("ROLLBACK");
    return !notifies;
  }, "a publish omits its notification");
}

test("all gateways deliver the events of publishers that omit NOTIFY, also after a late commit", async (t) => {
  const server = await PostgresServer.create(t, { settings: slowDisk });
  await psqlOk(server.url(), await forThisVersion(oldStore));
  const sessions = await Promise.all(Array.from({ length: 9 }, () => SqlSession.open(server.url())));
  t.after(() => Promise.all(sessions.map((session) => session.close())));
  const [publisher, ...crowd] = sessions;
  const readers = [];
  for (let n = 0; n < 2; n += 1) {
    const gateway = await startGateway(t, { store: server.url(), args: ["--poll-interval", "1m"] });
    await call(gateway, "PUT", at("watched"));
    readers.push(await openSse(gateway, at("watched", "/events")));
    await readers[n].named("position");
  }
  const commitAndReceive = async (sequence) => {
    await publisher.run("COMMIT");
    for (const reader of readers) assert.equal((await within(reader.message(), "the event", 30)).frame.cursor, sequence);
  };
  let isBusy = true;
  const load = crowd.map(async (session, n) => {
    while (isBusy) await session.run(`SELECT streamld.publish('load.${n}', '1')`);
  });

  try {
    await beginSilentPublish(publisher);
    await commitAndReceive(1);
    await beginSilentPublish(publisher);
  } finally {
    isBusy = false;
    await Promise.all(load);
  }
  await until(async () => !(await crowd[0].value(isRelaying)), "the relay ends");
  await commitAndReceive(2);

  assert.ok(await beginPublish(publisher), "a lone publisher notifies");
  await commitAndReceive(3);
});
