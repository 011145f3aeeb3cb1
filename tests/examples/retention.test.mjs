// engines: sqlite
// builds: release
//
// docs/operations/retention.md.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

test("the examples print what the page shows, and the rule deletes what the preview predicted", async (t) => {
  const manual = await openManualPage(t, "docs/operations/retention.md");
  await manual.run({ until: "Preview a rule" });
  const preview = await manual.shell("streamld retention 'orders.*' --count 100 --dry-run");
  assert.match(preview, /^Checked 2 streams, and skipped 1 with a more specific rule.\n1000 events would be deleted now/m);
  assert.match(preview, /deletion of 300 events.*streamld consumers orders.eu billing --delete\nThis was a dry run/s);
  await manual.run({ until: "Trim a stream manually" });
  assert.match(await manual.shell("streamld retention"), /EVENTS DELETED +STREAMS DELETED\n.*^orders.audit +keep-all +store +0 +0$/ms);
  assert.match(await manual.shell("streamld retention orders.audit --remove --dry-run"), /^200 events would be deleted now/m);
  assert.match(await manual.shell("streamld trim orders.audit --keep 50"), /^250 events would be deleted.*\nnothing was deleted/);
  await manual.run();
  assert.equal(await manual.shell("streamld publish orders.audit 1"), "301\n", "a deleted stream continues after its old head");

  const count = async (stream) => (await (await fetch(`${manual.url()}/streams/${stream}`)).json()).count;
  await until(async () => (await count("orders.eu")) === 400 && (await count("orders.us")) === 100, "the rule is applied");
  assert.match(await manual.shell("streamld check --config streamld.conf"), /job\.\*\?bytes=10MB&expire-after=(7d|1w)/);
});
