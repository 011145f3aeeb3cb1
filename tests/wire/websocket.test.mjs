// engines: sqlite
// builds: quick asan
//
// What RFC 6455 and RFC 7692 demand of a server. RawWebSocket checks the form of each frame that the gateway sends.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { publish, publishBatch } from "../support/http.mjs";
import { opcodes, RawWebSocket } from "../support/raw.mjs";
import { close, deflateOffer, first, ping, playCompressedFrames, playFrames, text } from "./support/frames.mjs";
import { playHandshake } from "./support/handshakes.mjs";
import { Tables } from "./support/tables.mjs";
import * as compression from "./websocket/compression.mjs";
import * as controlFrames from "./websocket/control_frames.mjs";
import * as extensions from "./websocket/extensions.mjs";
import * as fragmentation from "./websocket/fragmentation.mjs";
import * as framing from "./websocket/framing.mjs";
import * as handshake from "./websocket/handshake.mjs";
import * as utf8 from "./websocket/utf8.mjs";

describe("WebSocket", () => {
  const tables = new Tables("--websocket-compression", "on");
  const { gateway } = tables;

  tables.add("handshake", handshake, playHandshake);
  tables.add("extensions", extensions, playHandshake);
  tables.add("framing", framing, playFrames);
  tables.add("fragmentation", fragmentation, playFrames);
  tables.add("control frames", controlFrames, playFrames);
  tables.add("UTF-8", utf8, playFrames);
  tables.add("compression", compression, playCompressedFrames);

  async function open(t, query = "", headers = {}) {
    const socket = await RawWebSocket.open(gateway, `/replication${query}`, { headers });
    t.after(() => socket.destroy());
    return socket;
  }

  const nextText = (socket) => socket.frames.take(({ opcode }) => opcode === opcodes.text, "a message");

  /** Has the gateway send messages of these lengths. `cause(filler)` brings about one that holds the filler. */
  async function expectLengths(socket, lengths, cause) {
    await cause("");
    const overhead = (await nextText(socket)).sentBytes;
    for (const length of lengths) {
      await cause("x".repeat(length - overhead));
      assert.equal((await nextText(socket)).sentBytes, length);
    }
  }

  test("RFC 6455 5.2: the server's lengths have their shortest form on both sides of each border", async (t) => {
    const socket = await open(t, "?stream=lengths");
    await expectLengths(socket, [125, 126, 127], (ref) => socket.send({ "@type": "Unsubscribe", stream: "s", ref }));
    await expectLengths(socket, [65_535, 65_536], (filler) => publish(gateway, "lengths", { filler }));
  });

  test("RFC 6455 5.5.2: a pong does not wait for the end of a message", async (t) => {
    const socket = await open(t);
    socket.write(Buffer.concat([first("{"), ping("p")]));
    assert.equal((await socket.control(opcodes.pong)).payload.toString(), "p");
  });

  for (const code of [1000, 1014]) {
    test(`RFC 6455 5.5.1: publishes before a close with ${code} are acknowledged first`, async (t) => {
      const socket = await open(t);
      const refs = Array.from({ length: 200 }, (_, ref) => ref);
      const messages = refs.map((ref) => text(JSON.stringify({ "@type": "Publish", stream: `closing.${code}`, payload: {}, ref })));
      socket.write(Buffer.concat([...messages, close(code)]));
      for (const ref of refs) assert.equal((await socket.next()).json.ref, ref);
      assert.equal((await socket.next()).opcode, opcodes.close);
    });
  }

  test("RFC 7692 7.2.1: each message of the server inflates without those before it", async (t) => {
    const payloads = [100, 100, 20_000, 100].map((count) => ({ text: "again ".repeat(count) }));
    const socket = await open(t, "?stream=repeated", deflateOffer);
    await publishBatch(gateway, "repeated", payloads);
    for (const payload of payloads) {
      const { isDeflated, json } = await nextText(socket);
      assert.deepEqual([isDeflated, json.event.payload], [true, payload]);
    }
  });
});
