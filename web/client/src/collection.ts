// A stream or pattern as a keyed table, in the form that React's useSyncExternalStore, Svelte and Vue take a store.

import { pageClient } from "./page_client.js";
import { withStale } from "./protocol/incomplete.js";
import { ExternalStore } from "./readers/external_store.js";
import { locateRow } from "./row_id.js";
import { copyPayload } from "./tables/copy_payload.js";
import type { Change, TimedRow } from "./tables/mirror.js";
import { type RowChange, RowSnapshots } from "./tables/row_snapshots.js";
import { TableHandle } from "./tables/shared_table.js";
import type {
  CollectionClient,
  EndReason,
  Incomplete,
  Published,
  PublishOptions,
  SubscriptionState,
  TableOptions,
  TableSource,
} from "./types.js";
import { locateWrite, type Written } from "./written.js";

export { rowId } from "./row_id.js";
export * from "./tanstack.js";
export type { Written } from "./written.js";

/** The state of a collection. A view is immutable: each change creates a new one. */
export interface CollectionView<Row = unknown> {
  /** The newest payload of each key, with your pending changes applied. The order of the rows is unspecified. */
  readonly rows: ReadonlyMap<string, Row>;
  /**
   * When each row's newest event was stored, in milliseconds since 1970, by the store's clock. A row with a pending
   * change has no entry. A collection always sets this field.
   */
  readonly updatedAtMs?: ReadonlyMap<string, number>;
  /** The keys that you changed and whose events have not arrived yet. */
  readonly pending: ReadonlySet<string>;
  /** True once the initial rows have loaded. Unless `incomplete` is set, a key that `rows` lacks does not exist. */
  readonly isReady: boolean;
  readonly state: SubscriptionState;
  /** Why rows may be missing or out of date. */
  readonly incomplete?: Incomplete;
  /** True while the rows may differ from the stream's source. A collection always sets this field. */
  readonly stale?: boolean;
  /** The error that ended the subscription. */
  readonly error: Error | undefined;
  /** True if the stream is closed, so the rows are final. */
  readonly hasEnded: boolean;
  /** Set with `hasEnded` if the writer did not close the stream itself. */
  readonly endReason?: EndReason;
}

/** Options of `createStreamCollection` and `useCollection`. */
export interface CollectionOptions extends TableOptions {
  /** The client to use. The default client connects to the page's origin without a token. */
  readonly client?: CollectionClient;
}

/** Options of `remove`. */
export type ChangeOptions = Pick<PublishOptions, "signal">;

/** Options of `set`. */
export type SetOptions = Pick<PublishOptions, "signal" | "ttl" | "onExpiry" | "untilDisconnect">;

/** Options of `set` and `remove` for a captured table. */
export interface WriteOptions extends ChangeOptions {
  /** Saves the change through your application. It must finish after the commit, and throw or reject if that fails. */
  readonly write: () => unknown;
}

/** A table with one row per key of a stream. It works as a Svelte store and with `useSyncExternalStore`. */
export interface StreamCollection<Row = unknown> {
  /** Returns the current view. */
  getSnapshot(): CollectionView<Row>;
  /**
   * Calls the listener immediately, after each of your own changes, and at most once every 16 ms for other changes.
   * Returns a function that removes the listener. The first listener starts the subscription, which ends one second
   * after the last listener is removed.
   */
  subscribe(listener: (view: CollectionView<Row>) => void): () => void;
  /**
   * Updates the row immediately and calls `write` instead of publishing. Resolves when the subscription has whatever
   * the application has stored. If `write` fails, the change is rolled back and the promise rejects with its error.
   */
  set(key: string, row: Row, options: WriteOptions): Promise<Written>;
  /**
   * Updates the row immediately and publishes it. Resolves when the event has arrived through the subscription. If the
   * gateway rejects the event, the change is rolled back and the promise rejects.
   */
  set(key: string, row: Row, options?: SetOptions): Promise<Published>;
  /** Removes the row immediately and calls `write`. Resolves and rejects as `set` does. */
  remove(key: string, options: WriteOptions): Promise<Written>;
  /** Removes the row immediately and publishes a tombstone. Resolves and rejects as `set` does. */
  remove(key: string, options?: ChangeOptions): Promise<Published>;
}

/**
 * Creates a table that holds the newest payload of each key and stays up to date. In a table over a pattern, the key of
 * a row is `rowId(stream, key)`.
 */
export function createStreamCollection<Row = unknown>(
  source: TableSource,
  options: CollectionOptions = {},
): StreamCollection<Row> {
  return new Collection<Row>(source, options);
}

/** With more pending changes than this, listeners hear of their results once per frame. */
const immediateResultsMax = 16;

const payloadOf = <Row>({ payload }: TimedRow<Row>): Row => payload;
const timeOf = ({ createdAtMs }: TimedRow<unknown>): number | undefined => createdAtMs;

