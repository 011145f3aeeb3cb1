// Fills a gateway with the streams of an online shop, and keeps publishers, subscribers and consumers running.

import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { at, call, publish, publishBatch } from "../../support/http.mjs";
import { setSchema } from "../../support/schemas.mjs";
import { openSse } from "../../support/sse.mjs";
import { WsClient } from "../../support/websocket.mjs";

const pick = (choices, n) => choices[n % choices.length];
const orderId = (n) => `ord_${48_000 + n}`;
const cents = (n) => 1490 + ((n * 7919) % 18_000);
const sku = (n) => pick(["KETTLE-1L", "MUG-BLUE", "TEA-SENCHA", "FILTER-V2", "SCALE-2KG"], n);
const order = (currency) => (n) => ({
  id: orderId(n),
  status: pick(["placed", "paid", "packed", "shipped"], n),
  totalCents: cents(n),
  currency,
  items: [{ sku: sku(n), quantity: 1 + (n % 3) }],
});
const answerWords = "Your order has left the warehouse and should arrive on Thursday.".split(" ");
const modelResponse = (n) => ({ delta: `${pick(answerWords, n)} ` });

/** `backlog` events exist at the start, and about `perSecond` more follow. */
const streams = {
  "inventory.changes": { backlog: 41_300, perSecond: 96, payload: (n) => ({ sku: sku(n), inStock: 400 - (n % 380) }) },
  "orders.eu": { backlog: 18_420, perSecond: 58, payload: order("EUR") },
  "orders.us": { backlog: 12_960, perSecond: 41, payload: order("USD") },
  payments: { backlog: 26_750, perSecond: 72, payload: (n) => ({ order: orderId(n), status: "captured", amountCents: cents(n) }) },
  "notifications.email": { backlog: 9140, perSecond: 23, payload: (n) => ({ order: orderId(n), template: "order-confirmed" }) },
  "notifications.push": { backlog: 5210, perSecond: 12, payload: (n) => ({ order: orderId(n), template: "out-for-delivery" }) },
  "llm.responses.7f3a9c": { backlog: 0, perSecond: 34, payload: modelResponse },
  "llm.responses.b21e04": { backlog: 0, perSecond: 28, payload: modelResponse },
  shipments: { backlog: 3480, perSecond: 0, payload: (n) => ({ order: orderId(n), status: "in-transit" }) },
};

/** Each starts `lag` events before the head, and advances at `speed` times the rate of its stream. */
const consumers = [
  { name: "warehouse-export", stream: "orders.eu", lag: 9200, speed: 0 },
  { name: "search-indexer", stream: "inventory.changes", lag: 9900, speed: 1.5 },
  { name: "accounting", stream: "payments", lag: 2600, speed: 0.7 },
  { name: "email-sender", stream: "notifications.email", lag: 1150, speed: 0.8 },
  { name: "fraud-check", stream: "payments", lag: 420, speed: 1 },
  { name: "fulfillment", stream: "orders.eu", lag: 130, speed: 1 },
  { name: "fulfillment", stream: "orders.us", lag: 74, speed: 1 },
  { name: "push-sender", stream: "notifications.push", lag: 18, speed: 1 },
  { name: "tracking-page", stream: "shipments", lag: 0, speed: 1 },
];

const orderSchema = {
  type: "object",
  required: ["id", "status", "totalCents", "currency"],
  properties: {
    id: { type: "string", pattern: "^ord_[0-9]+$" },
    status: { enum: ["placed", "paid", "packed", "shipped"] },
    totalCents: { type: "integer", minimum: 0 },
    currency: { type: "string", format: "iso-4217" },
  },
};

const tickSeconds = 0.5;

/** Returns a function that stops the traffic. */
export async function startShop(gateway) {
  const heads = new Map();
  const append = async (stream, count) => {
    for (let left = count; left > 0; left -= 5000) {
      const head = heads.get(stream) ?? 0;
      const payloads = Array.from({ length: Math.min(left, 5000) }, (_, i) => streams[stream].payload(head + i));
      heads.set(stream, (await publishBatch(gateway, stream, payloads)).last);
    }
  };
  for (const [stream, { backlog }] of Object.entries(streams)) await append(stream, backlog);
  await addFinishedResponses(gateway);
  await setSchema(gateway, "orders.*", orderSchema, "count");
  await publish(gateway, "orders.eu", { ...order("EUR")(1), totalCents: "94.09" }, { query: `?key=${orderId(1)}` });
  await put(gateway, "/retention?prefix=orders.", { age: 30 * 86_400 });
  const subscribers = await connectSubscribers(gateway);

  const tick = async (seconds) => {
    const fluctuation = 1.6 * Math.sin(seconds / 6) + 0.4 * Math.sin(seconds / 2.3);
    for (const [stream, { backlog, perSecond }] of Object.entries(streams)) {
      // The total depends on the time alone, so a slow tick does not lower the rate.
      const due = backlog + perSecond * (seconds + 1 + fluctuation);
      await append(stream, Math.floor(due - (heads.get(stream) ?? 0)));
    }
    for (const { name, stream, lag, speed } of consumers) {
      const [{ backlog }, head] = [streams[stream], heads.get(stream)];
      const offset = Math.min(head, Math.floor(backlog - lag + speed * (head - backlog)));
      await put(gateway, at(stream, `/consumers/${name}`), { offset });
    }
  };
  await tick(0);
  let isRunning = true;
  const traffic = (async () => {
    for (const start = performance.now(); isRunning; await delay(tickSeconds * 1000)) await tick((performance.now() - start) / 1000);
  })();
  return async () => {
    isRunning = false;
    await traffic;
    for (const close of subscribers) close();
  };
}

async function put(gateway, path, body) {
  const response = await call(gateway, "PUT", path, { headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  assert.equal(response.status, 200, response.text);
}

async function addFinishedResponses(gateway) {
  const payloads = answerWords.map((_, n) => modelResponse(n));
  for (let n = 1; n <= 240; n += 1) {
    const id = ((n * 2_654_435_761) % 2 ** 24).toString(16).padStart(6, "0");
    await publishBatch(gateway, `llm.responses.${id}`, payloads, { query: "?close=true" });
  }
}

/** Returns a function for each subscriber that disconnects it. */
async function connectSubscribers(gateway) {
  const names = Object.keys(streams);
  const closers = [];
  for (let n = 0; n < 46; n += 1) {
    const stream = pick(names, n);
    if (n % 4 === 0) {
      const client = await WsClient.open(gateway, `?stream=${stream}`);
      client.socket.removeAllListeners("message");
      closers.push(() => client.socket.terminate());
    } else {
      const events = await openSse(gateway, at(stream, "/events"), { keepText: false });
      closers.push(() => events.close());
    }
  }
  return closers;
}
