// The outcomes of the HTTP/2 tables, and the code that runs a row. A row's frames are a function of `post`, the header list of a
// publish to the row's own stream.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { Http2Client } from "./http2_client.mjs";
import { bytes, data, END_STREAM, headers, publishFields } from "./http2_frames.mjs";

/** `streams` maps a stream ID to the start of its expected history, or to a function that chooses it by the first step. */
export const outcome = (streams, ...payloads) => ({ streams, payloads });
export const ignored = outcome({});
export const stored = outcome({ 1: [201, "END_STREAM"] }, "hello");
export const answered = (status) => outcome({ 1: [status, "END_STREAM"] });
export const streamError = (error) => outcome({ 1: [error] });
export const malformed = streamError("PROTOCOL_ERROR");
/**
 * RFC 9113, 8.1.1 lets a server reset a malformed request or answer it first. The version of nghttp2 decides whether these
 * requests reach the gateway's own checks.
 */
export const rejected = outcome({ 1: (first) => (first === 400 ? [400, "END_STREAM"] : ["PROTOCOL_ERROR"]) });
export const connectionError = (error = "PROTOCOL_ERROR") => ({ ...ignored, error });

/** RFC 9113, 5.4.1 lets a server treat a stream error as a connection error. Debian 13's nghttp2 1.64 sometimes does, and 1.68 mostly does. */
export const mayEscalateErrors = spawnSync(process.env.PKG_CONFIG ?? "pkg-config", ["--atleast-version=1.64", "libnghttp2"]).status === 0;

const followingId = 101;

/** Returns false if the gateway has closed the connection with the error that a stream should get. */
async function expectHistories(client, streams) {
  for (const [id, expected] of Object.entries(streams)) {
    const request = client.stream(Number(id));
    const history = () => (Array.isArray(expected) ? expected : expected(request.history[0]));
    await client.until(() => client.isEnded || request.history.length > 0 || history().length === 0, `an answer on stream ${id}`);
    if (mayEscalateErrors && request.history.length === 0 && client.goaways.some(({ error }) => error === history()[0])) return false;
    await request.expect(...history());
  }
  return true;
}

/** A publish follows the row's frames. The gateway must store it unless the row is a connection error. */
export async function playFrames({ gateway, stream, send }, framesOf, { streams, payloads, error, check }) {
  const post = publishFields(stream);
  const following = bytes(headers(followingId, post), data(followingId, "following", END_STREAM));
  const client = await Http2Client.connect(gateway);
  try {
    await client.handshake();
    let isOpen = true;
    // Streams are concurrent, so a publish that should be stored last has to wait for the row's responses.
    await send(client, bytes(framesOf(post)), error ? following : bytes(), async () => {
      isOpen = await expectHistories(client, streams);
    });
    if (!isOpen) return [];
    if (error) {
      await client.until(() => client.isEnded || client.stream(followingId).isEnded, "the connection error");
      assert.ok(client.isEnded, `the connection is still open, and stream 1 got [${client.stream(1).history}]`);
      await client.expectClose(error);
      assert.ok(client.goaways.at(-1).lastId < followingId, "GOAWAY shows that the following publish was not processed");
      return payloads;
    }
    client.send(following);
    await client.stream(followingId).expectResponse(201);
    assert.deepEqual(client.goaways, []);
    check?.(client);
    return [...payloads, "following"];
  } finally {
    client.destroy();
  }
}
