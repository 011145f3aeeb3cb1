// Writes what comes from the model. With --check it writes nothing, and fails where a file differs.

import { readFileSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import * as forms from "./forms.mjs";

/** JSON with each short value on one line. */
function printed(value, indent = "") {
  const line = JSON.stringify(value, null, 1).replace(/,\n */g, ", ").replace(/\n */g, "");
  if (typeof value !== "object" || indent.length + line.length <= 100) return line;
  const isList = Array.isArray(value);
  const inner = `${indent}  `;
  const lines = Object.entries(value)
    .filter(([, one]) => one !== undefined)
    .map(([name, one]) => `${inner}${isList ? "" : `"${name}": `}${printed(one, inner)}`)
    .join(",\n");
  return isList ? `[\n${lines}\n${indent}]` : `{\n${lines}\n${indent}}`;
}

/** Returns the offsets of the object at `path` in a JSON text. */
function findObject(text, path) {
  // A token is a brace or a string. A property name includes the brace that opens its value.
  const tokens = text.matchAll(/("(?:[^"\\]|\\.)*")(?:\s*:\s*\{)?|[{}]/g);
  const open = [];
  for (const { 0: token, 1: name, index } of tokens) {
    const end = index + token.length;
    if (token.endsWith("{")) open.push({ name: name && JSON.parse(name), start: end - 1 });
    if (token !== "}") continue;
    const names = open.slice(1).map(({ name }) => name);
    const { start } = open.pop();
    if (isDeepStrictEqual(names, path)) return { start, end };
  }
  throw new Error(`${path.join("/")} is not an object in the description`);
}

/** The rest of a description is written by hand, and keeps its layout. */
function withSchema(text, { path, schema }) {
  const steps = ["components", ...path];
  const wanted = printed(schema, "  ".repeat(steps.length));
  const present = steps.reduce((node, step) => node?.[step], JSON.parse(text));
  if (!present)
    throw new Error(`the description needs a place for ${steps.join("/")}: put {} there`);
  if (isDeepStrictEqual(present, JSON.parse(wanted))) return text;
  const { start, end } = findObject(text, steps);
  return text.slice(0, start) + wanted + text.slice(end);
}

const documents = "gateway/api/site/documents";
const results = {
  [`${documents}/context.jsonld`]: () => `${printed(forms.context())}\n`,
  [`${documents}/envelope.ttl`]: forms.turtle,
  [`${documents}/openapi.json`]: (text) => forms.httpSchemas().reduce(withSchema, text),
  [`${documents}/asyncapi.json`]: (text) => forms.messageSchemas().reduce(withSchema, text),
  "web/client/src/protocol/records.ts": forms.typescript,
};

for (const [name, make] of Object.entries(results)) {
  const file = new URL(`../../${name}`, import.meta.url);
  const present = readFileSync(file, "utf8");
  const wanted = make(present);
  if (wanted === present) continue;
  if (process.argv.includes("--check")) {
    console.error(`${name}: differs from web/model/. Make the change there, and run ./dev format`);
    process.exitCode = 1;
  } else {
    writeFileSync(file, wanted);
  }
}
