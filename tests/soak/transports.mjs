// The kinds of readers. A visit is one request or connection: it goes on where the reader is, and enters all that comes.

import { SseParser } from "../support/sse.mjs";
import { isPassingError, unexpected } from "./line.mjs";

const wantsEvents = { accept: "text/event-stream" };
const wantsLines = { accept: "application/x-ndjson" };

function pathOf(reader, more = "") {
  const { match, stream, after, key } = reader.subscription;
  return `${match ? `/events?match=${match}&` : `/streams/${stream}/events?`}after=${after}${key ? `&key=${key}` : ""}${more}`;
}

/** Enters a message, a line or an item of a page. */
function enter(reader, record) {
  const type = record["@type"] ?? "EventEnvelope";
  if (type === "EventEnvelope") reader.accountOf(record.streamId).event(record);
  else if (type === "ReplicationFrame") enter(reader, record.event);
  else if (type === "GapSignal") reader.accountOf(record.stream).gap((record.oldestAvailable ?? record.head + 1) - 1, record.reason);
  else if (!["Subscribed", "CaughtUp", "Position"].includes(type)) throw new Error(`it got ${JSON.stringify(record)}`);
  else if (!reader.match) reader.accounts[0].position(record.cursor ?? record.after);
  if (reader.match) reader.bookmark = record.position ?? reader.bookmark;
}

/** The answer if it is a whole 200, else null. A gap in its place is entered. */
async function read(reader, path, options) {
  const answer = await reader.line.request("GET", path, options);
  if (!answer || answer.status === 200) return answer;
  if (answer.status !== 409) throw unexpected(answer);
  enter(reader, JSON.parse(answer.text));
  return null;
}

/** The options of a request for an event stream, which calls `take(name, parsed data)`. */
function asEventStream(take) {
  const parser = new SseParser(({ event, data }) => data !== undefined && take(event, JSON.parse(data)));
  return { headers: wantsEvents, onBytes: (bytes) => parser.feed(bytes) };
}

function webSocket(reader) {
  const request = () => ({ ...reader.subscription, ref: 1 });
  return reader.line.converse(request(), (message, socket) => {
    if (isPassingError(message)) return socket.close();
    enter(reader, message);
    if (message["@type"] === "GapSignal" && !reader.match) socket.send(JSON.stringify(request()));
  });
}

function eventStream(reader) {
  const options = asEventStream((_, record) => enter(reader, record));
  return read(reader, pathOf(reader), options);
}

async function longPoll(reader) {
  const answer = await read(reader, pathOf(reader, "&wait=50&limit=1000"));
  if (!answer) return;
  const { signals = [], events, next } = JSON.parse(answer.text);
  for (const record of [...signals, ...events]) enter(reader, record);
  if (reader.match) reader.bookmark = next;
  else reader.accounts[0].position(next);
}

async function range(reader) {
  const answer = await read(reader, pathOf(reader), { headers: wantsLines });
  if (!answer) return;
  const lines = answer.text.split("\n").slice(0, -1);
  const records = lines.map((line) => JSON.parse(line));
  if (!reader.match && records.length > 0) reader.accounts[0].beginAt(records[0].sequence);
  for (const record of records) enter(reader, record);
  if (reader.match) reader.bookmark = /[?&]after=([^&>]+)/.exec(answer.headers.link)[1];
}

/** As read(). A 410 says only that the next event is gone; the reader then begins at the oldest one. */
async function readDurable(reader, live, options) {
  const [account] = reader.accounts;
  const answer = await reader.line.request("GET", `/ds/${account.ledger.name}?offset=${reader.bookmark ?? -1}&live=${live}`, options);
  if (!answer || answer.status === 200 || answer.status === 204) return answer;
  if (answer.status !== 410) throw unexpected(answer);
  if (reader.bookmark) account.gap(account.cursor + 1);
  reader.bookmark = undefined;
  return null;
}

function enterDurable(reader, payloads, nextOffset) {
  const [account] = reader.accounts;
  if (!reader.bookmark) {
    if (payloads.length === 0) return;
    account.beginAt(payloads[0].sequence);
  }
  for (const payload of payloads) account.payload(payload.sequence, payload);
  reader.bookmark = nextOffset;
}

/** Data counts with the offset behind it, since a connection may break between the two. */
function durableEventStream(reader) {
  const payloads = [];
  const take = (name, body) => (name === "data" ? payloads.push(...body) : enterDurable(reader, payloads.splice(0), body.streamNextOffset));
  return readDurable(reader, "sse", asEventStream(take));
}

async function durableLongPoll(reader) {
  const answer = await readDurable(reader, "long-poll");
  if (answer) enterDurable(reader, answer.status === 200 ? JSON.parse(answer.text) : [], answer.headers["stream-next-offset"]);
}

/** `share`: of 200 readers. Those that poll are few, since a request costs this process as much as ten events. */
export const kinds = [
  { name: "WebSocket", share: 32, visit: webSocket, needsHttp1: true },
  { name: "WebSocket, key", share: 18, visit: webSocket, needsHttp1: true, hasKey: true },
  { name: "WebSocket, pattern", share: 4, visit: webSocket, needsHttp1: true, hasPattern: true },
  { name: "SSE", share: 68, visit: eventStream },
  { name: "SSE, key", share: 42, visit: eventStream, hasKey: true },
  { name: "SSE, pattern", share: 4, visit: eventStream, hasPattern: true },
  { name: "SSE, pattern, key", share: 4, visit: eventStream, hasPattern: true, hasKey: true },
  { name: "long-poll", share: 4, visit: longPoll, polls: true },
  { name: "long-poll, key", share: 3, visit: longPoll, polls: true, hasKey: true },
  { name: "long-poll, pattern", share: 1, visit: longPoll, polls: true, hasPattern: true },
  { name: "NDJSON", share: 1, visit: range, polls: true },
  { name: "NDJSON, pattern", share: 1, visit: range, polls: true, hasPattern: true, mustSeeCuts: true },
  { name: "Durable Streams, SSE", share: 16, visit: durableEventStream },
  { name: "Durable Streams, long-poll", share: 2, visit: durableLongPoll, polls: true },
];
