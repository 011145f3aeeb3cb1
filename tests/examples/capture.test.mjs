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
  assert.match(await page.shell("streamld read orders --latest"), /"status":"paid"/, "the stream keeps its events");
  assert.doesNotMatch(page.output("subscriber"), /card/);
});
