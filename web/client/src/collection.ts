// One stream as a table with a row for each key, in the form that React's useSyncExternalStore, Svelte and Vue take a store.

import { callOut } from "./callout.js";
import { Mirror } from "./mirror.js";
import { lingering, noticeEvery } from "./pace.js";
import { pageClient } from "./store.js";
import type { CollectionClient, Published, PublishOptions, SubscriptionState } from "./types.js";

export * from "./tanstack.js";

/** What a collection holds at a time. It never changes: there is another one where something is new. */
export interface CollectionView<Row = unknown> {
  /** The newest payload of each key, with your own changes on top. Sort them yourself: their order means nothing. */
  readonly rows: ReadonlyMap<string, Row>;
  /** The keys of your own changes that have not come back yet. */
  readonly pending: ReadonlySet<string>;
  /** The stream's rows were read, so a key that is absent has none. */
  readonly isReady: boolean;
  readonly state: SubscriptionState;
  /** What ended the subscription. */
  readonly error: Error | undefined;
  /** The stream was closed: the rows are final. */
  readonly hasEnded: boolean;
}

export interface CollectionOptions {
  /** That of the page by default: it is of the page's origin, and shares a connection with all tabs. */
  readonly client?: CollectionClient;
}

export type ChangeOptions = Pick<PublishOptions, "signal">;

export interface StreamCollection<Row = unknown> {
  getSnapshot(): CollectionView<Row>;
  /**
   * Calls back at once, with each change of your own, and for others at most once in a frame. It connects with the first
   * listener, and lets go of the stream soon after the last one. The result ends it.
   */
  subscribe(listener: (view: CollectionView<Row>) => void): () => void;
  /** Shows the row at once, and resolves when its event has come back. If it is refused, it is taken back and rejects. */
  set(key: string, row: Row, options?: ChangeOptions): Promise<Published>;
  /** The same with a tombstone. */
  remove(key: string, options?: ChangeOptions): Promise<Published>;
}

export function createStreamCollection<Row = unknown>(
  stream: string,
  options: CollectionOptions = {},
): StreamCollection<Row> {
  return new Collection<Row>(stream, options);
}

class Collection<Row> implements StreamCollection<Row> {
  readonly #stream: string;
  readonly #options: CollectionOptions;
  readonly #listeners = new Set<() => void>();
  /** Oldest first. Without a row it is a removal. */
  readonly #changes = new Set<{ readonly key: string; readonly row: Row | undefined }>();
  #mirror: Mirror<Row> | undefined;
  /** They outlast their mirror, so that a table which comes back does not flicker. */
  #stored: ReadonlyMap<string, Row> | undefined;
  #error: Error | undefined;
  #view: CollectionView<Row>;
  #notice: ReturnType<typeof setTimeout> | undefined;
  #rest: ReturnType<typeof setTimeout> | undefined;

  constructor(stream: string, options: CollectionOptions) {
    this.#stream = stream;
    this.#options = options;
    this.#view = this.#look();
  }

  get #client() {
    return this.#options.client ?? pageClient();
  }

  // Bound to the collection, since frameworks take them off it.

  readonly getSnapshot = (): CollectionView<Row> => this.#view;

  readonly subscribe = (listener: (view: CollectionView<Row>) => void): (() => void) => {
    const tell = () => callOut(listener, this.#view);
    this.#listeners.add(tell);
    clearTimeout(this.#rest);
    if (!this.#mirror || this.#mirror.state === "closed") this.#open();
    tell();
    return () => {
      if (this.#listeners.delete(tell) && this.#listeners.size === 0)
        this.#rest = setTimeout(() => this.#mirror?.close(), lingering);
    };
  };

  readonly set = async (key: string, row: Row, options?: ChangeOptions): Promise<Published> =>
    this.#change(key, row, this.#client.publish(this.#stream, row, { ...options, key }));

  readonly remove = async (key: string, options?: ChangeOptions): Promise<Published> =>
    this.#change(key, undefined, this.#client.deleteKey(this.#stream, key, options));

  async #change(key: string, row: Row | undefined, answer: Promise<Published>) {
    const change = { key, row };
    this.#changes.add(change);
    this.#tell();
    try {
      const published = await answer;
      await this.#mirror?.reach(published.sequence);
      return published;
    } finally {
      this.#changes.delete(change);
      this.#tell();
    }
  }

  #open(): void {
    const onError = (error: unknown) => {
      this.#error = error as Error;
      this.#tellSoon();
    };
    if (this.#mirror) this.#tellSoon();
    this.#error = undefined;
    try {
      this.#mirror = new Mirror<Row>(this.#client, this.#stream, {
        onChanges: () => {
          this.#stored = this.#mirror?.rows;
          this.#tellSoon();
        },
        onState: () => this.#tellSoon(),
        onError,
      });
    } catch (error) {
      onError(error);
    }
  }

  #tellSoon(): void {
    this.#notice ??= setTimeout(() => this.#tell(), noticeEvery);
  }

  #tell(): void {
    clearTimeout(this.#notice);
    this.#notice = undefined;
    this.#view = this.#look();
    for (const tell of this.#listeners) tell();
  }

  #look(): CollectionView<Row> {
    const rows = new Map(this.#stored);
    const pending = new Set<string>();
    for (const { key, row } of this.#changes) {
      pending.add(key);
      if (row === undefined) rows.delete(key);
      else rows.set(key, row);
    }
    const error = this.#error;
    const { state = error ? "closed" : "connecting", hasEnded = false } = this.#mirror ?? {};
    return { rows, pending, isReady: this.#stored !== undefined, state, error, hasEnded };
  }
}
