// The newest payload of each key of a stream or pattern, kept current: what both kinds of collection are built on.

import { addLosses } from "../protocol/incomplete.js";
import { isSparse, viewOf } from "../protocol/view.js";
import type { View } from "../protocol/wire.js";
import type { Reader } from "../readers/reader.js";
import { locateRow, rowId } from "../row_id.js";
import type {
  CollectionClient,
  EndReason,
  Gap,
  Incomplete,
  PatternSubscription,
  StreamEvent,
  Subscription,
  SubscriptionState,
  TableOptions,
  TableSource,
} from "../types.js";
import type { Written } from "../written.js";
import { TableRows } from "./table_rows.js";

/** Undefined: there was no such row, or is none any more. */
export interface Change<Row> {
  readonly key: string;
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

export interface TimedRow<Row> {
  readonly payload: Row;
  /** The time of storage of the row's event. A pending change has none. */
  readonly createdAtMs?: number;
}

export interface MirrorWatcher<Row> {
  /** First with all rows at once, also if there are none. Behind a gap all come at once again. */
  onChanges(changes: readonly Change<Row>[]): void;
  onState?(): void;
  onError(error: Error): void;
}

interface Waiter {
  readonly stream: string;
  readonly sequence: number;
  readonly resolve: () => void;
  /** The subscription was requested again after this write, so the rows reflect the write once it is live. */
  isCovered?: boolean;
}

/** How long to wait for the event of a write that the view may omit. */
const echoWaitMs = 250;

export class Mirror<Row> {
  readonly #client: CollectionClient;
  readonly #source: TableSource;
  readonly #view: View;
  readonly #last: number | undefined;
  /** The `last` of the current subscription. */
  #requested: number | undefined;
  readonly #watcher: MirrorWatcher<Row>;
  readonly #waiters = new Set<Waiter>();
  /** The newest sequence number received from each stream of a pattern. */
  readonly #cursors = new Map<string, number>();
  /** The subscription of a client of the application's own making lacks `catchUp`. */
  #subscription: (Subscription<Row> | PatternSubscription<Row>) & Partial<Pick<Reader, "catchUp">>;
  #table = new TableRows<TimedRow<Row>>();
  /** What will replace the rows when it is whole. */
  #draft: TableRows<TimedRow<Row>> | undefined;
  /** What the load of `rows` has reported. A subscription that resumes the table does not repeat it. */
  #losses: Incomplete;
  /**
   * With `last`, the keys of the current load and of the changes during it. If compaction overtakes the load, a deleted
   * row arrives only as a tombstone. Removals can make this count too high, so a load that only it has caused keeps none.
   */
  #loadedKeys: Set<string> | undefined;
  #isReplacingSubscription = false;
  #isClosed = false;
  #echoTimer: ReturnType<typeof setTimeout> | undefined;
  #runningSync: Promise<void> | undefined;
  #nextSync: Promise<void> | undefined;

  constructor(
    client: CollectionClient,
    source: TableSource,
    options: TableOptions,
    watcher: MirrorWatcher<Row>,
  ) {
    this.#client = client;
    this.#source = source;
    this.#view = viewOf(options);
    this.#last = this.#requested = options.last;
    this.#watcher = watcher;
    this.#startDraft();
    this.#subscription = this.#subscribe();
  }

  /** The rows as of one sequence number. During a reload, these are still the previous rows. */
  get rows(): ReadonlyMap<string, TimedRow<Row>> {
    return this.#table.shown;
  }

  /** Lost rows are older than all that remain, so they matter only if there is room for them. */
  get losses(): Incomplete {
    return this.#table.hasRoom ? this.#losses : undefined;
  }

  get state(): SubscriptionState {
    return this.#subscription.state;
  }

  get stale(): boolean {
    return this.#subscription.stale === true;
  }

  get hasEnded(): boolean {
    return this.#ofStream?.hasEnded === true;
  }

  get endReason(): EndReason | undefined {
    return this.#ofStream?.endReason;
  }

  get #ofStream(): Subscription<Row> | undefined {
    return "match" in this.#subscription ? undefined : this.#subscription;
  }

  /** Resolves when the rows reflect this write or a later one, or when nothing more will come. */
  async reach({ stream, sequence }: Written): Promise<void> {
    if (sequence === 0) return;
    return new Promise((resolve) => {
      this.#waiters.add({ stream, sequence, resolve });
      this.#release();
    });
  }

  get canSync(): boolean {
    return !!this.#subscription.catchUp && this.state !== "closed";
  }

