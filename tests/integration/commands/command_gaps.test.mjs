// engines: sqlite postgres
// builds: broad release
// extended: postgres
//
// `tail` and `read` print the right events, or fail. At a gap, `tail` prints the command that continues.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { describe, test } from "node:test";
import { operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { program, runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { backUpStore } from "../../support/restore.mjs";
import { compact, writeKeys } from "../../support/tables.mjs";
import { command } from "../../support/transfer.mjs";
import { until, within } from "../../support/wait.mjs";

const sequencesIn = (stdout) => [...stdout.matchAll(/"sequence":(\d+)/g)].map((match) => Number(match[1]));
const outcome = ({ code, stdout }) => [code, sequencesIn(stdout)];
const suggestionIn = (stderr) => /run:\n {2}(streamld .*)\n$/.exec(stderr)?.[1] ?? assert.fail(stderr);
const runSuggestion = (stderr) => run("bash", ["-c", `streamld() { exec "$0" "$@"; }; ${suggestionIn(stderr)}`, program]);

function start(t, line, { base }) {
  const child = spawn(program, [...line.split(" "), "--json", "--url", base], { stdio: ["ignore", "pipe", "pipe"] });
  t.after(() => child.kill("SIGKILL"));
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"]) child[name].on("data", (part) => (output[name] += part));
  const closed = once(child, "close");
  return {
    child,
    prints: (count) => until(() => sequencesIn(output.stdout).length >= count, `${count} events from ${line}`),
    says: (words) => until(() => words.test(output.stderr), `${words} from ${line}`),
    ends: async () => ({ code: (await within(closed, `the end of ${line}`))[0], ...output }),
  };
}

describe("the commands", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "50ms"] });
  const finish = (line) => runToEnd([...line.split(" "), "--json", "--url", gateway.base]);
  const trim = (stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));

  /** Starts a command, and disconnects it after `count` events, until `change` is done. */
  async function interrupt(t, line, count, change) {
    const proxy = await CutProxy.open(t, gateway);
    const running = start(t, line, proxy);
    await running.prints(count);
    proxy.goSilent();
    await change();
    proxy.speakAgain();
    proxy.cut();
    return running.ends();
  }

  test("tail prints no event after a hole, unless it starts at 0", async () => {
    await fill(gateway, "hole", 5, 3);
    const stopped = await finish("tail hole --after 1 --limit 2");

    assert.deepEqual(outcome(stopped), [1, []]);
    assert.match(stopped.stderr, /events 2 to 3 were deleted/);
    assert.deepEqual(outcome(await runSuggestion(stopped.stderr)), [0, [4, 5]]);
    assert.deepEqual(outcome(await finish("tail hole --after 0 --limit 2")), [0, [4, 5]]);
  });

  test("tail --after 0 stops at a later trim, and its suggestion has the rest of the limit", async (t) => {
    await fill(gateway, "later", 3, 1);
    const stopped = await interrupt(t, "tail later --after 0 --limit 3", 2, () => fill(gateway, "later", 4, 5));

    assert.deepEqual(outcome(stopped), [1, [2, 3]]);
    assert.deepEqual(outcome(await runSuggestion(stopped.stderr)), [0, [6]]);
  });

  test("tail stops when its stream is deleted", async (t) => {
    await fill(gateway, "deleted", 2);
    const tail = start(t, "tail deleted --last 1 --limit 2", gateway);
    await tail.prints(1);
    await call(gateway, "DELETE", at("deleted"));
    const stopped = await tail.ends();
    await publish(gateway, "deleted", 3);

    assert.deepEqual(outcome(stopped), [1, [2]]);
    assert.deepEqual(outcome(await runSuggestion(stopped.stderr)), [0, [3]]);
  });

  test("tail --latest suggests loading the table again", async (t) => {
    await writeKeys(gateway, "table", "ab");
    const stopped = await interrupt(t, "tail table --latest", 2, async () => {
      await writeKeys(gateway, "table", "Ac");
      await trim("table", 3);
    });

    assert.deepEqual(outcome(stopped), [1, [1, 2]]);
    assert.match(suggestionIn(stopped.stderr), /^streamld tail table --json --latest --url \S+$/);
  });

  test("tail --match passes earlier trims and deletions, and stops at a later trim", async (t) => {
    await fill(gateway, "jobs.a", 3, 1);
    await fill(gateway, "jobs.b", 1);
    const stopped = await interrupt(t, "tail jobs.* --match --after 0 --limit 5", 3, async () => {
      await call(gateway, "DELETE", at("jobs.b"));
      await fill(gateway, "jobs.c", 1);
      await fill(gateway, "jobs.a", 3, 5);
    });

    assert.deepEqual(outcome(stopped), [1, [2, 3, 1, 1]]);
    assert.match(stopped.stderr, /jobs\.b was deleted\n.*jobs\.a: events were deleted/s);
    assert.deepEqual(outcome(await runSuggestion(stopped.stderr)), [0, [6]]);
  });

  test("tail and read fail after the last event of an abandoned stream, even if tail has missed its end", async (t) => {
    await fill(gateway, "build", 2);
    const reconnected = await interrupt(t, "tail build --after 0", 2, async () => {
      await call(gateway, "PUT", at("build", "/lease?ttl=1"));
      await finish("tail build");
    });

    for (const result of [reconnected, await finish("tail build --after 0"), await finish("read build")]) {
      assert.deepEqual(outcome(result), [1, [1, 2]]);
      assert.match(result.stderr, /"build" was abandoned/);
    }
    for (const name of ["tail", "read"]) assert.deepEqual(outcome(await finish(`${name} build --after 0 --limit 1`)), [0, [1]]);
  });

  test("read without a start option begins with the kept events", async () => {
    await writeKeys(gateway, "prices", "aab-c");
    await compact(gateway, "prices", 3);

    assert.deepEqual(outcome(await finish("read prices")), [0, [2, 3, 4, 5]]);
    assert.deepEqual(outcome(await finish("read prices --key b")), [0, [3]]);
    assert.deepEqual(outcome(await finish("read prices --after 0")), [0, [4, 5]]);
  });

  test("read resumes among the kept events", async (t) => {
    // The rows exceed the socket buffers.
    const rows = Array.from({ length: 600 }, (_, n) => `${JSON.stringify({ key: `k${n}`, payload: "x".repeat(60_000) })}\n`);
    await command(["publish", "large", "--envelope", "--url", gateway.base], rows.join(""));
    await compact(gateway, "large", 599);
    const proxy = await CutProxy.open(t, gateway);
    const reading = start(t, "read large", proxy);
    reading.child.stdout.once("data", () => proxy.cut());
    const result = await reading.ends();

    assert.deepEqual(outcome(result), [0, rows.map((_, n) => n + 1)]);
    assert.match(result.stderr, /retrying/);
  });

  test("tail quotes its suggestion, which works with --store too", async () => {
    const stream = "it's $HOME; *";
    await publishBatch(gateway, stream, [{ s: 1 }, { s: 2 }, { s: "a b" }, { s: "c" }, { s: "a b" }], { query: "?key=%60k%60" });
    await trim(stream, 2);
    const options = ["--after", "1", "--where", "/s=a b", "--key", "`k`", "--key", "other", "--limit", "2", "--json"];

    for (const target of [
      ["--url", gateway.base],
      ["--store", gateway.store],
    ]) {
      const { stderr } = await runToEnd(["tail", stream, ...options, ...target]);
      assert.deepEqual(outcome(await runSuggestion(stderr)), [0, [3, 5]]);
    }
  });
});

