// engines: sqlite postgres
// builds: broad release
// extended: postgres
//
// The commands say why their output is incomplete, once for each reason, and are silent if it is complete.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { describe, test } from "node:test";
import { program, runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { capturedTable } from "../../support/staleness.mjs";
import { compact, writeKeys } from "../../support/tables.mjs";
import { command } from "../../support/transfer.mjs";
import { until, within } from "../../support/wait.mjs";

const reasonsIn = (stderr) => [...stderr.matchAll(/\[([a-z-]+)\]$/gm)].map((match) => match[1]);

describe("the commands", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "50ms"] });
  const run = (line, target = ["--url", gateway.base]) => runToEnd([...line.split(" "), ...target]);
  const trim = (stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));

  function start(t, line, url) {
    const child = spawn(program, [...line.split(" "), "--url", url], { stdio: ["ignore", "pipe", "pipe"] });
    t.after(() => child.kill("SIGKILL"));
    const running = { stdout: child.stdout, stderr: "", closed: once(child, "close") };
    child.stderr.on("data", (part) => (running.stderr += part));
    return running;
  }

  test("name the reason for each start option", async () => {
    for (const stream of ["whole", "cut", "kept"]) await writeKeys(gateway, stream, "abc");
    await trim("cut", 2);
    await compact(gateway, "kept", 2);

    for (const [stream, ofLog, ofTable] of [
      ["whole", [], []],
      ["cut", ["trimmed"], ["rows-lost"]],
      ["kept", ["compacted"], []],
    ]) {
      const starts = { "--after 0": ofLog, "--consumer new": ofLog, "--since 1h": ofLog, "--last 2": ofLog, "--last 1": [], "--latest": ofTable };
      for (const reader of [`read ${stream}`, `tail ${stream} --limit 1`, `read ${stream}* --match`])
        for (const [option, expected] of Object.entries(starts)) {
          const { stderr } = await run(`${reader} ${option}`);
          assert.deepEqual(reasonsIn(stderr), expected, `${reader} ${option}`);
          if (expected.length === 0) assert.equal(stderr, "");
        }
    }
  });

  test("finish a long search", async () => {
    await command(["publish", "log", "--ndjson", "--url", gateway.base], `{"n":1}\n${"0\n".repeat(210_000)}`);
    for (const reader of ["read log", "tail log --limit 1", "read log* --match"]) {
      const { code, stdout, stderr } = await run(`${reader} --where /n=1 --last 2 --format payload`);
      assert.deepEqual([code, stdout, stderr], [0, '{"n":1}\n', ""], reader);
    }
  });

  test("report a stale stream, and tail reports each change", async (t) => {
    const table = await capturedTable(gateway, "prices");
    const tails = ["tail prices", "tail prices* --match"].map((line) => start(t, line, gateway.base));
    const allSay = (words) => until(() => tails.every(({ stderr }) => words.test(stderr)), `${words}`);
    await table.drop();
    await allSay(/\[stale\]/);

    for (const target of [undefined, ["--store", gateway.store]]) {
      for (const line of ["read prices --latest", "read prices* --match"]) assert.deepEqual(reasonsIn((await run(line, target)).stderr), ["stale"]);
      assert.match((await run("streams prices", target)).stdout, /, stale$/m);
    }
    await table.repair(2);
    await allSay(/no longer stale/);
    await table.drop();
    await allSay(/no longer stale.*\[stale\]/s);
  });

  test("report an abandoned stream, which fails unless it is part of a pattern", async () => {
    await publish(gateway, "job", 1);
    await call(gateway, "PUT", at("job", "/lease?ttl=1"));
    for (const line of ["tail job", "read job", "read job* --match"]) {
      const { code, stderr } = await run(line);
      assert.deepEqual(
        [code, stderr],
        [line.includes("--match") ? 0 : 1, 'streamld: "job" was abandoned by its publisher, so it may be incomplete\n'],
        line,
      );
    }
  });

  /** Loads a table that exceeds the socket buffers. A trim overtakes the command, and its connection breaks. */
  async function overtake(t, reader, stream, lostRows) {
    const rows = Array.from({ length: 600 }, (_, n) => `${JSON.stringify({ key: `k${n}`, payload: "x".repeat(60_000) })}\n`);
    await command(["publish", stream, "--envelope", "--close", "--url", gateway.base], rows.join(""));
    if (lostRows > 0) await trim(stream, lostRows);
    const proxy = await CutProxy.open(t, gateway);
    const running = start(t, `${reader} ${stream} --latest`, proxy.base);
    await within(once(running.stdout, "readable"), "the first row");
    await trim(stream, 599);
    proxy.cut();
    const [stdout, [code]] = await within(Promise.all([text(running.stdout), running.closed]), "the end");
    return { code, hasLastRow: stdout.includes("key=k599"), stderr: running.stderr };
  }

  test("read fails if a trim overtakes a complete table", async (t) => {
    const { code, stderr } = await overtake(t, "read", "overtaken", 0);
    assert.equal(code, 1);
    assert.match(stderr, /trimmed while it was being read/);
  });

  for (const reader of ["read", "tail", "read --match"])
    test(`${reader} loads a table whose rows expire, across a reconnect`, async (t) => {
      const { code, hasLastRow, stderr } = await overtake(t, reader, `expiring.${reader.replace(" ", "")}`, 1);
      assert.deepEqual([code, hasLastRow, reasonsIn(stderr)], [0, true, ["rows-lost"]], stderr);
      assert.doesNotMatch(stderr, /deleted before/);
    });
});
