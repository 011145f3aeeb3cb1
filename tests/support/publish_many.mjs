// Requests to POST /events.

import { call } from "./http.mjs";

export const streamNames = (prefix, count) => Array.from({ length: count }, (_, n) => `${prefix}.${n}`);

export const eventsFor = (streams, payload = 1) => streams.map((streamId) => ({ streamId, payload }));

/** A line that is a string is sent as it is. */
export const manyRequest = (lines, headers = {}) => ({
  method: "POST",
  path: "/events",
  headers: { "content-type": "application/x-ndjson", ...headers },
  body: lines.map((line) => (typeof line === "string" ? line : JSON.stringify(line))).join("\n"),
});

export const publishMany = (gateway, lines, headers) => call(gateway, "POST", "/events", manyRequest(lines, headers));
