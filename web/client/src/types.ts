// The public types of the client. docs/reference/client.md describes the same API with examples.

/** One event of a stream. */
export interface StreamEvent<Payload = unknown> {
  readonly stream: string;
  /** The event's sequence number. The events of a stream are numbered 1, 2, 3, ... in commit order. */
  readonly sequence: number;
  /** True if the event was published as a snapshot, which summarizes all earlier events. */
  readonly isSnapshot: boolean;
  /** The key that the event was published with, if any. */
  readonly key?: string;
  /** When the event was stored, in seconds since 1970, by the store's clock. */
  readonly createdAt: number;
  /** When the event was stored, in milliseconds since 1970, as `new Date()` accepts it. */
  readonly createdAtMs: number;
  /** The payload's content type. Absent for `application/json`. */
  readonly contentType?: string;
  /**
   * True for a tombstone, which marks its key as deleted. The `payload` of a tombstone is null, regardless of its type.
   */
  readonly deleted?: boolean;
  /** The JSON value. A payload that is not JSON arrives as `{"@type":"xsd:base64Binary","@value":...}`. */
  readonly payload: Payload;
}

/**
 * The reasons why a read may omit something, or undefined if it is complete. Treat an unknown reason as a loss too.
 * - `trimmed`: events that the read asks for were deleted.
 * - `compacted`: the read skips a compacted range, including the rows that it has kept.
 * - `rows-lost`: a trim may have deleted rows of the table.
 * - `snapshot-trimmed`: the read starts without a snapshot, because that was trimmed.
 * - `stale`: the stream may differ from its captured table or its upstream.
 */
export type Incomplete = readonly string[] | undefined;

/** The result of `read`. `incomplete` is not enumerable, so copies of the array do not have it. */
export type ReadResult<Payload = unknown> = StreamEvent<Payload>[] & {
  readonly incomplete?: Incomplete;
};

/** Reports that a subscription cannot continue from its cursor. */
export interface Gap {
  /** The affected stream. Empty if the gap affects all streams of a pattern, as it does after a restore. */
  readonly stream: string;
  /** The pattern, if the subscription has one. */
  readonly match?: string;
  /** True if the stream was deleted and has not been recreated. A recreated stream is numbered from `head` + 1. */
  readonly deleted?: boolean;
  /**
   * - `trimmed`: events after the cursor were removed.
   * - `ahead`: the cursor is greater than the stream's head.
   * - `epoch`: the stream was deleted, or the store was restored from a backup.
   */
  readonly reason: "trimmed" | "ahead" | "epoch";
  /** The cursor that the gateway could not serve. 0 if the client does not know it, as with `consumer` or a pattern. */
  readonly after: number;
  /** The sequence number of the oldest remaining event. Absent if no event remains. */
  readonly oldestAvailable?: number;
  /** The stream's newest sequence number. */
  readonly head: number;
  /** The stream's current epoch. Absent if the stream does not exist. */
  readonly epoch?: string;
}

/**
 * How a subscription continues after a gap.
 * - `stop` (the default without `onGap`): end the subscription with a GapError.
 * - `oldest` (the default with `onGap`): resume at the oldest remaining event.
 * - `recover`: resume at the newest snapshot, or at the oldest remaining event if there is no snapshot.
 * - `latest` (the default with `onGap` and `from: "latest"`): read the newest event of each key again.
 * - A function is called for each gap and returns the decision.
 */
export type GapPolicy = GapDecisionWord | ((gap: Gap) => GapDecision | Promise<GapDecision>);
/** The result of a gap policy function: the name of a policy, or a sequence number to resume after. */
export type GapDecision = GapDecisionWord | { readonly after: number };
type GapDecisionWord = "oldest" | "recover" | "latest" | "stop";

/** Selects events at the gateway. An event must pass all filters. Filters are not access control. */
export interface FilterOptions {
  /** Only events with this key, or with any of these keys. The list must not be empty. */
  readonly key?: string | readonly string[];
  /** Only events whose key starts with this text. */
  readonly keyPrefix?: string | undefined;
  /**
   * Only events whose payload has all of these values: `{ status: "paid", "/customer/tier": 2 }`. A name is a top-level
   * field or a JSON Pointer, and undefined values are ignored. The gateway's syntax, `"/status=paid"`, is also accepted.
   */
  readonly where?:
    | string
    | readonly string[]
    | Readonly<Record<string, string | number | boolean | null | undefined>>
    | undefined;
}

