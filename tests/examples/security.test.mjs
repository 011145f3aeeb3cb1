// engines: sqlite
// builds: release
//
// docs/operations/security.md

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

test("the security page sets up tokens, CORS and TLS", async (t) => {
  const page = await openManualPage(t, "docs/operations/security.md");
  await page.run({ until: "Enable TLS" });
  const grants = await page.shell("awk 'NR < 3 { print $2 }' tokens");
  assert.equal(grants, '{"publish":["orders.*"]}\n{"subscribe":["orders.*"],"consumers":["billing"]}\n');

  const worker = `-H "Authorization: Bearer $(awk 'NR == 2 { print $1 }' tokens)"`;
  const saveOffset = (consumer) =>
    page.shell(`curl -s -o /dev/null -w '%{http_code}' ${worker} -X PUT --json '{"offset":1}' ${page.url()}/streams/orders.eu/consumers/${consumer}`);
  assert.equal(await saveOffset("billing"), "200");
  assert.equal(await saveOffset("mailer"), "403");

  const listStreams = (options) => page.shell(`curl -s -o /dev/null -w '%{http_code}' ${options} ${page.url()}/streams`);
  assert.equal(await listStreams(""), "401");
  assert.equal(await listStreams(`${worker} -H 'Origin: https://app.example'`), "200");
  assert.equal(await listStreams(`${worker} -H 'Origin: https://other.example'`), "403");

  await page.run();
});
