// engines: sqlite
// builds: release
// tools: jq
//
// Runs the pages on stream names, authentication, JWTs and revocation.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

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

test("authentication.md: the token file, a ticket, and the requests that it says are rejected", async (t) => {
  const page = await runPage(t, "reference/authentication.md");
  await page.start("gateway", "streamld serve --tokens tokens");
  const published = await page.shell(`curl -H 'Authorization: Bearer shop-token-0123456789' --json 1 ${page.url()}/streams/orders.eu/events`);
  assert.deepEqual(JSON.parse(published), { stream: "orders.eu", sequence: 1 });

  await page.shell(`TOKEN=billing-token-0123456789
    TICKET=$(curl -X POST -H "Authorization: Bearer $TOKEN" ${page.url()}/tickets | jq -r .ticket)`);
  await page.start("subscriber", `curl -N -H 'Accept: text/event-stream' "${page.url()}/streams/orders.eu/events?ticket=$TICKET"`);
  await until(() => page.output("subscriber").includes('data: {"@type":"Position","cursor":1,"head":1}'), "the ticket's subscription");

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

test("jwt.md: a gateway enforces a signed grant, and an audience excludes the token", async (t) => {
  const page = await runPage(t, "reference/jwt.md");
  const explanation = await page.shell(`(umask 077; openssl rand -hex 32 > jwt.key)
    JWT=$(streamld token sign --key-file jwt.key --subscribe orders.eu --consumers billing)
    echo "$JWT" | streamld token explain --jwt-keys jwt.key`);
  assert.match(explanation, /^the token is valid until .*\npublish: +nothing\nsubscribe: +orders\.eu\nconsumers: +billing\n$/);

  await page.start("gateway", "streamld serve --jwt-keys jwt.key");
  await page.shell("STREAMLD_TOKEN=$(streamld token sign --key-file jwt.key --publish '*') streamld publish orders.eu 1");

  await assertOnlyBillingSavesOffsets(page, "$JWT");
  assert.match(await page.shell('echo "$JWT" | streamld token explain --jwt-keys jwt.key --jwt-audience other', { fails: true }), /`aud`/);
});

test("revocation.md: a renamed stream keeps its entries, and a retired one needs no setting", async (t) => {
  const page = await openManualPage(t, "docs/reference/revocation.md");
  const manual = await readFile(new URL("../../docs/reference/revocation.md", import.meta.url), "utf8");
  const [, retire] = /```sql name=retire\s+([^`]*)```/.exec(manual);
  const serve = "streamld serve --jwt-keys jwt.key";
  const query = (sql) => page.shell(`sqlite3 -cmd '.timeout 60000' streamld.db "${sql}"`);
  async function runUntilRecorded(stream) {
    await page.start("gateway", `${serve} --revocations ${stream}`);
    assert.equal(await statusOf(page, '-H "Authorization: Bearer $JWT"', "/streams"), 401);
    await until(() => query(`SELECT 1 FROM streamld_meta WHERE key = 'protected_stream:${stream}'`), "the record");
    await page.stop("gateway");
  }
  await page.shell(`(umask 077; openssl rand -hex 32 > jwt.key)
    JWT=$(streamld token sign --key-file jwt.key --subject ann --subscribe '*')
    streamld sql --engine sqlite | sqlite3 -bail streamld.db
    streamld publish revocations --store streamld.db --key ann '{}'`);
  await runUntilRecorded("revocations");
  assert.match(await page.shell(`${serve} --revocations blocked`, { fails: true }), /Stop using a stream/);

  await page.shell("streamld read revocations --store streamld.db --json | streamld publish blocked --store streamld.db --envelope");
  await query(retire);
  await runUntilRecorded("blocked");

  await query(retire.replace(":revocations", ":blocked"));
  await page.start("gateway", serve);
  assert.equal(await statusOf(page, '-H "Authorization: Bearer $JWT"', "/streams"), 200);
});