/** Filters and conflation. With either, sequence numbers increase but are not consecutive. */
export interface ViewOptions extends FilterOptions {
  /** Receive an event with `deleted: true` when a key stops matching `where`. `from: "latest"` implies this. */
  readonly removals?: boolean | undefined;
  /** Receive only the newest event of each key in each interval of this length, such as `"1s"` or `"250ms"`. */
  readonly conflate?: string | undefined;
}

/** `abandoned`: the gateway closed the stream because its writer disconnected or fell silent. */
export type EndReason = "abandoned";

/**
 * Set at most one start option: `after`, `last`, `since`, `from` or `consumer`. Without a start option, the
 * subscription receives only new events. `from: "latest"` can have `last`.
 */
export interface SubscribeOptions<Payload = unknown> extends ViewOptions {
  /** Start after this sequence number. 0 starts at event 1, and reports a gap if that event was removed. */
  readonly after?: number;
  /** Start with this many of the newest events. With `from: "latest"`, it counts the rows that are not deleted. */
  readonly last?: number;
  /**
   * Start at the first event stored at or after a time. The value is a `Date`, a timestamp (`2026-01-31T08:00:00Z`), or
   * an age (`-15m`) measured from this call.
   */
  readonly since?: string | Date;
  /**
   * - `snapshot`: start at the newest snapshot, or at the oldest event if there is no snapshot. Without `gap` or
   *   `onGap`, a trimmed snapshot is a gap.
   * - `latest`: start with the newest event of each key, including tombstones, then receive all later events.
   */
  readonly from?: "snapshot" | "latest";
  /**
   * To resume a `from: "latest"` subscription, pass its `position` as `after`, and its `latestThrough` here. If that is
   * undefined, pass its `position` here too.
   */
  readonly latestThrough?: number | undefined;
  /** Set this to resume a table that has reported `rows-lost`. Further lost rows then cause no gap. */
  readonly allowLostRows?: boolean | undefined;
  /**
   * Start after the saved offset of this consumer. The client does not save offsets automatically: call `saveOffset`.
   */
  readonly consumer?: string;
  /**
   * The epoch that `after` belongs to. If the stream now has a different epoch, the subscription reports a gap. Without
   * this option, the client uses the first epoch that the gateway reports.
   */
  readonly epoch?: string;
  /** How to continue after a gap. Without this option or `onGap`, the subscription fails with a GapError. */
  readonly gap?: GapPolicy;
  /** Aborting this signal has the same effect as `close()`. */
  readonly signal?: AbortSignal;
  /**
   * Called for each event, in order, as an alternative to iterating. The client does not wait for a returned promise.
   * If the callback throws, the exception is reported as uncaught and the subscription continues.
   */
  readonly onEvent?: (event: StreamEvent<Payload>) => void;
  /**
   * Called after the last event before a gap, and before the first event after it. The subscription then continues,
   * unless `gap` is `stop`.
   */
  readonly onGap?: (gap: Gap) => void;
  /** Called when the subscription's state changes. */
  readonly onState?: (state: SubscriptionState) => void;
  /** Called when the subscription's `stale` property changes. */
  readonly onStale?: (stale: boolean) => void;
  /** Called when the subscription's `incomplete` property changes. */
  readonly onIncomplete?: (incomplete: Incomplete) => void;
}

/**
 * - `connecting`: the client is connecting or reconnecting.
 * - `catching-up`: the subscription is reading stored events.
 * - `live`: the subscription has reached the head and is waiting for new events.
 * - `recovering`: the subscription is resuming after a gap.
 * - `closed`: the subscription has ended. See `hasEnded` and `closed` for the cause.
 */
export type SubscriptionState = "connecting" | "catching-up" | "live" | "recovering" | "closed";

/**
 * A subscription to one stream. `for await (const event of subscription)` yields each event once and in order.
 *
 * Leaving the loop closes the subscription. The loop throws if the subscription fails, and finishes after the last
 * event of a closed stream. If that stream was abandoned, it throws an error with the code `abandoned` instead.
 * A slow loop is safe: the client stops receiving when its buffer is full and resumes later.
 */
