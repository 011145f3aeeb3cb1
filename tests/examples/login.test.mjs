// engines: sqlite
// builds: release
//
// Runs docs/guides/login.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

test("the login guide", async (t) => {
  const page = await openManualPage(t, "docs/guides/login.md");
  await page.run();

  const explanation = await page.shell(`curl '${page.url(3000)}/token?sub=ann@example.org' | streamld token explain --config streamld.conf`);
  assert.match(explanation, /user\.ann@example%2Eorg\.\*/);

  await page.shell(`echo 'anonymous-grant = {"subscribe":["public.*"]}' >> streamld.conf`);
  await page.start("gateway", "streamld serve --config streamld.conf");
  await page.shell("streamld publish public.board 7 --token-file tokens");
  assert.equal(await page.shell("streamld read public.board --format payload"), "7\n");
});
