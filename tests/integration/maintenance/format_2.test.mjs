// engines: postgres
// builds: release
//
// Stores in format 2 whose retention view and function lack close_after.

import assert from "node:assert/strict";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { forThisVersion, freshDatabase, psqlOk } from "../../support/postgres.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { readSample, samplePath } from "../../support/releases.mjs";
import { setRule } from "../../support/retention.mjs";
import { command, exportOf, withoutVersion } from "../../support/transfer.mjs";

const roles = await command(["sql", "--engine", "postgres", "--roles"]);

async function assertWhole(store) {
  await command(["verify", store]);
  assert.equal(withoutVersion(await exportOf(store)), withoutVersion(readSample("b1a1582", `${store.split(":")[0]}.export`)));
}

async function createDatabase(t, sql = readSample("b1a1582", "postgres.sql") + roles) {
  const { url, drop } = await freshDatabase();
  t.after(drop);
  await psqlOk(url, await forThisVersion(sql));
  return url;
}

test("SQLite gains the column, and keeps the user's trigger on the view", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "streamld-format-2-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "store.db");
  copyFileSync(samplePath("b1a1582", "sqlite.db"), path);
  await sqliteOk(
    path,
    "CREATE TABLE audit (name); CREATE TRIGGER mine INSTEAD OF INSERT ON streamld_retention BEGIN INSERT INTO audit VALUES (NEW.stream); END;",
  );
  await assertWhole(`sqlite:${path}`);

  assert.match(await command(["migrate", `sqlite:${path}`]), /updated its views/);

  await assertWhole(`sqlite:${path}`);
  const usage = `INSERT INTO streamld_retention (stream, close_after) VALUES ('x', 7);
    UPDATE streamld_retention SET count = 1 WHERE stream = 'x';
    SELECT close_after FROM streamld_retention WHERE stream IN audit;`;
  assert.equal(Number(await sqliteOk(path, usage)), 7);
});

test("on Postgres, the printed migration gives the definitions and grants of a new schema", async (t) => {
  const sql = (flag) => command(["sql", "--engine", "postgres", flag]);
  const [old, fresh] = [await createDatabase(t), await createDatabase(t, await sql("--roles"))];

  await psqlOk(old, (await sql("--additions")).repeat(2));

  const definitions = `SELECT pg_get_functiondef(oid), proacl FROM pg_proc
    WHERE pronamespace = 'streamld'::regnamespace AND proname NOT IN ('reject_format_1', 'read_journal') ORDER BY 1;
    SELECT relname, pg_get_viewdef(oid), relacl FROM pg_class WHERE relnamespace = 'streamld'::regnamespace ORDER BY 1;`;
  assert.equal(await psqlOk(old, definitions), await psqlOk(fresh, definitions));
  await assertWhole(old);
});

test("on Postgres, the update keeps the user's function that calls set_retention()", async (t) => {
  const url = await createDatabase(t);
  await psqlOk(
    url,
    await forThisVersion("CREATE FUNCTION keep_five() RETURNS void BEGIN ATOMIC SELECT streamld.set_retention('x', count => 5); END"),
  );

  const gateway = await startGateway(t, { store: url });

  await setRule(gateway, "x", { closeAfter: 60 });
  assert.match(await psqlOk(url, "SELECT keep_five(); SELECT count, close_after FROM streamld.retention WHERE stream = 'x'"), /5\|$/);
  await gateway.stop();
});