export interface Subscription<Payload = unknown> extends AsyncIterable<StreamEvent<Payload>> {
  readonly stream: string;
  readonly state: SubscriptionState;
  /**
   * The cursor: the sequence number of the last event delivered, or the starting point. Undefined until it is known.
   */
  readonly position: number | undefined;
  /** The stream's epoch. Undefined until it is known. */
  readonly epoch: string | undefined;
  /**
   * Set while a `from: "latest"` subscription is reading the newest event of each key. Up to this sequence number, the
   * subscription skips all other events.
   */
  readonly latestThrough?: number | undefined;
  /**
   * Why the subscription may omit something. A loss is listed before the first event is delivered, and remains until
   * the subscription restarts after a gap. `stale` is listed while the property of that name is true.
   */
  readonly incomplete?: Incomplete;
  /**
   * True if the subscription asked for the newest snapshot, but starts without one because it was trimmed. Set before
   * the first event is delivered.
   */
  readonly snapshotTrimmed?: boolean;
  /**
   * True while the stream may differ from its source. It becomes false after the repair's events are delivered.
   * For a pattern, it is true while any of the streams is stale.
   */
  readonly stale?: boolean;
  /**
   * Resolves when the subscription ends, or rejects with the error that ended it. If you use `onEvent` and never access
   * this promise, the client logs the error with `console.error`.
   */
  readonly closed: Promise<void>;
  /** True if the subscription ended because the stream is closed and the client has received its last event. */
  readonly hasEnded?: boolean;
  /** Set with `hasEnded` if the writer did not close the stream itself. */
  readonly endReason?: EndReason | undefined;
  /** Ends the subscription and discards buffered events. */
  close(): void;
}

/** Alternatives to `after` for a pattern. Set at most one start option. */
export interface PatternStart extends Pick<SubscribeOptions, "last" | "since"> {
  /** Start with the newest event of each key in each stream. To resume, pass `after` and `removals: true`. */
  readonly from?: "latest";
  /**
   * Start after the position that `savePosition` saved for this consumer and pattern. After a restore, that is the
   * position in the backup.
   */
  readonly consumer?: string;
}

/** Options of `subscribeMatching`. */
export interface PatternOptions<Payload = unknown>
  extends PatternStart,
    ViewOptions,
    Pick<
      SubscribeOptions<Payload>,
      "signal" | "onEvent" | "onGap" | "onState" | "onStale" | "onIncomplete"
    > {
  /**
   * Where to start: the `position` of a subscription, the `next` of a page, or 0 for all stored events. Without a start
   * option, the subscription receives only new events.
   */
  readonly after?: string | 0 | undefined;
  /**
   * - `oldest` (the default with `onGap`): continue with the remaining events. After a restore, receive all stored
   *   events again.
   * - `latest` (the default with `onGap` and `from: "latest"`): read the newest event of each key in all streams again,
   *   unless the gap only reports a deleted stream.
   * - `stop`: end the subscription with a GapError.
   *
   * Without this option or `onGap`, a gap ends the subscription with a GapError. The exceptions are the deletion of a
   * stream, and old trims that a new subscription meets while it reads the stored events.
   */
  readonly gap?: "oldest" | "latest" | "stop";
  /** Called after the last event of a closed stream. The subscription continues. */
  readonly onEnd?: (end: StreamClosed) => void;
}

/** A subscription to all streams that match a pattern. The events of each stream arrive in order. */
export interface PatternSubscription<Payload = unknown>
  extends AsyncIterable<StreamEvent<Payload>>,
    Pick<Subscription, "state" | "stale" | "incomplete" | "closed" | "close"> {
  /** The pattern. */
  readonly match: string;
  /**
   * An opaque string that marks everything delivered so far. Pass it as `after` to resume. Undefined until it is known.
   */
  readonly position: string | undefined;
}

/** Options of `readMatching`. */
export interface PatternReadOptions
  extends Omit<ReadOptions, "before">,
    PatternStart,
    Pick<ViewOptions, "removals"> {
  /** Start after this position. Without this option, the page starts with the oldest events. */
  readonly after?: string | 0 | undefined;
}

