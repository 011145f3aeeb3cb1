// Repeats requests that fail while a gateway or its store is unavailable.

import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Connection, isTransientStatus } from "../support/connection.mjs";
import { patiently } from "./patience.mjs";

const attemptsMax = 600;

/** Repeats `attempt(number of earlier attempts)` while it returns undefined or fails with a transient error. */
export async function retry(what, attempt) {
  for (let made = 0; made < attemptsMax; made += 1) {
    const result = await patiently(attempt(made), `the response to ${what}`).catch((error) => {
      if (!error.isTransient) throw error;
    });
    if (result !== undefined) return result;
    await pause(100);
  }
  throw new Error(`${what} failed ${attemptsMax} times`);
}

/** Returns a response with one of the statuses, or undefined if the request must be repeated. */
export async function tryRequest(connection, options, statuses = [200]) {
  const response = await connection.request(options);
  if (!response.isComplete || isTransientStatus(response.status)) return undefined;
  assert.ok(statuses.includes(response.status), `status ${response.status}: ${response.text}`);
  return response;
}

/** Returns the body of a GET request on a new connection. */
export async function textOf({ port }, path) {
  const connection = new Connection({ port }, { isDedicated: true });
  return (await retry(`GET ${path}`, () => tryRequest(connection, { method: "GET", path })).finally(() => connection.close())).text;
}
