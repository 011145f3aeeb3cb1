// engines: sqlite postgres
// builds: broad asan
//
// A text line over the size limit is stored in pieces.

import assert from "node:assert/strict";
import { test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, readAll } from "../../support/http.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { command } from "../../support/transfer.mjs";
import { openUpload } from "../../support/upload.mjs";
import { until } from "../../support/wait.mjs";

const gateway = sharedGateway({ args: ["--max-payload", "4KiB"] });
const { post } = requestsTo(gateway);
const bar = (redraws) => Array.from({ length: redraws }, (_, n) => `\r\x1b[32m${"█".repeat(20)}\x1b[0m "${n}"`).join("");
const isPiece = (event) => event.contentType === "application/vnd.streamld.partial-line+json";
const joined = async (from, stream) => (await readAll(from, stream)).map((event) => event.payload + (isPiece(event) ? "" : "\n")).join("");

for (const [name, headers] of Object.entries({ text: { "content-type": "text/plain" }, mixed: {} }))
  test(`a retry of ${name} lines matches the pieces of an attempt that broke within the line`, async () => {
    const log = `start\n[ 5%] ${bar(2000)}\n${"7".repeat(5000)}\n\nerror\n`;
    const options = { headers: { ...headers, "idempotency-key": "k" } };
    const broken = openUpload(gateway, name, options);
    broken.write(`start\n[ 5%] ${bar(2000)}`.slice(0, 20_000));
    await until(async () => (await call(gateway, "GET", at(name))).json.head > 2, "some pieces");
    broken.destroy();

    const answer = await post(name, log, options.headers, "?each=line");

    assert.equal(answer.status, 201, answer.text);
    assert.ok(answer.json.skipped > 2);
    assert.equal(await joined(gateway, name), log);
  });

test("invalid bytes count with the size of their replacement", async () => {
  assert.equal((await post("repaired", Buffer.alloc(3000, 0xe9), {}, "?each=line")).status, 201);
  assert.equal(await joined(gateway, "repaired"), `${"\ufffd".repeat(3000)}\n`);
});

test("oversized JSON and server-sent events are refused", async () => {
  for (const size of [5000, 50_000]) {
    const json = JSON.stringify({ text: "x".repeat(size) });
    for (const [body, type] of [[json], [json, "application/x-ndjson"], [`data: ${"x".repeat(size)}\n`, "text/event-stream"]])
      assertProblem(await post("refused", `${body}\n`, type ? { "content-type": type } : {}, "?each=line"), 413, "payload-too-large");
  }
});

test("streamld publish --lines stores such a line once, even if the command is repeated", async (t) => {
  const own = await startGateway(t);
  const log = `start\n${bar(30_000)}\nerror\n`;
  for (let run = 0; run < 2; run += 1) await command(["publish", "log", "--lines", "--idempotency-key", "k", "--url", own.base], log);
  assert.equal(await joined(own, "log"), log);
});