/** One page of events from the streams that match a pattern. */
export interface PatternPage<Payload = unknown> {
  /** Streams that were trimmed or deleted. Handle these before `events`. */
  readonly gaps: Gap[];
  /** Streams that were closed. Handle these after `events`. */
  readonly ends: StreamClosed[];
  readonly events: StreamEvent<Payload>[];
  /** The position to pass as `after`, for the next page or for a subscription. */
  readonly next: string;
  /** True if no more events are stored. If false, read the next page, even if this page is empty. */
  readonly isCaughtUp: boolean;
  /** Why the page may omit something. Later pages do not repeat the reasons. */
  readonly incomplete?: Incomplete;
}

/**
 * - `idle`: the client has no subscription or pending request, and therefore no connection.
 * - `connecting`: a connection attempt is in progress.
 * - `open`: the client is connected.
 * - `waiting`: the connection failed, and the client will retry at `retryAt`.
 * - `offline`: the browser reports that there is no network.
 * - `closed`: `close()` was called, or the gateway rejected a token that the client cannot renew.
 */
export type ConnectionState = "idle" | "connecting" | "open" | "waiting" | "offline" | "closed";

/** The state of the client's connection to the gateway. */
export interface ConnectionStatus {
  readonly state: ConnectionState;
  /** The transport in use, or being tried. */
  readonly transport?: "websocket" | "sse";
  /** True while the client polls, because neither a WebSocket nor SSE delivers. `transport` is then `sse`. */
  readonly polling?: boolean;
  /** The time of the next connection attempt, in milliseconds since 1970. Set in the states `waiting` and `offline`. */
  readonly retryAt?: number;
  /** Why the last connection or attempt failed. The text is meant for people and may change. */
  readonly reason?: string;
}

/** Options of `publish`. */
export interface PublishOptions {
  /** A key to store with the event. Subscribers can filter by key, or read the newest event of each key. */
  readonly key?: string;
  /**
   * Marks the event as a snapshot, which summarizes all earlier events. Subscribers can start at the newest snapshot.
   */
  readonly isSnapshot?: boolean;
  /** A JSON content type, such as `application/ld+json`. The default is `application/json`. */
  readonly contentType?: string;
  /**
   * The gateway stores only one event per idempotency key and stream. By default the client generates a key for each
   * call, so its own retries never create duplicates.
   */
  readonly idempotencyKey?: string;
  /** The gateway deletes `key` after this many whole seconds, unless the key is published again. */
  readonly ttl?: number;
  /** With `ttl`, the gateway publishes this payload for `key` instead of deleting the key. */
  readonly onExpiry?: unknown;
  /**
   * The gateway deletes `key` when this client disconnects. After a reconnect, the client publishes the key's last
   * payload again. Such a publish can therefore be stored more than once, and `idempotencyKey` does not apply to it.
   */
  readonly untilDisconnect?: boolean;
  /** Closes the stream permanently, with this event as its last. */
  readonly close?: boolean;
  /**
   * Aborting this signal stops the retries and rejects the call. The event may still be stored. Without a signal, the
   * client retries until it is closed.
   */
  readonly signal?: AbortSignal;
}

/** An event for `publishMany`. */
export type AddressedEvent<Streams extends object = AnyStreams> = {
  [Name in keyof Streams & string]: Pick<PublishOptions, "key" | "isSnapshot"> & {
    readonly stream: Name;
    readonly payload: Streams[Name];
  };
}[keyof Streams & string];

/** Options of `publishMany`. */
export type PublishManyOptions = Pick<PublishOptions, "idempotencyKey" | "signal">;

/** The events that `publishMany` stored in one stream. Their sequence numbers are consecutive. */
export interface PublishedBatch {
  readonly stream: string;
  readonly first: number;
  readonly last: number;
  readonly type?: undefined;
}

/** A stream for which `publishMany` failed. */
export interface FailedBatch {
  readonly stream: string;
  /** The type of the error, such as `/problems/stream-closed`. */
  readonly type: string;
}

/** Options of `publishEach`. `key`, `ttl` and `onExpiry` apply to every event. */
export interface PublishEachOptions extends Pick<PublishOptions, "key" | "ttl" | "onExpiry"> {
  /** Closes the stream after the last event. If the request breaks off and is not retried, the stream is abandoned. */
  readonly close?: boolean;
  /** If you repeat the call with the same key and the same events, the gateway skips those that it has stored. */
  readonly idempotencyKey?: string;
  /** Aborts the request. Events that were already stored remain. */
  readonly signal?: AbortSignal;
}

