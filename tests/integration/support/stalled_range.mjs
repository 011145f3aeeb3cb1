// A range that stands still between its first event and its last. It goes over the Unix socket of a gateway that was started
// with `unixSocket`: that holds some 200 KB, where the kernel lets the buffers of TCP grow to many megabytes.

import assert from "node:assert/strict";
import net from "node:net";
import { at, publishBatch } from "./http.mjs";
import { RawConnection } from "./raw.mjs";
import { within } from "./wait.mjs";

/** Events 1..400, of 16 MB together. */
export const fillLong = (gateway, stream) => publishBatch(gateway, stream, Array(400).fill(`"${"x".repeat(40_000)}"`));

/** Resolves to what reads on, and says how the range ended: "end" or "cut". */
export async function stallRange(t, gateway, stream) {
  const connection = new RawConnection(net.connect(gateway.socketPath));
  t.after(() => connection.destroy());
  connection.write(`GET ${at(stream, "/events")} HTTP/1.1\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n\r\n`);
  const head = await connection.readHead();
  assert.equal(head.status, 200);

  // The head is sent before any event is read. Until then the range may still begin elsewhere.
  let ended;
  const begun = new Promise((onBytes) => {
    ended = new Promise((onEnd) => connection.consumeBody(head, onBytes, onEnd));
  });
  await within(begun, "the first event of the range");
  connection.socket.pause();

  return () => {
    connection.socket.resume();
    return within(ended, "the end of the range");
  };
}
