// A month of checks for web/examples/status.html, for its test and its screenshot.

import assert from "node:assert/strict";
import { at, call } from "./http.mjs";
import { generator } from "./random.mjs";
import { bySql } from "./retention.mjs";

const usualMs = { api: 120, checkout: 190, search: 70, website: 35 };
const minutesPerDay = 1440;

/**
 * Stores one check per service and minute in a gateway on SQLite, and restarts it. One check in 100 is slow, and a few
 * fail. The response time of checkout doubled 11 days ago, and search has been silent for two hours.
 */
export async function seedChecks(gateway) {
  const { real: random } = generator(101);
  const now = Math.floor(Date.now() / 1000);
  const [checks, failures] = [[], []];
  for (let age = 30 * minutesPerDay; age >= 0; age -= 1)
    for (const [key, usual] of Object.entries(usualMs)) {
      if (key === "search" && age < 120) continue;
      const time = now - age * 60;
      const doubling = key === "checkout" && age < 11 * minutesPerDay ? 2 : 1;
      const ms = usual * doubling * (0.8 + 0.4 * random()) + (random() < 0.01 ? 500 + 2500 * random() : 0);
      const ok = age === 0 || random() > 0.0001;
      checks.push({ key, payload: ok ? { ok, ms, time } : { ok, time } });
      if (!ok) failures.push({ key, payload: { status: ["503", "000", "502"][failures.length % 3], time } });
    }
  await publishEnvelopes(gateway, "status.checks", checks);
  await publishEnvelopes(gateway, "status.failures", failures);

  // A publisher cannot set the time of storage.
  await gateway.stop();
  const backdate = (table) => `UPDATE ${table} SET created_at = payload ->> 'time', millisecond = 0 WHERE payload ->> 'time';`;
  await bySql(gateway, { sqlite: backdate("streamld_event") + backdate("streamld_staged_event") });
  await gateway.start();
}

async function publishEnvelopes(gateway, stream, envelopes) {
  const headers = { "content-type": "application/x-ndjson; profile=envelope" };
  for (let from = 0; from < envelopes.length; from += 5000) {
    const lines = envelopes.slice(from, from + 5000).map((envelope) => `${JSON.stringify(envelope)}\n`);
    const answer = await call(gateway, "POST", at(stream, "/events"), { headers, body: lines.join("") });
    assert.equal(answer.status, 201, answer.text);
  }
}
