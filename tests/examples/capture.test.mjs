// engines: sqlite
// builds: release
//
// Runs docs/guides/capture.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

test("the capture guide", async (t) => {
  const page = await openManualPage(t, "docs/guides/capture.md");
  await page.run({ until: "Remove a capture" });
  await page.shell(`
    streamld capture sqlite:shop.db orders --print > up.sql
    sqlite3 -bail -cmd '.timeout 5000' shop.db 'BEGIN IMMEDIATE' '.read up.sql' 'COMMIT'`);
  await page.run();

  await page.shell(`sqlite3 -cmd '.timeout 5000' shop.db "CREATE TABLE issues (id INTEGER PRIMARY KEY, is_private BOOLEAN, deleted_at TEXT);
    INSERT INTO issues VALUES (1, false, NULL), (2, true, NULL)"`);
  const summary = await page.shell("streamld capture sqlite:shop.db issues --columns id --where deleted_at=null --where is_private=false");
  assert.match(summary, /\(1 row\).*Only rows with: +deleted_at=null, is_private=false/s);
  assert.match(await page.shell("streamld read orders --latest"), /"status":"paid"/, "the stream keeps its events");
  assert.doesNotMatch(page.output("subscriber"), /card/);
});
