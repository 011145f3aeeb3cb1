// The subscriptions of one connection, by topic.

import { type ServerMessage, type Subject, topicOf } from "../protocol/wire.js";
import type { Reader } from "../readers/reader.js";
import { GatewaySubscription, type SubscriptionChannel } from "./gateway_subscription.js";

/** The gateway's limit for the subscriptions of one connection. */
const subscriptionsMax = 1000;

export class Subscriptions extends Map<string, GatewaySubscription> {
  readonly #channel: SubscriptionChannel;

  constructor(channel: SubscriptionChannel) {
    super();
    this.#channel = channel;
  }

  get isFull(): boolean {
    return this.size >= subscriptionsMax;
  }

  get readers(): Reader[] {
    return [...this.values()].flatMap(({ readers }) => readers);
  }

  areAll(state: Reader["state"]): boolean {
    return this.readers.every((reader) => reader.state === state);
  }

  /** Gives the reader its own subscription. */
  add(reader: Reader): void {
    const channel = this.#channel;
    if (channel.ended) {
      reader.fail(channel.ended);
      return;
    }
    const subscription = new GatewaySubscription(reader, channel, () => {
      this.delete(reader.topic);
      channel.onLoad();
    });
    this.set(reader.topic, subscription);
    subscription.start();
    channel.onLoad();
  }

  take(message: ServerMessage, size: number): void {
    const type = message["@type"];
    if (type === "Error" || type === "Authenticated") {
      for (const subscription of [...this.values()]) subscription.take(message, size);
    } else {
      const isFrame = type === "ReplicationFrame" && !("match" in message);
      this.get(isFrame ? message.event.streamId : topicOf(message as Subject))?.take(message, size);
    }
  }
}
