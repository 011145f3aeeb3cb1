// engines: sqlite postgres
// builds: broad asan
//
// A retention rule never deletes the current rows of a captured table, and the rule that a capture saves waits for consumers.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild, tableFrom } from "../../support/capture.mjs";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { ruleOf, setRule, trimmedTo } from "../../support/retention.mjs";
import { until } from "../../support/wait.mjs";

const columns = "id integer PRIMARY KEY, tenant text, n integer";
const savedRule = { age: 86400, keepLatest: true };

// On a busy machine, more simultaneous commands would time out on SQLite's write lock.
describe("the rule of a captured table", { concurrency: 3 }, () => {
  const gateway = sharedGateway({ args: ["--retention", "setting.a?count=0"] });
  const { sql, capture, drained, sqlTable, repaired } = captureTools(gateway);
  const latest = async (stream) => (await call(gateway, "GET", at(stream, "/events?from=latest"))).json.events;
  const isGuarded = async (stream) => (await ruleOf(gateway, stream)).guardConsumers;

  async function captured(table, stream = table) {
    await sql(`CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 'a', 0), (2, 'a', 0), (3, 'a', 0)`);
    await capture(table, "--stream", stream, "--columns", "id,tenant,n");
  }

  /** Leaves the capture as release 0.4.0 installed it. */
  async function unguard(scope, rule = savedRule) {
    await setRule(gateway, scope, { ...rule, guardConsumers: false });
    await sql(`DELETE FROM streamld${usesPostgres ? "." : "_"}meta WHERE key = 'capture_guarded:${scope.replace("*", "")}'`);
  }

  for (const [table, template, set] of [
    ["request", "request.a", () => setRule(gateway, "request.a", { bytes: 0, guardConsumers: false })],
    ["command", "command.a", () => runToEnd(["retention", "command.a", "--age", "0s", "--url", gateway.base])],
    ["prefix", "prefix.{tenant}", () => setRule(gateway, "prefix.*", { count: 0 })],
    ["setting", "setting.{tenant}", () => {}],
    [
      "statement",
      "statement.{tenant}",
      () =>
        sql(
          usesPostgres
            ? "SELECT streamld.set_retention('statement.a', count => 0)"
            : "INSERT INTO streamld_retention (stream, count) VALUES ('statement.a', 0)",
        ),
    ],
  ])
    test(`deletes only the history without keepLatest: ${table}`, async () => {
      await captured(table, template);
      await sql(`UPDATE ${table} SET n = 1 WHERE id = 1; DELETE FROM ${table} WHERE id = 2`);
      await drained(`${table}.a`);

      await set();

      await trimmedTo(gateway, `${table}.a`, 0);
      const rows = await latest(`${table}.a`);
      assert.deepEqual(tableFrom(rows), await sqlTable(table));
      assert.ok(
        rows.every(({ sequence }) => sequence <= 5),
        "a repair has published the rows again",
      );
      assert.equal((await ruleOf(gateway, `${table}.a`)).warnings, undefined);
    });

  test("purges tombstones without keepLatest, and deletes rows once the capture is removed", async () => {
    await captured("ended");
    await sql("DELETE FROM ended WHERE id = 2");
    await drained("ended");
    await setRule(gateway, "ended", { count: 0, tombstoneAge: 0 });
    await trimmedTo(gateway, "ended", 0);
    await until(async () => `${(await latest("ended")).map(({ key }) => key)}` === "1,3", "the purge");

    await capture("ended", "--remove");
    await publish(gateway, "ended", 1);

    await trimmedTo(gateway, "ended", 0);
    assert.deepEqual(await latest("ended"), []);
  });

  test("keeps its opt-out at the first capture, even if it has the limits of the default", async () => {
    const rule = await setRule(gateway, "chosen", { ...savedRule, guardConsumers: false });

    await captured("chosen");

    assert.deepEqual(await ruleOf(gateway, "chosen"), rule);
  });

  test("gets keepLatest if it precedes the capture, so that a removed capture can resume", async () => {
    await setRule(gateway, "earlier.*", { count: 99 });
    await captured("earlier", "earlier.{tenant}");
    await drained("earlier.a");
    await capture("earlier", "--remove");

    await capture("earlier", "--stream", "earlier.{tenant}");

    assert.equal((await ruleOf(gateway, "earlier.a")).keepLatest, true);
  });

  for (const [table, stream, scope] of [
    ["single", "single", "single"],
    ["tenants", "tenants.{tenant}", "tenants.*"],
  ])
    test(`is guarded by a new capture, and once by a repeated one: ${stream}`, async () => {
      const name = scope.replace("*", "a");
      await captured(table, stream);
      assert.equal(await isGuarded(name), true);

      await unguard(scope);
      await capture(table);
      assert.equal(await isGuarded(name), true);

      await setRule(gateway, scope, { ...savedRule, guardConsumers: false });
      await capture(table);
      assert.equal(await isGuarded(name), false);
    });

  test("is guarded by a repair only if it is the rule that the capture saved", async () => {
    for (const table of ["migrated", "edited"]) await captured(table);
    await unguard("migrated");
    await unguard("edited", { ...savedRule, count: 99 });

    await sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${rebuild("migrated", columns)} ${rebuild("edited", columns)} COMMIT`);

    for (const table of ["migrated", "edited"]) await repaired(table);
    assert.deepEqual([await isGuarded("migrated"), await isGuarded("edited")], [true, false]);
  });
});
