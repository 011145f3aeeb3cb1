// engines: postgres
// builds: release
// extended: postgres
// tools: chromium orms
// load: light
//
// Django and Alembic migrate captured tables on both engines, while a page in Chromium shows them. Each migration has
// its own table, and all run together, because a repair waits until the schema has been unchanged for some seconds.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { byId, captureTools } from "../support/capture.mjs";
import { startGateway } from "../support/gateway.mjs";
import { until, workloadSeconds } from "../support/wait.mjs";
import { alembic, django, openProject } from "./support/frameworks.mjs";

const batch = (operation) => `with op.batch_alter_table(TABLE) as batch: batch.${operation}`;
const renames = (...pairs) => ({
  Django: pairs.map(([from, to]) => `RenameField(TABLE, "${from}", "${to}")`),
  Alembic: pairs.map(([from, to]) => batch(`alter_column("${from}", new_column_name="${to}")`)),
});
const drop = (column) => ({ Django: [`RemoveField(TABLE, "${column}")`], Alembic: [batch(`drop_column("${column}")`)] });

// The column `total` is published, and `card` is hidden. The name of a renamed column depends on whether the framework
// rebuilds the table. `totalNames` lists the possible names; null stands for none.
const migrations = {
  add_column: {
    ends: "live",
    Django: ['AddField(TABLE, "note", TextField(default="secret"))'],
    Alembic: [batch('add_column(Column("note", Text, server_default="secret"))')],
  },
  retype_column: {
    ends: "live",
    totalType: String,
    Django: ['AlterField(TABLE, "total", TextField(null=True))'],
    Alembic: [batch('alter_column("total", type_=Text)')],
  },
  add_constraint: {
    ends: "live",
    Django: ['AddConstraint(TABLE, UniqueConstraint(fields=["total"], name="unique_total"))'],
    Alembic: [batch('create_unique_constraint("unique_total", ["total"])')],
  },
  rename_table: {
    ends: "live",
    newName: "renamed",
    Django: ['AlterModelTable(TABLE, "renamed")'],
    Alembic: ['op.rename_table(TABLE, "renamed")'],
  },
  rename_hidden: { ends: "live", ...renames(["card", "account"]) },
  drop_hidden: { ends: "live", ...drop("card") },
  rename_published: { ends: "live", totalNames: ["amount", null], ...renames(["total", "amount"]) },
  drop_published: { ends: "live", totalNames: [null], ...drop("total") },
  swap_names: { ends: "stale", ...renames(["total", "amount"], ["card", "total"], ["amount", "card"]) },
};
const tables = Object.keys(migrations);

const ids = [1, 2, 3, 4];
const fill = (table) => `INSERT INTO ${table} (id, status, total, card) VALUES ${ids.map((id) => `(${id}, 'new', ${id}, 'secret')`)}`;
const rowsText = (firstStatus, totalType = Number, totalName = "total") =>
  JSON.stringify(byId(ids.map((id) => ({ id, status: id === 1 ? firstStatus : "new", ...(totalName && { [totalName]: totalType(id) }) }))));

const program = await bundle("captured_tables.jsx");

/** Shows the tables, and records their current texts and all that the page requests and receives. */
async function watchTables(page) {
  const seen = { texts: {}, frames: "", requests: [] };
  page.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => (seen.frames += payload)));
  page.on("request", (request) => request.url().endsWith("/favicon.ico") || seen.requests.push(request.url()));
  await page.exposeFunction("report", (texts) => Object.assign(seen.texts, texts));
  await page.addScriptTag({ content: program });
  await page.evaluate((streams) => {
    const report = () => window.report(Object.fromEntries([...document.querySelectorAll("p")].map((p) => [p.id, p.textContent])));
    new MutationObserver(report).observe(document.body, { subtree: true, childList: true, characterData: true });
    window.showTables(streams);
  }, tables);
  return seen;
}

/** Returns "live" or "stale", or nothing while the page is behind or a repair may follow. */
async function outcome(gateway, table, text) {
  if (text === "stale") return gateway.stderr.includes(`'${table}' is not repaired automatically`) && "stale";
  const { totalType, totalNames = ["total"] } = migrations[table];
  if (!totalNames.some((name) => text === rowsText("paid", totalType, name))) return false;
  return ["", "table-altered"].includes(await captureTools(gateway).problems(table)) && "live";
}

async function migrateTables(t, framework, gateway, page) {
  const { sql, capture } = captureTools(gateway);
  const project = await openProject(t, framework, gateway.store);
  await project.apply(
    "0001",
    tables.map((table) => framework.createTable(table)),
  );
  await sql(tables.map(fill).join(";"));
  for (const table of tables) await capture(table, "--columns", "id,status,total");
  const seen = await watchTables(page);
  await until(() => tables.every((table) => seen.texts[table] === rowsText("new")), "the initial rows");

  for (const [index, table] of tables.entries()) {
    const operations = migrations[table][framework.name].map((operation) => operation.replace("TABLE", `"${table}"`));
    await project.call("add_migration", `${index + 2}`.padStart(4, "0"), operations);
  }
  await project.call("migrate", `${tables.length + 1}`.padStart(4, "0"));
  const migratedAt = Date.now();
  await sql(tables.map((table) => `UPDATE ${migrations[table].newName ?? table} SET status = 'paid' WHERE id = 1`).join(";"));

  await Promise.all(
    Object.entries(migrations).map(async ([table, { ends }]) => {
      const result = await until(() => outcome(gateway, table, seen.texts[table]), `the outcome of ${table}`, workloadSeconds);
      t.diagnostic(`${table}: ${result} after ${Date.now() - migratedAt} ms`);
      assert.equal(result, ends, `${table} ends ${result}:\n${gateway.stderr}`);
    }),
  );
  assert.deepEqual(seen.requests, [], "the page uses only its WebSocket");
  assert.match(seen.frames, /paid/);
  assert.doesNotMatch(seen.frames, /secret/);
}

describe("a page shows a migrated table's rows or that they are stale, and no hidden value", { concurrency: true }, () => {
  const open = sharedBrowser();

  for (const framework of [django, alembic]) {
    const skip = framework.skip();
    for (const engine of ["sqlite", "postgres"]) {
      test(`${framework.name} on ${engine}`, { skip }, async (t) => {
        const gateway = await startGateway(t, { engine });
        await migrateTables(t, framework, gateway, await open(t, `${gateway.base}/healthz`));
      });
    }
  }
});
