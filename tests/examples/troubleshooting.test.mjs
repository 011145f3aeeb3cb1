// engines: sqlite
// builds: release
//
// The log messages that docs/operations/troubleshooting.md quotes in its headings must exist in the sources.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** The string literals of the C++ files in a directory, one per line. Adjacent literals are joined. */
function stringLiterals(directory) {
  const files = readdirSync(directory, { recursive: true }).filter((name) => /\.[ch]pp$/.test(name));
  const sources = files.map((name) => readFileSync(join(directory, name), "utf8").replace(/"\n\s*"/g, ""));
  return sources.flatMap((source) => source.match(/"(?:[^"\\\n]|\\.)*"/g) ?? []).join("\n");
}

test("every quoted log message occurs in the sources", () => {
  const literals = stringLiterals(join(root, "gateway")) + stringLiterals(join(root, "store"));
  const headings = readFileSync(join(root, "docs/operations/troubleshooting.md"), "utf8").match(/^### `.*/gm);
  const messages = headings.flatMap((heading) => heading.match(/(?<=[ ]`)[^`]+/g));
  const fragments = messages.flatMap((message) => message.split("...")).map((fragment) => fragment.trim());

  assert.ok(messages.length > 10);
  assert.deepEqual(
    fragments.filter((fragment) => !literals.includes(fragment)),
    [],
  );
});
