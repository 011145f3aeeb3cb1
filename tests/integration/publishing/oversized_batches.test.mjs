// engines: sqlite postgres
// builds: broad asan
//
// A body with far too many elements is refused before the gateway allocates memory for each of them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { durableArgs } from "../../support/durable.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";

const list = `[${"1,".repeat(2_100_000)}1]`;
const object = `{${'"":1,'.repeat(840_000)}"payload":1}`;

for (const [name, method, path, type, body, status] of [
  ["a batch of CloudEvents", "POST", at("s", "/events?cloudevents=true"), "application/cloudevents-batch+json", list, 413],
  ["an array for a Durable Stream", "PUT", "/ds/s", "application/json", list, 413],
  ["an envelope", "POST", at("s", "/events"), "application/x-ndjson; profile=envelope", object, 400],
]) {
  test(`${name} with too many elements needs little more memory than its bytes`, async (t) => {
    const gateway = await startGateway(t, { args: durableArgs });
    const before = await gateway.rss("VmHWM");

    const answer = await call(gateway, method, path, { headers: { "content-type": type }, body });

    assert.equal(answer.status, status, answer.text);
    if (process.env.STREAMLD_SANITIZE) return; // A sanitizer retains freed memory.
    // An index of all elements needs more than ten times the body.
    const growth = (await gateway.rss("VmHWM")) - before;
    assert.ok(growth < 8 * body.length, `${growth} bytes for a body of ${body.length}`);
  });
}
