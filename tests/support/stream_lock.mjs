// Holds a lock in the gateway's store, as another program would.

import { SqlSession, usesPostgres } from "./postgres.mjs";
import { SqliteSession } from "./process.mjs";

/** Blocks the writes to a stream, and on SQLite all others too. Returns the session that holds the lock. */
export async function lockStream(t, gateway, stream) {
  const session = usesPostgres ? await SqlSession.open(gateway.store) : new SqliteSession(gateway.path);
  t.after(() => session.close());
  await session.run(usesPostgres ? `BEGIN; SELECT FROM streamld.stream WHERE name = '${stream}' FOR UPDATE` : "BEGIN IMMEDIATE;");
  return session;
}
