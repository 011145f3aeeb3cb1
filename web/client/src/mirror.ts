// The newest payload of each key of a stream, kept current: what both kinds of collection are built on.

import type { Client, StreamEvent, Subscription, SubscriptionState } from "./types.js";

/** Undefined: there was no such row, or is none any more. */
export interface Change<Row> {
  readonly key: string;
  readonly before: Row | undefined;
  readonly after: Row | undefined;
}

export interface MirrorWatcher<Row> {
  /** First with all rows at once, also if there are none. Behind a gap all come at once again. */
  onChanges(changes: readonly Change<Row>[]): void;
  onState?(): void;
  onError(error: Error): void;
}

interface Waiter {
  sequence: number;
  readonly resolve: () => void;
}

export class Mirror<Row> {
  /** Always as the stream was at some number: while they are read anew, the old ones stay. */
  rows = new Map<string, Row>();
  readonly #client: Pick<Client, "subscribe">;
  readonly #stream: string;
  readonly #watcher: MirrorWatcher<Row>;
  readonly #waiters = new Set<Waiter>();
  readonly #subscription: Subscription<Row>;
  /** What will replace the rows when it is whole. */
  #draft: Map<string, Row> | undefined;

  constructor(client: Pick<Client, "subscribe">, stream: string, watcher: MirrorWatcher<Row>) {
    this.#client = client;
    this.#stream = stream;
    this.#watcher = watcher;
    this.#draft = new Map();
    this.#subscription = this.#subscribe();
  }

  get state(): SubscriptionState {
    return this.#subscription.state;
  }

  get hasEnded(): boolean {
    return this.#subscription.hasEnded === true;
  }

  /** Resolves when the rows have the event with this number or what came after it, or when nothing more will come. */
  reach(sequence: number): Promise<void> {
    return new Promise((resolve) => {
      this.#waiters.add({ sequence, resolve });
      this.#release();
    });
  }

  close(): void {
    this.#subscription.close();
  }

  #subscribe(): Subscription<Row> {
    const subscription = this.#client.subscribe<Row>(this.#stream, {
      from: "latest",
      onEvent: (event) => this.#take(event),
      onGap: () => {
        this.#draft = new Map();
        // Their numbers may be of another log. What is left of their events is in the new rows.
        for (const waiter of this.#waiters) waiter.sequence = 0;
      },
      onState: (state) => {
        if (state === "live" || this.hasEnded) this.#adoptDraft();
        this.#release();
        this.#watcher.onState?.();
      },
    });
    subscription.closed.catch((error) => this.#watcher.onError(error));
    return subscription;
  }

  #take({ key, deleted, payload }: StreamEvent<Row>): void {
    if (key === undefined) return;
    const rows = this.#draft ?? this.rows;
    const before = rows.get(key);
    if (deleted) rows.delete(key);
    else rows.set(key, payload);
    if (this.#draft) return;
    this.#watcher.onChanges([{ key, before, after: rows.get(key) }]);
    this.#release();
  }

  #adoptDraft(): void {
    const [old, rows] = [this.rows, this.#draft];
    if (!rows) return;
    this.rows = rows;
    this.#draft = undefined;
    const keys = [...new Set([...old.keys(), ...rows.keys()])];
    this.#watcher.onChanges(
      keys.map((key) => ({ key, before: old.get(key), after: rows.get(key) })),
    );
  }

  #release(): void {
    const { state, position = 0, latestThrough: reached = position } = this.#subscription;
    for (const waiter of this.#waiters) {
      if (state !== "closed" && (this.#draft || waiter.sequence > reached)) continue;
      this.#waiters.delete(waiter);
      waiter.resolve();
    }
  }
}
