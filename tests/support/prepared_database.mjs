// Databases that already have streamld's schema. Copying a template is faster than creating the schema each time.

import { createHash } from "node:crypto";
import { freshDatabase, psqlOk, sharedServer, withSql } from "./postgres.mjs";
import { runOk } from "./run.mjs";

const templates = new Map();

/** The tests of a run share the template. It gets its name only when it is complete. */
async function createTemplate(program) {
  const schema = await runOk(program, "sql", "--engine", "postgres");
  const name = `streamld_template_${createHash("md5").update(schema).digest("hex")}`;
  await withSql(sharedServer(), async (session) => {
    await session.run("BEGIN");
    await session.run("SELECT pg_advisory_xact_lock(hashtext($1))", [name]);
    if (await session.value("SELECT true FROM pg_database WHERE datname = $1", [name])) return;
    const database = await freshDatabase();
    await psqlOk(database.url, schema);
    // A pooler would keep its connection, which prevents both the rename and the copies.
    await session.run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1", [database.name]);
    await session.run(`ALTER DATABASE ${database.name} RENAME TO ${name}; COMMIT`);
  });
  return name;
}

/** Like freshDatabase(), but with an empty store that has the schema of this program. */
export async function preparedDatabase(program) {
  if (!templates.has(program)) templates.set(program, createTemplate(program));
  const database = await freshDatabase(sharedServer(), await templates.get(program));
  // Two stores must not accept each other's positions.
  await withSql(database.url, (session) =>
    session.run("UPDATE streamld.meta SET value = left(md5(current_database()), 16) WHERE key = 'journal_epoch'"),
  );
  return database;
}
