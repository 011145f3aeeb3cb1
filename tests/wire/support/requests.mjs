// The words of the HTTP tables, and how such a row is played. A request is text, one character a byte.

import assert from "node:assert/strict";
import { assertProblem, tokens } from "../../support/http.mjs";
import { RawConnection } from "../../support/raw.mjs";

/** STREAM becomes a name that no other row has. */
export const events = "/streams/STREAM/events";
export const host = "Host: localhost";

export const head = (...lines) => `${lines.join("\r\n")}\r\n\r\n`;
export const get = (target, ...fields) => head(`GET ${target} HTTP/1.1`, host, ...fields);
/** The head of a publish that says nothing of its length but what `fields` do. */
export const postHead = (...fields) => head(`POST ${events} HTTP/1.1`, host, "Content-Type: text/plain", ...fields);
export const post = (body, ...fields) => postHead(`Content-Length: ${body.length}`, ...fields) + body;
export const chunked = (body, ...fields) => postHead("Transfer-Encoding: chunked", ...fields) + body;
/** A publish of "hello" whose request line and Host are in `lines`. */
export const hello = (...lines) => `${head(...lines, "Content-Type: text/plain", "Content-Length: 5")}hello`;
export const helloChunks = "5\r\nhello\r\n0\r\n\r\n";

/** Each answer is a status, or {status, fields, body, isHead}; `fields` has a pattern for each name, or null for none. */
export const answered = (...answers) => ({ answers: answers.map((one) => (one.status ? one : { status: one })), payloads: [] });
export const stored = (...payloads) => ({ ...answered(...payloads.map(() => 201)), payloads });
export const thenClosed = (outcome) => ({ ...outcome, closes: true, saysClose: true });
export const thenClosedUnannounced = (outcome) => ({ ...outcome, closes: true });
export const refused = (status = 400) => thenClosed(answered({ status, problem: status === 413 ? "payload-too-large" : "invalid-request" }));

export function assertFields(headers, fields) {
  for (const [name, pattern] of Object.entries(fields)) {
    if (pattern === null) assert.equal(headers[name], undefined, `no ${name}`);
    else assert.match(headers[name] ?? `no ${name}`, pattern);
  }
}

/** What holds for every final answer (RFC 9112, 4 to 6.2; RFC 9110, 6.6.1). */
function assertWellFormed({ line, headers }) {
  assert.match(line, /^HTTP\/1\.1 \d{3} [ -~]*$/);
  for (const [name, value] of Object.entries(headers)) assert.match(`${name}:${value}`, /^[a-z0-9-]+:[\t -~\x80-\xff]*$/);
  assert.equal(new Date(headers.date).toUTCString(), headers.date);
  if ("content-length" in headers) assertFields(headers, { "content-length": /^\d+$/, "transfer-encoding": null });
}

export async function expectAnswer(connection, { status, problem, fields = {}, body, isHead, mayContinue }) {
  let answer = await connection.readAnswer({ isHead });
  if (mayContinue && answer.status === 100) answer = await connection.readAnswer({ isHead });
  assert.equal(answer.status, status, `${answer.line}, not ${status}: ${answer.text.slice(0, 300)}`);
  assertWellFormed(answer);
  assertFields(answer.headers, fields);
  if (problem) assertProblem(answer, status, problem);
  if (body) assert.match(answer.text, body);
  return answer;
}

export async function expectEnd(connection) {
  assert.equal((await connection.takeAll()).toString("latin1"), "");
}

export async function withConnection(gateway, use) {
  const connection = await RawConnection.open(gateway.port);
  try {
    return await use(connection);
  } finally {
    connection.destroy();
  }
}

export const bytesOf = (request, stream) => Buffer.from(request.replaceAll("STREAM", stream), "latin1");

/** A publish follows the row's bytes. It is served if, and only if, the connection is to go on. */
export const playRequest = ({ gateway, stream, send }, request, { answers, payloads, closes, saysClose = false }) =>
  withConnection(gateway, async (connection) => {
    await send(connection, bytesOf(request, stream), bytesOf(post("behind", "Connection: close"), stream), async () => {
      let last;
      for (const expected of answers) last = await expectAnswer(connection, expected);
      assert.equal(tokens(last.headers.connection).includes("close"), saysClose, `Connection: ${last.headers.connection}`);
    });
    if (!closes) await expectAnswer(connection, { status: 201 });
    await expectEnd(connection);
    return closes ? payloads : [...payloads, "behind"];
  });

/** The client ends its half of the connection behind the row's bytes. */
export const playHalfClose = ({ gateway, stream, send }, request, { answers, payloads }) =>
  withConnection(gateway, async (connection) => {
    await send(connection, bytesOf(request, stream), Buffer.alloc(0), async () => {
      connection.end();
      for (const expected of answers) await expectAnswer(connection, expected);
    });
    await expectEnd(connection);
    return payloads;
  });
