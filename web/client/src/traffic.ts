// The subscriptions and requests of one connection, and the state that they share. Both outlive the connection's links.

import { StreamldError } from "./errors.js";
import type { Channel } from "./link.js";
import type { Ranges } from "./ranges.js";
import { Requests } from "./requests.js";
import { Subscriptions, type SubscriptionsHost } from "./subscriptions.js";
import type { ServerMessage } from "./wire.js";

export interface TrafficHost extends SubscriptionsHost, Pick<Channel, "retryLater"> {
  /** A subscription or request was added or removed. */
  onLoad(isIdle: boolean): void;
}

export class Traffic implements Channel {
  readonly requests: Requests = new Requests(this);
  readonly subscriptions: Subscriptions;
  readonly retryLater: Channel["retryLater"];
  send: Channel["send"];
  ended: StreamldError | undefined;
  readonly #host: TrafficHost;
  #refs = 0;

  constructor(host: TrafficHost) {
    this.#host = host;
    this.retryLater = host.retryLater;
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
    if (type === "Error") this.requests.refuse(message);
    if (type === "Published" || type === "OffsetSaved") this.requests.resolve(message);
    else this.subscriptions.take(message, size);
  }

  nextRef(): number {
    return ++this.#refs;
  }

  onLoad(): void {
    this.#host.onLoad(this.isIdle);
  }
}
