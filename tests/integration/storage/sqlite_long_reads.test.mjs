// engines: sqlite
// builds: release
// load: light
//
// The gateway warns if another program's read keeps the write-ahead log growing. Only a read of five seconds counts.

import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { describe, test } from "node:test";
import { publish } from "../../support/http.mjs";
import { SqliteSession } from "../../support/process.mjs";
import { listedProblem, problemsOf, untilHealthy } from "../../support/status.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { until } from "../../support/wait.mjs";

const mebibyte = 2 ** 20;
const beginRead = "BEGIN; SELECT count(*) FROM sqlite_master;";
const warnings = (gateway) => gateway.stderr.match(/the write-ahead log has grown.*/g) ?? [];
const logBytes = (gateway) => statSync(`${gateway.path}-wal`).size;
const soon = (gateway, condition, what) => advanceUntil(gateway, until(condition, what), 600);
const logShrinks = (gateway) => soon(gateway, () => logBytes(gateway) <= 16 * mebibyte, "the log shrinks");

async function outlastWarningDelay(gateway) {
  for (let step = 0; step < 32; step += 1) await gateway.advance(0.25);
}

async function start(t) {
  const gateway = await startWithClock(t);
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
      await soon(gateway, () => warnings(gateway).length >= episode, "the warning");
      await publishMebibytes(gateway, 20); // This causes more checkpoints.
      const { severity, description, remedy } = await advanceUntil(gateway, listedProblem(gateway, "wal-not-shrinking"), 60);
      assert.deepEqual([severity, description], ["warning", "the write-ahead log cannot shrink: another program keeps a read transaction open"]);
      assert.match(remedy, /fuser/);
      await session.run("COMMIT;");
      await logShrinks(gateway);
      await advanceUntil(gateway, untilHealthy(gateway), 60);

      assert.equal(warnings(gateway).length, episode);
    }
    assert.match(warnings(gateway)[0], /\d+ MiB because another program has a read transaction open on .*events\.db; end that/);
  });

  test("does not appear while the log is within its limit", async (t) => {
    const { gateway, session } = await start(t);

    await session.run(beginRead);
    await publishMebibytes(gateway, 20);
    await outlastWarningDelay(gateway);

    assert.deepEqual([warnings(gateway), await problemsOf(gateway)], [[], []]);
  });

  test("does not appear if write transactions keep the log large", async (t) => {
    const { gateway, session } = await start(t);

    await session.run(`CREATE TABLE large AS SELECT zeroblob(${70 * mebibyte}); BEGIN IMMEDIATE; INSERT INTO large SELECT * FROM large;`);
    await outlastWarningDelay(gateway);
    assert.ok(logBytes(gateway) > 64 * mebibyte);
    await session.run("COMMIT;");
    await logShrinks(gateway);

    assert.deepEqual([warnings(gateway), await problemsOf(gateway)], [[], []]);
  });
});
