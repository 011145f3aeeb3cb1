// Bundles the current client, and that of version 0.4.0 from the git history.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle } from "../../support/bundle.mjs";
import { baseline } from "../../support/releases.mjs";
import { needsRight } from "../../support/tools.mjs";

const root = fileURLToPath(new URL("../../..", import.meta.url));

export const needsHistory = needsRight("git", "-C", root, "cat-file", "-e", baseline);

/** Returns a script that puts the exports of the modules into the global `streamld`. */
export function bundleModules(names, folder = join(root, "web/client/src")) {
  const contents = names.map((name) => `export * from "./${name}.ts";`).join("");
  return bundle("", { entryPoints: [], stdin: { contents, resolveDir: folder }, globalName: "streamld", ignoreAnnotations: true });
}

export async function bundleBaselineModules(names) {
  const folder = mkdtempSync(join(tmpdir(), "streamld-client-"));
  try {
    execFileSync("tar", ["-xC", folder], { input: execFileSync("git", ["-C", root, "archive", `${baseline}:web/client/src`]) });
    return await bundleModules(names, folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
