// Helpers for tests that inspect the Postgres schema, or call its functions without a gateway.

import assert from "node:assert/strict";
import { join } from "node:path";
import { runToEnd } from "./gateway.mjs";
import { binaries, freshDatabase, psqlOk, SqlSession } from "./postgres.mjs";
import { run } from "./process.mjs";

export const place = "SELECT streamld.assign_positions(1000000, true)";

export async function openStore(t) {
  const { url, drop } = await freshDatabase();
  const db = await SqlSession.open(url);
  t.after(() => db.close().then(drop));
  await db.run((await runToEnd(["sql", "--engine", "postgres"])).stdout);
  return { db, url };
}

/** Returns how many rows and index entries of the matching relations `work` reads. The counter "fetched" omits dead ones. */
export async function rowsRead(db, pattern, work, counter = "returned") {
  const operator = pattern instanceof RegExp ? "~" : "LIKE";
  const count = () =>
    db.value(
      `SELECT sum(pg_stat_get_xact_tuples_${counter}(oid))::int FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname ${operator} $1`,
      [pattern.source ?? pattern],
    );
  await db.run("BEGIN");
  const before = await count();
  await work();
  const after = await count();
  await db.run("COMMIT");
  return after - before;
}

/** The URL of a session with only the privileges that roles.sql gives a gateway. */
export const asGateway = (url) => `${url}?options=-crole%3Dstreamld_gateway`;

export async function createDatabase(t, sql) {
  const { url, drop } = await freshDatabase();
  t.after(drop);
  await psqlOk(url, sql);
  return url;
}

export async function dump(url, ...flags) {
  const { code, stdout, stderr } = await run(join(binaries(), "pg_dump"), [...flags, url]);
  assert.equal(code, 0, stderr);
  return stdout.replace(/^\\(un)?restrict .*\n/gm, "");
}

/**
 * Returns the lines of a schema dump, without the objects whose heading matches `omitted`. The objects and grants are sorted,
 * because their order has no meaning. pg_dump puts its own settings before whichever table comes first.
 */
export async function schemaOf(url, omitted) {
  return (await dump(url, "--schema-only"))
    .replace(/^SET default_table.*\n/gm, "")
    .replace(/(^GRANT .*\n)+/gm, (grants) => `${grants.split("\n").sort().join("\n")}\n`)
    .split(/^--\n(?=-- )/m)
    .map((object) => object.trim())
    .filter((object) => !/^-- Name: .*(reject_format_1|read_journal\()/.test(object)) // Only an updated store has these.
    .filter((object) => !omitted?.test(object.split("\n", 1)[0]))
    .sort()
    .flatMap((object) => object.split("\n"));
}
