// engine: sqlite
// Runs docs/guides/capture.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "./support/manual_page.mjs";

test("the capture guide", async (t) => {
  const page = await openManualPage(t, "docs/guides/capture.md");
  await page.run();
  assert.doesNotMatch(page.output("subscriber"), /card/);
});
