// engines: sqlite
// builds: broad asan
//
// Output for people has no control characters from users, output for programs is exact, and a failed write is an error.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { before, describe, test } from "node:test";
import { operatorFile } from "../../support/credentials.mjs";
import { program, sharedGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

// Invalid UTF-8 is decoded as U+FFFD.
const assertPrintable = (text) => assert.doesNotMatch(text.replaceAll("\n", ""), /[\p{Cc}\p{Bidi_Control}\ufffd]/u);

describe("commands", () => {
  const gateway = sharedGateway();
  const stream = "a\u202eb";
  const payload = '"\u009b2J\u202e"';
  const command = (...words) => run(program, [...words, "--url", gateway.base]);
  const shellWords = (words) => [program, ...words].map((word) => `'${word}'`).join(" ");

  before(async () => {
    await command("publish", stream, payload, "--key", "k\u2066");
    await command("publish", stream, "\x1b[2J", "--type", "text/plain");
    await call(gateway, "PUT", at("strict", "/schema"), { body: '{"additionalProperties":false}' });
  });

  test("escape control characters in errors, tables and text", async () => {
    for (const [words, escaped] of [
      [["publish", "strict", '{"\\u001b[2J\\n\\u009b":1}'], /\\u009b/],
      [["streams"], /^a\\u202eb {2}/m],
      [["read", stream], /key=k\\u2066/],
      [["tail", "--match", "a*", "--after", "0", "--limit", "1"], /^a\\u202eb/],
      [["delete", stream], /a\\u202eb would be deleted/],
      [["\x1b[2J\n"], /'\\x1b\[2J\\x0a' is not a command/],
      [["read", "x", "--token-file", "/absent", "--format", "\x07"], /\\x07/],
    ]) {
      const { stdout, stderr } = await command(...words);

      assertPrintable(stdout + stderr);
      assert.match(stdout + stderr, escaped);
    }
  });

  test("keep output for programs exact in a pipe", async () => {
    assert.equal((await command("read", stream, "--format", "payload")).stdout, `${payload}\n\x1b[2J\n`);
    assert.ok((await command("read", stream, "--json")).stdout.includes(payload));
    assert.ok((await command("streams", "--json")).stdout.includes(stream));
    assert.ok((await run(program, ["export", gateway.store])).stdout.includes(payload));
  });

  test("escape it in a terminal, and keep their own colours", { skip: needsCommand("script", "--version") }, async () => {
    const inTerminal = async (format) => {
      const line = `NO_COLOR= TERM=xterm ${shellWords(["read", stream, "--format", format, "--url", gateway.base])}`;
      return (await run("script", ["-qec", line, "/dev/null"])).stdout.replaceAll("\r\n", "\n");
    };

    assert.equal(await inTerminal("payload"), '"\\u009b2J\\u202e"\n\\x1b[2J\n');
    const json = await inTerminal("json");
    assertPrintable(json);
    assert.equal(JSON.parse(json.split("\n")[0]).payload, JSON.parse(payload));
    assert.ok((await inTerminal("text")).startsWith("\x1b[2m1  "));
  });

  test("fail if their output cannot be written", async () => {
    const remote = [["streams"], ["read", stream], ["publish", "full", "1"], ["delete", stream]];
    for (const words of [
      ["--help"],
      ["version"],
      ["serve", "--help"],
      ["sql", "--engine", "sqlite"],
      ["token", "make", "--publish", "*"],
      ["verify", gateway.store],
      ["export", gateway.store],
      ...remote.map((each) => [...each, "--url", gateway.base]),
    ]) {
      for (const redirection of [">/dev/full", ">&-"]) {
        const { code, stderr } = await run("bash", ["-c", `${shellWords(words)} ${redirection}`]);

        assert.equal(code, 1, `${words[0]} ${redirection}`);
        assert.match(stderr, /^streamld: .*writ.*\n$/);
      }
    }
  });
});

for (const format of ["text", "json"]) {
  test(`the ${format} log escapes control characters in a request`, async (t) => {
    const child = spawn(program, ["serve", "--log-format", format, "--listen", "127.0.0.1:0", "--store", `sqlite:${operatorFile("", t)}`]);
    t.after(() => child.kill("SIGKILL"));
    let log = "";
    for (const output of [child.stdout, child.stderr]) {
      const decoder = new TextDecoder("utf-8", { fatal: true });
      output.on("data", (bytes) => (log += decoder.decode(bytes, { stream: true })));
    }
    const address = /http:\/\/127\.0\.0\.1:(\d+)\D/;
    await until(() => address.test(log), "the start");
    const gateway = { port: Number(address.exec(log)[1]) };

    // Node sends each character of a path as one byte.
    await call(gateway, "GET", "/a\xc2\x9b\xe2\x80\xae");
    await call(gateway, "GET", "/b\xff");
    await until(() => /\/b.*\n/.test(log) && /\/a\\u009b\\u202e/.test(log), "both lines");

    assertPrintable(format === "json" ? log.replace("/b\ufffd", "") : log);
  });
}
