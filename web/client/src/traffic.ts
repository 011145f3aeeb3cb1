// The subscriptions and requests of one connection, and the state that they share. Both outlive the connection's links.

import { type Backoff, retryDelay } from "./backoff.js";
import { StreamldError } from "./errors.js";
import type { Channel } from "./link.js";
import type { Ranges } from "./ranges.js";
import { Requests } from "./requests.js";
import { Subscriptions, type SubscriptionsHost } from "./subscriptions.js";
import type { ServerMessage } from "./wire.js";

export interface TrafficHost extends SubscriptionsHost {
  readonly retry: Backoff;
  /** A subscription or request was added or removed. */
  onLoad(isIdle: boolean): void;
}

export class Traffic implements Channel {
  readonly requests: Requests = new Requests(this);
  readonly subscriptions: Subscriptions;
  send: Channel["send"];
  ended: StreamldError | undefined;
  readonly #host: TrafficHost;
  readonly #retries = new Set<ReturnType<typeof setTimeout>>();
  #refs = 0;

  constructor(host: TrafficHost) {
    this.#host = host;
    this.subscriptions = new Subscriptions(this, host);
  }

  get isIdle(): boolean {
    return this.subscriptions.isEmpty && this.requests.isEmpty;
  }

  begin(send: Channel["send"], ranges?: Ranges): void {
    this.send = send;
    this.requests.begin();
    this.subscriptions.begin(ranges);
  }

  interrupt(): void {
    this.send = undefined;
    for (const retry of this.#retries) clearTimeout(retry);
    this.#retries.clear();
    this.subscriptions.interrupt();
  }

  /** There is no error if the application has closed the client. */
  end(error?: StreamldError): void {
    this.interrupt();
    this.ended = error ?? new StreamldError("closed", "the client was closed");
    this.requests.end(this.ended);
    this.subscriptions.end(error);
  }

  take(message: ServerMessage, size: number): void {
    const type = message["@type"];
    if (type === "Error")
      this.requests.refuse(
        message.ref ?? 0,
        new StreamldError(message.type, message.detail, message.errors),
      );
    if (type === "Published" || type === "OffsetSaved") this.requests.resolve(message);
    else this.subscriptions.take(message, size);
  }

  nextRef(): number {
    return ++this.#refs;
  }

  onLoad(): void {
    this.#host.onLoad(this.isIdle);
  }

  retryLater(failures: number, act: () => void): void {
    const retry = setTimeout(
      () => {
        this.#retries.delete(retry);
        act();
      },
      retryDelay(failures, this.#host.retry, Math.random()),
    );
    this.#retries.add(retry);
  }
}
