// One stream as a list that stays current, in the form that React's useSyncExternalStore, Svelte and Vue take a store.

import { pageClient } from "./page_client.js";
import { parseDuration } from "./protocol/duration.js";
import { addLosses, withStale } from "./protocol/incomplete.js";
import { ExternalStore } from "./readers/external_store.js";
import { copyPayload } from "./tables/copy_payload.js";
import type {
  Client,
  EndReason,
  Gap,
  Incomplete,
  Published,
  PublishOptions,
  ReadResult,
  StreamEvent,
  SubscribeOptions,
  Subscription,
  SubscriptionState,
  ViewOptions,
} from "./types.js";

export * from "./watch.js";
export { pageClient };

/** The state of a stream store. A view is immutable: each change creates a new one. */
export interface StreamView<Payload = unknown> {
  /**
   * The events, oldest first. Sequence numbers are consecutive unless you set a filter, `conflate` or
   * `from: "latest"`. After a gap, the list restarts.
   */
  readonly events: readonly StreamEvent<Payload>[];
  readonly state: SubscriptionState;
  /** Why the list may lack events that its start option or `loadOlder` asked for. */
  readonly incomplete?: Incomplete;
  /** True while the stream may differ from its source. */
  readonly stale?: boolean;
  /** The error that ended the subscription, or that made `loadOlder` fail. */
  readonly error: Error | undefined;
  /** True if the stream may have events before the first one in `events`. */
  readonly hasOlder: boolean;
  /** True if the stream is closed and its last event has arrived. */
  readonly hasEnded?: boolean;
  /** Set with `hasEnded` if the writer did not close the stream itself. */
  readonly endReason?: EndReason;
  /**
   * The most recent gap: events were trimmed, or the stream was deleted or restored. `events` contains only what
   * followed the gap.
   */
  readonly gap?: Gap;
  /** True if the oldest events received were dropped from `events` to stay within `max`. */
  readonly isTruncated?: boolean;
}

type Starts = "after" | "last" | "since" | "from" | "consumer" | "epoch";

/**
 * Options of `createStreamStore` and `useStream`. Without a start option, the list starts with the newest 100 events.
 */
export interface StoreOptions extends ViewOptions, Pick<SubscribeOptions, Starts> {
  /** The client to use. The default client connects to the page's origin without a token. */
  readonly client?: Pick<Client, "subscribe" | "read" | "publish">;
  /**
   * How to continue after a gap. See `GapPolicy`. By default, a list with `last`, `since` or no start option reloads
   * from that start.
   */
  readonly gap?: "oldest" | "recover" | "latest" | "stop";
  /**
   * The maximum number of events to keep, not counting those from `loadOlder`. The default is 1000, or `last` if that
   * is greater. With `after: 0`, which requests the entire stream, there is no default limit. With `since`, the list
   * keeps at least that period by default.
   */
  readonly max?: number;
}

/** A list of a stream's events that stays up to date. It works as a Svelte store and with `useSyncExternalStore`. */
export interface StreamStore<Payload = unknown> {
  /** Returns the current view. */
  getSnapshot(): StreamView<Payload>;
  /**
   * Calls the listener immediately and after changes, at most once every 16 ms. Returns a function that removes the
   * listener. The first listener starts the subscription, which ends one second after the last listener is removed.
   */
  subscribe(listener: (view: StreamView<Payload>) => void): () => void;
  /** Adds up to 100 earlier events to the start of the list. A failure sets the view's `error` instead of rejecting. */
  loadOlder(): Promise<void>;
  /** Publishes an event to the stream. The event appears in the list when the gateway delivers it. */
  publish(payload: Payload, options?: PublishOptions): Promise<Published>;
}

/** Creates a list of a stream's newest events that stays up to date. */
export function createStreamStore<Payload = unknown>(
  stream: string,
  options: StoreOptions = {},
): StreamStore<Payload> {
  return new Store<Payload>(stream, options);
}

