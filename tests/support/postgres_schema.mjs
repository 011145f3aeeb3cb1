// Helpers for tests that call the functions of the Postgres schema without a gateway.

import { runToEnd } from "./gateway.mjs";
import { freshDatabase, SqlSession } from "./postgres.mjs";

export const place = "SELECT streamld.assign_positions(1000000, true)";

export async function openStore(t) {
  const { url, drop } = await freshDatabase();
  const db = await SqlSession.open(url);
  t.after(() => db.close().then(drop));
  await db.run((await runToEnd(["sql", "--engine", "postgres"])).stdout);
  return { db, url };
}

/** Returns how many rows and index entries of the matching relations `work` reads. */
export async function rowsRead(db, pattern, work) {
  const count = () => db.value("SELECT sum(pg_stat_get_xact_tuples_returned(oid))::int FROM pg_class WHERE relname LIKE $1", [pattern]);
  await db.run("BEGIN");
  const before = await count();
  await work();
  const after = await count();
  await db.run("COMMIT");
  return after - before;
}
