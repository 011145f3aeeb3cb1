// The words of the WebSocket tables, and how such a row is played. The gateway is no echo server, but an answer repeats
// the `ref` of its message: that shows what was understood.

import assert from "node:assert/strict";
import { clientFrame, hex, opcodes, RawWebSocket } from "../../support/raw.mjs";

/** With the default --max-payload (docs/reference/websocket.md). */
export const messageBytesMax = (1024 + 64) * 1024;

export const joined = (...parts) => Buffer.concat(parts.flat().map((part) => Buffer.from(part)));

export const beforeRef = '{"@type":"Unsubscribe","stream":"s","ref":"';
/** A message whose answer repeats `ref`, which is text or bytes. */
export const asking = (ref) => joined(beforeRef, ref, '"}');
/** The same of exactly so many bytes. */
export const padded = (ref, length) => asking(ref).toString().padStart(length);

export const frame = (opcode, payload, options) => clientFrame(opcode, payload, { key: hex("9d 04 e1 5b"), ...options });
export const text = (payload, options) => frame(opcodes.text, payload, options);
export const first = (payload, options) => text(payload, { isFinal: false, ...options });
export const last = (payload, options) => frame(opcodes.continuation, payload, options);
export const middle = (payload, options) => last(payload, { isFinal: false, ...options });
export const ping = (payload, options) => frame(opcodes.ping, payload, options);
export const close = (code, reason = "") => frame(opcodes.close, joined(Buffer.from([code >> 8, code & 255]), reason));

/** The frames of a text message, `size` bytes in each. `rsv` is the first one's. */
export function fragments(payload, size, { rsv = 0 } = {}) {
  const bytes = Buffer.from(payload);
  const count = Math.ceil(bytes.length / size);
  return Array.from({ length: count }, (_, i) => {
    const part = bytes.subarray(i * size, (i + 1) * size);
    const isFinal = i === count - 1;
    return i === 0 ? text(part, { isFinal, rsv }) : last(part, { isFinal });
  });
}

// An outcome is the list of all that the gateway sends.
export const echo = (ref) => ({ type: "Unsubscribed", ref });
/** The message arrived, and is none of the gateway's protocol. */
export const notUnderstood = { type: "Error", ref: undefined };
export const pong = (payload = "") => ({ pong: Buffer.from(payload).toString("hex") });
export const closed = (code) => ({ closed: code });
export const closedWithAnyOf = (...codes) => ({ closed: codes });

function summary({ opcode, payload, json }) {
  if (opcode === opcodes.pong) return pong(payload);
  if (opcode !== opcodes.close) return { type: json["@type"], ref: json.ref };
  assert.doesNotThrow(() => new TextDecoder("utf-8", { fatal: true }).decode(payload.subarray(2)), "the reason is UTF-8");
  return closed(payload.readUInt16BE(0));
}

/** A server may ping whenever it likes. */
const nextFrame = (socket, what) => socket.frames.take(({ opcode }) => opcode !== opcodes.ping, what);

async function expectFrames(socket, outcome) {
  for (const expected of outcome) {
    const actual = summary(await nextFrame(socket, JSON.stringify(expected).slice(0, 100)));
    if (Array.isArray(expected.closed)) assert.ok(expected.closed.includes(actual.closed), JSON.stringify(actual));
    else assert.deepEqual(actual, expected);
  }
}

/** What follows each row's bytes: a publish and a close. */
export const framesBehind = (stream) => joined(text(JSON.stringify({ "@type": "Publish", stream, payload: "behind", ref: "behind" })), close(1000));

/** They are served unless it has closed. Then the server is the first to end the connection (RFC 6455, 7.1.1). */
export async function expectRest(socket, hasClosed) {
  if (!hasClosed) await expectFrames(socket, [{ type: "Published", ref: "behind" }, closed(1000)]);
  await assert.rejects(nextFrame(socket, "its end"), /the connection ended/, "nothing follows the close frame");
  return hasClosed ? [] : ["behind"];
}

export async function playFrames({ gateway, stream, send }, frames, outcome, headers = {}) {
  const socket = await RawWebSocket.open(gateway, "/replication", { headers, answersPings: false });
  try {
    await send(socket.connection, joined(frames), framesBehind(stream), () => expectFrames(socket, outcome));
    return await expectRest(socket, outcome.at(-1)?.closed !== undefined);
  } finally {
    socket.destroy();
  }
}

export const deflateOffer = { "Sec-WebSocket-Extensions": "permessage-deflate" };
export const playCompressedFrames = (setting, frames, outcome) => playFrames(setting, frames, outcome, deflateOffer);
