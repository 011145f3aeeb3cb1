// engines: postgres
// builds: release
//
// The commands for a store's upkeep, where Postgres does not have one.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runToEnd } from "../../support/gateway.mjs";
import { freshDatabase } from "../../support/postgres.mjs";

test("a database without our tables is named as such", async (t) => {
  const { url, drop } = await freshDatabase();
  t.after(drop);

  for (const command of ["export", "restore", "migrate"]) {
    const { code, stderr } = await runToEnd([command, url]);
    assert.equal(code, 1);
    assert.match(stderr, /streamld's tables are missing/, command);
  }
});
