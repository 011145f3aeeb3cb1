// What a program sees of the client, and its reference. Rules and names are those of gateway/PROTOCOL.md.

/** One event of a stream, as the gateway tells it. */
export interface StreamEvent<Payload = unknown> {
  readonly stream: string;
  /** Its number in the stream: 1, 2, 3, ... without holes. */
  readonly sequence: number;
  readonly isSnapshot: boolean;
  readonly key?: string;
  /** Unix seconds of the store's clock. */
  readonly createdAt: number;
  /**
   * The same instant in milliseconds, as `new Date()` takes it; a whole second from an older gateway. The client always sets
   * it to a number. An event that you construct yourself may omit it.
   */
  // biome-ignore lint/suspicious/noExplicitAny: no other type can be both omitted and read without a check for undefined.
  readonly createdAtMs?: any;
  /** Where it is not `application/json`. */
  readonly contentType?: string;
  /** A tombstone: its key was deleted, and `payload` is null whatever its type says. */
  readonly deleted?: boolean;
  /** The JSON value; what is not JSON comes as `{"@type":"xsd:base64Binary","@value":...}`. */
  readonly payload: Payload;
}

/** A subscription could not go on from its position. */
export interface Gap {
  /** Empty where it is about all streams of a pattern, as after a restore. */
  readonly stream: string;
  /** The pattern, if the subscription has one. */
  readonly match?: string;
  /** The stream was deleted. If it is made again, its numbers go on behind `head`. */
  readonly deleted?: boolean;
  /** `trimmed`: older events are gone. `ahead`: the position is past the head. `epoch`: another log. */
  readonly reason: "trimmed" | "ahead" | "epoch";
  /** The position that could not be served; 0 where only the gateway knew it, as with `consumer` or a pattern. */
  readonly after: number;
  readonly oldestAvailable?: number;
  readonly head: number;
  readonly epoch?: string;
}

/**
 * What to do about a gap:
 * `oldest` (the default) goes on from the oldest event that is left, so that none is skipped;
 * `recover` from the newest snapshot, or else from the oldest event;
 * `latest` (the default with `from: "latest"`) with the newest event of each key;
 * `stop` ends the subscription with a GapError; a function decides each time.
 */
export type GapPolicy = GapDecisionWord | ((gap: Gap) => GapDecision | Promise<GapDecision>);
export type GapDecision = GapDecisionWord | { readonly after: number };
type GapDecisionWord = "oldest" | "recover" | "latest" | "stop";

/** Exactly one start, or none: then only events committed from now on. */
export interface SubscribeOptions<Payload = unknown> {
  /** Behind this sequence; 0 is the oldest event there ever was. */
  readonly after?: number;
  /** With the newest so many events. */
  readonly last?: number;
  /** At the first event that is not older: a time (`2026-01-31T08:00:00Z`, a `Date`), or an age (`-15m`) as of this call. */
  readonly since?: string | Date;
  /**
   * `snapshot`: at the newest snapshot, or at the oldest event where there is none.
   * `latest`: with the newest event of each key, tombstones too, and then every event that follows.
   */
  readonly from?: "snapshot" | "latest";
  /** Beside `after`, to go on where an earlier subscription stood: its `latestThrough`. */
  readonly latestThrough?: number | undefined;
  /** Behind the offset that was saved for this consumer. */
  readonly consumer?: string;
  /** Only events with this key. */
  readonly key?: string;
  /** The identity of the log that `after` belongs to; without it the first answer's is kept. */
  readonly epoch?: string;
  readonly gap?: GapPolicy;
  /** Ends the subscription as `close()` does. */
  readonly signal?: AbortSignal;
  /**
   * Called for each event, in order. With it, the subscription need not be iterated. What it throws is reported like any
   * uncaught error, and the subscription goes on.
   */
  readonly onEvent?: (event: StreamEvent<Payload>) => void;
  /** Called between the last event before a gap and the first one after it. Without it and `gap`, the client logs a warning. */
  readonly onGap?: (gap: Gap) => void;
  readonly onState?: (state: SubscriptionState) => void;
}

/**
 * `connecting`: no connection yet, or again. `catching-up`: reading what was committed before.
 * `live`: at the head. `recovering`: behind a gap. `closed`: over; see `hasEnded`, and the error, if any.
 */
export type SubscriptionState = "connecting" | "catching-up" | "live" | "recovering" | "closed";

/**
 * `for await (const event of subscription)` gives each event once and in order. Leaving the loop closes the subscription; an
 * end with an error is thrown. Behind the last event of a stream that was closed the loop is done. A slow loop is no trouble:
 * what it has not read stays in the log.
 */
