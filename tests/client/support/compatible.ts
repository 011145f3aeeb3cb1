// Code written against earlier versions of the client, which must still compile. It is not run.

import { type Client, createClient, type Gap, type GapPolicy, type StreamEvent, type SubscribeOptions, type Subscription } from "@streamld/client";
import type { StreamView } from "@streamld/client/store";

// Before events had `createdAtMs`: values that a program constructs itself, for example in its tests.

export const event: StreamEvent<number> = { stream: "orders", sequence: 1, isSnapshot: false, createdAt: 1, payload: 7 };

export class StoredEvent implements StreamEvent<string> {
  readonly stream = "orders";
  readonly sequence = 1;
  readonly isSnapshot = false;
  readonly createdAt = 1;
  readonly payload = "text";
}

export const gap: Gap = { stream: "orders", reason: "trimmed", after: 1, head: 9 };
export const policy: GapPolicy = ({ reason, head }) => (reason === "trimmed" ? "recover" : { after: head });
export const deliver = (options: SubscribeOptions<number>): void => options.onEvent?.(event);

export const subscription: Subscription<number> = {
  stream: "orders",
  state: "live",
  position: 1,
  epoch: undefined,
  closed: Promise.resolve(),
  close() {},
  async *[Symbol.asyncIterator]() {
    yield event;
  },
};

export const client: Client = createClient();

// Since then: `createdAtMs` and `read` are used without a check for undefined, and a view has no `gap`.

export const timeOf = ({ createdAtMs }: StreamEvent): Date => new Date(createdAtMs);
export const ageOf = (received: StreamEvent): number => Date.now() - received.createdAtMs;
export const times = async (): Promise<number[]> => (await client.read("orders")).map(({ createdAtMs }) => createdAtMs);
export const view: StreamView<number> = { events: [{ ...event, createdAtMs: 1000 }], state: "live", error: undefined, hasOlder: false };
