// engines: postgres
// builds: release
// tools: python
//
// Runs docs/guides/outbox.md and docs/guides/exactly-once.md, which cover both engines.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { freshDatabase } from "../support/postgres.mjs";
import { python } from "../support/tools.mjs";
import { usePythonClient } from "./support/python_client.mjs";

async function openGuide(t, path) {
  const database = await freshDatabase();
  const replace = { "postgres://shop@127.0.0.1/shop": database.url, "python3 ": `${python} ` };
  const page = await openManualPage(t, path, { replace });
  t.after(() => database.drop());
  return page;
}

test("the outbox guide", async (t) => {
  const page = await openGuide(t, "docs/guides/outbox.md");

  await page.run({ until: "Postgres" });
  assert.doesNotMatch(page.output("subscriber"), /bob/);
  await page.stop("subscriber");
  await page.run();
  assert.doesNotMatch(page.output("subscriber"), /bob/);
});

test("the exactly-once guide", async (t) => {
  const page = await openGuide(t, "docs/guides/exactly-once.md");
  await usePythonClient(page);
  const publishOrders = `printf '{"customer":"ada","total":1}\\n%.0s' {1..250} | streamld publish orders --ndjson >/dev/null`;
  const recreateStream = `streamld delete orders --yes; streamld publish orders '{"customer":"ada","total":1}'`;

  const loseAnOrder = (placeOrder) => page.shell(`${placeOrder}; ${placeOrder}; streamld trim orders --keep 1 --even-unhandled --yes`);

  await page.run({ until: "Recover from a gap on SQLite" });
  await loseAnOrder("sqlite3 -bail -cmd '.timeout 5000' shop.db < order-sqlite.sql");
  assert.match(await page.shell(`${python} revenue.py`, { fails: true }), /GapError: .*reason: trimmed/);
  await page.run({ until: "Postgres" });
  assert.equal(await page.shell(`${python} revenue.py`), "ada 60\n");
  await page.shell(publishOrders);
  await page.shell(`for _ in 1 2 3; do ${python} revenue.py & done; wait`);
  assert.equal(await page.shell("sqlite3 revenue.db 'SELECT total FROM revenue'"), "310\n", "concurrent consumers count each event once");
  await page.shell(recreateStream);
  assert.match(await page.shell(`${python} revenue.py`, { fails: true }), /reason: epoch/);

  const update = `psql "$DATABASE_URL" -Atc 'SELECT update_revenue()'`;
  await page.run({ until: "Recover from a gap on Postgres" });
  await loseAnOrder('psql "$DATABASE_URL" -f order-postgres.sql');
  assert.match(await page.shell(update, { fails: true }), /gap: events 2 to 2 were trimmed/);
  await page.run();
  assert.equal(await page.shell(`${update} -c 'TABLE revenue'`), "3\nada|60\n");
  await page.shell(publishOrders);
  await page.shell(`for _ in 1 2 3 4; do ${update} & done; wait`);
  assert.equal(await page.shell(`psql "$DATABASE_URL" -Atc 'TABLE revenue'`), "ada|310\n", "concurrent calls count each event once");
  await page.shell(recreateStream);
  assert.match(await page.shell(update, { fails: true }), /gap: the stream was deleted or restored/);
});