/** The events that a streaming publish stored. Events of other writers can lie between `first` and `last`. */
export interface StoredRange {
  readonly count: number;
  /** The sequence number of the first event. Absent if `count` is 0. */
  readonly first?: number;
  /** The sequence number of the last event. Absent if `count` is 0. */
  readonly last?: number;
  /** How many of these events an earlier call with the same `idempotencyKey` had stored. */
  readonly skipped?: number;
}

/** The result of `publishEach`. */
export interface PublishedRange extends StoredRange {
  readonly stream: string;
  /** How many lines of a text response had invalid UTF-8, which the gateway replaced with U+FFFD. */
  readonly repaired?: number;
  /** True if the call closed the stream. */
  readonly closed?: boolean;
  /** Present if the gateway had already closed the stream because this retry came too late. */
  readonly reason?: "abandoned";
}

/** Options of `read`. */
export interface ReadOptions extends FilterOptions {
  /** Read the events that precede this sequence number. By default, read the newest events. */
  readonly before?: number;
  /** The maximum number of events. The default is 100. */
  readonly limit?: number;
  /** Cancels the request. Without a signal, the request times out after 30 seconds. */
  readonly signal?: AbortSignal;
}

/** The result of a publish. */
export interface Published {
  readonly stream: string;
  /** The sequence number of the stored event. */
  readonly sequence: number;
  /** True if an earlier attempt with the same idempotency key had already stored the event. */
  readonly replayed: boolean;
}

/** Describes a closed stream. */
export interface StreamClosed {
  readonly stream: string;
  /** The sequence number of the stream's last event, or 0 if the stream never had an event. */
  readonly head: number;
  /** Present if the writer did not close the stream itself. */
  readonly reason?: EndReason;
}

/** Options of `deleteStream`. */
export interface DeleteOptions {
  /**
   * Delete only if this is the stream's newest sequence number. Otherwise the call rejects with `precondition-failed`.
   */
  readonly head?: number;
  /**
   * Delete only if every consumer of the stream or of a matching pattern has processed all events. Otherwise the
   * call rejects with `consumers-behind`. The default is false.
   */
  readonly guardConsumers?: boolean;
  /** Cancels the request. Without a signal, the request times out after 30 seconds. */
  readonly signal?: AbortSignal;
}

/** The limits of a retention rule. An event is removed as soon as it exceeds any one of them. */
export interface Retention {
  /** Keep this many of the newest events. */
  readonly count?: number;
  /** Keep events for this many seconds. */
  readonly age?: number;
  /** Keep the newest events whose payloads total at most this many bytes. */
  readonly bytes?: number;
  /** Delete the stream after this many seconds without a new event. */
  readonly expireAfter?: number;
  /** Close the stream as abandoned after this many seconds without a new event. */
  readonly closeAfter?: number;
  /** Delete the stream at this time, in milliseconds since 1970. */
  readonly expireAt?: number;
  /**
   * Keep events that a consumer of the stream or of a matching pattern has not processed yet, even if they exceed a
   * limit. The default is true.
   */
  readonly guardConsumers?: boolean;
  /**
   * Keep the newest event of each key for `from: "latest"`, even if it exceeds a limit. A rule always does so for a
   * captured stream.
   */
  readonly keepLatest?: boolean;
  /** During compaction, keep tombstones until they are this many seconds old. The default is 86,400 (one day). */
  readonly tombstoneAge?: number;
  /** Keep the newest snapshot and all later events, even if they exceed a limit. */
  readonly keepFromSnapshot?: boolean;
}

/** The name of a stream, or `{ prefix }` for all streams whose names start with the prefix. */
export type RetentionTarget = string | { readonly prefix: string };

/** A retention rule as the gateway reports it. It has either `stream` or `prefix`. */
export interface RetentionRule extends Retention {
  readonly stream?: string;
  readonly prefix?: string;
  readonly guardConsumers: boolean;
  /** `store` if the rule is saved in the store, `configuration` if it comes from the gateway's settings. */
  readonly source: "store" | "configuration";
  /** Present if the rule can delete events that a reader needs. Lists of rules omit it. */
  readonly warnings?: readonly string[];
  /** How much the responding gateway has removed under this rule since it started. */
  readonly removed: { readonly events: number; readonly streams: number };
}