test("the suggestion of tail names the token's file, and not the token", async (t) => {
  const tokens = operatorFile(tokenLines({ owner: { publish: ["*"], subscribe: ["*"] } }), t);
  const gateway = await startGateway(t, { args: ["--tokens", tokens] });
  const { stderr } = await runToEnd(["tail", "s", "--after", "1", "--token-file", tokens, "--url", gateway.base]);

  assert.ok(suggestionIn(stderr).includes(`--token-file ${tokens}`), stderr);
  assert.ok(!stderr.includes(tokenOf("owner")));
});

test("tail continues across a restart, and stops at a restore", async (t) => {
  const gateway = await startGateway(t, { args: ["--poll-interval", "50ms"] });
  await fill(gateway, "orders", 1);
  const restore = await backUpStore(gateway, "backup");
  const tails = ["tail orders --after 0 --limit 3", "tail order* --match --after 0 --limit 3"].map((line) => start(t, line, gateway));
  for (const tail of tails) await tail.prints(1);
  await gateway.stop();
  for (const tail of tails) await tail.says(/retrying/);
  await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
  await publish(gateway, "orders", 2);
  for (const tail of tails) await tail.prints(2);
  await restore();

  for (const tail of tails) {
    const stopped = await tail.ends();
    assert.deepEqual(outcome(stopped), [1, [1, 2]]);
    assert.match(stopped.stderr, /the store was restored/);
    assert.deepEqual(outcome(await runSuggestion(stopped.stderr)), [0, [1]]);
  }
});

test("tail continues if the gateway restarts before its first response", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "orders", 1);
  await gateway.stop();
  const leaving = createServer((request) => leaving.close() && request.socket.destroy()).listen(gateway.port, "127.0.0.1");
  t.after(() => leaving.close());
  await once(leaving, "listening");
  const tail = start(t, "tail orders --last 1 --limit 1", gateway);
  await tail.says(/retrying/);
  // The first retry follows after 200 ms of real time, and must find no gateway.
  await new Promise((resolve) => setTimeout(resolve, 500));
  await gateway.start("--listen", `127.0.0.1:${gateway.port}`);

  assert.deepEqual(outcome(await tail.ends()), [0, [1]]);
});
