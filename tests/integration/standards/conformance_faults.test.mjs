// engines: sqlite
// builds: broad asan
//
// Every check of the conformance kit can fail, by what arrives: a timeout would be an "error".

import assert from "node:assert/strict";
import { test } from "node:test";
import { checks } from "../../conformance/checks.mjs";
import { faultyServer } from "../../conformance/faulty_server.mjs";
import { examine } from "../../conformance/run.mjs";

const ids = checks.map((check) => check.id);
const both = (name) => [`sse.${name}`, `ws.${name}`];
const faults = Object.entries({
  "bad envelope": both("envelope"),
  descending: both("cursor"),
  "repeats cursor": both("cursor"),
  "early gap": both("edge"),
  "silent gap": both("gap"),
  "bad gap": both("gap"),
  holes: both("numbers"),
  "shared numbers": both("numbers"),
  "no links": both("link"),
  "bad id": ["sse.id"],
  "ignores header": ["sse.resume"],
  "gap as 200": ["sse.refusal"],
  "gap as stream": ["sse.refusal"],
  "gap as prose": ["sse.refusal"],
  "no frame": ["ws.frame"],
  "loses live": ["ws.live"],
});

async function failures(t, fault, skip) {
  const { url, adapter, close } = await faultyServer(fault);
  t.after(close);
  const { results, counts } = await examine(url, { adapter, skip });
  assert.equal(counts.error, 0, JSON.stringify(results));
  return results.filter(({ status }) => status === "fail").map(({ id }) => id);
}

test("without a fault only HTTP/2 is missed", async (t) => assert.deepEqual(await failures(t), ["sse.http2"]));

test("every other check has a fault", () => assert.deepEqual(new Set(["sse.http2", ...faults.flatMap(([, found]) => found)]), new Set(ids)));

for (const [fault, found] of faults) {
  const others = ids.filter((id) => !found.includes(id));
  test(`${fault} fails ${found}`, async (t) => assert.deepEqual(await failures(t, fault, others), found));
}