/** The result of `saveOffset`. */
export interface OffsetSaved {
  /** The consumer's offset after the call. A saved offset never decreases. */
  readonly offset: number;
  /** True if the call increased the offset. */
  readonly advanced: boolean;
}

/** The result of `savePosition`. */
export interface PositionSaved {
  /** The consumer's position after the call. A saved position never moves back. */
  readonly position: string;
  /** True if the call moved the position forward. */
  readonly advanced: boolean;
}

/** Options of `createClient`. */
export interface ClientOptions {
  /**
   * The gateway's URL, including any path prefix that a proxy adds. Required in Node. In a browser, the default is the
   * page's origin, and a path such as `/live` is also accepted.
   */
  readonly url?: string | URL;
  /**
   * A token, or a function that returns one. The client calls the function again shortly before a JWT expires, when the
   * gateway rejects the token, and once after `forbidden`. If the function returns undefined, null or "", the client
   * sends no token.
   */
  readonly token?: string | (() => string | null | undefined | Promise<string | null | undefined>);
  /**
   * An alternative to `token`: a function that returns a token for those of the given streams and patterns that the
   * user may use. The client also calls it before it uses a name that the previous call did not include. The names
   * are those in use, and up to 16 recent ones.
   */
  readonly authorize?: (
    names: string[],
  ) => string | null | undefined | Promise<string | null | undefined>;
  /**
   * An alternative to `token`: a function that returns a new ticket, which your backend obtains with `POST /tickets`.
   * The client calls the function for each connection.
   */
  readonly ticket?: () => string | Promise<string>;
  /** `auto` (the default) uses the first of WebSocket, SSE and polling that delivers. */
  readonly transport?: "auto" | "websocket" | "sse";
  /** The WebSocket class to use, such as that of the `ws` package. The default is the global `WebSocket`. */
  readonly WebSocket?: unknown;
  /** The function to use for HTTP requests. The default is the global `fetch`. */
  readonly fetch?: typeof fetch;
  /**
   * The delay between retries, in milliseconds. The delay starts at `minimum` (default 500) and doubles up to `maximum`
   * (default 30000). Each delay is shortened by a random amount.
   */
  readonly retry?: { readonly minimum?: number; readonly maximum?: number };
  /**
   * Shares one connection among the tabs that have the same options and an identical token. Tabs without a token share
   * only if the gateway has no authentication. Sharing requires a gateway at the page's origin, a secure context and
   * SharedWorker support; otherwise each tab connects separately.
   */
  readonly shared?: boolean;
}

/** The default type argument of `createClient`: any stream name, with payloads of type `unknown`. */
export type AnyStreams = Record<string, unknown>;

/**
 * A client of one gateway. `Streams` maps stream names to payload types: `createClient<{ orders: Order }>()` accepts
 * only the stream `orders`.
 */
