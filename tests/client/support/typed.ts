// What a strict compiler must take, and what it must refuse. It is compiled against the packed package, and not run.

import { type Client, createClient, type StreamEvent, type Subscription } from "@streamld/client";
import { createStreamCollection } from "@streamld/client/collection";
import { useCollection, useStream } from "@streamld/client/react";
import { createStreamStore } from "@streamld/client/store";

interface Order {
  readonly id: number;
}

/** Programs that say with each call what they expect. */
export async function untyped(client: Client): Promise<void> {
  const expected: Subscription<Order> = client.subscribe("orders");
  client.subscribe<Order>("orders", { onEvent: ({ payload }) => payload.id.toFixed() });
  client.subscribe("orders", { onEvent: (event: StreamEvent<Order>) => event.payload.id.toFixed() });
  for await (const { payload } of expected) payload.id.toFixed();
  await client.publish("orders", { anything: true }, { key: "k" });
}

/** Programs that name their streams once. */
export async function typed(): Promise<void> {
  const client = createClient<{ orders: Order; [name: `log.${string}`]: string }>();
  for await (const { payload } of client.subscribe("orders", { last: 5 })) payload.id.toFixed();
  client.subscribe("log.web", { onEvent: ({ payload }) => payload.trim() });
  const [newest] = await client.read("orders", { limit: 1 });
  newest?.payload.id.toFixed();
  await client.publish("orders", { id: 1 });
  // @ts-expect-error: an order has a number
  await client.publish("orders", { id: "1" });
  // @ts-expect-error: no such stream
  await client.publish("order", { id: 1 });
  // @ts-expect-error: no such stream
  client.subscribe("order");
  useStream<Order>("orders", { client }).events[0]?.payload.id.toFixed();
  useCollection<Order>("orders", { client }).rows.get("1")?.id.toFixed();
  await createStreamCollection<Order>("orders", { client }).set("1", { id: 1 });
  // @ts-expect-error: no such stream
  await client.deleteKey("order", "1");
  const logs = client.subscribeMatching<string>("log.*", { after: (await client.readMatching("log.*")).next });
  for await (const { payload } of logs) payload.trim();
  // @ts-expect-error: a pattern's position is no number
  client.subscribeMatching("log.*", { after: 5 });
  const store = createStreamStore<Order>("orders", { client, gap: "recover" });
  store.subscribe(({ events, error }) => [events[0]?.payload.id.toFixed(), error?.message]);
}