class Collection<Row>
  extends ExternalStore<CollectionView<Row>, CollectionClient>
  implements StreamCollection<Row>
{
  readonly #source: TableSource;
  readonly #options: CollectionOptions;
  /** Oldest first. */
  readonly #changes = new Set<RowChange<TimedRow<Row>>>();
  #handle: TableHandle<Row> | undefined;
  /** This view's own copies of the rows. They outlast their mirror, so that a table which comes back does not flicker. */
  #stored: RowSnapshots<TimedRow<Row>> | undefined;
  #losses: Incomplete;
  #error: Error | undefined;
  protected view: CollectionView<Row>;

  constructor(source: TableSource, options: CollectionOptions) {
    super();
    this.#source = source;
    this.#options = options;
    this.view = this.#look();
  }

  protected get client() {
    return this.#options.client ?? pageClient();
  }

  readonly set = ((id: string, row: Row, options?: SetOptions) =>
    this.#change(id, row, options, (stream, key) =>
      this.client.publish(stream, row, { ...options, key }),
    )) as StreamCollection<Row>["set"];

  readonly remove = ((id: string, options?: ChangeOptions) =>
    this.#change(id, undefined, options, (stream, key) =>
      this.client.deleteKey(stream, key, options),
    )) as StreamCollection<Row>["remove"];

  async #change(
    id: string,
    row: Row | undefined,
    { write, signal }: Partial<WriteOptions> = {},
    publish: (stream: string, key: string) => Promise<Published>,
  ): Promise<Written> {
    const [stream, key] = locateRow(this.#source, id);
    this.adoptUser();
    // A listener may make another change, which must not be published before this one.
    const published = write ? undefined : publish(stream, key);
    if (write) signal?.throwIfAborted();
    const change = { key: id, after: row === undefined ? undefined : { payload: row } };
    this.#changes.add(change);
    this.notify();
    try {
      if (write) await write();
      const written = await (published ?? locateWrite(this.client, stream, signal));
      await this.#handle?.reach(written);
      // An earlier change of the row can take longer, and must not become visible again.
      for (const earlier of this.#changes)
        if (this.#changes.has(change) && earlier.key === id) this.#changes.delete(earlier);
      return written;
    } finally {
      this.#changes.delete(change);
      if (this.#changes.size > immediateResultsMax) {
        this.view = this.#look(this.view);
        this.notifySoon();
      } else {
        this.notify();
      }
    }
  }

  protected clear(): void {
    this.stop();
    this.#stored = this.#losses = this.#error = undefined;
    this.#changes.clear();
    this.view = this.#look();
  }

  protected stop(): void {
    this.#handle?.close();
    this.notifySoon();
  }

  protected start(): void {
    if (this.#handle && this.#handle.state !== "closed") return;
    const onError = (error: unknown) => {
      this.#error = error as Error;
      this.reopenIfRefused(error);
      this.notifySoon();
    };
    if (this.#handle) this.stop();
    this.#error = undefined;
    let copied: ReadonlyMap<string, TimedRow<Row>> | undefined;
    const onChanges = (changes: readonly Change<Row>[]) => {
      const mirror = this.#handle?.table?.mirror;
      if (!mirror) return;
      const { rows } = mirror;
      // After a load, the changes include every row.
      if (rows !== copied) this.#stored = new RowSnapshots();
      copied = rows;
      for (const { key } of changes) {
        const row = rows.get(key);
        this.#stored?.set(key, row && { ...row, payload: copyPayload(row.payload) });
      }
      this.#losses = mirror.losses;
      this.notifySoon();
    };
    try {
      this.#handle = new TableHandle<Row>(this.client, this.#source, this.#options, {
        onChanges,
        onState: () => this.notifySoon(),
        onError,
      });
    } catch (error) {
      onError(error);
    }
  }

  protected nextView(): CollectionView<Row> {
    return this.#look(this.view);
  }

  #look(previous?: CollectionView<Row>): CollectionView<Row> {
    const changes = [...this.#changes];
    const column = (this.#stored ?? new RowSnapshots<TimedRow<Row>>()).take(changes);
    let pending: Set<string> | undefined;
    const error = this.#error;
    const state = this.#handle?.state ?? (error ? "closed" : "connecting");
    const status = this.#handle?.table?.mirror ?? (state === "closed" ? previous : undefined);
    const { hasEnded = false, stale = false, endReason } = status ?? {};
    // Stale rows remain visible while a new subscription catches up.
    const isStale = stale || (state !== "live" && previous?.stale === true);
    const incomplete = withStale(this.#losses, isStale);
    return {
      get rows() {
        return column(payloadOf<Row>);
      },
      get updatedAtMs() {
        return column(timeOf);
      },
      get pending() {
        pending ??= new Set(changes.map(({ key }) => key));
        return pending;
      },
      isReady: this.#stored !== undefined,
      state,
      stale: isStale,
      ...(incomplete && { incomplete }),
      error,
      hasEnded,
      ...(endReason && { endReason }),
    };
  }
}
