// Runs a guide whose reader copies files of tests/examples/ from a clone of the repository.

import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openManualPage } from "../../support/manual_page.mjs";

/** Copies a file or directory of tests/examples/. Its ports and the texts in `replace` are replaced as in the guide. */
export async function copyExample(guide, name, destination, replace = {}) {
  const source = new URL(`../${name}`, import.meta.url);
  if ((await stat(source)).isDirectory()) {
    await mkdir(destination, { recursive: true });
    for (const entry of await readdir(source)) await copyExample(guide, `${name}/${entry}`, join(destination, entry), replace);
    return;
  }
  let text = (await readFile(source, "utf8")).replace(/\b(5173|8080)\b/g, (port) => new URL(guide.url(Number(port))).port);
  for (const [original, replacement] of Object.entries(replace)) text = text.replaceAll(original, () => replacement);
  await writeFile(destination, text);
}

/** Like `openManualPage`, for a guide that copies the file or directory `name`. */
export async function openGuideWithFiles(t, path, name, { replace = {} } = {}) {
  const directory = await mkdtemp(join(tmpdir(), "streamld-examples-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const guide = await openManualPage(t, path, { replace: { "/path/to/streamld/tests/examples": directory, ...replace } });
  await copyExample(guide, name, join(directory, name), replace);
  return guide;
}
