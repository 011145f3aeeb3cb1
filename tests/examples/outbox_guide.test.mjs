// engine: postgres
// Runs docs/guides/outbox.md, which covers both engines.

import assert from "node:assert/strict";
import { test } from "node:test";
import { freshDatabase } from "../integration/support/postgres.mjs";
import { python } from "../integration/support/tools.mjs";
import { openManualPage } from "./support/manual_page.mjs";

test("the outbox guide", async (t) => {
  const database = await freshDatabase();
  const replace = { "postgres://shop@127.0.0.1/shop": database.url, "python3 ": `${python} ` };
  const page = await openManualPage(t, "docs/guides/outbox.md", { replace });
  t.after(() => database.drop());
  const publishOrders = `printf '{"customer":"ada","total":1}\\n%.0s' {1..250} | streamld publish orders --ndjson >/dev/null`;
  const recreateStream = `streamld delete orders --yes; streamld publish orders '{"customer":"ada","total":1}'`;

  await page.run({ until: "Postgres" });
  assert.doesNotMatch(page.output("subscriber"), /bob/);
  await page.shell(publishOrders);
  await page.shell(`for _ in 1 2 3; do ${python} revenue.py & done; wait`);
  assert.equal(await page.shell("sqlite3 revenue.db 'SELECT total FROM revenue'"), "300\n", "concurrent consumers count each event once");
  await page.shell(recreateStream);
  assert.match(await page.shell(`${python} revenue.py`, { fails: true }), /"reason":"epoch"/);
  await page.stop("subscriber");

  await page.run();
  assert.doesNotMatch(page.output("subscriber"), /bob/);
  const update = `psql "$DATABASE_URL" -c 'SELECT update_revenue()'`;
  await page.shell(publishOrders);
  await page.shell(`for _ in 1 2 3 4; do ${update} & done; wait`);
  assert.equal(await page.shell(`psql "$DATABASE_URL" -Atc 'TABLE revenue'`), "ada|300\n", "concurrent calls count each event once");
  await page.shell(recreateStream);
  assert.match(await page.shell(update, { fails: true }), /gap: the stream was deleted or restored/);
});
