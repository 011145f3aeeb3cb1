// engines: postgres
// builds: release
// tools: faketime
//
// A read replica on a standby whose clock is behind its primary's.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { PostgresServer, psqlOk } from "../../support/postgres.mjs";
import { openSse } from "../../support/sse.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

const library = "/usr/$LIB/faketime/libfaketime.so.1"; // The loader expands $LIB.
const skip = needsCommand("env", `LD_PRELOAD=${library}`, "grep", "-q", "libfaketime", "/proc/self/maps");

test("a reconnect to a standby with a late clock is not taken for a restore", { skip }, async (t) => {
  const primary = await PostgresServer.create(t, { fsync: false, settings: { wal_keep_size: "64MB" } });
  const writer = await startGateway(t, { store: primary.url() });
  await publish(writer, "s", "1");
  const standby = await primary.streamingStandby(t);
  await standby.stop();
  standby.environment = { LD_PRELOAD: library, FAKETIME: "-60", FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  await standby.start();
  const replica = await startGateway(t, { store: standby.url(), args: ["--read-only"] });
  const reader = await openSse(replica, at("s", "/events?after=1"));
  t.after(() => reader.close());

  for (const sequence of [2, 3, 4]) {
    await publish(writer, "s", `${sequence}`);
    await until(async () => (await call(replica, "GET", at("s"))).json.head === sequence, `event ${sequence} on the replica`);
    const pids = await psqlOk(standby.url(), "SELECT array(SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'streamld%')");
    const terminate = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = ANY ('${pids}')`;
    await until(async () => (await psqlOk(standby.url(), terminate)) === "", "the end of the sessions");
  }
  await publish(writer, "s", "5");

  const sequences = (await reader.messages(4)).map(({ frame }) => frame.event?.sequence);
  assert.deepEqual(sequences, [2, 3, 4, 5]);
});
