// The kinds of readers. A visit is one request or connection. It resumes at the reader's cursor and updates its accounts.

import { readEach } from "../support/transports.mjs";

function record(reader, item) {
  const { type, event, gap } = item;
  if (type === "open" || item.isTransient) return;
  if (event) reader.accountOf(event.streamId).event(event);
  else if (gap) reader.accountOf(gap.stream).gap((gap.oldestAvailable ?? gap.head + 1) - 1, gap.reason);
  else if (type !== "position") throw new Error(`received ${JSON.stringify(item)}`);
  else if (!reader.match) reader.accounts[0].position(item.cursor);
  if (reader.match) reader.bookmark = item.position ?? reader.bookmark;
}

const visitBy = (transport, options) => (reader) =>
  readEach(reader.connection, transport, { ...reader.subscription, ...options }, (item) => {
    record(reader, item);
    if (transport === "WebSocket" && item.gap && !reader.match) reader.connection.send({ ...reader.subscription, ref: 1 });
  });

/** Discards an aborted range, because a pattern can resume only at the end of one. */
async function range(reader) {
  const items = [];
  await readEach(reader.connection, "NDJSON", reader.subscription, (item) => items.push(item));
  if (items.at(-1)?.isTransient) return;
  // Only a range with after=0 may skip trimmed events. Any other one must get a gap.
  if (!reader.match && reader.subscription.after === 0 && items[0]?.event) reader.accounts[0].beginAt(items[0].event.sequence);
  for (const item of items) record(reader, item);
}

/** Records payloads only when the offset after them arrives, because the connection can break between the two. */
const durableVisitBy = (transport) => (reader) => {
  const [account] = reader.accounts;
  const payloads = [];
  return readEach(reader.connection, transport, { stream: account.ledger.name, offset: reader.bookmark }, (item) => {
    if (item.event) payloads.push(item.event.payload);
    else if (item.gap) {
      // The gap shows only that the next event is gone, so the reader restarts at the oldest one.
      if (reader.bookmark) account.gap(account.cursor + 1);
      reader.bookmark = undefined;
    } else if (item.type !== "position") record(reader, item);
    else if (reader.bookmark || payloads.length > 0) {
      if (!reader.bookmark) account.beginAt(payloads[0].sequence);
      for (const payload of payloads.splice(0)) account.payload(payload.sequence, payload);
      reader.bookmark = item.position;
    }
  });
};

const webSocket = visitBy("WebSocket");
const eventStream = visitBy("SSE", { signals: false });
const longPoll = visitBy("long-poll", { wait: 50, limit: 1000 });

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
  { name: "Durable Streams, SSE", share: 16, visit: durableVisitBy("Durable Streams SSE") },
  { name: "Durable Streams, long-poll", share: 2, visit: durableVisitBy("Durable Streams long-poll"), polls: true },
];