  /** Resolves when the subscription has caught up with the current token, or has ended. Calls share their requests. */
  sync(): Promise<void> {
    this.#nextSync ??= Promise.resolve(this.#runningSync).then(() => {
      this.#nextSync = undefined;
      this.#runningSync = this.#catchUp();
      return this.#runningSync;
    });
    return this.#nextSync;
  }

  close(): void {
    this.#isClosed = true;
    this.#subscription.close();
  }

  async #catchUp(): Promise<void> {
    const subscription = this.#subscription;
    await subscription.catchUp?.();
    if (subscription !== this.#subscription) await this.#catchUp();
  }

  #subscribe() {
    const options = {
      from: "latest" as const,
      ...(this.#requested !== undefined && { last: this.#requested }),
      ...this.#view,
      gap: "latest" as const,
      onEvent: (event: StreamEvent<Row>) => this.#take(event),
      onGap: (gap: Gap) => this.#handleGap(gap),
      onStale: () => this.#watcher.onState?.(),
      onState: (state: SubscriptionState) => {
        if (this.#isReplacingSubscription) return;
        if (state === "live" || this.hasEnded) this.#adoptDraft();
        this.#release();
        this.#watcher.onState?.();
      },
    };
    const source = this.#source;
    const subscription =
      typeof source === "string"
        ? this.#client.subscribe<Row>(source, options)
        : this.#client.subscribeMatching?.<Row>(source.match, options);
    if (!subscription) throw new TypeError("the client has no subscribeMatching method");
    subscription.closed.catch((error) => this.#watcher.onError(error));
    return subscription;
  }

  /** Catching up shows that the view has omitted the writes whose events have not arrived. */
  async #coverWaiters(): Promise<void> {
    this.#echoTimer = undefined;
    if (this.state !== "live") return;
    const waiters = [...this.#waiters];
    await this.sync();
    for (const waiter of waiters) waiter.isCovered = true;
    this.#release();
  }

  #handleGap({ match, stream, deleted }: Gap): void {
    if (match !== undefined && deleted) {
      this.#removeStream(stream);
      return;
    }
    this.#startDraft();
  }

  #startDraft(countsKeys = this.#last !== undefined): void {
    this.#draft = new TableRows(this.#last, this.#requested);
    this.#loadedKeys = countsKeys ? new Set() : undefined;
    this.#cursors.clear();
    for (const waiter of this.#waiters) waiter.isCovered = true;
  }

  /** Loads the rows that replace deleted ones, and enough for the next deletions. */
  #refill(): void {
    const { hasRoom, wasFull } = this.#table;
    const mayHaveMore = wasFull || (this.#loadedKeys?.size ?? 0) >= (this.#requested ?? Infinity);
    // A listener may have closed the table.
    if (!hasRoom || !mayHaveMore || this.#isClosed) return;
    this.#isReplacingSubscription = true;
    this.#subscription.close();
    this.#isReplacingSubscription = false;
    this.#requested = 2 * (this.#last as number);
    this.#startDraft(wasFull);
    this.#subscription = this.#subscribe();
    this.#watcher.onState?.();
  }

  #removeStream(stream: string): void {
    const rows = (this.#draft ?? this.#table).shown;
    const removed = [...rows].filter(([id]) => locateRow(this.#source, id)[0] === stream);
    for (const [id] of removed) rows.delete(id);
    this.#cursors.delete(stream);
    if (!this.#draft)
      this.#watcher.onChanges(
        removed.map(([key, row]) => ({ key, before: row.payload, after: undefined })),
      );
  }

  #take({ stream, sequence, key, deleted, payload, createdAtMs }: StreamEvent<Row>): void {
    if (key === undefined) {
      this.#release(); // A waiter can wait for the head, whichever event that is.
      return;
    }
    if (typeof this.#source !== "string") {
      key = rowId(stream, key);
      this.#cursors.set(stream, sequence);
    }
    const table = this.#draft ?? this.#table;
    const before = table.shown.get(key)?.payload;
    const other = table.apply(key, deleted ? undefined : { payload, createdAtMs });
    if (this.#draft) {
      this.#loadedKeys?.add(key);
      return;
    }
    const changes: Change<Row>[] = [{ key, before, after: table.shown.get(key)?.payload }];
    if (other && other.key !== key) {
      const { payload } = other.row;
      changes.push({
        key: other.key,
        before: deleted ? undefined : payload,
        after: deleted ? payload : undefined,
      });
    }
    this.#watcher.onChanges(changes);
    this.#release();
    this.#refill();
  }

  #adoptDraft(): void {
    if (!this.#draft) return;
    const [old, rows] = [this.rows, this.#draft.shown];
    this.#table = this.#draft;
    this.#losses = addLosses(undefined, this.#subscription);
    this.#draft = undefined;
    const keys = [...new Set([...old.keys(), ...rows.keys()])];
    this.#watcher.onChanges(
      keys.map((key) => ({ key, before: old.get(key)?.payload, after: rows.get(key)?.payload })),
    );
    this.#refill();
  }

  #release(): void {
    const { state } = this;
    const { position, latestThrough = position } = this.#ofStream ?? {};
    for (const waiter of this.#waiters) {
      const reached = latestThrough ?? this.#cursors.get(waiter.stream) ?? 0;
      const isReflected = waiter.sequence <= reached || (waiter.isCovered && state === "live");
      if (state !== "closed" && (this.#draft || !isReflected)) continue;
      this.#waiters.delete(waiter);
      waiter.resolve();
      clearTimeout(this.#echoTimer);
      this.#echoTimer = undefined;
    }
    if (this.#waiters.size > 0 && (isSparse(this.#view) || !this.#ofStream))
      this.#echoTimer ??= setTimeout(() => this.#coverWaiters(), echoWaitMs);
  }
}
