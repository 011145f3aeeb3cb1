// engines: sqlite
// builds: release
//
// Runs docs/guides/webhooks.md.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

test("the webhooks guide", async (t) => {
  const page = await openManualPage(t, "docs/guides/webhooks.md");
  await page.run();
  const secret = await page.shell('printf %s "$SECRET"');
  const signedWith = (key) => ({
    "X-GitHub-Delivery": "delivery-1",
    "X-GitHub-Event": "push",
    "X-Hub-Signature-256": `sha256=${createHmac("sha256", key).update("{}").digest("hex")}`,
  });
  const statusOf = async (stream, headers) => {
    const request = { method: "POST", body: "{}", headers: { "Content-Type": "application/json", ...headers } };
    return (await fetch(`${page.url()}/streams/${stream}/events`, request)).status;
  };

  assert.equal(await statusOf("git.shop", {}), 401, "unsigned");
  assert.equal(await statusOf("git.shop", signedWith("wrong-secret")), 401, "another secret");
  assert.equal(await statusOf("git.shop", signedWith(secret)), 422, "the same ID with another body");
  assert.equal(await statusOf("billing", signedWith(secret)), 401, "outside the pattern");
});
