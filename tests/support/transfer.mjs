// Exports, imports and compacted tables.

import assert from "node:assert/strict";
import { program } from "./gateway.mjs";
import { at, call, readAll } from "./http.mjs";
import { run } from "./process.mjs";

/** Runs a command that must succeed, and returns its standard output. */
export async function command(args, input) {
  const { code, stdout, stderr } = await run(program, args, { input });
  assert.equal(code, 0, `${args.join(" ")}: ${stdout}${stderr}`);
  return stdout;
}

export const exportOf = (store, ...options) => command(["export", store, ...options]);

/** A planned move, which keeps the epochs. The options are those of the export. */
export const move = async (from, to, ...options) => command(["import", to.store, "--keep-epochs"], await exportOf(from.store, ...options));

/** An earlier release wrote a lower version into the header, which also changes the checksums. */
export const withoutVersion = (text) => text.replace(/"version":\d+,/, "").replace(/^\{"sha256".*\n/gm, "");

/** Positions belong to one store's journal, so equal streams can differ in them. */
export const withoutPositions = (text) => text.replace(/,"(position|\w+Position|deletedHead)":\d+/g, "");

/** Publishes one event for each key. */
export async function setKeys(gateway, stream, keys, payload) {
  const body = keys.map((key) => JSON.stringify({ key, payload })).join("\n");
  const headers = { "content-type": "application/x-ndjson; profile=envelope" };
  const response = await call(gateway, "POST", at(stream, "/events"), { headers, body });
  assert.equal(response.status, 201, response.text);
}

export async function deleteKey(gateway, stream, key) {
  assert.equal((await call(gateway, "POST", at(stream, `/events?key=${key}&tombstone=true`))).status, 201);
}

/** Trims through a sequence number, and keeps the newest event of each key. */
export async function compact(gateway, stream, through, { purge = false } = {}) {
  const body = JSON.stringify({ count: 1_000_000, keepLatest: true, keepFromSnapshot: true, tombstoneAge: purge ? 0 : 3600 });
  const rule = await call(gateway, "PUT", at(stream, "/retention"), { body });
  assert.ok(rule.status < 300, rule.text);
  const trim = await call(gateway, "DELETE", at(stream, `/events?through=${through}&keep-latest=true`));
  assert.equal(trim.status, 200, trim.text);
}

/** The current payload of each key. */
export async function table(gateway, stream) {
  const events = await readAll(gateway, stream, { query: "from=latest" });
  return Object.fromEntries(events.filter((event) => !event.deleted).map((event) => [event.key, event.payload]));
}

/**
 * Removes one idempotency key, and therefore the checksum, from the export of a format 1 fixture. A running gateway
 * deletes that key, because its events are trimmed and it is more than a day old.
 */
export const withoutExpiredKey = (text) =>
  text.replace(/(\{"stream":"job\.emptied".*\n)\{"idempotencyKey".*\n/, "$1").replace(/^\{"sha256".*\n/m, "");
