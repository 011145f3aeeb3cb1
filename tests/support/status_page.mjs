// A month of checks for web/examples/status.html, for its test and its screenshot.

import assert from "node:assert/strict";
import { at, call } from "./http.mjs";
import { generator } from "./random.mjs";
import { bySql } from "./retention.mjs";

const usualMs = { api: 120, checkout: 190, search: 70, website: 35 };
const minutesPerDay = 1440;

/**
 * Returns one check per service and minute. One check in 100 is slow, and one in 3,300 fails by chance. There are three
 * outages, and the response time of checkout doubled 11 days ago. Nobody checked the website for 44 hours of last week,
 * and search has been silent for two hours.
 */
export function monthOfChecks() {
  const { real: random } = generator(101);
  const now = Math.floor(Date.now() / 1000);
  const today = now - (now % 86_400);
  const dayOf = (time) => Math.floor((time - today) / 86_400);
  const isWithin = (time, [day, hour, minutes]) =>
    time >= today + 86_400 * day + 3600 * hour && time < today + 86_400 * day + 3600 * hour + 60 * minutes;
  const outages = { api: [-17, 14, 70], checkout: [-2, 3, 300], search: [-24, 9, 12], website: [0, 0, 0] };
  const isSkipped = (key, time) => (key === "search" && now - time < 7200) || (key === "website" && isWithin(time, [-9, 0, 44 * 60]));
  return Array.from({ length: 30 * minutesPerDay + 1 }, (_, minute) => now - (30 * minutesPerDay - minute) * 60).flatMap((time) =>
    Object.entries(usualMs).flatMap(([key, usual]) => {
      const doubling = key === "checkout" && dayOf(time) > -11 ? 2 : 1;
      const ms = usual * doubling * (0.8 + 0.4 * random()) + (random() < 0.01 ? 500 + 2500 * random() : 0);
      const failsByChance = random() < 1 / 3300 && time < now && dayOf(time) !== outages[key][0];
      const ok = !failsByChance && !isWithin(time, outages[key]);
      return isSkipped(key, time) ? [] : { key, time, ok, ms };
    }),
  );
}

/** One check per minute until now. `isOk` gets the minutes before now, and returns undefined for no check. */
export function checksOf(key, minutes, isOk) {
  const now = Math.floor(Date.now() / 1000);
  const all = Array.from({ length: minutes + 1 }, (_, index) => minutes - index).map((ago) => ({ key, time: now - 60 * ago, ok: isOk(ago) }));
  return all.filter(({ ok }) => ok !== undefined);
}

/** Stores the checks at their `time`, in seconds, in a gateway on SQLite, and restarts it. A failure can have a `status`. */
export async function seedChecks(gateway, checks = monthOfChecks()) {
  const failures = checks.filter(({ ok }) => !ok);
  await publishEnvelopes(
    gateway,
    "status.checks",
    checks.map(({ key, time, ok, ms = 20 }) => ({ key, payload: ok ? { ok, ms, time } : { ok, time } })),
  );
  await publishEnvelopes(
    gateway,
    "status.failures",
    failures.map(({ key, time, status = key === "api" ? "000" : "503" }) => ({ key, payload: { status, time } })),
  );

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
