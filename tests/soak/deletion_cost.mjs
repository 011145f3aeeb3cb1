// Checks the space that deleted streams keep against the cost that docs/operations/retention.md states.

import { fill } from "../support/http.mjs";
import { bySql, deleteStream } from "../support/retention.mjs";
import { spaceInUse } from "../support/space_in_use.mjs";
import { until, workloadSeconds } from "../support/wait.mjs";

const costs = {
  sqlite: { fixedBytes: 100, nameCopies: 4, pageBytes: 4096 },
  postgres: { fixedBytes: 400, nameCopies: 3, pageBytes: 8192 },
};

// A B-tree of any size can have a root and two outer leaves that are almost empty.
const exemptPages = 3;

const total = (values) => values.reduce((sum, value) => sum + value, 0);

export const statedBytes = (engine, names) => total(names.map((name) => costs[engine].fixedBytes + costs[engine].nameCopies * name.length));

/** `space` is that of a store in which all streams are deleted. Returns figures per stream, and a `finding` if they are too high. */
export function judgeDeletionCost(engine, names, space) {
  const parts = Object.entries(space)
    .map(([name, bytes]) => ({ name, bytes: (bytes - exemptPages * costs[engine].pageBytes) / names.length }))
    .filter(({ bytes }) => bytes > 0);
  const bytes = total(parts.map((part) => part.bytes));
  const limit = statedBytes(engine, names) / names.length;
  const details = parts.map((part) => `${part.name} ${Math.round(part.bytes)}`).join(", ");
  const finding = bytes > limit ? `a deleted stream keeps ${Math.round(bytes)} bytes, and the limit is ${Math.round(limit)}: ${details}` : null;
  return { streams: names.length, bytes, limit, finding };
}

function untilEmpty(gateway) {
  const remaining = {
    sqlite: "SELECT 1 FROM streamld_stream UNION SELECT 1 FROM streamld_spare_id WHERE NOT is_swept UNION SELECT 1 FROM streamld_staged_event;",
    postgres: "SELECT 1 FROM streamld.stream_identity UNION SELECT 1 FROM streamld.leftover;",
  };
  return until(async () => (await bySql(gateway, remaining)) === "", "all streams are deleted and swept", workloadSeconds);
}

/** Deletes the `permanent` streams and waits for the `expiring` ones, so that all remaining data is the cost of deletions. */
export async function measureDeletionCost({ steady, postgres }, { permanent, expiring }) {
  for (const name of permanent) await deleteStream(steady, name);
  await untilEmpty(steady);
  // Both sweepers leave the newest entries for later. On Postgres, a deletion may stay in place for 1,024 positions. On
  // SQLite, the journal is swept only in proportion to the events that are deleted.
  if (postgres) await postgres.run("SELECT streamld.publish('filler', '0'::text) FROM generate_series(1, 1024)");
  else await fill(steady, "filler", 5000);
  await deleteStream(steady, "filler");
  await untilEmpty(steady);
  // The sweeper may still be moving deletions, and a gateway's snapshot can keep a vacuum from removing rows.
  let cost;
  const isWithinLimit = async () => {
    cost = judgeDeletionCost(steady.engine, [...permanent, ...expiring], await spaceInUse(steady));
    return !cost.finding;
  };
  await until(isWithinLimit, "the stated cost").catch((error) => {
    if (!cost) throw error;
  });
  return cost;
}