export interface Client<Streams extends object = AnyStreams> {
  /**
   * Subscribes to a stream, which need not exist yet. If the client has no `Streams` type, you can specify the payload
   * type here.
   */
  subscribe<Payload = unknown>(
    stream: string extends keyof Streams ? string : never,
    options?: SubscribeOptions<Payload>,
  ): Subscription<Payload>;
  /** Subscribes to a stream, which need not exist yet. */
  subscribe<Name extends keyof Streams & string>(
    stream: Name,
    options?: SubscribeOptions<Streams[Name]>,
  ): Subscription<Streams[Name]>;
  /** Reads one page of stored events, oldest first. The result is empty if no events precede `before`. */
  read<Name extends keyof Streams & string>(
    stream: Name,
    options?: ReadOptions,
  ): Promise<ReadResult<Streams[Name]>>;
  /** Subscribes to all streams that match a pattern, including streams created later. `*` matches any characters. */
  subscribeMatching<Payload = unknown>(
    match: string,
    options?: PatternOptions<Payload>,
  ): PatternSubscription<Payload>;
  /**
   * Reads one page of events from the streams that match a pattern. Rejects with a GapError if `after` predates a
   * restore.
   */
  readMatching<Payload = unknown>(
    match: string,
    options?: PatternReadOptions,
  ): Promise<PatternPage<Payload>>;
  /** Waits until the stream has all changes that its captured table has committed so far, and returns its head. */
  sync(stream: string, options?: Pick<ReadOptions, "signal">): Promise<number>;
  /**
   * Publishes an event, and resolves when the event is on disk. The client retries after temporary errors without
   * creating duplicates. The payload is serialized immediately, so later changes to the object have no effect.
   */
  publish<Name extends keyof Streams & string>(
    stream: Name,
    payload: Streams[Name],
    options?: PublishOptions,
  ): Promise<Published>;
  /**
   * Publishes to many streams in one request, and resolves to one result per stream. The client retries after temporary
   * errors without creating duplicates. Streams succeed or fail independently; see `StreamldError.results`.
   */
  publishMany(
    events: Iterable<AddressedEvent<Streams>>,
    options?: PublishManyOptions,
  ): Promise<PublishedBatch[]>;
  /**
   * Publishes each payload of an iterable, or each line or SSE message of a response, as it arrives. The client sends
   * one streaming request and does not retry it. This works in Node, and in Chromium over HTTP/2 or later.
   */
  publishEach<Name extends keyof Streams & string>(
    stream: Name,
    source: AsyncIterable<Streams[Name]> | Iterable<Streams[Name]> | Response,
    options?: PublishEachOptions,
  ): Promise<PublishedRange>;
  /** Closes a stream permanently. Later publishes reject with `stream-closed`. Closing a closed stream succeeds. */
  closeStream(
    stream: keyof Streams & string,
    options?: Pick<PublishOptions, "signal">,
  ): Promise<StreamClosed>;
  /** Publishes a tombstone: an event that marks the key as deleted. */
  deleteKey(
    stream: keyof Streams & string,
    key: string,
    options?: Pick<PublishOptions, "idempotencyKey" | "signal">,
  ): Promise<Published>;
  /**
   * Deletes a stream with its events and offsets. Resolves to false if the stream did not exist. The call does not wait
   * for pending publishes. Requires the `admin` permission.
   */
  deleteStream(stream: keyof Streams & string, options?: DeleteOptions): Promise<boolean>;
  /** Creates or replaces the retention rule of a stream or prefix. Requires the `admin` permission. */
  setRetention(target: RetentionTarget, retention: Retention): Promise<void>;
  /** Removes the retention rule of a stream or prefix. Requires the `admin` permission. */
  removeRetention(target: RetentionTarget): Promise<void>;
  /**
   * Returns the retention rule that applies to a stream: its own rule, or else the rule of the longest matching prefix.
   */
  getRetention(stream: string): Promise<RetentionRule | undefined>;
  /** Lists the retention rules that the token may change. Requires the `admin` permission. */
  listRetention(): Promise<RetentionRule[]>;
  /**
   * Records that a consumer has processed all events up to and including the sequence number `offset`. Rejects with a
   * GapError if the stream was restored or deleted since this client delivered that event.
   */
  saveOffset(stream: string, consumer: string, offset: number): Promise<OffsetSaved>;
  /** Records that a consumer has processed all events of a pattern up to `position`. */
  savePosition(match: string, consumer: string, position: string): Promise<PositionSaved>;
  /** The current connection status. */
  readonly status: ConnectionStatus;
  /** Calls the listener immediately and whenever the status changes. Returns a function that removes the listener. */
  onStatus(listener: (status: ConnectionStatus) => void): () => void;
  /**
   * Calls the `token` or `authorize` function, and gives the result to all connections. If the function fails, the
   * promise rejects, and the current token stays. Without such a function, the method does nothing. Afterwards, the
   * lists, collections and charts that the gateway has refused try again.
   *
   * Call it after each login and logout. If the function returns no token or another user's JWT, the views start empty,
   * and unconfirmed writes reject with the code `user-changed`.
   */
  renewToken(): Promise<void>;
  /** Ends all subscriptions and rejects pending publishes. The client cannot be used afterwards. */
  close(): void;
}

/** The client methods that a collection uses. */
export type CollectionClient = Pick<Client, "subscribe" | "publish" | "deleteKey"> &
  Partial<Pick<Client, "subscribeMatching" | "sync">>;

/** The name of a stream, or `{ match }` for all streams that match a pattern. */
export type TableSource = string | { readonly match: string };

/** The filters and conflation of a table. A row that stops matching is removed. */
export interface TableOptions extends Omit<ViewOptions, "removals"> {
  /** Keep only this many rows: those that changed last. It is not available for a pattern. */
  readonly last?: number | undefined;
}
