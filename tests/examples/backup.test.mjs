// engines: sqlite
// builds: release
//
// docs/operations/backup.md. postgres_backup.test.mjs runs its Postgres commands.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";

const page = "docs/operations/backup.md";

for (const isRunning of [true, false]) {
  test(`a reader gets a gap after a restore while the gateway is ${isRunning ? "running" : "stopped"}`, async (t) => {
    const manual = await openManualPage(t, page);
    await manual.run({ until: "Restore SQLite" });
    await manual.shell("seq 2 | streamld publish orders --ndjson");
    const before = JSON.parse(await manual.shell("streamld streams --json"));

    if (!isRunning) await manual.stop("gateway", "SIGTERM");
    await manual.run({ until: "Back up and restore Postgres" });
    const { base } = isRunning ? { base: manual.url() } : await startGateway(t, { store: `sqlite:${manual.dir}/data/streamld.db` });
    await manual.shell(`seq 4 | streamld publish orders --ndjson --url ${base}`);

    const response = await fetch(`${base}/streams/orders/events?after=${before.head}&epoch=${before.epoch}`);
    const { reason, head } = await response.json();
    assert.deepEqual([response.status, reason, head], [409, "epoch", 7]);
  });
}

test("events from after the backup can be published again", async (t) => {
  const manual = await openManualPage(t, page);
  await manual.run({ until: "Restore SQLite" });
  await manual.shell("streamld publish orders 4 5 --key late");
  await manual.run({ until: "Back up and restore Postgres" });

  await manual.shell(namedBlock(page, "republish"));

  assert.equal(await manual.shell("streamld read orders --key late --format payload"), "4\n5\n");
});

test("a command reads a backup with --store", async (t) => {
  const manual = await openManualPage(t, page);
  await manual.run({ until: "Restore SQLite" });

  assert.equal(await manual.shell("streamld read orders --store copy.db --last 1 --format payload"), "3\n");
});

test("verify prints a store path with a newline on one line", async (t) => {
  const manual = await openManualPage(t, page);
  await manual.run({ until: "Verify a store or a backup" });

  assert.match(await manual.shell("mv copy.db $'a\\nb.db'; streamld verify $'a\\nb.db'"), /^a\\\w+b\.db is intact: .*\n$/);
});
