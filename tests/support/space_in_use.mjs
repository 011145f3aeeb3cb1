// The space that a store's tables and indexes use, without the space that the database can reuse.

import { bySql } from "./retention.mjs";

const sqlite = "SELECT name, sum(pgsize) FROM dbstat WHERE name GLOB '*streamld_*' GROUP BY name;";

// Any new row can use the free space in a table's page, but an index page is reused only when it is empty.
const postgres = `
  CREATE EXTENSION IF NOT EXISTS pgstattuple;
  SELECT format('VACUUM (INDEX_CLEANUP ON) streamld.%I', tablename) FROM pg_tables WHERE schemaname = 'streamld' \\gexec
  WITH own AS (
    SELECT unnest(ARRAY[oid, reltoastrelid]) AS id FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relkind = 'r'
  )
  SELECT id::regclass, (SELECT table_len - free_space FROM pgstattuple(id::regclass)) FROM own WHERE id <> 0
  UNION ALL
  SELECT indexrelid::regclass, (SELECT (leaf_pages + internal_pages) * 8192 FROM pgstatindex(indexrelid::regclass))
  FROM pg_index
  WHERE indrelid IN (TABLE own);`;

/** Returns {name: bytes} for each table and index. On Postgres, it vacuums the store first. */
export async function spaceInUse(gateway) {
  const rows = (await bySql(gateway, { sqlite, postgres })).split("\n").map((line) => line.split("|"));
  return Object.fromEntries(rows.map(([name, bytes]) => [name, Number(bytes)]));
}
