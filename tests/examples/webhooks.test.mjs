// engine: sqlite
// Runs docs/guides/webhooks.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { python } from "../integration/support/tools.mjs";
import { openManualPage } from "./support/manual_page.mjs";

test("the webhooks guide", async (t) => {
  const page = await openManualPage(t, "docs/guides/webhooks.md", { replace: { "python3 ": `${python} ` } });
  await page.run();
  const send = (args, options) => page.shell(`${python} send.py ${args}`, options);

  assert.equal((await fetch(`${page.url()}/streams/git.shop/events`, { method: "POST", body: "{}" })).status, 401, "unsigned");
  assert.match(await send(`standard "$BILLING_SECRET" billing msg-1 '{"type":"invoice.paid"}'`), /^201 duplicate/);
  assert.match(await send(`standard "$BILLING_SECRET" billing msg-1 '{}'`, { fails: true }), /^422/);
  assert.match(await send(`github "$GITHUB_SECRET" billing delivery-3 '{}'`, { fails: true }), /^401/, "outside the pattern");
  assert.match(await page.shell("streamld read git.shop --key push --json"), /refs\/heads\/main/);
});
