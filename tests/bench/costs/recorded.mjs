// The recorded costs, and how far a measurement may exceed them.

import { readFileSync, writeFileSync } from "node:fs";

const file = new URL("recorded.json", import.meta.url);

/** By engine, row and unit. */
export const recorded = JSON.parse(readFileSync(file, "utf8"));

// Periodic checks add a few round trips. On SQLite, the bytes depend on which connection has a page in its cache.
const noise = {
  postgres: { trips: 3, reads: 0, KiB: 32, MiB: 4 },
  sqlite: { reads: 0, KiB: 768, MiB: 4 },
};

/** Returns the units in which `costs` are clearly above `reference`. */
export function higherUnits(engine, row, costs, reference) {
  const factor = (unit) => (row.isBatched && unit !== "MiB" ? 2 : 1.2);
  return Object.keys(costs).filter((unit) => costs[unit] > factor(unit) * reference[unit] + noise[engine][unit]);
}

/** Writes one line for each row, as the formatter would, so that a commit shows which rows have changed. */
export function record(costs) {
  const inOneLine = (row) => JSON.stringify(row, null, 1).replace(/\n */g, " ");
  const linesOf = (rows) => Object.entries(rows).map(([name, row]) => `    ${JSON.stringify(name)}: ${inOneLine(row)}`);
  const engines = Object.entries(costs).map(([engine, rows]) => `  "${engine}": {\n${linesOf(rows).join(",\n")}\n  }`);
  writeFileSync(file, `{\n${engines.join(",\n")}\n}\n`);
}
