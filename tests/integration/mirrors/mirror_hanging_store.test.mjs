// engines: postgres
// builds: release
// load: idle
//
// A mirror whose own server falls silent in the middle of a write. Both tests wait out its patience, so they run side by side.

import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { level, logs, onceSurveyed, shows, startMirror } from "../../support/mirrors.mjs";
import { freshDatabase, withParts, withSql } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { until } from "../../support/wait.mjs";

const waitsForUs = "SELECT count(*) FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))";

/** The server has locked the copy for the mirror, whose connections are all silent. */
async function hangingMirror(t) {
  const origin = await startGateway(t, { engine: "sqlite" });
  const database = await freshDatabase();
  const proxy = await CutProxy.open(t, { port: Number(new URL(database.url).port) });
  const edge = await startMirror(t, origin, onceSurveyed, { store: withParts(database.url, { port: proxy.port }) });
  t.after(() => database.drop());
  await publish(origin, "s", 1);
  await level(edge, origin);
  await withSql(database.url, async (sql) => {
    await sql.run("BEGIN; SELECT FROM streamld.stream FOR UPDATE");
    await publish(origin, "s", 2);
    await until(async () => Number(await sql.value(waitsForUs)) > 0, "the mirror writes");
    proxy.goSilent();
    await sql.run("COMMIT");
  });
  return { origin, proxy, edge };
}

describe("a mirror whose store hangs", { concurrency: true }, () => {
  test("says so, and goes on with a new connection", async (t) => {
    const { origin, proxy, edge } = await hangingMirror(t);
    proxy.speakAgain();

    await logs(edge, /not copying.*this gateway's store/);
    await shows(edge, "events_total", 2);
    await level(edge, origin);
  });

  test("ends after SIGTERM", async (t) => {
    const { edge } = await hangingMirror(t);
    await edge.stop();
  });
});