export interface Subscription<Payload = unknown> extends AsyncIterable<StreamEvent<Payload>> {
  readonly stream: string;
  readonly state: SubscriptionState;
  /** The sequence of the last event handed out, or the start; undefined until one is known. */
  readonly position: number | undefined;
  readonly epoch: string | undefined;
  /** While `position` is below it: up to this number only the newest event of each key comes. */
  readonly latestThrough?: number | undefined;
  /** Resolves when it is over; rejects with what ended it. With `onEvent`, an error that nobody looks for here is logged. */
  readonly closed: Promise<void>;
  /** True: it is over because the stream is, and every event was handed out. Else somebody closed it, or an error did. */
  readonly hasEnded?: boolean;
  close(): void;
}

export interface PatternOptions<Payload = unknown>
  extends Pick<SubscribeOptions<Payload>, "key" | "signal" | "onEvent" | "onGap" | "onState"> {
  /** The `position` of a subscription or the `next` of a page; 0 for all that is kept. Without it: from now on. */
  readonly after?: string | 0 | undefined;
  /** `oldest` (the default) goes on with what is left, after a restore with all that is kept. `stop`: a GapError. */
  readonly gap?: "oldest" | "stop";
  /** Called behind the last event of a stream that was closed. The subscription goes on. */
  readonly onEnd?: (end: StreamClosed) => void;
}

/** As a Subscription, with the events of many streams: those of each in their order. */
export interface PatternSubscription<Payload = unknown>
  extends AsyncIterable<StreamEvent<Payload>>,
    Pick<Subscription, "state" | "closed" | "close"> {
  readonly match: string;
  /** A short text that stands for all that was handed out; undefined until one is known. */
  readonly position: string | undefined;
}

export interface PatternReadOptions extends Omit<ReadOptions, "before"> {
  /** A position; without it the page begins with the oldest events. */
  readonly after?: string | 0 | undefined;
}

export interface PatternPage<Payload = unknown> {
  /** A gap comes before the events of its stream, an end behind them. */
  readonly gaps: Gap[];
  readonly ends: StreamClosed[];
  readonly events: StreamEvent<Payload>[];
  /** The `after` of the next page, or of a subscription. */
  readonly next: string;
  readonly isCaughtUp: boolean;
}

/**
 * `idle`: nothing to do. `connecting`; `open`; `waiting`: the next try is at `retryAt`.
 * `offline`: the browser says that there is no network. `closed`: close() was called, or refused for good.
 */
export type ConnectionState = "idle" | "connecting" | "open" | "waiting" | "offline" | "closed";

export interface ConnectionStatus {
  readonly state: ConnectionState;
  readonly transport?: "websocket" | "sse";
  /** Milliseconds since 1970, while `waiting`. */
  readonly retryAt?: number;
  /** Why the last connection ended, for people. */
  readonly reason?: string;
}

export interface PublishOptions {
  readonly key?: string;
  /** It sums up all events before it: recovery begins at the newest one. */
  readonly isSnapshot?: boolean;
  /** JSON and JSON-LD; `application/json` if absent. */
  readonly contentType?: string;
  /** Made by the client where absent, so a publish that is tried again is stored once. */
  readonly idempotencyKey?: string;
  /** It is the last event: the stream is closed with it, for good. */
  readonly close?: boolean;
  /** Gives up. Without one it is tried until the client is closed. What is under way may still be stored. */
  readonly signal?: AbortSignal;
}

export interface ReadOptions {
  /** Events before this sequence; the newest ones if absent. */
  readonly before?: number;
  /** So many of them at most (100). */
  readonly limit?: number;
  readonly key?: string;
  readonly signal?: AbortSignal;
}

export interface Published {
  readonly stream: string;
  readonly sequence: number;
  /** An earlier try had been stored. */
  readonly replayed: boolean;
}

export interface StreamClosed {
  readonly stream: string;
  /** The number of its last event; 0 if it never had one. */
  readonly head: number;
}

export interface DeleteOptions {
  /** Only if this is still the newest number; else `precondition-failed`. */
  readonly head?: number;
  /** Only if each consumer has handled all events; else `consumers-behind`. */
  readonly guardConsumers?: boolean;
  readonly signal?: AbortSignal;
}

/** What is kept of a stream. An event goes as soon as one limit says so. */
export interface Retention {
  readonly count?: number;
  /** Seconds. */
  readonly age?: number;
  readonly bytes?: number;
  /** The whole stream is deleted after so many seconds without an event. */
  readonly expireAfter?: number;
  /** The whole stream is deleted at this time, in milliseconds since 1970. */
  readonly expireAt?: number;
  /** What a consumer has not handled stays. */
  readonly guardConsumers?: boolean;
}

/** A stream, or all whose names begin alike. */
export type RetentionTarget = string | { readonly prefix: string };

