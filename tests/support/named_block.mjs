// Reads a fenced block that a page of the manual marks with `name=NAME`, for tests that run it in their own environment.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

/** The text of the block. `path` is relative to the repository. */
export function namedBlock(path, name) {
  const markdown = readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  const match = new RegExp(`^( *)\`\`\`.* name=${name}\n([^]*?)^\\1\`\`\`$`, "m").exec(markdown);
  assert.ok(match, `${path} has a block named ${name}`);
  const [, indent, text] = match;
  return text.replace(new RegExp(`^${indent}`, "gm"), "");
}
