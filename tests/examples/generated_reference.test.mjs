// engines: sqlite
// builds: release
//
// The manual agrees with the program: the generated pages are current, and no page mentions an option that does not exist.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { program } from "../support/gateway.mjs";
import { run } from "../support/process.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
const read = (...parts) => readFile(join(...parts), "utf8");

/** The options in a page: `--drain` as a code span, and the options that follow a streamld command. */
function optionsIn(markdown) {
  const commands = markdown.replaceAll("\\\n", " ").match(/(?:(?<![\w-])streamld [a-z]+|\.\/dev run)(?:'[^'\n]*'|"[^"\n]*"|[^`|#;&)\n])*/g) ?? [];
  const ofCommands = commands.flatMap((command) => command.replace(/\$\(.*/, "").match(/(?<= )--[a-z-]+/g) ?? []);
  return [...ofCommands, ...(markdown.match(/(?<=`)--[a-z][a-z-]*/g) ?? [])];
}

// Options that the manual mentions although they are not streamld's.
const foreignOptions = Object.values({
  alembic: ["--autogenerate"],
  jq: ["--arg", "--argjson"],
  curl: ["--compressed", "--data-binary", "--fail-with-body", "--retry"],
  CSS: ["--streamld-plot-height"],
  docker: ["--network", "--scale"],
  pg_restore: ["--single-transaction"],
  "./dev bench": ["--only"],
  "the example of a typo": ["--hartbeat"],
}).flat();

describe("the reference that is generated from the program", () => {
  let generated;

  before(async () => {
    generated = await mkdtemp(join(tmpdir(), "streamld-reference-"));
    const { code, stderr } = await run("python3", [join(root, "gateway/package/manual/reference_pages.py"), program, generated]);
    assert.equal(code, 0, stderr);
  });
  after(() => rm(generated, { recursive: true, force: true }));

  for (const page of ["settings.md", "commands.md", "metrics.md", "errors.md"]) {
    test(`${page} is current (if not, run ./dev docs)`, async () => {
      assert.equal(await read(root, "docs/reference", page), await read(generated, page));
    });
  }

  test("has every option that a page of the manual mentions", async () => {
    const reference = (await read(generated, "settings.md")) + (await read(generated, "commands.md"));
    const known = new Set([...reference.match(/(?<=^(?:###|\|) `)--[a-z-]+/gm), "--help", "--version", ...foreignOptions]);
    const { stdout } = await run("find", [join(root, "docs"), "-name", "*.md", "-printf", "docs/%P\n"]);
    const pages = ["README.md", ...stdout.trim().split("\n")];

    const unknown = [];
    for (const page of pages) {
      for (const option of new Set(optionsIn(await read(root, page)))) if (!known.has(option)) unknown.push(`${page}: ${option}`);
    }

    assert.deepEqual(unknown, []);
    assert.ok(known.has("--heartbeat") && known.has("--yes") && pages.includes("docs/reference/limits.md"), "options and pages were found");
    assert.deepEqual(optionsIn("streamld trim 'a&b' \\\n --yes | jq --raw-output; use `--drain 1s`"), ["--yes", "--drain"]);
  });
});
