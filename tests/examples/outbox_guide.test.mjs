// engines: postgres
// builds: release
//
// Runs docs/guides/outbox.md, which covers both engines.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { freshDatabase } from "../support/postgres.mjs";

test("the outbox guide", async (t) => {
  const database = await freshDatabase();
  const page = await openManualPage(t, "docs/guides/outbox.md", { replace: { "postgres://shop@127.0.0.1/shop": database.url } });
  t.after(() => database.drop());

  await page.run({ until: "Postgres" });
  assert.doesNotMatch(page.output("subscriber"), /bob/);
  await page.stop("subscriber");
  await page.run();
  await page.shell(`psql '${database.url}' -c "BEGIN; SELECT streamld.publish('orders', '2'); ROLLBACK; SELECT streamld.publish('orders', '3')"`);
  assert.match(await page.shell("streamld tail orders --after 0 --limit 2"), /^1 .*\{"customer":"ada","total":20\}\n2 .* 3\n$/);
});
