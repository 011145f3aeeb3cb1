// engines: sqlite postgres
// builds: broad asan release
// extended: postgres asan
//
// A rebuild that swaps a published and a hidden column needs an operator, but ordinary writes after a rebuild do not.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools, rebuild } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { exportOf } from "../../support/transfer.mjs";

// `#` stands for the table's name. The values are SQL expressions that can use the row's number `n`.
const columns = (type = "text") => `id integer PRIMARY KEY, tenant text, shown ${type}, "it's hidden" ${type}`;
const create = ({ rows = 10, type, shown = "'note ' || n", hidden = "'secret ' || n" }) => `CREATE TABLE # (${columns(type)});
  INSERT INTO # WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < ${rows}) SELECT n, 'a', ${shown}, ${hidden} FROM s`;
const swap = (type) => rebuild("#", columns(type), `SELECT id, tenant, "it's hidden", shown FROM #`);
const copy = rebuild("#", columns());
const keepPrevious = (count) => `${copy} UPDATE # SET "it's hidden" = shown, shown = 'new' WHERE id <= ${count}`;
const binary = usesPostgres ? "bytea" : "blob";

const cases = {
  "a swap in one row among thousands of nulls": { rows: 3000, shown: "NULL", hidden: "CASE n WHEN 1777 THEN 'secret' END", found: "1 of the 1" },
  "a swap that is followed by writes": {
    migration: `${swap()} UPDATE # SET "it's hidden" = '' WHERE id < 4; DELETE FROM # WHERE id = 4; INSERT INTO # (id) VALUES (11)`,
    found: "6 of the 9",
  },
  "a swap that turns numbers into texts": { type: "integer", shown: "n", hidden: "-n", found: "10 of the 10" },
  "a swap of binary values": { type: binary, shown: `CAST('a' AS ${binary})`, hidden: "NULL", migration: swap(binary), found: "10 of the 10" },
  "a swap of texts that need escapes": { shown: `'a\n"é\\\x01'`, hidden: "'secret\x02'", found: "10 of the 10" },
  "a swap in a table with tenants": { options: ["--stream", "tenants.{tenant}"], found: "10 of the 10" },
  "a swap with the column of a condition": { hidden: "'secret'", options: ["--where", "it's hidden=secret"], found: "10 of the 10" },
  ...(usesPostgres && {
    "a swap by ALTER TABLE": {
      migration: `ALTER TABLE # ALTER shown TYPE text USING "it's hidden", ALTER "it's hidden" TYPE text USING shown`,
      found: "10 of the 10",
    },
  }),
  "a hidden column that keeps the previous value of most rows": { migration: keepPrevious(6), found: "6 of the 6" },
  "a hidden column that keeps the previous value of half of the rows": { migration: keepPrevious(5) },
  "a hidden column that matches half of the changed rows": { migration: `${keepPrevious(5)}; UPDATE # SET shown = 'new'` },
  "a few filled nulls beside an empty hidden column": {
    shown: "CASE WHEN n > 2 THEN 'note' END",
    hidden: "NULL",
    migration: `${copy} UPDATE # SET shown = 'note'`,
  },
  "a new column that keeps all previous values": {
    migration: rebuild("#", `${columns()}, saved text`, `SELECT id, tenant, 'new', "it's hidden", shown FROM #`),
  },
  "a swap of equal columns": { hidden: "'note ' || n" },
};

describe("after a rebuild, the command", () => {
  const gateway = sharedGateway({ args: ["--capture-repair", "off"] });
  const { sql, capture } = captureTools(gateway);

  for (const [index, [subject, { options = [], migration = swap(), found, ...contents }]] of Object.entries(cases).entries())
    test(`${found ? "refuses" : "accepts"} ${subject}`, async () => {
      const table = `t${index}`;
      await sql(create(contents).replaceAll("#", table));
      await capture(table, "--columns", "id,shown", ...options);

      await sql(migration.replaceAll("#", table));

      if (found) await assert.rejects(capture(table), new RegExp(`'shown' .* swapped with the hidden column 'it's hidden', .* ${found} rows`));
      else await capture(table);
      assert.doesNotMatch(await exportOf(gateway.store, "--stream", options.includes("--stream") ? "tenants." : table), /secret/);
    });
});

test("a gateway leaves a swap stale until --columns confirms it, even if later writes conceal it", async (t) => {
  const { sql, capture, declined, liveTable } = captureTools(await startGateway(t));
  await sql(create({ rows: 1 }).replaceAll("#", "orders"));
  await capture("orders", "--columns", "shown");

  await sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${swap().replaceAll("#", "orders")} COMMIT`);

  await declined("orders", "swapped with the hidden column");
  await sql(`UPDATE orders SET "it's hidden" = NULL`);
  await assert.rejects(capture("orders"), /according to an earlier check/);
  assert.deepEqual(await liveTable("orders"), { 1: { shown: "note 1" } });
  await capture("orders", "--columns", "shown");
  assert.deepEqual(await liveTable("orders"), { 1: { shown: "secret 1" } });
});
