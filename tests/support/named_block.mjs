// Reads the fenced blocks that a page of the manual marks with `name=NAME` or `excerpt=FILE`. Paths are relative to the repository.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

/** The text of a block, for a test that runs it in its own environment. */
export function namedBlock(path, name) {
  const match = new RegExp(`^( *)\`\`\`.* name=${name}\n([^]*?)^\\1\`\`\`$`, "m").exec(read(path));
  assert.ok(match, `${path} has a block named ${name}`);
  const [, indent, text] = match;
  return text.replace(new RegExp(`^${indent}`, "gm"), "");
}

/** Checks that each excerpt of a page occurs in its file in `directory`, apart from indentation. */
export function assertExcerpts(path, directory) {
  const unindented = (file) => read(file).replace(/^ +/gm, "");
  const excerpts = [...unindented(path).matchAll(/^```.* excerpt=(\S+)(\n[\s\S]*?)^```$/gm)];
  assert.ok(excerpts.length > 0);
  for (const [, file, text] of excerpts) assert.ok(unindented(`${directory}/${file}`).includes(text), `${file} lacks${text}`);
}
