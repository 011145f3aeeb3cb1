// How much disk space a gateway's store uses.

import { statSync } from "node:fs";
import { psqlOk } from "../support/postgres.mjs";

const sizeOf = (file) => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/** On SQLite, this includes the write-ahead log. */
export async function diskBytes({ engine, store, path }) {
  if (engine === "postgres") return Number(await psqlOk(store, "SELECT pg_database_size(current_database());"));
  return sizeOf(path) + sizeOf(`${path}-wal`);
}

export const megabytes = (bytes) => `${(bytes / 1e6).toFixed(1)} MB`;
