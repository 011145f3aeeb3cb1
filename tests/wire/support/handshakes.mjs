// The words of the tables about the opening handshake, and how such a row is played.

import assert from "node:assert/strict";
import { RawWebSocket } from "../../support/raw.mjs";
import { expectRest, framesBehind } from "./frames.mjs";
import { assertFields, bytesOf, head, playRequest, withConnection } from "./requests.mjs";

// The example of RFC 6455, 1.3.
export const sampleKey = "dGhlIHNhbXBsZSBub25jZQ==";
const sampleAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";

/** A sound handshake but for `changes`. A list is one line for each of its values. */
export function handshake(changes = {}, line = "GET /replication HTTP/1.1") {
  const sound = { Host: "localhost", Upgrade: "websocket", Connection: "Upgrade", "Sec-WebSocket-Key": sampleKey, "Sec-WebSocket-Version": "13" };
  const fields = Object.entries({ ...sound, ...changes }).flatMap(([name, values]) => [values].flat().map((value) => `${name}: ${value}`));
  return head(line, ...fields);
}

/** `terms`: accept, protocol and extensions as the answer has them; continues, if a 100 comes first. */
export const upgraded = (terms = {}) => ({ terms: { accept: sampleAccept, ...terms } });

async function expectUpgrade(connection, terms) {
  if (terms.continues) assert.equal((await connection.readHead()).status, 100);
  const answer = await connection.readHead();
  assert.match(answer.line, /^HTTP\/1\.1 101 /);
  assertFields(answer.headers, { upgrade: /^websocket$/i, connection: /^upgrade$/i, "content-length": null, "transfer-encoding": null });
  for (const name of ["accept", "protocol", "extensions"]) assert.equal(answer.headers[`sec-websocket-${name}`], terms[name]);
  return new RawWebSocket(connection, answer, false);
}

/** Behind an upgrade frames are served. Any other outcome is one of HTTP. */
export function playHandshake(setting, request, outcome) {
  if (!outcome.terms) return playRequest(setting, request, outcome);
  const { gateway, stream, send } = setting;
  return withConnection(gateway, async (connection) => {
    let socket;
    await send(connection, bytesOf(request, stream), framesBehind(stream), async () => {
      socket = await expectUpgrade(connection, outcome.terms);
    });
    return expectRest(socket, false);
  });
}
