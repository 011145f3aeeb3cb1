// The samples of earlier releases, which tests/fixtures/README.md describes.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The commits with sample stores in format 2. The baseline stores nothing that the samples of 59946ef1 lack. */
export const format2Releases = ["98071e8", "eeaf5099", "22965a4e", "cd9e696c", "59946ef1", "d4f49f22"];
/** Version 0.4.0, whose documented programs must keep working. tests/python/test_compatibility.py also names it. */
export const baseline = "91b19cb0";

const unpacked = mkdtempSync(join(tmpdir(), "streamld-samples-"));
process.on("exit", () => rmSync(unpacked, { recursive: true }));

/** Returns the path of a file in a commit's archive. The cases of a test file share it, so copy a store before opening it. */
export function samplePath(commit, name) {
  const directory = join(unpacked, commit);
  if (!existsSync(directory)) {
    mkdirSync(directory);
    execFileSync("tar", ["-xzf", fileURLToPath(new URL(`../fixtures/${commit}.tar.gz`, import.meta.url)), "-C", directory]);
  }
  return join(directory, name);
}

export const readSample = (commit, name) => readFileSync(samplePath(commit, name), "utf8");
