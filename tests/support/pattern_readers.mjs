// Reads the streams of a pattern from a position up to the head, in each way. Each gives events and signals in their order.

import assert from "node:assert/strict";
import { call } from "./http.mjs";
import { withSse } from "./sse.mjs";
import { withWs } from "./websocket.mjs";

/** An event, frame or signal in a few words: `a:1`, `a:trimmed`, `a:deleted`, `a:end`. */
export function brief(item) {
  const event = item.event ?? item;
  if (event.streamId) return `${event.streamId}:${event.sequence}`;
  return `${item.stream}:${item.deleted ? "deleted" : (item.reason ?? "end")}`;
}

const byPages = (options) => async (gateway, match, after) => {
  const items = [];
  for (let next = after; ; ) {
    const answer = await call(gateway, "GET", `/events?match=${match}&after=${next}&${options}`);
    assert.equal(answer.status, 200, answer.text);
    const page = answer.json;
    items.push(...page.signals.filter((one) => one.reason), ...page.events, ...page.signals.filter((one) => !one.reason));
    next = page.next;
    if (page.caughtUp) return { items, position: next };
  }
};

async function untilCaughtUp(next) {
  const items = [];
  for (;;) {
    const message = await next();
    if (message.caughtUp || message["@type"] === "CaughtUp") return { items, position: message.position };
    if (message["@type"] !== "Position") items.push(message);
  }
}

export const patternReaders = {
  pages: byPages("limit=300"),
  "long-polls": byPages("limit=700&wait=0"),
  async "a range"(gateway, match, after) {
    const answer = await call(gateway, "GET", `/events?match=${match}&after=${after}`, { headers: { accept: "application/x-ndjson" } });
    const items = answer.text
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line));
    return { items, position: new URL(answer.link("next"), gateway.base).searchParams.get("after") };
  },
  "an event stream": (gateway, match, after) =>
    withSse(gateway, `/events?match=${match}`, { headers: { ...gateway.headers, "last-event-id": after } }, (events) =>
      untilCaughtUp(async () => {
        const { id, data } = await events.next();
        assert.equal(JSON.parse(data).position, id);
        return JSON.parse(data);
      }),
    ),
  "a WebSocket": (gateway, match, after) =>
    withWs(
      gateway,
      "",
      async (socket) => {
        assert.equal((await socket.ask({ match, after }))["@type"], "Subscribed");
        return untilCaughtUp(() => socket.next());
      },
      { headers: gateway.headers },
    ),
};
