// Waits for the background work that lets pattern reads skip old deletions.

import { bySql } from "./retention.mjs";
import { until, workloadSeconds } from "./wait.mjs";

/** The deletion at `position` must be in a run of 64 or more on SQLite, and at least 1,024 entries old on Postgres. */
export function untilSkippable(gateway, position) {
  const covers = {
    sqlite: `SELECT 1 FROM streamld_meta WHERE key GLOB 'deletion_run.*' AND ${position} BETWEEN value + 1 AND substr(key, -19) + 0;`,
    postgres: `SELECT 1 FROM streamld.journal WHERE position = -${position};`,
  };
  return until(() => bySql(gateway, covers), `reads can skip the deletion at position ${position}`, workloadSeconds);
}
