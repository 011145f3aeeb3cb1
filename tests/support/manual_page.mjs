// Runs a page of the manual from top to bottom, as a reader would in an empty directory.
//
// The words after the language of a fenced block say what to do with it:
//
//   ```sh                   run it; it must succeed. Variables and the directory carry over to later blocks.
//   ```sh fails             run it; it must fail.
//   ```sh background=NAME   run it in another terminal, replacing the earlier process of that name.
//   ```sh skip              do not run it.
//   ```js file=PATH         save it as a file (any language).
//   ```text output          the previous command must print exactly this, on standard output and standard error.
//   ```text output=NAME     the background process must print this next, possibly between other lines.
//
// In expected output, `...` matches any text, and JSON may be formatted for reading. Timestamps, epochs and retry
// intervals match any value of their kind. The ports in `documentedPorts` are replaced by free ones everywhere.
// If a page links to docs/examples.md#start-a-new-gateway, the blocks of that page run first.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { program } from "./gateway.mjs";
import { freePort } from "./port.mjs";
import { run } from "./process.mjs";
import { until, workloadSeconds } from "./wait.mjs";

const documentedPorts = [3000, 5173, 8000, 8080, 8081, 8082, 8443];
const variableValues = [
  [/("(?:createdAt|createdAtMs|lastEventAt)": ?)\d+/g, "$1TIME"],
  [/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d[\d.]*Z?/g, "TIME"],
  [/\b(?!\d{16})[0-9a-f]{16}\b|(?<="epoch": ?"|epoch=|\d\.)\d{16}|\b\d{16}(?=-\d)/g, "EPOCH"],
  [/^retry: \d+/gm, "retry: N"],
];

function normalize(text, language) {
  const stable = variableValues.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text);
  return language === "json" ? stable.replace(/\s+/g, "") : stable.replace(/[ \r]+$/gm, "").trim();
}

function expectedPattern({ text, language }) {
  const literals = normalize(text, language).split("...");
  return literals.map((literal) => literal.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")).join("[^]*?");
}

/** The fenced blocks of a Markdown text, each with the heading above it. */
function parseBlocks(markdown) {
  const blocks = [];
  let heading = "";
  for (const [, title, indent, info, body] of markdown.matchAll(/^#+ (.*)$|^( *)```(.*)\n([\s\S]*?)^\2```$/gm)) {
    heading = title ?? heading;
    if (title) continue;
    const [language, ...words] = info.split(" ");
    const marks = Object.fromEntries(words.map((word) => [word.split("=")[0], word.split("=")[1] ?? true]));
    blocks.push({ heading, language, marks, text: body.replace(new RegExp(`^${indent}`, "gm"), "") });
  }
  return blocks;
}

class ManualPage {
  #blocks;
  #ports;
  #processes = new Map();
  #lastOutput = "";

  constructor(dir, blocks, ports) {
    this.dir = dir;
    this.#blocks = blocks;
    this.#ports = ports;
  }

  /** The base URL that stands in for a documented port. */
  url(port = 8080, host = "127.0.0.1") {
    return `http://${host}:${this.#ports.get(port)}`;
  }

  /** Runs the blocks that have not run yet, and stops before those under the heading `until`. */
  async run({ until: heading } = {}) {
    for (const block of this.#takeBlocks(heading)) await this.#runBlock(block);
  }

  /** Discards the blocks before those under the heading `until`. */
  skip({ until: heading }) {
    this.#takeBlocks(heading);
  }

  /** Runs commands in the reader's shell and returns their output. */
  async shell(commands, { fails = false } = {}) {
    const saveState = `trap 'export -p >"${this.dir}/.shell"' EXIT`;
    const { code, stdout } = await run("bash", ["-c", this.#script(`${saveState}\n${commands}`)], { seconds: workloadSeconds });
    assert.equal(code !== 0, fails, `${commands}\nexited with ${code}:\n${stdout}`);
    return stdout;
  }

  /** Waits until an HTTP server responds on a documented port. */
  listening(port) {
    return until(() => fetch(this.url(port), { method: "HEAD" }).catch(() => null), `a server on port ${port}`);
  }

  /** Everything that a background process has printed. */
  output(name) {
    return this.#processes.get(name).output;
  }

  /** Ends a background process and its children. */
  async stop(name, signal = "SIGKILL") {
    const { child, closed } = this.#processes.get(name) ?? {};
    if (!child) return;
    try {
      process.kill(-child.pid, signal);
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
    await closed;
  }

  async close() {
    for (const name of this.#processes.keys()) await this.stop(name);
    await rm(this.dir, { recursive: true, force: true });
  }

  #takeBlocks(heading) {
    const end = heading ? this.#blocks.findIndex((block) => block.heading === heading) : this.#blocks.length;
    assert.ok(end >= 0, `a block remains under the heading "${heading}"`);
    return this.#blocks.splice(0, end);
  }

  #script(commands) {
    return `exec 2>&1; source "${this.dir}/.shell"; cd "$PWD"; set -aeo pipefail\n${commands}`;
  }

  async #runBlock(block) {
    const { language, marks, text } = block;
    if (marks.file) {
      await mkdir(dirname(join(this.dir, marks.file)), { recursive: true });
      await writeFile(join(this.dir, marks.file), text);
    } else if (marks.output === true) {
      const isEqual = new RegExp(`^${expectedPattern(block)}$`).test(normalize(this.#lastOutput, language));
      assert.ok(isEqual, `"${block.heading}" shows\n${text}but the command printed\n${this.#lastOutput}`);
    } else if (marks.output) {
      await this.#awaitOutput(this.#processes.get(marks.output), block);
    } else if (marks.background) {
      await this.start(marks.background, text);
    } else if (language === "sh" && !marks.skip) {
      this.#lastOutput = await this.shell(text, { fails: marks.fails ?? false });
    }
  }

  /** Starts a background process. For a gateway, waits until it accepts connections. */
  async start(name, commands) {
    await this.stop(name);
    const child = spawn("bash", ["-c", this.#script(commands)], { stdio: ["ignore", "pipe", "inherit"], detached: true });
    const started = { child, closed: once(child, "close"), output: "", expected: [] };
    child.stdout.setEncoding("utf8").on("data", (text) => (started.output += text));
    this.#processes.set(name, started);
    if (/\bstreamld (serve|mirror)\b/.test(commands)) await this.#awaitOutput(started, { heading: name, text: "listening on" }, []);
  }

  /** Waits until the output has this block after all blocks that were expected of the process before. */
  async #awaitOutput(started, block, expected = started.expected) {
    expected.push(block);
    const inThisLanguage = ({ text }) => expectedPattern({ text, language: block.language });
    const pattern = new RegExp(expected.map(inThisLanguage).join("[^]*?"));
    await until(() => pattern.test(normalize(started.output, block.language)), "output").catch(() =>
      assert.fail(`"${block.heading}" shows\n${block.text}\nbut the process printed\n${started.output}`),
    );
  }
}

const readPage = (path) => readFile(new URL(`../../${path}`, import.meta.url), "utf8");

/** Prepares the page at `path`, relative to the repository. `replace` maps texts of the page to those of this run. */
export async function openManualPage(t, path, { replace = {} } = {}) {
  const ports = new Map();
  for (const port of documentedPorts) ports.set(port, await freePort());
  let markdown = await readPage(path);
  if (markdown.includes("examples.md#start-a-new-gateway")) markdown = (await readPage("docs/examples.md")) + markdown;
  markdown = markdown.replace(new RegExp(`\\b(${documentedPorts.join("|")})\\b`, "g"), (port) => ports.get(Number(port)));
  for (const [text, replacement] of Object.entries(replace)) markdown = markdown.replaceAll(text, () => replacement);
  const blocks = parseBlocks(markdown);
  assert.ok(blocks.length > 0, `${path} has examples`);

  const dir = await mkdtemp(join(tmpdir(), "streamld-manual-"));
  const page = new ManualPage(dir, blocks, ports);
  t.after(() => page.close());
  // A reader's terminal shows no progress meter for a small response, but curl prints one into a pipe.
  await writeFile(join(dir, ".curlrc"), "no-progress-meter\n");
  const variables = {
    PWD: dir,
    PATH: `${dirname(resolve(program))}:${process.env.PATH}`,
    CURL_HOME: dir,
    STREAMLD_LISTEN: `127.0.0.1:${ports.get(8080)}`,
    STREAMLD_URL: page.url(),
  };
  const exports = Object.entries(variables).map(([name, value]) => `export ${name}='${value}'\n`);
  await writeFile(join(dir, ".shell"), exports.join(""));
  return page;
}
