// One visit of a reader, alike over each transport: `transports.X(gateway, stream, {after, epoch})` gives `{inbox, close}`. The inbox gets {event},
// {gap}, {end: cursor}, {epoch}, {missing: true} or {fault}, and {over: true} when nothing more will come.

import { at, call } from "./http.mjs";
import { openSse } from "./sse.mjs";
import { Inbox } from "./wait.mjs";
import { WsClient } from "./websocket.mjs";

const eventsPath = (stream, { after, epoch }, more) => at(stream, `/events?after=${after}${epoch ? `&epoch=${epoch}` : ""}${more}`);
const over = { over: true };

function itemsOfPage({ json: page }) {
  return [...(page.epoch ? [{ epoch: page.epoch }] : []), ...page.events.map((event) => ({ event })), ...(page.closed ? [{ end: page.head }] : [])];
}

const itemsOfLines = ({ text }) => (text.match(/.+/g) ?? []).map((line) => ({ event: JSON.parse(line) }));

function itemsOfMessage(message) {
  const type = message["@type"];
  if (type === "ReplicationFrame") return [{ event: message.event }];
  if (type === "GapSignal") return [{ gap: message }, over];
  if (type === "StreamEnded") return [{ end: message.cursor }, over];
  if (type === "Error") return [{ fault: message }, over];
  return message.epoch ? [{ epoch: message.epoch }] : [];
}

function pushAll(inbox, items) {
  for (const item of items) inbox.push(item);
}

const byRequest = (accept, more, itemsOf) => async (gateway, stream, place) => {
  const inbox = new Inbox();
  const judge = (answer) => {
    if (answer.status === 200) return itemsOf(answer);
    if (answer.status === 409) return [{ gap: answer.json }];
    return [answer.status === 404 ? { missing: true } : { fault: answer.text }];
  };
  call(gateway, "GET", eventsPath(stream, place, more), { headers: { accept }, fresh: true, seconds: 120 })
    .then(judge)
    .catch((fault) => [{ fault }])
    .then((items) => pushAll(inbox, [...items, over]));
  return { inbox, close() {} };
};

async function byEventStream(gateway, stream, place) {
  const inbox = new Inbox();
  const reader = await openSse(gateway, eventsPath(stream, place, "&gap=event&id=epoch"), { keepText: false });
  const take = ({ event, id, data }) => {
    const epoch = id?.split(".")[1];
    if (epoch && event !== "gap") inbox.push({ epoch });
    if (data) pushAll(inbox, itemsOfMessage(JSON.parse(data)));
  };
  reader.inbox.peek().forEach(take);
  reader.parser.onEvent = take;
  if (reader.status !== 200) inbox.push(reader.status === 204 ? { end: place.after } : { fault: reader.status });
  reader.ended.then(() => inbox.push(over));
  return { inbox, close: () => reader.close() };
}

async function byWebSocket(gateway, stream, { after, epoch }) {
  const inbox = new Inbox();
  const client = await WsClient.open(gateway);
  client.socket.on("message", (bytes) => pushAll(inbox, itemsOfMessage(JSON.parse(bytes))));
  client.closed.then(() => inbox.push(over));
  client.send({ "@type": "SubscriptionRequest", stream, after, epoch, ref: 1 });
  return { inbox, close: () => client.terminate() };
}

export const subscriptions = { "long-poll": byRequest("application/json", "&wait=60", itemsOfPage), SSE: byEventStream, WebSocket: byWebSocket };

export const transports = {
  page: byRequest("application/json", "", itemsOfPage),
  NDJSON: byRequest("application/x-ndjson", "", itemsOfLines),
  ...subscriptions,
};
