// engines: sqlite postgres
// builds: broad asan
//
// A pattern read with `key` skips other events in the store. It must return what a filter over the full read returns.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publishBatch } from "../../support/http.mjs";
import { writeKeys } from "../../support/tables.mjs";

test("a pattern with a key returns the key's events and all signals, in order", async (t) => {
  const gateway = await startGateway(t);
  for (const key of "aaaaaaaaaaaabaaaabaa") for (const stream of ["p.1", "p.2"]) await writeKeys(gateway, stream, key);
  await publishBatch(gateway, "p.1", Array(5000).fill(1), { query: "?key=a" });
  await writeKeys(gateway, "p.1", "b");
  await call(gateway, "DELETE", at("p.2", "/events?through=3"));
  await call(gateway, "POST", at("p.2", "/events?close=true"));
  const read = async (query) => {
    const { text } = await call(gateway, "GET", `/events?match=p.*&after=0${query}`, { headers: { accept: "application/x-ndjson" } });
    return text.trim().split("\n");
  };

  const all = await read("");
  for (const [key, count] of [
    ["a", 5035],
    ["b", 7],
    ["c", 2],
  ]) {
    const expected = all.filter((line) => !line.includes('"key":') || line.includes(`"key":"${key}"`));
    assert.equal(expected.length, count);
    assert.deepEqual(await read(`&key=${key}`), expected);
  }
});
