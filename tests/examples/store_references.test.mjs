// engines: postgres
// builds: release
//
// Runs the statements of docs/reference/sql.md on both engines, and checks the example in cpp-library.md.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { run } from "../support/process.mjs";

const read = (path) => readFile(new URL(`../../${path}`, import.meta.url), "utf8");

/** Passes each SQL block of a section to the command, and compares the output with the block that follows, if any. */
async function assertSectionRuns(heading, [command, ...args]) {
  const section = (await read("docs/reference/sql.md")).split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  const examples = [...section.matchAll(/^```sql\n([^`]*)```\n(?:\n```text output\n([^`]*)```)?/gm)];
  assert.ok(examples.length > 0);
  for (const [, input, expected = ""] of examples) {
    const { code, stdout, stderr } = await run(command, args, { input });
    assert.equal(code, 0, `${input}${stderr}`);
    assert.equal(stdout.trim(), expected.trim(), input);
  }
}

test("the SQLite statements return what the page shows", async (t) => {
  const page = await openManualPage(t, "docs/reference/sql.md");
  await page.shell("mkdir data; streamld sql --engine sqlite | sqlite3 -bail data/streamld.db");
  await assertSectionRuns("SQLite", ["sqlite3", "-bail", `${page.dir}/data/streamld.db`]);
});

test("the Postgres statements return what the page shows", async (t) => {
  const gateway = await startGateway(t);
  await assertSectionRuns("Postgres", ["psql", "-XAt", "-v", "ON_ERROR_STOP=1", gateway.store]);

  // The page describes these views without an example.
  const input = `SELECT streamld.set_retention(stream => 'a', count => 9), streamld.set_schema(prefix => 'b', schema => '{}');
    SELECT stream, count FROM streamld.retention;
    SELECT prefix, schema, mode FROM streamld.schemas;
    SELECT head, horizon, length(epoch) FROM streamld.stream WHERE name = 'orders';`;
  const { stdout } = await run("psql", ["-XAt", gateway.store], { input });
  assert.equal(stdout, "|\na|9\nb|{}|enforce\n2|0|16\n");
});

test("the C++ example is part of the program that example.outbox builds and runs", async () => {
  const [, shown] = /^```cpp\n(.*?)^```$/ms.exec(await read("docs/reference/cpp-library.md"));
  assert.ok((await read("tests/examples/outbox.cpp")).includes(shown));
});
