// engines: postgres
// builds: release
// extended: postgres
// tools: proxies
// load: light
//
// The soak's short form: each kind of reader on each route, each way to publish, and each disturbance once.

import assert from "node:assert/strict";
import { test } from "node:test";
import { seed } from "../support/random.mjs";
import { page } from "./page.mjs";
import { shortPlan } from "./plan.mjs";
import { ways } from "./publisher.mjs";
import { peak } from "./resources.mjs";
import { Soak } from "./soak.mjs";

test("every account is right after one round of disturbances on both engines", async () => {
  const soak = new Soak(shortPlan(seed));
  await soak.run();
  await soak.discard();
  console.log(page(soak));

  assert.deepEqual(soak.findings.texts, []);
  for (const { engine, readers, readersAtHead, disturbed, published, samples, jobs } of soak.runs) {
    assert.equal(readersAtHead, readers, engine);
    for (const [name, count] of Object.entries(disturbed)) assert.equal(count, 1, `${engine}: ${name}`);
    for (const way of [...ways, "http2"]) assert.ok(published[way] > 0, `${engine}: ${way}`);
    assert.ok(jobs.names.length > 0, `${engine}: jobs`);
    assert.ok(peak(samples, "http2Streams") > 1, `${engine}: HTTP/2 readers`);
  }
  // Ranges read the store, so they meet the trim past readers whatever a gateway still has in memory.
  assert.ok([...soak.tallies.values()].some(({ gaps }) => gaps > 0));
  // Which keys are left behind a trim is chance.
  for (const [{ name, hasKey }, { events }] of soak.tallies) assert.ok(hasKey || events > 0, name);
});
