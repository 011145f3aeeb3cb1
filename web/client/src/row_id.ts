// Identifies the rows of a table: by key in one stream, and by stream and key in a pattern.

import type { TableSource } from "./types.js";

/** Returns the ID of a row in a table over a pattern. The ID is the JSON text of `[stream, key]`. */
export const rowId = (stream: string, key: string | number): string =>
  JSON.stringify([stream, `${key}`]);

export function locateRow(source: TableSource, id: string): [stream: string, key: string] {
  if (typeof source === "string") return [source, id];
  if (!/^\[".+",".+"\]$/s.test(id))
    throw new TypeError(`"${id}" is not a row of a pattern; use rowId(stream, key)`);
  return JSON.parse(id);
}

export const nameOf = (source: TableSource): string =>
  typeof source === "string" ? source : source.match;
