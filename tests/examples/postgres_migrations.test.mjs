// engines: postgres
// builds: release
// tools: orms
//
// Migration tools drop tables that they do not know, unless they are configured as docs/reference/sql.md says.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { run } from "../support/process.mjs";
import { needsCommand, python } from "../support/tools.mjs";

// Prints what Alembic would do to the tables of a database whose application has none.
const autogenerate = `
import sys
from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from sqlalchemy import MetaData, create_engine
with create_engine(sys.argv[1]).connect() as db:
    options = eval(f"dict(include_schemas=True, {sys.argv[2]})")
    for change in compare_metadata(MigrationContext.configure(db, opts=options), MetaData()):
        print(change[0])
`;

test("Alembic leaves the gateway's schema alone", { skip: needsCommand(python, "-c", "import alembic, psycopg2") }, async (t) => {
  const gateway = await startGateway(t);
  const url = gateway.store.replace(/^postgres:/, "postgresql:");
  const reference = await readFile(new URL("../../docs/reference/sql.md", import.meta.url), "utf8");
  const [, shown] = /`(include_name=.*?)`/.exec(reference);
  const changes = async (options) => {
    const { code, stdout, stderr } = await run(python, ["-c", autogenerate, url, options]);
    assert.equal(code, 0, stderr);
    return stdout;
  };

  assert.match(await changes(""), /remove_table/);
  assert.equal(await changes(shown), "");
});
