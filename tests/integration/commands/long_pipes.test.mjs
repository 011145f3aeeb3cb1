// engines: sqlite
// builds: broad asan
//
// `streamld publish --lines` during a long job: a renewed token, an invalid byte, and a retry that comes too late.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { everything, startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, operatorFile, tokenOf } from "../../support/credentials.mjs";
import { program, startGateway } from "../../support/gateway.mjs";
import { call, readAll, streamInfo } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { reachesHead } from "../../support/upload.mjs";
import { until, within } from "../../support/wait.mjs";

function startPipe(t, gateway, ...options) {
  const child = spawn(program, ["publish", "job", "--lines", "--close", "--url", gateway.base, ...options], { stdio: ["pipe", "ignore", "pipe"] });
  t.after(() => child.kill("SIGKILL"));
  const end = Promise.all([once(child, "close"), text(child.stderr)]).then(([[code], stderr]) => ({ code, stderr }));
  const finish = (input) => {
    child.stdin.end(input);
    return within(end, "the end of the command");
  };
  return Object.assign(child, { finish });
}

const payloads = async (gateway) => (await readAll(gateway, "job")).map(({ payload }) => payload);

test("it uses the token that replaces a revoked one in its file", async (t) => {
  const gateway = await startClosedGateway(t, { first: everything, second: everything });
  const file = operatorFile(tokenOf("first"), t);
  const pipe = startPipe(t, gateway, "--token-file", file);
  pipe.stdin.write("one\n");
  await reachesHead(gateway, "job", 1);

  writeFileSync(file, tokenOf("second"));
  gateway.revoke("first");
  await until(async () => (await call(gateway, "GET", "/streams", { headers: as("first") })).status === 401, "the revocation");

  assert.deepEqual(await pipe.finish("two\n"), { code: 0, stderr: "" });
  assert.deepEqual(await payloads(gateway), ["one", "two"]);
});

test("it replaces an invalid byte from a pipe with a warning, but refuses it in a file", async (t) => {
  const gateway = await startGateway(t);
  const input = Buffer.from("one\ncaf\xe9\nth\xe9\n", "latin1");

  const { code, stderr } = await startPipe(t, gateway).finish(input);
  const fromFile = await run("sh", ["-c", '"$0" publish file --lines --url "$1" <"$2"', program, gateway.base, operatorFile(input, t)]);

  assert.deepEqual([code, stderr.match(/line \d is not valid UTF-8/g)], [0, ["line 2 is not valid UTF-8"]]);
  assert.deepEqual(await payloads(gateway), ["one", "caf\ufffd", "th\ufffd"]);
  assert.equal(fromFile.code, 1);
  assert.match(fromFile.stderr, /line 2: the text is not valid UTF-8/);
});

test("a retry after the stream was closed as abandoned fails and says so", async (t) => {
  const gateway = await startGateway(t, { args: ["--abandon-timeout", "1s"] });
  const killed = startPipe(t, gateway, "--idempotency-key", "run-1");
  killed.stdin.write("one\n");
  await reachesHead(gateway, "job", 1);
  killed.kill("SIGKILL");
  await until(async () => (await streamInfo(gateway, "job")).reason === "abandoned", "the close");

  const { code, stderr } = await startPipe(t, gateway, "--idempotency-key", "run-1").finish("one\n");

  assert.equal(code, 1);
  assert.match(stderr, /already closed the stream as abandoned/);
});
