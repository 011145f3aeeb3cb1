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
  const file = `${page.dir}/data/streamld.db`;
  await assertSectionRuns("SQLite", ["sqlite3", "-bail", file]);

  // The page describes these statements without an example.
  const input = `SELECT sequence, key, payload FROM streamld_latest WHERE stream = 'prices' AND NOT deleted;
    INSERT INTO streamld_close (stream) VALUES ('job-7');
    INSERT INTO streamld_delete (stream) VALUES ('job-7');
    DELETE FROM streamld_retention WHERE prefix = 'logs.';
    SELECT count(*) FROM streamld_retention;`;
  const { stdout, stderr } = await run("sqlite3", ["-bail", file], { input });
  assert.equal(stdout, '1|tea|{"cents":350}\n0\n', stderr);
});

test("the Postgres statements return what the page shows", async (t) => {
  const gateway = await startGateway(t);
  await assertSectionRuns("Postgres", ["psql", "-XAt", "-v", "ON_ERROR_STOP=1", gateway.store]);

  // The page describes these functions and views without an example.
  for (const [input, expected] of [
    [`SELECT streamld.publish_once('orders', 'order-2', '{"id":2}')`, "2"],
    ["SELECT sequence, key, payload_text FROM streamld.latest('prices') WHERE NOT deleted", '1|tea|{"cents":350}'],
    ["SELECT streamld.save_offset('orders', 'billing', 2)", "2"],
    ["SELECT streamld.save_offset('orders', 'billing', 0)", "2"],
    ["SELECT streamld.close('job-7'), streamld.delete_stream('prices')", "0|1"],
    ["SELECT streamld.remove_retention(stream => 'orders'), streamld.remove_schema(prefix => 'bills.')", "t|t"],
  ]) {
    const { stdout, stderr } = await run("psql", ["-XAt", gateway.store], { input });
    assert.equal(stdout.trim(), expected, `${input}\n${stderr}`);
  }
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
