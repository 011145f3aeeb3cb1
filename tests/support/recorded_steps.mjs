// Repeats the requests and SQLite statements in a sample's *.steps.json, and compares the results with the recorded ones.

import assert from "node:assert/strict";
import { startGateway } from "./gateway.mjs";
import { call } from "./http.mjs";
import { sqliteOk } from "./process.mjs";
import { startWithClock } from "./test_clock.mjs";
import { command } from "./transfer.mjs";

/** A later release can add fields, and can reword its errors. */
function assertIncludes(actual, expected, place) {
  if (expected === null || typeof expected !== "object") return assert.equal(actual, expected, `${place} is ${actual} instead of ${expected}`);
  if (Array.isArray(expected)) assertIncludes(actual?.length, expected.length, `${place} length`);
  for (const [name, value] of Object.entries(expected)) if (name !== "detail") assertIncludes(actual?.[name], value, `${place} ${name}`);
}

const linesOf = (text) => text.split("\n").filter(Boolean);

async function send(gateway, { ask, as, body, headers }) {
  const [method, path] = ask.split(" ");
  const accept = as === "lines" ? "application/x-ndjson" : "application/json";
  const response = await call(gateway, method, path, { body, headers: { accept, "content-type": "application/json", ...headers } });
  const head = { status: String(response.status), headers: response.headers };
  if (as === "lines") return { ...head, lines: linesOf(response.text).map((line) => JSON.parse(line)) };
  const { json } = response;
  if (as === "pages") return { ...head, events: json.events.map((event) => `${event.streamId} ${event.sequence}`), signals: json.signals };
  return { ...head, body: json };
}

/** With `date`, in milliseconds, the gateway's calendar starts at that time. */
export async function replaySteps(t, store, steps, date) {
  const options = { store, args: ["--apply-retention", "off", "--capture-repair", "off"] };
  const gateway = await (date ? startWithClock(t, { ...options, date }) : startGateway(t, options));
  if (date && !gateway.hasTestClock) return t.skip("a static executable cannot be given another date");
  for (const step of JSON.parse(steps)) {
    const result = step.sql ? { rows: linesOf(await sqliteOk(store, step.sql)) } : await send(gateway, step);
    assertIncludes(result, step.heard, step.ask ?? step.sql);
  }
  await gateway.stop();
  assert.match(await command(["verify", store]), /is intact/);
}
