// A SharedWorker that has one client for all tabs of an origin. shared_link.ts is its other end: a tab speaks to it as to
// a gateway. The gateway serves it beside the client, so its own place says where the gateway is. No tab leads the others,
// since a browser may freeze or close that one at any time.

import { createClient } from "./client.js";
import type { StreamldError } from "./errors.js";
import type { PatternReader } from "./pattern_reader.js";
import type { InternalOptions } from "./settings.js";
import type {
  Client,
  PatternOptions,
  StreamEvent,
  SubscribeOptions,
  Subscription,
} from "./types.js";
import {
  type ClientMessage,
  type Frame,
  type Publish,
  type ServerMessage,
  type SubscriptionRequest,
  topicOf,
} from "./wire.js";

type Message =
  | ClientMessage
  | (Omit<Publish, "@type"> & {
      readonly "@type": "Tombstone";
      readonly key: string;
      readonly idempotencyKey: string;
      readonly ref: number;
    })
  | { readonly "@type": "Seat"; readonly seat: string }
  | { readonly "@type": "Wake" };

interface TabEvents {
  onToken(token: string | undefined): void;
  onGone(): void;
}

const frameOf = ({ stream: streamId, ...event }: StreamEvent): Frame => ({
  "@type": "ReplicationFrame",
  cursor: event.sequence,
  event: { "@type": "EventEnvelope", streamId, ...event },
});

class Tab {
  readonly #port: MessagePort;
  readonly #client: Required<Client>;
  readonly #events: TabEvents;
  readonly #subscriptions = new Map<string, Pick<Subscription, "close">>();

  constructor(port: MessagePort, client: Required<Client>, events: TabEvents) {
    this.#port = port;
    this.#client = client;
    this.#events = events;
    port.onmessage = ({ data }) => this.#take(JSON.parse(data));
    this.tell({ "@type": "Status", status: client.status });
  }

  tell(message: ServerMessage): void {
    this.#port.postMessage(JSON.stringify(message));
  }

  #take(message: Message): void {
    switch (message["@type"]) {
      case "SubscriptionRequest":
        this.#end(topicOf(message));
        if (message.match === undefined) this.#follow(message);
        else this.#followMatching(message);
        break;
      case "Unsubscribe":
        this.#end(topicOf(message));
        if (message.ref !== undefined) this.tell({ "@type": "Unsubscribed", ref: message.ref });
        break;
      case "Authenticate":
        this.#events.onToken(message.token);
        break;
      case "Seat":
        navigator.locks.request(message.seat, () => this.#leave());
        break;
      case "Wake":
        globalThis.dispatchEvent(new Event("pageshow"));
        break;
      case "Publish":
        this.#answer(message.ref, "Published", this.#publish(message));
        break;
      case "Tombstone": {
        const { stream, key, idempotencyKey, ref } = message;
        this.#answer(ref, "Published", this.#client.deleteKey(stream, key, { idempotencyKey }));
        break;
      }
      default: {
        const { stream = "", match, consumer, offset, position, ref } = message;
        const saved =
          match === undefined
            ? this.#client.saveOffset(stream, consumer, offset as number)
            : this.#client.savePosition(match, consumer, position as string);
        this.#answer(ref, "OffsetSaved", saved);
      }
    }
  }

