// engines: sqlite postgres
// builds: broad asan
//
// Retention does not delete a stream that the repair of a capture would restore.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { afterRound, expired, setRule } from "../../support/retention.mjs";

describe("a captured stream", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: ["--capture-repair", "off"] });
  const { sql, capture, problems } = captureTools(gateway);
  const exists = async (stream) => (await call(gateway, "GET", at(stream))).status === 200;

  for (const [table, limit] of [
    ["idle", () => ({ expireAfter: 1 })],
    ["dated", () => ({ expireAt: Date.now() + 1000 })],
  ])
    test(`of a tenant expires only without rows, or after the removal of the capture: ${table}`, async () => {
      await sql(`CREATE TABLE ${table} (id integer PRIMARY KEY, tenant text); INSERT INTO ${table} VALUES (1, 'a'), (2, 'a'), (3, 'b'), (4, 'c')`);
      await capture(table, "--stream", `${table}.{tenant}`, "--columns", "*");
      await sql(`DELETE FROM ${table} WHERE id IN (2, 4)`);

      await setRule(gateway, `${table}.*`, { count: 0, keepLatest: true, ...limit() });
      await expired(gateway, `${table}.c`);
      await sql(`DELETE FROM ${table} WHERE tenant = 'b'`);
      await expired(gateway, `${table}.b`);

      assert.ok(await exists(`${table}.a`));
      assert.equal(await problems(`${table}.{tenant}`), "");
      await capture(table, "--remove");
      await expired(gateway, `${table}.a`);
    });

  test("of a whole table does not expire, even if it is empty", async () => {
    await sql("CREATE TABLE whole (id integer PRIMARY KEY)");
    await capture("whole", "--columns", "*");
    await publish(gateway, "whole.other", 1, { query: "?key=1" });

    for (const stream of ["whole", "whole.other"]) await setRule(gateway, stream, { keepLatest: true, expireAfter: 1 });
    await expired(gateway, "whole.other");
    await afterRound(gateway);

    assert.ok(await exists("whole"));
    assert.equal(await problems("whole"), "");
  });
});
