// engines: sqlite
// builds: broad asan
// tools: strace
//
// A program with `synchronous = OFF` copies the -wal into the database without a sync. The gateway's system calls show that it
// syncs the database before it depends on those pages.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { startGateway, underStrace } from "../../support/gateway.mjs";
import { publish, readAll } from "../../support/http.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { until } from "../../support/wait.mjs";

const databaseSync = /sync\(\d+<[^>]*\.db>/;
const logRestart = /pwrite64\(\d+<[^>]*\.db-wal>, "".*, 0[) ]/;
const insert = "INSERT INTO streamld_publish (stream, payload) VALUES ('s', '2');";

/** Returns a gateway that has stored an event, and a function that lists its writes and syncs since the previous call. */
async function startTraced(t) {
  const { before, shell } = underStrace(["-y", "-s", "0", "-e", "trace=fsync,fdatasync,pwrite64", "-o"]);
  // The shell that names the trace's file must run before strace.
  const gateway = await startGateway(t, { shell: `${shell} exec ${before.join(" ")} "$STREAMLD_DIR/calls" "$0" "$@";` });
  let seen = 0;
  const newCalls = async () => {
    const calls = (await readFile(`${gateway.dir}/calls`, "utf8")).slice(seen);
    seen += calls.length;
    return calls.split("\n");
  };
  await publish(gateway, "s", 1);
  await newCalls();
  return { gateway, newCalls };
}

/** A reader of the gateway can keep a checkpoint from completing, so it is repeated. */
const checkpoint = (gateway, mode, then = "") =>
  until(
    async () => /^0\|(\d+)\|\1$/.test(await sqliteOk(gateway.path, `PRAGMA synchronous = OFF; PRAGMA wal_checkpoint(${mode}); ${then}`)),
    "a checkpoint",
  );

describe("a checkpoint that was not synced", { concurrency: true }, () => {
  for (const mode of ["RESTART", "TRUNCATE"])
    test(`is synced before the gateway overwrites the log: ${mode}`, async (t) => {
      const { gateway, newCalls } = await startTraced(t);
      let calls;

      // A reader can also keep the log from restarting.
      await until(async () => {
        await checkpoint(gateway, mode);
        await publish(gateway, "s", 2);
        calls = await newCalls();
        return calls.some((call) => logRestart.test(call));
      }, "a restart of the log");

      assert.match(
        calls.find((call) => databaseSync.test(call) || logRestart.test(call)),
        databaseSync,
      );
    });

  test("is synced before a reader gets an event from the log that the other program restarted", async (t) => {
    const { gateway, newCalls } = await startTraced(t);

    await checkpoint(gateway, "TRUNCATE", insert);
    await readAll(gateway, "s");

    assert.match((await newCalls()).join("\n"), databaseSync);
  });

  test("publishes without a checkpoint do not sync the database", async (t) => {
    const { gateway, newCalls } = await startTraced(t);

    // On a busy machine, an idle second between two publishes causes a checkpoint.
    await until(async () => {
      for (let n = 0; n < 10; n += 1) await publish(gateway, "s", n);
      const calls = (await newCalls()).join("\n");
      assert.match(calls, /sync\(\d+<[^>]*\.db-wal>/);
      return !databaseSync.test(calls);
    }, "ten publishes without a sync of the database");
  });
});