const blank = { events: [], state: "connecting", error: undefined, hasOlder: false } as const;

class Store<Payload>
  extends ExternalStore<StreamView<Payload>, StoreOptions["client"]>
  implements StreamStore<Payload>
{
  readonly #stream: string;
  readonly #options: StoreOptions;
  protected view: StreamView<Payload> = blank;
  #subscription: Subscription<Payload> | undefined;
  /** What came since the last notice, before and behind what the view has. */
  #older: StreamEvent<Payload>[] = [];
  #fresh: StreamEvent<Payload>[] = [];
  /** What the view has is of another subscription, or before a gap. */
  #isAnew = false;
  /** Ends the search for older events with the list that they are for. */
  #list = new AbortController();
  #error: Error | undefined;
  #gap: Gap | undefined;
  #losses: Incomplete;
  /** The sequence of the first event received since the start or the last gap. */
  #firstReceived: number | undefined;
  #max: number;
  /** Events within this time before the newest one are kept beyond `#max`. */
  readonly #periodMs: number | undefined;
  #loadedOlder = 0;
  /** No event is left before this one. */
  #begin = 1;
  #loading: Promise<void> | undefined;
  /** The list is reloading from its start option after a gap. */
  #isRecovering = false;

  constructor(stream: string, options: StoreOptions) {
    super();
    this.#stream = stream;
    this.#options = options;
    this.#max = options.max ?? (options.after === 0 ? Infinity : Math.max(1000, options.last ?? 0));
    if (options.since && options.max === undefined) {
      const [, age = ""] = /^-(.*)/.exec(`${options.since}`) ?? [];
      this.#periodMs = (parseDuration(age) ?? Infinity) * 1000;
    }
  }

  protected get client() {
    return this.#options.client ?? pageClient();
  }

  get #state(): SubscriptionState {
    if (!this.#subscription) return "closed";
    return this.#isRecovering ? "recovering" : this.#subscription.state;
  }

  get #isBroken(): boolean {
    return this.#subscription?.state === "closed" && !this.#subscription.hasEnded;
  }

  readonly loadOlder = (): Promise<void> => {
    this.#loading ??= this.#load().finally(() => {
      this.#loading = undefined;
      this.notifySoon();
    });
    return this.#loading;
  };

  readonly publish = async (payload: Payload, options?: PublishOptions): Promise<Published> =>
    this.client.publish(this.#stream, payload, options);

  // ---- the subscription

  protected start(): void {
    if (!this.#subscription || this.#isBroken) this.#open();
  }

  protected clear(): void {
    this.stop();
    this.#restart(undefined);
    this.#error = undefined;
    this.view = blank;
  }

  #open(gap?: Gap): void {
    const { client: _, max: __, epoch, ...asked } = this.#options;
    const { after, since, from, consumer, last = Math.min(100, this.#max) } = asked;
    const isShort = after === undefined && !from && consumer === undefined;
    this.#restart(gap);
    this.#isRecovering = !!gap;
    if (this.#error) this.#setError(undefined);
    try {
      const subscription = this.client.subscribe<Payload>(this.#stream, {
        ...asked,
        ...(epoch !== undefined && !gap && { epoch }),
        ...(isShort && !since && { last }),
        onEvent: (event) => this.#take(event),
        onGap: (found) => {
          // The default policy would load the whole log.
          if (isShort && !asked.gap) {
            this.stop();
            this.#open(found);
          } else this.#restart(found);
          this.notifySoon();
        },
        onState: (state) => {
          this.#isRecovering &&= state === "catching-up";
          this.notifySoon();
        },
        onStale: () => this.notifySoon(),
        onIncomplete: (incomplete) => {
          this.#losses = addLosses(this.#losses, { incomplete });
          this.notifySoon();
        },
      });
      this.#subscription = subscription;
      subscription.closed.catch((error) => {
        this.#setError(error);
        this.reopenIfRefused(error);
      });
    } catch (error) {
      this.#setError(error);
    }
  }

  protected stop(): void {
    this.#subscription?.close();
    this.#subscription = undefined;
  }

  #setError(error: unknown): void {
    this.#error = error as Error | undefined;
    this.notifySoon();
  }

  #restart(gap: Gap | undefined): void {
    this.#gap = gap;
    this.#losses = undefined;
    this.#firstReceived = undefined;
    this.#beginAnew([]);
  }

  /** The view is told when there is something to show, so that a list which comes back does not flicker. */
  #beginAnew(events: StreamEvent<Payload>[]): void {
    this.#isAnew = true;
    this.#older = [];
    this.#fresh = events;
    this.#begin = 1;
    this.#list.abort();
    this.#list = new AbortController();
  }

  #take(event: StreamEvent<Payload>): void {
    this.#firstReceived ??= event.sequence;
    this.#fresh.push({ ...event, payload: copyPayload(event.payload) }); // Other views can share the event.
    // What the view has is further back than the newest of these: a hidden page is seldom told.
    if (!this.#periodMs && this.#fresh.length >= 2 * this.#max)
      this.#beginAnew(this.#fresh.slice(-this.#max));
    this.notifySoon();
  }

  async #load(): Promise<void> {
    const { signal } = this.#list;
    const { key, keyPrefix, where } = this.#options;
    const before = this.#before(this.view.events);
    try {
      const asked = { before, signal, keyPrefix, where, ...(key !== undefined && { key }) };
      const older: ReadResult = await this.client.read(this.#stream, asked).catch((error) => {
        if (error?.code === "unknown-stream") return []; // It was deleted.
        throw error;
      });
      if (signal.aborted) return;
      this.#older = older as StreamEvent<Payload>[];
      this.#losses = addLosses(this.#losses, older);
      this.#max += older.length;
      this.#loadedOlder += older.length;
      if (older.length === 0) this.#begin = before;
      if (!this.#isBroken) this.#error = undefined;
    } catch (error) {
      if (!signal.aborted) this.#setError(error);
    }
  }

  // ---- the view

  protected nextView(): StreamView<Payload> {
    return this.#viewAfter(this.#isAnew ? [] : this.view.events);
  }

  #viewAfter(known: readonly StreamEvent<Payload>[]): StreamView<Payload> {
    const news = this.#older.length + this.#fresh.length;
    let events = news > 0 ? [...this.#older, ...known, ...this.#fresh] : known;
    // While older ones are on their way the list keeps its beginning, which they are to join.
    const max = Math.max(this.#max, this.#countInPeriod(events) + this.#loadedOlder);
    if (events.length > max && !this.#loading) events = events.slice(-max);
    this.#older = [];
    this.#fresh = [];
    this.#isAnew = false;
    const incomplete = withStale(this.#losses, this.#subscription?.stale);
    return {
      events,
      state: this.#state,
      error: this.#error,
      hasOlder: this.#options.from !== "latest" && this.#before(events) > this.#begin,
      ...(incomplete && { incomplete }),
      ...(this.#subscription?.stale && { stale: true }),
      ...(this.#subscription?.hasEnded && { hasEnded: true }),
      ...(this.#subscription?.endReason && { endReason: this.#subscription.endReason }),
      ...(this.#gap && { gap: this.#gap }),
      ...(this.#before(events) > (this.#firstReceived ?? Infinity) && { isTruncated: true }),
    };
  }

  /** Uses only the store's clock, because that of the browser can be wrong. */
  #countInPeriod(events: readonly StreamEvent<Payload>[]): number {
    const newest = events.at(-1);
    if (!this.#periodMs || !newest) return 0;
    const start = newest.createdAtMs - this.#periodMs;
    return events.length - events.findIndex(({ createdAtMs }) => createdAtMs >= start);
  }

  /** The number of the first event, or of the one that would be. */
  #before([first]: readonly StreamEvent<Payload>[]): number {
    return first?.sequence ?? (this.#subscription?.position ?? 0) + 1;
  }
}
