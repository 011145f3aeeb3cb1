// engines: sqlite
// builds: release
// load: light
//
// The gateway warns if another program's read keeps the write-ahead log growing. These tests need real time, because only a
// read of five seconds counts.

import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { startGateway } from "../../support/gateway.mjs";
import { publish } from "../../support/http.mjs";
import { SqliteSession } from "../../support/process.mjs";
import { listedProblem, problemsOf, untilHealthy } from "../../support/status.mjs";
import { until } from "../../support/wait.mjs";

const mebibyte = 2 ** 20;
const beginRead = "BEGIN; SELECT count(*) FROM sqlite_master;";
const warnings = (gateway) => gateway.stderr.match(/the write-ahead log has grown.*/g) ?? [];
const logBytes = (gateway) => statSync(`${gateway.path}-wal`).size;
const logShrinks = (gateway) => until(() => logBytes(gateway) <= 16 * mebibyte, "the log shrinks");
const outlastWarningDelay = () => pause(8000);

async function start(t) {
  const gateway = await startGateway(t);
  const session = new SqliteSession(gateway.path);
  t.after(() => session.kill9());
  await session.run("PRAGMA wal_autocheckpoint = 0;");
  return { gateway, session };
}

async function publishMebibytes(gateway, count) {
  const payload = { text: "x".repeat(mebibyte / 2) };
  for (let n = 0; n < 2 * count; n += 1) await publish(gateway, "s", payload);
}

describe("the warning about a growing write-ahead log", { concurrency: true }, () => {
  test("appears once for each long read, and the log shrinks when the read ends", async (t) => {
    const { gateway, session } = await start(t);

    for (const episode of [1, 2]) {
      await session.run(beginRead);
      await publishMebibytes(gateway, 66);
      await until(() => warnings(gateway).length >= episode, "the warning");
      await publishMebibytes(gateway, 20); // This causes more checkpoints.
      const { severity, description, remedy } = await listedProblem(gateway, "wal-not-shrinking");
      assert.deepEqual([severity, description], ["warning", "the write-ahead log cannot shrink: another program keeps a read transaction open"]);
      assert.match(remedy, /fuser/);
      await session.run("COMMIT;");
      await logShrinks(gateway);
      await untilHealthy(gateway);

      assert.equal(warnings(gateway).length, episode);
    }
    assert.match(warnings(gateway)[0], /\d+ MiB because another program has a read transaction open on .*events\.db; end that/);
  });

  test("does not appear while the log is within its limit", async (t) => {
    const { gateway, session } = await start(t);

    await session.run(beginRead);
    await publishMebibytes(gateway, 20);
    await outlastWarningDelay();

    assert.deepEqual([warnings(gateway), await problemsOf(gateway)], [[], []]);
  });

  test("does not appear if write transactions keep the log large", async (t) => {
    const { gateway, session } = await start(t);

    await session.run(`CREATE TABLE large AS SELECT zeroblob(${70 * mebibyte}); BEGIN IMMEDIATE; INSERT INTO large SELECT * FROM large;`);
    await outlastWarningDelay();
    assert.ok(logBytes(gateway) > 64 * mebibyte);
    await session.run("COMMIT;");
    await logShrinks(gateway);

    assert.deepEqual([warnings(gateway), await problemsOf(gateway)], [[], []]);
  });
});
