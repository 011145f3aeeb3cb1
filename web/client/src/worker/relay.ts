// Runs a tab's requests, and translates their results into the messages that a gateway would send.

import { GapError, type StreamldError } from "../errors.js";
import type {
  Frame,
  Refusal,
  Request,
  ServerMessage,
  StreamNews,
  SubscriptionRequest,
} from "../protocol/wire.js";
import { PatternReader } from "../readers/pattern_reader.js";
import type { Carrier, Reader } from "../readers/reader.js";
import { StreamReader } from "../readers/stream_reader.js";
import type { PatternOptions, StreamEvent, SubscribeOptions } from "../types.js";
import type { PooledClient } from "./pool.js";

export interface Recipient extends Carrier {
  tell(message: ServerMessage): void;
}

interface Tombstone {
  readonly "@type": "Tombstone";
  readonly stream: string;
  readonly key: string;
  readonly idempotencyKey: string;
}

export type Write = (Request | Tombstone) & { readonly ref: number };

const frameOf = ({ stream: streamId, ...event }: StreamEvent): Frame => ({
  "@type": "ReplicationFrame",
  cursor: event.sequence,
  event: { "@type": "EventEnvelope", streamId, ...event },
});

/** The pool handles a rejected credential, so `unauthorized` here concerns only one request of an anonymous user. */
const refusalOf = ({ code, message }: StreamldError, ref: number): Refusal => ({
  "@type": "Error",
  type: code,
  detail: message,
  ref,
  ...(code === "unauthorized" && { anonymous: true }),
});

export async function write(
  client: PooledClient,
  request: Write,
  signal: AbortSignal,
): Promise<ServerMessage> {
  const { ref } = request;
  const type = request["@type"] === "SaveOffset" ? "OffsetSaved" : "Published";
  try {
    return { ...(await callClient(client, request, signal)), "@type": type, ref } as ServerMessage;
  } catch (error) {
    return error instanceof GapError
      ? { "@type": "GapSignal", ...error.gap, ref }
      : refusalOf(error as StreamldError, ref);
  }
}

function callClient(client: PooledClient, request: Write, signal: AbortSignal) {
  if (request["@type"] === "Publish") {
    const { "@type": _, ref, stream, payload, ...options } = request;
    if (payload === undefined) return client.closeStream(stream, { signal });
    return client.publish(stream, payload, { ...options, signal });
  }
  if (request["@type"] === "Tombstone") {
    const { stream, key, idempotencyKey } = request;
    return client.deleteKey(stream, key, { idempotencyKey, signal });
  }
  const { stream = "", match, consumer, offset, epoch, position } = request;
  return match === undefined
    ? client.saveInEpoch(stream, consumer, offset as number, epoch)
    : client.savePosition(match, consumer, position as string);
}

/** Also passes positions on, because a tab subscribes again from its own cursor when it merges views. */
class RelayedReader extends StreamReader {
  /** The head in the gateway's last `Subscribed`. */
  head: number | undefined;
  readonly #tab: Recipient;

  constructor(stream: string, options: SubscribeOptions, tab: Recipient) {
    super(stream, options, tab);
    this.#tab = tab;
  }

  override take(news: StreamNews, size: number): boolean {
    if (news["@type"] === "Subscribed") this.head = news.head;
    if (news["@type"] === "Position" && this.isAccepted && this.state === "live")
      this.#tab.tell(news);
    return super.take(news, size);
  }
}

export function relay(request: SubscriptionRequest, tab: Recipient): Reader {
  const { "@type": _, stream = "", ref, ...requested } = request;
  const onStale = (stale: boolean) => tab.tell({ "@type": "Staleness", stream, stale });
  const options: SubscribeOptions = {
    ...(requested as SubscribeOptions), // JSON has no undefined values.
    gap: "stop", // The tab applies its own gap policy.
    onEvent: (event) => tab.tell(frameOf(event)),
    onGap: (gap) => tab.tell({ "@type": "GapSignal", ...gap, ref }),
    onStale,
    onState: (state) => {
      const { position: after = 0, head, epoch, latestThrough, incomplete } = subscription;
      const snapshotTrimmed = subscription.snapshotTrimmed || undefined;
      if (state === "connecting") tab.tell({ "@type": "Interrupted", stream });
      if (state === "catching-up")
        tab.tell({
          "@type": "Subscribed",
          stream,
          after,
          head,
          ref,
          epoch,
          latestThrough,
          snapshotTrimmed,
          incomplete,
        });
      if (state === "catching-up" && subscription.stale) onStale(true);
      if (state === "live")
        tab.tell({ "@type": "CaughtUp", stream, cursor: subscription.cursor ?? after });
    },
  };
  const subscription: RelayedReader = new RelayedReader(stream, options, tab);
  subscription.closed.then(
    () => {
      const { hasEnded, endReason: reason, position: cursor = 0 } = subscription;
      if (hasEnded)
        tab.tell({ "@type": "StreamEnded", stream, cursor, ref, ...(reason && { reason }) });
    },
    (error) => {
      if (error.code !== "gap") tab.tell(refusalOf(error, ref));
    },
  );
  return subscription;
}

export function relayMatching(request: SubscriptionRequest, tab: Recipient): Reader {
  const { "@type": _, match = "", ref, ...requested } = request;
  const here = () => ({ match, position: subscription.position ?? "" });
  const onStale = (stale: boolean) => tab.tell({ "@type": "Staleness", stale, ...here() });
  const options: PatternOptions = {
    ...(requested as PatternOptions),
    gap: "oldest", // The tab decides whether to reload a table.
    onEvent: (event) => tab.tell({ ...frameOf(event), ...here() }),
    onEnd: ({ head, ...end }) =>
      tab.tell({ "@type": "StreamEnded", ...end, cursor: head, ...here() }),
    onGap: (gap) => {
      const isOfAll = gap.stream === "";
      tab.tell({ "@type": "GapSignal", ...gap, ...here(), ...(isOfAll && { ref }) });
      if (isOfAll) subscription.close(); // The tab applies its own gap policy.
    },
    onStale,
    onState: (state) => {
      if (state === "connecting") tab.tell({ "@type": "Interrupted", match });
      if (state === "catching-up")
        tab.tell({
          "@type": "Subscribed",
          ref,
          access: subscription.access,
          incomplete: subscription.incomplete,
          ...here(),
        });
      if (state === "catching-up" && subscription.stale) onStale(true);
      if (state === "live") tab.tell({ "@type": "CaughtUp", ...here() });
    },
  };
  const subscription = new PatternReader(match, options, tab);
  subscription.closed.catch((error) => tab.tell(refusalOf(error, ref)));
  return subscription;
}
