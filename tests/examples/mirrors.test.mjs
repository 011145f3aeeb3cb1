// engines: sqlite
// builds: release
//
// docs/operations/mirrors.md

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";

test("the mirror of the manual serves its copy without the upstream, and gets a new epoch when promoted", async (t) => {
  const page = await openManualPage(t, "docs/operations/mirrors.md");
  const readCopy = async () => (await fetch(`${page.url(8081)}/streams/orders.eu`, { headers: { connection: "close" } })).json();
  await page.run();
  const refused = await page.shell(`curl -i --json 2 ${page.url(8081)}/streams/orders.eu/events`);
  assert.match(refused, /^HTTP\/1.1 403 /, "the copy is read-only");
  await page.stop("upstream");
  const copy = await readCopy();
  assert.equal(copy.head, 1);

  await page.start("mirror", `streamld serve --listen ${new URL(page.url(8081)).host} --store sqlite:mirror.db`);
  assert.equal(await page.shell(`streamld publish orders.eu 2 --url ${page.url(8081)}`), "2\n");

  assert.notEqual((await readCopy()).epoch, copy.epoch);
});
