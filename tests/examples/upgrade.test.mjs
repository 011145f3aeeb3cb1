// engines: sqlite
// builds: release
//
// The store commands of docs/operations/upgrade.md.
// tests/packages/debian.test.mjs runs the package commands.

import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { fill, streamInfo } from "../support/http.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { samplePath } from "../support/releases.mjs";

test("a downgrade returns to the backup made before the upgrade, with a new epoch", async (t) => {
  const gateway = await startGateway(t);
  const replace = { "runuser -u streamld -- ": "", "/var/lib/streamld/streamld.db": gateway.path, "/var/lib/streamld": gateway.dir };
  const page = await openManualPage(t, "docs/operations/upgrade.md", { replace });
  await fill(gateway, "orders", 3);
  await page.run({ until: "Downgrade" });
  await fill(gateway, "orders", 2);
  const upgraded = await streamInfo(gateway, "orders");

  await gateway.stop();
  await page.run({ until: "Migrate from format 1" });
  await gateway.start();

  const downgraded = await streamInfo(gateway, "orders");
  assert.equal(downgraded.head, 3);
  assert.notEqual(downgraded.epoch, upgraded.epoch);
});

test("the documented migration converts a store in format 1", async (t) => {
  const replace = { "runuser -u streamld -- ": "", "/var/lib/streamld/": "" };
  const page = await openManualPage(t, "docs/operations/upgrade.md", { replace });
  await copyFile(samplePath("bb3e10a", "sqlite.db"), `${page.dir}/streamld.db`);
  assert.match(await page.shell("streamld streams --store streamld.db; streamld verify streamld.db"), /schema version 1/);

  page.skip({ until: "Migrate from format 1" });
  await page.run();

  assert.match(await page.shell("streamld verify streamld.db"), /schema version 2/);
});
