// A range that stands still between its first event and its last. It goes over the Unix socket of a gateway that was started
// with `unixSocket`: that holds some 200 KB, where the kernel lets the buffers of TCP grow to many megabytes.

import assert from "node:assert/strict";
import { once } from "node:events";
import { finished } from "node:stream/promises";
import { at, publishBatch } from "./http.mjs";
import { openRequest } from "./protocol.mjs";
import { within } from "./wait.mjs";

/** Events 1..400, of 16 MB together. */
export const fillLong = (gateway, stream) => publishBatch(gateway, stream, Array(400).fill(`"${"x".repeat(40_000)}"`));

/** Resolves to what reads on, and says how the range ended: "end" or "cut". */
export async function stallRange(t, gateway, stream) {
  const options = { method: "GET", path: at(stream, "/events"), headers: { accept: "application/x-ndjson" } };
  const range = await within(openRequest(gateway, { ...options, socketPath: gateway.socketPath, isLongLived: true }).response, "the range");
  t.after(() => range.destroy());
  assert.equal(range.statusCode, 200);
  const ended = finished(range).then(
    () => "end",
    () => "cut",
  );

  // The head is sent before any event is read. Until then the range may still begin elsewhere.
  await within(once(range, "data"), "the first event of the range");
  range.pause();

  return () => {
    range.resume();
    return within(ended, "the end of the range");
  };
}
