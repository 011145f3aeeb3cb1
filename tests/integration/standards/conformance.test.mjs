// engines: sqlite postgres
// builds: broad asan
//
// The conformance kit's command line against the gateway alone.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { startGateway } from "../../support/gateway.mjs";
import { run } from "../../support/process.mjs";
import { startTlsGateway } from "../../support/tls_gateway.mjs";

const kit = (...args) => run(process.execPath, [fileURLToPath(new URL("../../conformance/main.mjs", import.meta.url)), ...args]);

test("the gateway passes every check over TLS", async (t) => {
  const { base, certificate } = await startTlsGateway(t);
  const { code, stdout } = await kit(base, "--ca", certificate);
  assert.match(stdout, /^18 pass, 0 fail, 0 error, 0 skip/m);
  assert.equal(code, 0);
});

test("without TLS, the kit uses HTTP/1.1 as a browser does, and only that check fails", async (t) => {
  const { base } = await startGateway(t);
  const [text, json] = await Promise.all([kit(base), kit(base, "--json", "--skip", "sse.http2")]);
  assert.match(text.stdout, /^17 pass, 1 fail, 0 error/m);
  assert.match(text.stdout, /^fail +sse\.http2 +\[SSE 1\]/m);
  assert.deepEqual(JSON.parse(json.stdout).counts, { pass: 17, fail: 0, error: 0, skip: 1, client: 3 });
  assert.deepEqual([text.code, json.code], [1, 0]);
});

test("there is no default URL", async () => {
  const { code, stderr } = await kit();
  assert.equal(code, 2);
  assert.match(stderr, /usage:/);
});
