// The files that ./dev release has written, and directories to unpack them in.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { runOk } from "../../support/run.mjs";

export const dist = fileURLToPath(new URL("../../../build/dist", import.meta.url));

export function download(suffix) {
  const names = readdirSync(dist).filter((name) => name.endsWith(suffix));
  assert.equal(names.length, 1, `one file in ${dist} ends with ${suffix}`);
  return join(dist, names[0]);
}

export async function temporaryDirectory(t) {
  const directory = await mkdtemp(join(tmpdir(), "streamld-release-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

/** Returns a new directory with the archive's files that match `pattern`. */
export async function unpack(t, architecture, pattern = "*") {
  const directory = await temporaryDirectory(t);
  await runOk("tar", "-xf", download(`linux-${architecture}.tar.gz`), "-C", directory, "--strip-components=1", "--wildcards", pattern);
  return directory;
}
