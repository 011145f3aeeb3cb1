// engines: sqlite
// builds: quick asan
//
// Settings by file, environment and options: which one counts, what is told of faults, and what `check` says of the store.

import assert from "node:assert/strict";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { program, runToEnd } from "../../support/gateway.mjs";
import { run } from "../../support/process.mjs";

const dir = mkdtempSync(join(tmpdir(), "streamld-it-"));
after(() => rmSync(dir, { recursive: true }));
const inDir = (name) => join(dir, name);

function file(name, text) {
  writeFileSync(inDir(name), text);
  return inDir(name);
}

/** Runs `check` with these variables. */
const check = (variables, ...args) => run("env", [...variables, program, "check", ...args]);

test("the same settings give the same answer by file, environment and options", async () => {
  const settings = {
    listen: ["127.0.0.1:7171"],
    store: [`sqlite:${inDir("same.db")}`],
    heartbeat: ["7000ms"],
    "allow-origin": ["https://a.example", "https://b.example"],
    "log-level": ["warning"],
  };
  const each = Object.entries(settings).flatMap(([name, values]) => values.map((value) => [name, value]));
  const path = file("same.conf", each.map(([name, value]) => `${name} = ${value}\n`).join(""));

  const answers = [
    await check([], "--config", path),
    await check([`STREAMLD_CONFIG=${path}`]),
    await check(Object.entries(settings).map(([name, values]) => `STREAMLD_${name.toUpperCase().replaceAll("-", "_")}=${values.join(",")}`)),
    await check([], ...each.flatMap(([name, value]) => [`--${name}`, value])),
  ];

  for (const answer of answers) assert.deepEqual(answer, answers[0]);
  assert.equal(answers[0].code, 0, answers[0].stderr);
  for (const [name, value] of each) assert.ok(answers[0].stdout.includes(`${name} = ${value}\n`));
  const printed = await check([], "--config", file("printed.conf", answers[0].stdout));
  assert.deepEqual(printed, answers[0]);
});

test("faults of file, environment and options are told at once, each with its place", async () => {
  const path = file("faulty.conf", "lisen = 127.0.0.1:80\n\nmax-payload = much\n");

  const end = await check(["STREAMLD_HEARTBEAT=soon"], "--config", path, "--drian=1s", "--log-level", "loud");

  assert.equal(end.code, 2);
  for (const told of [
    "faulty.conf:1: lisen is not a setting; did you mean listen?",
    "faulty.conf:3: max-payload must be a size",
    "STREAMLD_HEARTBEAT must be a duration",
    "--drian is not an option; did you mean --drain?",
    "--log-level must be debug",
  ]) {
    assert.ok(end.stderr.includes(told), `${told} in: ${end.stderr}`);
  }
});

describe("check looks whether the store opens, and changes nothing", () => {
  const checkStore = (name) => runToEnd(["check", "--store", `sqlite:${inDir(name)}`]);

  test("a store that can be made is fine, and is not made", async () => {
    assert.equal((await checkStore("new.db")).code, 0);
    assert.ok(!existsSync(inDir("new.db")));
  });

  test("a file that is no database is refused, and stays as it was", async () => {
    file("letter.txt", "Dear reader\n".repeat(100));

    const end = await checkStore("letter.txt");

    assert.equal(end.code, 1);
    assert.match(end.stderr, /letter\.txt is not a SQLite database/);
    assert.equal(readFileSync(inDir("letter.txt"), "utf8"), "Dear reader\n".repeat(100));
  });

  test("a missing folder is named, with the way out", async () => {
    const end = await checkStore("no/such/x.db");

    assert.equal(end.code, 1);
    assert.match(end.stderr, /there is no directory .*no\/such; create it with: mkdir -p/);
  });

  test("a folder without rights is named", async () => {
    mkdirSync(inDir("locked"));
    chmodSync(inDir("locked"), 0o555);
    // Root ignores permissions unless it gives up this capability.
    const asUser = process.getuid() === 0 ? ["--bounding-set=-dac_override", "--inh-caps=-dac_override"] : [];

    const end = await run("setpriv", [...asUser, program, "check", "--store", `sqlite:${inDir("locked/x.db")}`]);

    assert.match(end.stderr, /locked cannot be written by/);
  });
});

describe("the command line", () => {
  for (const [args, code, told] of [
    [["-V"], 0, /^streamld \d/],
    [["help", "backup"], 0, /^usage: streamld backup/],
    [["health", "--help"], 0, /^usage: streamld health(?!.*--max-payload)/s],
    [["bakup"], 2, /'bakup' is not a command; did you mean backup\?/],
    [["--listen", "127.0.0.1:0"], 2, /streamld serve --listen/],
    [["sql", "--role"], 2, /did you mean --roles\?/],
    [["subscribe", "orders"], 2, /'subscribe' is not a command; did you mean tail\?/],
    [["start"], 2, /did you mean serve\?/],
    [["ls"], 2, /did you mean streams\?/],
    [["serve", "--port", "9000"], 2, /--port is not an option; did you mean --listen\?/],
    [["serve", "-p", "9000"], 2, /'-p' is not an option; did you mean --listen\?/],
    [["serve", "--cors=*"], 2, /did you mean --allow-origin\?/],
    [["serve", "--db", "events.db"], 2, /did you mean --store\?/],
    [["tail", "orders", "--port=9000"], 2, /did you mean --url\?/],
    [["tail", "orders", "--from", "1"], 2, /did you mean --after\?/],
    [["read", "orders", "-n", "2"], 2, /'-n' is not an option; did you mean --last\?/],
    [["reload"], 2, /send SIGHUP to the gateway/],
    [["retention", "orders", "--no-guard-consumers"], 2, /--no-guard-consumers is not an option\n/],
    [["backup", "--port", "9000"], 2, /--port is not an option\n/],
  ]) {
    test(args.join(" "), async () => {
      const end = await runToEnd(args);

      assert.equal(end.code, code, end.stderr);
      assert.match(code === 0 ? end.stdout : end.stderr, told);
    });
  }

  test("serve -h fits on one screen and agrees with --help", async () => {
    const summary = (await runToEnd(["serve", "-h"])).stdout;
    const complete = (await runToEnd(["serve", "--help"])).stdout;

    const lines = summary.trimEnd().split("\n");
    assert.ok(lines.length < 24 && lines.every((line) => line.length <= 80), summary);
    const rows = summary.split("\n  --").slice(1);
    assert.ok(rows.length > 10 && complete.includes("\n  --max-payload "));
    for (const row of rows) {
      const [synopsis] = complete.match(new RegExp(`^  --${row.split(" ")[0]} .*`, "m"));
      assert.equal(row.match(/\(default: .*\)/)?.[0], synopsis.match(/\(default: .*\)/)?.[0], synopsis);
    }
  });
});
