// Finds the numeric fields of a payload. A field is identified by its JSON Pointer.

import { contentOf } from "../events/content.js";
import { isNumeral } from "../events/json_text.js";

type Visitor = (field: string, value: number) => void;

/** A string that contains a number counts as that number, because captures and shell scripts publish such strings. */
export function visitNumbers(payload: string, visit: Visitor): void {
  const { form, text } = contentOf(payload);
  if (form !== "bytes") walk(form === "json" ? JSON.parse(text) : text.trim(), "", visit);
}

function walk(value: unknown, pointer: string, visit: Visitor): void {
  if (typeof value === "object" && value !== null) {
    for (const [name, member] of Object.entries(value))
      walk(member, `${pointer}/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`, visit);
    return;
  }
  const number = typeof value === "string" && isNumeral(value) ? Number(value) : value;
  if (Number.isFinite(number)) visit(pointer, number as number);
}

/** Returns `cpu.user` for `/cpu/user`. A name is quoted if it would otherwise be ambiguous. */
export function labelOf(field: string): string {
  if (!field.startsWith("/")) return field || "Payload";
  const names = field
    .slice(1)
    .split("/")
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  return names.map((name) => (/^\s*$|[."]/.test(name) ? JSON.stringify(name) : name)).join(".");
}

/** The fields to show until the user chooses. Identifiers and timestamps are rarely worth a chart. */
export function defaultFields(fields: readonly string[]): readonly string[] {
  const measures = fields.filter(
    (field) => !/([/_](id|at|ts|timestamp)|\/time|Id|At)$/.test(field),
  );
  return (measures.length > 0 ? measures : fields).slice(0, 3);
}
