// engines: sqlite
// builds: release
// tools: jq
//
// Runs the pages on stream names, authentication and JWTs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

async function runPage(t, name) {
  const page = await openManualPage(t, `docs/${name}`);
  await page.run();
  return page;
}

/** The HTTP status of a request that curl makes in the reader's shell. */
async function statusOf(page, options, path) {
  return Number(await page.shell(`curl -o /dev/null -w '%{http_code}' ${options} "${page.url()}${path}"`));
}

async function assertOnlyBillingSavesOffsets(page, token) {
  const options = `-X PUT -H "Authorization: Bearer ${token}" --json '{"offset":1}'`;
  assert.equal(await statusOf(page, options, "/streams/orders.eu/consumers/billing"), 200);
  assert.equal(await statusOf(page, options, "/streams/orders.eu/consumers/mailer"), 403);
}

test("naming-streams.md: the examples, and how commands take names", async (t) => {
  const page = await runPage(t, "naming-streams.md");

  assert.match(await page.shell("streamld read user.ann@example%2Eorg.inbox"), /Hello/);
  await page.shell("streamld retention user.ann@example%252Eorg.inbox --count 5");
  assert.equal(await statusOf(page, "", "/streams/user.ann@example%252Eorg.inbox/retention"), 200);
  assert.match(await page.shell("streamld retention 'user.*.inbox' --count 5", { fails: true }), /prefix/);
});

test("authentication.md: the examples, and the requests that it says are rejected", async (t) => {
  const page = await runPage(t, "reference/authentication.md");

  await assertOnlyBillingSavesOffsets(page, "$TOKEN");
  assert.equal(await statusOf(page, "-H 'Authorization: Bearer shop-token-0123456789'", "/streams/orders.eu/events"), 403);
  assert.equal(await statusOf(page, "-H 'Accept: text/event-stream'", "/streams/orders.eu/events?ticket=$TICKET"), 401);

  await page.start("gateway", "streamld serve --tokens tokens --token-cookie session --allow-origin https://app.example");
  const headers = await page.shell(`curl -fsI -b "session=$TOKEN" -H 'Origin: https://app.example' ${page.url()}/streams/orders.eu`);
  assert.match(headers, /Allow-Origin: https:\/\/app\.example\s/);
  assert.match(headers, /Allow-Credentials: true/);
  assert.match(headers, /Expose-Headers: ETag, Link, Link-Template, Location, Idempotency-Replayed, Retry-After, X-Request-Id/);
  assert.equal(await statusOf(page, '-b "session=$TOKEN"', "/streams/orders.eu"), 401);
  assert.equal(await statusOf(page, `-b "session=$TOKEN" -H 'Origin: https://other.example'`, "/streams/orders.eu"), 403);
});

test("jwt.md: a gateway enforces the example's grant, and an audience excludes the token", async (t) => {
  const page = await runPage(t, "reference/jwt.md");
  await page.start("gateway", "streamld serve --jwt-keys jwt.key");
  await page.shell("STREAMLD_TOKEN=$(streamld token sign --key-file jwt.key --publish '*') streamld publish orders.eu 1");

  await assertOnlyBillingSavesOffsets(page, "$JWT");
  assert.match(await page.shell('echo "$JWT" | streamld token explain --jwt-keys jwt.key --jwt-audience other', { fails: true }), /`aud`/);
});
