// Keyed streams for the tests of compaction.

import assert from "node:assert/strict";
import { at, call, publish } from "./http.mjs";

/** Publishes one event for each character: a lowercase letter is a key, an uppercase letter its tombstone, and `-` has no key. */
export async function writeKeys(gateway, stream, keys, payload = 1) {
  for (const key of keys) {
    if (/[A-Z]/.test(key)) await publish(gateway, stream, "", { query: `?key=${key.toLowerCase()}&tombstone=true` });
    else await publish(gateway, stream, payload, { query: key === "-" ? "" : `?key=${key}` });
  }
}

/** Trims with keep-latest, by default through the head. */
export async function compact(gateway, stream, through = Number.MAX_SAFE_INTEGER) {
  const answer = await call(gateway, "DELETE", at(stream, `/events?through=${through}&keep-latest=true`));
  assert.equal(answer.status, 200, answer.text);
}

export const sequencesOf = (events) => events.map(({ sequence }) => sequence);

/** The sequence numbers of the table's rows. */
export const latestOf = async (gateway, stream) => sequencesOf((await call(gateway, "GET", at(stream, "/events?from=latest"))).json.events);
