// Converts a payload into table cells. A cell is JSON text, so that a number keeps all of its digits.

import { bytes } from "../dom/format.js";
import { type Content, sizeOf } from "../events/content.js";
import { membersOf } from "../events/json_text.js";

/** Returns the cells by column. A column is `/` followed by a field name, or empty for a payload that is not an object. */
export function cellsOf(content: Content): ReadonlyMap<string, string> {
  const { form, text } = content;
  if (form === "text") return new Map([["", JSON.stringify(text)]]);
  if (form === "bytes") return new Map([["", `(${bytes(sizeOf(content))} of binary data)`]]);
  if (!text.trimStart().startsWith("{")) return new Map([["", text.trim()]]);
  return new Map(membersOf(text).map(([name, value]) => [`/${name}`, value]));
}

export const titleOf = (column: string): string => (column ? column.slice(1) || '""' : "Payload");

export const isNumber = (cell: string): boolean => /^[-\d]/.test(cell);

export const textOf = (cell: string): string => (cell.startsWith('"') ? JSON.parse(cell) : cell);
