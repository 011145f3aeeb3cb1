// Lets the views of a table share one subscription, if their client, user, source and options are equal. A view must
// copy a row before it gives it to the page, which may change it.
//
// A view that opens later sees the rows only after the gateway has accepted the subscription again. The token may have
// other permissions, and the view must include everything that was stored before it opened.

import { generationOf } from "../auth/renewals.js";
import { refuseOptions, startOptions, viewOf } from "../protocol/view.js";
import { callOut } from "../scheduling/callout.js";
import type { CollectionClient, SubscribeOptions, TableOptions, TableSource } from "../types.js";
import type { Written } from "../written.js";
import { Mirror, type MirrorWatcher } from "./mirror.js";

/** The open tables of each client, by their generation, source and filters. */
const tables = new WeakMap<CollectionClient, Map<string, SharedTable<unknown>>>();

class SharedTable<Row> {
  readonly mirror: Mirror<Row>;
  isLoaded = false;
  /** The watchers of the handles that may see the rows. */
  readonly watchers = new Set<MirrorWatcher<Row>>();
  /** The number of open handles, including those that wait. */
  handles = 0;
  /** True until the first request is sent. It then applies to all views that have opened so far. */
  isNew = true;

  constructor(client: CollectionClient, source: TableSource, options: TableOptions) {
    const forward = (call: (watcher: MirrorWatcher<Row>) => void) => {
      for (const watcher of this.watchers) callOut(call, watcher);
    };
    this.mirror = new Mirror<Row>(client, source, options, {
      onChanges: (changes) => {
        this.isLoaded = true;
        forward((watcher) => watcher.onChanges(changes));
      },
      onState: () => forward((watcher) => watcher.onState?.()),
      onError: (error) => forward((watcher) => watcher.onError(error)),
    });
    queueMicrotask(() => {
      this.isNew = false;
    });
  }
}

/** One view's use of a table. The table closes, and its rows are freed, with its last handle. */
export class TableHandle<Row> {
  /** Undefined until the view may see the rows, and after `close`. */
  table: Pick<SharedTable<Row>, "mirror"> | undefined;
  readonly #open: () => SharedTable<Row>;
  readonly #tables: Map<string, SharedTable<Row>>;
  readonly #id: string;
  readonly #watcher: MirrorWatcher<Row>;
  readonly #admission: Promise<void>;
  #held: SharedTable<Row> | undefined;

  constructor(
    client: CollectionClient,
    source: TableSource,
    options: TableOptions,
    watcher: MirrorWatcher<Row>,
  ) {
    const { last, from } = options as SubscribeOptions;
    refuseOptions({ ...options, last: undefined, from: from === "latest" ? undefined : from }, [
      ...startOptions,
      "before",
      "until",
    ]);
    this.#open = () => new SharedTable(client, source, options);
    this.#tables = (tables.get(client) ?? new Map()) as Map<string, SharedTable<Row>>;
    // The order of keys and conditions does not matter.
    this.#id = JSON.stringify(
      [generationOf(client), source, viewOf(options), last],
      (name, value) => (name === "key" || name === "where" ? [value].flat().sort() : value),
    );
    this.#watcher = watcher;
    tables.set(client, this.#tables as Map<string, SharedTable<unknown>>);
    this.#admission = this.#enter(this.#acquire()).catch(watcher.onError);
  }

  get state(): Mirror<Row>["state"] {
    return this.table?.mirror.state ?? (this.#held ? "connecting" : "closed");
  }

  /** Resolves when the view's rows reflect this write or a later one, or when nothing more will come. */
  async reach(written: Written): Promise<void> {
    await this.#admission;
    await this.table?.mirror.reach(written);
  }

  close(): void {
    const table = this.#held;
    this.table = this.#held = undefined;
    table?.watchers.delete(this.#watcher);
    if (!table || --table.handles > 0) return;
    if (this.#tables.get(this.#id) === table) this.#tables.delete(this.#id);
    table.mirror.close();
  }

  #acquire(): SharedTable<Row> {
    const found = this.#tables.get(this.#id);
    const table = found?.mirror.canSync ? found : this.#open();
    this.#tables.set(this.#id, table);
    this.#held = table;
    table.handles += 1;
    return table;
  }

  async #enter(table: SharedTable<Row>): Promise<void> {
    const { mirror } = table;
    if (!table.isNew) {
      await mirror.sync();
      if (table !== this.#held) return;
      if (mirror.state === "closed" && !mirror.hasEnded) {
        // The failure may concern an earlier token, so this view makes its own attempt.
        this.close();
        return this.#enter(this.#acquire());
      }
    }
    this.table = table;
    table.watchers.add(this.#watcher);
    if (table.isLoaded)
      this.#watcher.onChanges(
        [...mirror.rows].map(([key, { payload }]) => ({ key, before: undefined, after: payload })),
      );
  }
}
