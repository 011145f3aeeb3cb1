// Reads the streams of a pattern from a position up to the head, in each way. Each gives events and signals in their order.

import assert from "node:assert/strict";
import { openReader, readResponse } from "./transports.mjs";

/** An event, frame or signal in a few words: `a:1`, `a:trimmed`, `a:deleted`, `a:end`. */
export function brief(item) {
  const event = item.event ?? item;
  if (event.streamId) return `${event.streamId}:${event.sequence}`;
  return `${item.stream}:${item.deleted ? "deleted" : (item.reason ?? "end")}`;
}

const byRequests = (transport, options) => async (gateway, match, after) => {
  const messages = [];
  for (let position = after; ;) {
    const { items } = await readResponse(gateway, transport, { match, after: position, ...options });
    const last = items.pop();
    assert.equal(last?.type, "position", JSON.stringify(last));
    messages.push(...items.map(({ message }) => message));
    position = last.position;
    if (last.caughtUp || transport === "NDJSON") return { items: messages, position };
  }
};

async function untilCaughtUp(gateway, transport, request) {
  const { inbox, close } = await openReader(gateway, transport, request);
  try {
    assert.equal((await inbox.next()).type, "open");
    if (transport === "WebSocket") assert.equal((await inbox.next()).message["@type"], "Subscribed");
    for (const items = []; ;) {
      const { type, message, position, caughtUp, sse } = await inbox.next();
      if (sse) assert.equal(position, sse.id);
      if (caughtUp) return { items, position };
      if (type !== "position") items.push(message);
    }
  } finally {
    close();
  }
}

export const patternReaders = {
  pages: byRequests("page", { limit: 300 }),
  "long-polls": byRequests("long-poll", { limit: 700, wait: 0 }),
  "a range": byRequests("NDJSON"),
  "an event stream": (gateway, match, after) => untilCaughtUp(gateway, "SSE", { match, headers: { "last-event-id": after } }),
  "a WebSocket": (gateway, match, after) => untilCaughtUp(gateway, "WebSocket", { match, after }),
};
