// engine: sqlite
// Runs docs/guides/login.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "./support/manual_page.mjs";

test("the login guide", async (t) => {
  const page = await openManualPage(t, "docs/guides/login.md");
  await page.run();

  const explanation = await page.shell(`curl '${page.url(3000)}/token?sub=ann@example.org' | streamld token explain --config streamld.conf`);
  assert.match(explanation, /user\.ann@example%2Eorg\.\*/);
});
