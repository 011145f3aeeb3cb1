// engines: sqlite postgres
// builds: quick asan
//
// Retention rules with keepLatest, tombstoneAge and keepFromSnapshot.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { saveOffset, setRule, trimmedTo } from "../../support/retention.mjs";
import { compact, latestOf, writeKeys } from "../../support/tables.mjs";
import { until } from "../../support/wait.mjs";

describe("a retention rule", { concurrency: 4 }, () => {
  const gateway = sharedGateway({ args: ["--retention", "configured?count=1&keep-latest&tombstone-age=7d&keep-from-snapshot"] });
  const retention = (...words) => runToEnd(["retention", ...words, "--url", gateway.base]);

  test("from the settings keeps the newest event of each key", async () => {
    await writeKeys(gateway, "configured", "abB-cc");
    await trimmedTo(gateway, "configured", 1);
    assert.deepEqual(await latestOf(gateway, "configured"), [1, 3, 6]);
    assert.match((await retention("configured")).stdout, /count=1 tombstone-age=\w+ keep-latest keep-from-snapshot/);
  });

  // The store's clock determines the age of a tombstone, so this test takes real time.
  test("purges the tombstones of an idle stream, even if a consumer is behind them", async () => {
    await writeKeys(gateway, "idle", "abA");
    await saveOffset(gateway, "idle", "worker", 1);
    await compact(gateway, "idle");
    assert.deepEqual(await latestOf(gateway, "idle"), [2, 3]);
    await retention("idle", "--count", "0", "--keep-latest", "--tombstone-age", "3s");
    await until(async () => `${await latestOf(gateway, "idle")}` === "2", "the purge");
  });

  test("without keepLatest deletes the kept events with its first trim", async () => {
    await writeKeys(gateway, "plain", "abcd");
    await compact(gateway, "plain", 2);
    await setRule(gateway, "plain", { count: 1 });
    await trimmedTo(gateway, "plain", 1);
    assert.deepEqual(await latestOf(gateway, "plain"), [4]);
  });

  test("reports in its preview that it would delete kept events, as streamld delete does", async () => {
    const reportsKept = async (command, ...words) =>
      /compaction has kept.* would also be deleted/.test((await runToEnd([command, "previewed", ...words, "--url", gateway.base])).stdout);
    await writeKeys(gateway, "previewed", "abcd");
    await call(gateway, "DELETE", at("previewed", "/events?through=1"));
    assert.ok(!(await reportsKept("delete")));
    assert.ok(!(await reportsKept("retention", "--count", "0", "--dry-run")));
    await compact(gateway, "previewed", 2);
    assert.ok(await reportsKept("retention", "--count", "0", "--dry-run"));
    assert.ok(!(await reportsKept("retention", "--count", "0", "--keep-latest", "--dry-run")));
    assert.ok(!(await reportsKept("retention", "--count", "2", "--dry-run")));
    await compact(gateway, "previewed");
    assert.ok(await reportsKept("delete"));
    assert.deepEqual(await latestOf(gateway, "previewed"), [2, 3, 4]);
  });

  test("can have tombstoneAge without keepLatest, as in SQL", async () => {
    await setRule(gateway, "aged", { count: 5, tombstoneAge: 60 });
    const { json } = await call(gateway, "GET", at("aged", "/retention"));
    assert.equal(json.tombstoneAge, 60);
    assert.deepEqual((await call(gateway, "PUT", at("aged", "/retention"), { body: JSON.stringify(json) })).json, json);
  });

  test("with keepFromSnapshot trims up to the newest snapshot, as its preview says", async () => {
    await fill(gateway, "doc", 3);
    await publish(gateway, "doc", 1, { query: "?snapshot=true" });
    await writeKeys(gateway, "doc", "--");
    const words = ["doc", "--count", "0", "--keep-from-snapshot"];
    assert.match((await retention(...words, "--dry-run")).stdout, /^3 events would be deleted/m);
    await retention(...words);
    await trimmedTo(gateway, "doc", 3);
    await publish(gateway, "doc", 1, { query: "?snapshot=true" });
    await trimmedTo(gateway, "doc", 1);
  });

  test("causes a warning only if it can trim keyed events without keepLatest", async () => {
    await fill(gateway, "shop.log", 3);
    await writeKeys(gateway, "shop.prices", `a${"-".repeat(20)}`);
    const warns = async (...words) => /warning: .*shop\.prices has keyed events.*--keep-latest/.test((await retention(...words)).stderr);

    assert.ok(await warns("shop.*", "--count", "100", "--dry-run"));
    assert.ok(await warns("shop.*", "--count", "100"));
    assert.ok(await warns("shop.prices"));
    assert.equal((await retention("shop.log")).stderr, "");
    assert.ok(!(await warns("shop.prices", "--expire-after", "1d")));
    assert.ok(!(await warns("shop.prices", "--count", "100", "--keep-latest")));
    assert.ok(!(await warns("shop.*", "--count", "100")));
    assert.ok(await warns("shop.prices", "--remove", "--dry-run"));
  });

  test("can be sent back with its warnings, and rejects invalid options", async () => {
    const put = (rule) => call(gateway, "PUT", at("checked", "/retention"), { body: JSON.stringify(rule) });
    await writeKeys(gateway, "checked", "a");
    const { json } = await put({ count: 5 });
    assert.equal(json.warnings.length, 1);
    assert.deepEqual((await put(json)).json, json);
    for (const rule of [{ keepLatest: 1 }, { keepFromSnapshot: "yes" }, { keepLatest: true, tombstoneAge: -1 }])
      assertProblem(await put(rule), 400, "invalid-payload");
    assert.match((await retention("checked", "--keep-latest", "--tombstone-age", "1h")).stderr, /requires a limit/);
    assert.match((await retention("checked", "--count", "1", "--tombstone-age", "1h")).stderr, /requires --keep-latest/);
  });
});
