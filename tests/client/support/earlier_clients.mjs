// The client and the worker of earlier releases, bundled from the git history.

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle } from "../../support/bundle.mjs";
import { releases } from "../../support/releases.mjs";
import { needsRight } from "../../support/tools.mjs";

const root = fileURLToPath(new URL("../../..", import.meta.url));

export const earlierCommits = releases;
export const needsHistory = needsRight("git", "-C", root, "cat-file", "-e", earlierCommits[0]);

/** Returns a script that puts the exports of the modules into the global `streamld`. It omits modules that do not exist. */
export function bundleModules(names, folder = join(root, "web/client/src")) {
  const present = names.filter((name) => existsSync(join(folder, `${name}.ts`)));
  const contents = present.map((name) => `export * from "./${name}.ts";`).join("");
  return bundle("", { entryPoints: [], stdin: { contents, resolveDir: folder }, globalName: "streamld", ignoreAnnotations: true });
}

export async function bundleEarlierModules(names, commit) {
  const folder = mkdtempSync(join(tmpdir(), "streamld-client-"));
  try {
    execFileSync("tar", ["-xC", folder], { input: execFileSync("git", ["-C", root, "archive", `${commit}:web/client/src`]) });
    return await bundleModules(names, folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
