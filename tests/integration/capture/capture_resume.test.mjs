// engines: sqlite postgres
// builds: broad asan
//
// A removed capture resumes after rows have changed their tenant, unless its tenant column may have been replaced.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { usesPostgres } from "../../support/postgres.mjs";

const columns = "id integer PRIMARY KEY, other text, tenant text";

describe("a removed capture", () => {
  const gateway = sharedGateway({ args: ["--capture-repair", "off"] });
  const { sql, capture, liveTable } = captureTools(gateway);
  const keysOf = async (stream) => Object.keys(await liveTable(stream)).join();
  const moveRow = (table) => sql(`UPDATE ${table} SET tenant = 'b' WHERE id = 1`);
  const print = async (...args) => (await capture(...args, "--print")).stdout;

  async function captured(table) {
    await sql(`CREATE TABLE ${table} (${columns}); INSERT INTO ${table} VALUES (1, 'a', 'a'), (2, 'a', 'a'), (3, 'a', 'a')`);
    await capture(table, "--stream", `${table}.{tenant}`, "--columns", "id");
  }

  test("resumes although the gateway has restarted, and other captures were removed and resumed", async () => {
    const tables = ["orders", "items"];
    for (const table of tables) await captured(table);

    for (const table of tables) await capture(table, "--remove");
    await moveRow("orders");
    await sql("UPDATE items SET tenant = 'b'");
    await gateway.stop();
    await gateway.start();
    for (const table of tables) await capture(table);

    assert.deepEqual(await Promise.all(["orders.a", "orders.b", "items.a", "items.b"].map(keysOf)), ["2,3", "1", "", "1,2,3"]);
  });

  test("resumes with printed scripts, but not after a rebuild between them", async () => {
    await captured("nightly");
    const [remove, install] = [await print("nightly", "--remove"), await print("nightly")];

    await sql(remove);
    await moveRow("nightly");
    await sql(install);
    assert.equal(await keysOf("nightly.b"), "1");

    await sql(remove + rebuild("nightly", columns, "SELECT id, tenant, other FROM nightly") + remove);
    await assert.rejects(sql(install), /change their tenant/);
  });

  const replacements = {
    "a rebuild": (table) => sql(rebuild(table, columns)),
    "a swap of names": (table) =>
      sql("ALTER TABLE # RENAME other TO x; ALTER TABLE # RENAME tenant TO other; ALTER TABLE # RENAME x TO tenant".replaceAll("#", table)),
    ...(!usesPostgres && {
      "a rebuild that restores the triggers": async (table) =>
        sql(rebuild(table, columns) + (await sql(`SELECT sql || ';' FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = '${table}'`))),
    }),
  };
  for (const [index, [change, replace]] of Object.entries(replacements).entries())
    for (const order of ["before", "after"])
      test(`is refused if there was ${change} ${order} the removal`, async () => {
        const table = `${order}${index}`;
        await captured(table);

        if (order === "before") await replace(table);
        await capture(table, "--remove");
        if (order === "after") await replace(table);
        await moveRow(table);

        await assert.rejects(capture(table), /'tenant' .*replaced/);
      });
});
