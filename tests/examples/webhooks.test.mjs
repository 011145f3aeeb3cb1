// engines: sqlite
// builds: release
//
// Runs docs/reference/webhooks.md.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

test("the webhooks guide", async (t) => {
  const page = await openManualPage(t, "docs/reference/webhooks.md");
  await page.run();
  const secret = await page.shell('printf %s "$SECRET"');
  const signedWith = (key, body = "{}") => ({
    "X-GitHub-Delivery": "delivery-1",
    "X-GitHub-Event": "push",
    "X-Hub-Signature-256": `sha256=${createHmac("sha256", key).update(body).digest("hex")}`,
  });
  const statusOf = async (stream, headers, body = "{}") => {
    const request = { method: "POST", body, headers: { "Content-Type": "application/json", ...headers } };
    return (await fetch(`${page.url()}/streams/${stream}/events`, request)).status;
  };

  const push = await page.shell('printf %s "$BODY"');
  const readPushes = () => page.shell("streamld read git.shop --key push --format payload --token-file tokens");
  assert.equal(await readPushes(), `${push}\n`);
  assert.ok((await statusOf("git.shop", signedWith(secret, push), push)) < 300);
  assert.equal(await readPushes(), `${push}\n`, "a repeated delivery stores nothing");
  assert.equal(await statusOf("git.shop", {}), 401, "unsigned");
  assert.equal(await statusOf("git.shop", signedWith("wrong-secret")), 401, "another secret");
  assert.equal(await statusOf("git.shop", signedWith(secret)), 422, "the same ID with another body");
  assert.equal(await statusOf("billing", signedWith(secret)), 401, "outside the pattern");
});
