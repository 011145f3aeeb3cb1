// engines: postgres
// builds: release
//
// docs/operations/moving-a-store.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { freshDatabase } from "../support/postgres.mjs";

const path = "docs/operations/moving-a-store.md";
const documentedUrl = "postgres://streamld@127.0.0.1/streamld";

test("a move preserves events, sequence numbers, the epoch and trims", async (t) => {
  const database = await freshDatabase();
  const target = `'${database.url}'`;
  const page = await openManualPage(t, path, { replace: { [documentedUrl]: target } });
  t.after(database.drop);
  const onSource = (command) => page.shell(`${command} --store data/streamld.db`);
  await page.start("gateway", "mkdir data; streamld serve --store data/streamld.db --apply-retention off");
  await page.shell("seq 3 | streamld publish orders --ndjson");

  await page.run();
  await onSource("streamld publish orders 4");
  const secondCopy = await page.shell(namedBlock(path, "copy").replace(documentedUrl, target));

  assert.equal(secondCopy, "1 stream, 4 events, 3 of them already in the store\n");
  assert.equal(await page.shell(`streamld read orders --json --store ${target}`), await onSource("streamld read orders --json"));

  await onSource("streamld trim orders 2 --yes");
  await page.shell("streamld export data/streamld.db | streamld import --keep-epochs trimmed.db");

  for (const command of ["streamld streams --json", "streamld read orders --json"]) {
    assert.equal(await page.shell(`${command} --store trimmed.db`), await onSource(command));
  }
});