  #publish({ "@type": _, ref, stream, payload, ...options }: Publish & { readonly ref: number }) {
    if (payload === undefined) return this.#client.closeStream(stream);
    return this.#client.publish(stream, payload, options);
  }

  async #answer(ref: number, type: "Published" | "OffsetSaved", result: Promise<object>) {
    try {
      this.tell({ ...(await result), "@type": type, ref } as ServerMessage);
    } catch (error) {
      this.#refuse(ref, error as StreamldError);
    }
  }

  #refuse(ref: number, { code, message }: StreamldError): void {
    this.tell({ "@type": "Error", type: code, detail: message, ref });
  }

  #follow({ "@type": _, stream = "", ref, ...options }: SubscriptionRequest): void {
    const onStale = (stale: boolean) => this.tell({ "@type": "Staleness", stream, stale });
    const subscription = this.#client.subscribe(stream, {
      ...(options as SubscribeOptions), // From JSON: what is undefined is not there.
      gap: "stop", // What to do about it the tab decides.
      onEvent: (event) => this.tell(frameOf(event)),
      onGap: (gap) => this.tell({ "@type": "GapSignal", ...gap, ref }),
      onStale,
      onState: (state) => {
        const { position: after = 0, epoch, latestThrough } = subscription;
        const snapshotTrimmed = subscription.snapshotTrimmed || undefined;
        if (state === "connecting") this.tell({ "@type": "Interrupted", stream });
        if (state === "catching-up")
          this.tell({
            "@type": "Subscribed",
            stream,
            after,
            ref,
            epoch,
            latestThrough,
            snapshotTrimmed,
          });
        if (state === "catching-up" && subscription.stale) onStale(true);
        if (state === "live") this.tell({ "@type": "CaughtUp", stream, cursor: after });
      },
    });
    this.#subscriptions.set(stream, subscription);
    subscription.closed.then(
      () => {
        const { hasEnded, endReason: reason, position: cursor = 0 } = subscription;
        if (hasEnded)
          this.tell({ "@type": "StreamEnded", stream, cursor, ref, ...(reason && { reason }) });
      },
      (error) => {
        if (error.code !== "gap") this.#refuse(ref, error);
      },
    );
  }

  #followMatching({ "@type": _, match = "", ref, ...options }: SubscriptionRequest): void {
    const here = () => ({ match, position: subscription.position ?? "" });
    const onStale = (stale: boolean): void => this.tell({ "@type": "Staleness", stale, ...here() });
    const subscription = this.#client.subscribeMatching(match, {
      ...(options as PatternOptions),
      gap: "oldest", // The tab decides whether to reload a table.
      onEvent: (event): void => this.tell({ ...frameOf(event), ...here() }),
      onEnd: ({ head, ...end }): void =>
        this.tell({ "@type": "StreamEnded", ...end, cursor: head, ...here() }),
      onGap: (gap) => {
        const isOfAll = gap.stream === "";
        this.tell({ "@type": "GapSignal", ...gap, ...here(), ...(isOfAll && { ref }) });
        if (isOfAll) subscription.close(); // What to do about it the tab decides.
      },
      onStale,
      onState: (state) => {
        if (state === "connecting") this.tell({ "@type": "Interrupted", match });
        if (state === "catching-up")
          this.tell({
            "@type": "Subscribed",
            ref,
            access: (subscription as PatternReader).access,
            ...here(),
          });
        if (state === "catching-up" && subscription.stale) onStale(true);
        if (state === "live") this.tell({ "@type": "CaughtUp", ...here() });
      },
    });
    this.#subscriptions.set(topicOf({ match }), subscription);
    subscription.closed.catch((error) => this.#refuse(ref, error));
  }

  #end(topic: string): void {
    this.#subscriptions.get(topic)?.close();
    this.#subscriptions.delete(topic);
  }

  #leave(): void {
    this.#events.onGone();
    for (const subscription of this.#subscriptions.values()) subscription.close();
  }
}

const tabs = new Set<Tab>();
const tellAll = (message: ServerMessage) => {
  for (const tab of tabs) tab.tell(message);
};
let token: string | undefined;
let refused: string | undefined;
/** Set while the worker waits for a tab to supply a token. */
let supplyToken: TabEvents["onToken"] | undefined;

async function askForToken(): Promise<string | undefined> {
  token = await new Promise((resolve) => {
    supplyToken = resolve;
    tellAll({ "@type": "TokenWanted", refused });
  });
  supplyToken = refused = undefined;
  return token;
}

// The name says what the tabs have in common.
const { hasToken, ...shared } = JSON.parse(self.name);
const options: InternalOptions = {
  ...shared,
  url: new URL("..", location.href),
  ...(hasToken && { token: askForToken }),
  onRefused: () => {
    refused = token;
  },
};
const client = createClient(options);
client.onStatus((status) => {
  if (status.state !== "closed") return tellAll({ "@type": "Status", status });
  // Only a refused cookie closes this client. A tab that connects after the next login needs a new worker.
  tellAll({ "@type": "Error", type: "unauthorized", detail: status.reason ?? "" });
  close();
});
addEventListener("connect", (event) => {
  for (const port of (event as MessageEvent).ports) {
    const tab = new Tab(port, client, {
      onToken: (supplied) => supplyToken?.(supplied),
      onGone: () => tabs.delete(tab),
    });
    tabs.add(tab);
    if (supplyToken) tab.tell({ "@type": "TokenWanted", refused });
  }
});