export interface RetentionRule extends Retention {
  readonly stream?: string;
  readonly prefix?: string;
  readonly source: "store" | "configuration";
  /** By the gateway that answers, since its start. */
  readonly removed: { readonly events: number; readonly streams: number };
}

export interface OffsetSaved {
  /** What is stored now: it never goes back. */
  readonly offset: number;
  readonly advanced: boolean;
}

export interface ClientOptions {
  /** The gateway, with a path prefix if a proxy adds one. In a page: its origin by default, and a path is enough. */
  readonly url?: string | URL;
  /** A token, or who fetches one; asked again before it expires and when it is refused. Undefined: none is shown. */
  readonly token?: string | (() => string | undefined | Promise<string | undefined>);
  /** In place of a token: fetches a one-time ticket (`POST /tickets` by the page's own server) for each connection. */
  readonly ticket?: () => string | Promise<string>;
  /** `auto`, the default: a WebSocket, or server-sent events where none gets through. */
  readonly transport?: "auto" | "websocket" | "sse";
  /** In Node without a global WebSocket: the class of the package `ws`. */
  readonly WebSocket?: unknown;
  readonly fetch?: typeof fetch;
  /** Milliseconds between tries: doubled from `minimum` (500) to `maximum` (30000), then jittered. */
  readonly retry?: { readonly minimum?: number; readonly maximum?: number };
  /**
   * One connection for all tabs of an origin, where the browser can and the gateway is of that origin. Tabs share only with
   * those of the same options, and show one user's token: do not set it where tabs may belong to different users.
   */
  readonly shared?: boolean;
}

export type AnyStreams = Record<string, unknown>;

/**
 * `Streams` names the streams of a program and their payloads: `createClient<{ orders: Order }>()` takes no others. What
 * `createClient` returns has every method; some are optional here for the sake of older stand-ins for a client.
 */
export interface Client<Streams extends object = AnyStreams> {
  /** Where no streams are named, each call may say what it expects. */
  subscribe<Payload = unknown>(
    stream: string extends keyof Streams ? string : never,
    options?: SubscribeOptions<Payload>,
  ): Subscription<Payload>;
  subscribe<Name extends keyof Streams & string>(
    stream: Name,
    options?: SubscribeOptions<Streams[Name]>,
  ): Subscription<Streams[Name]>;
  /** A page of stored events, oldest first; empty where there are none before. */
  read<Name extends keyof Streams & string>(
    stream: Name,
    options?: ReadOptions,
  ): Promise<StreamEvent<Streams[Name]>[]>;
  /** All streams whose names match, also those that appear later. `*` stands for any characters. */
  subscribeMatching?<Payload = unknown>(
    match: string,
    options?: PatternOptions<Payload>,
  ): PatternSubscription<Payload>;
  /** A page of their stored events. A position from before a restore rejects with a GapError. */
  readMatching?<Payload = unknown>(
    match: string,
    options?: PatternReadOptions,
  ): Promise<PatternPage<Payload>>;
  /** Resolves when the event is on disk. The payload becomes JSON at once: later changes to it do not count. */
  publish<Name extends keyof Streams & string>(
    stream: Name,
    payload: Streams[Name],
    options?: PublishOptions,
  ): Promise<Published>;
  /** Ends a stream, for good: later events are refused with `stream-closed`. It may be repeated. */
  closeStream?(
    stream: keyof Streams & string,
    options?: Pick<PublishOptions, "signal">,
  ): Promise<StreamClosed>;
  /** Publishes a tombstone: an event which says that the key is gone. */
  deleteKey?(
    stream: keyof Streams & string,
    key: string,
    options?: Pick<PublishOptions, "idempotencyKey" | "signal">,
  ): Promise<Published>;
  /** Deletes a stream with its events and offsets; false if there was none. It does not wait for publishes under way. */
  deleteStream?(stream: keyof Streams & string, options?: DeleteOptions): Promise<boolean>;
  /** Replaces the rule of a stream or a prefix. */
  setRetention?(target: RetentionTarget, retention: Retention): Promise<void>;
  removeRetention?(target: RetentionTarget): Promise<void>;
  /** The rule that holds for a stream, if any: its own, else that of the longest prefix. */
  getRetention?(stream: string): Promise<RetentionRule | undefined>;
  listRetention?(): Promise<RetentionRule[]>;
  /** Keeps a consumer's place: everything up to `offset` is done. */
  saveOffset(stream: string, consumer: string, offset: number): Promise<OffsetSaved>;
  readonly status: ConnectionStatus;
  /** Called at once, and with each change. The result stops it. */
  onStatus(listener: (status: ConnectionStatus) => void): () => void;
  /** Ends all subscriptions; the client cannot be used again. */
  close(): void;
}

/** What a collection needs of a client. */
export type CollectionClient = Pick<Required<Client>, "subscribe" | "publish" | "deleteKey">;
