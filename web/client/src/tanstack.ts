// A stream as a collection of TanStack DB, which keeps the optimistic rows itself. The types say only what is used of that
// package, so that nobody needs it to compile this one.

import { afterRenewal, isRefusal, onTokenChange } from "./auth/renewals.js";
import { StreamldError } from "./index.js";
import { pageClient } from "./page_client.js";
import { withStale } from "./protocol/incomplete.js";
import { locateRow, nameOf } from "./row_id.js";
import { callOut, report } from "./scheduling/callout.js";
import type { Cancel } from "./scheduling/timers.js";
import { copyPayload } from "./tables/copy_payload.js";
import type { Change } from "./tables/mirror.js";
import { TableHandle } from "./tables/shared_table.js";
import type { CollectionClient, Incomplete, TableOptions, TableSource } from "./types.js";
import { locateWrite } from "./written.js";

/** Options of `streamCollectionOptions`. */
export interface TanStackOptions<Row, Key> extends TableOptions {
  readonly stream: TableSource;
  /**
   * Returns a row's key. Converted to a string, it must equal the key of the row's event. Otherwise the row is skipped
   * and an error is logged. For a pattern, return `rowId(stream, key)`.
   */
  readonly getKey: (row: Row) => Key;
  /** The client to use. The default client connects to the page's origin without a token. */
  readonly client?: CollectionClient;
  /** Called when the result of the collection's `utils.incomplete()` changes. */
  readonly onIncomplete?: (incomplete: Incomplete) => void;
  /**
   * For a captured table: saves a transaction through your application instead of publishing it. It must finish after
   * the commit, and throw or reject if that fails.
   */
  write?(transaction: Transaction<DetailedMutation<Row, Key>>): unknown;
}

interface Mutation<Row> {
  readonly type: "insert" | "update" | "delete";
  readonly key: unknown;
  readonly modified: Row;
}

interface Sync<Row> {
  readonly collection?: object;
  begin(): void;
  write(message: { type: Mutation<Row>["type"]; value: Row }): void;
  commit(): unknown;
  truncate?(options: { markReady: boolean }): void;
  markReady(): void;
  markError?(error: unknown): void;
}

interface DetailedMutation<Row, Key> extends Mutation<Row> {
  readonly key: Key;
  /** Empty for an insert. */
  readonly original: Partial<Row>;
  readonly changes: Partial<Row>;
}

interface Transaction<Item> {
  readonly mutations: readonly Item[];
}

type Persist<Row> = (asked: { readonly transaction: Transaction<Mutation<Row>> }) => Promise<void>;

/** The configuration object for `createCollection` of TanStack DB. */
export interface TanStackConfig<Row, Key> {
  readonly getKey: (row: Row) => Key;
  readonly sync: { readonly sync: (to: Sync<Row>) => () => void; readonly rowUpdateMode: "full" };
  readonly onInsert: Persist<Row>;
  readonly onUpdate: Persist<Row>;
  readonly onDelete: Persist<Row>;
  /** `incomplete` returns the reasons why rows may be missing or out of date. */
  readonly utils?: { readonly incomplete: () => Incomplete };
}

/**
 * Returns the configuration for a TanStack DB collection that is backed by a stream. Without `write`, each changed row
 * is published as a separate event, so a transaction that changes several rows is not atomic.
 */
export function streamCollectionOptions<Row extends object, Key extends string | number = string>(
  options: TanStackOptions<Row, Key>,
): TanStackConfig<Row, Key> {
  const { stream, getKey } = options;
  const client = () => options.client ?? pageClient();
  let handle: TableHandle<Row> | undefined;
  let incomplete: Incomplete;

  const updateIncomplete = () => {
    const mirror = handle?.table?.mirror;
    // Stale rows remain visible while a new subscription catches up.
    const isStale = mirror?.stale || (mirror?.state !== "live" && incomplete?.includes("stale"));
    const current = withStale(mirror?.losses, isStale);
    if (current?.join() === incomplete?.join()) return;
    incomplete = current;
    callOut(options.onIncomplete, incomplete);
  };

  const sync = (to: Sync<Row>) => {
    let isReady = false;
    let opened: TableHandle<Row>;
    let cancelReopening: Cancel | undefined;
    let cancelFollowing: Cancel | undefined;
    const apply = (changes: readonly Change<Row>[]) => {
      to.begin();
      for (const change of changes) write(to, change, options);
      to.commit();
    };
    const open = () => {
      const reader = client();
      cancelFollowing = onTokenChange(reader, "resetsViews", reopen);
      handle = opened = new TableHandle<Row>(reader, stream, options, {
        onChanges(changes) {
          updateIncomplete();
          apply(changes);
          if (!isReady) to.markReady();
          isReady = true;
        },
        onState: updateIncomplete,
        onError(error) {
          if (isRefusal(error)) cancelReopening = afterRenewal(reader, reopen);
          if (to.markError && !isReady) to.markError(error);
          else report(nameOf(stream), error);
        },
      });
    };
    const close = () => {
      cancelReopening?.();
      cancelFollowing?.();
      opened.close();
    };
    const reopen = () => {
      const rows = [...(opened.table?.mirror.rows ?? [])];
      close();
      isReady = false;
      markLoading(to.collection);
      open();
      to.begin();
      // Unlike deletions, a truncation does not wait for the pending transactions.
      if (to.truncate) to.truncate({ markReady: false });
      else
        for (const [key, { payload }] of rows)
          write(to, { key, before: payload, after: undefined }, options);
      to.commit();
    };
    open();
    return close;
  };

  const store = async ({ type, key: id, modified }: Mutation<Row>) => {
    const [name, key] = locateRow(stream, `${id}`);
    const published = await (type === "delete"
      ? client().deleteKey(name, key)
      : client().publish(name, modified, { key }));
    await handle?.reach(published);
  };
  const save = async (transaction: Transaction<Mutation<Row>>) => {
    const names = new Set(transaction.mutations.map(({ key }) => locateRow(stream, `${key}`)[0]));
    await options.write?.(transaction as Transaction<DetailedMutation<Row, Key>>);
    await Promise.all(
      [...names].map(async (name) => handle?.reach(await locateWrite(client(), name))),
    );
  };
  const persist: Persist<Row> = async ({ transaction }) => {
    await (options.write
      ? whileUserStays(client(), () => save(transaction))
      : Promise.all(transaction.mutations.map(store)));
  };
  const handlers = { onInsert: persist, onUpdate: persist, onDelete: persist };
  return {
    getKey,
    sync: { sync, rowUpdateMode: "full" },
    ...handlers,
    utils: { incomplete: () => incomplete },
  };
}

interface CollectionInternals {
  readonly _lifecycle?: { status: string; hasBeenReady: boolean; setStatus?(status: string): void };
  readonly _sync?: { preloadPromise: unknown };
}

/**
 * Makes `preload()` and `toArrayWhenReady()` wait for the next `markReady`. TanStack DB 0.15 has no public way back to
 * `loading` except `cleanup()`, which ends all live queries permanently. Replace this function when it has one.
 */
function markLoading({ _lifecycle: lifecycle, _sync: sync }: CollectionInternals = {}): void {
  if (!lifecycle?.setStatus || !sync || lifecycle.status === "loading") return;
  sync.preloadPromise = null;
  lifecycle.hasBeenReady = false;
  lifecycle.status = "idle";
  lifecycle.setStatus("loading");
}

/** TanStack DB shows the rows of a transaction until it ends, so it must end when its user leaves. */
function whileUserStays(client: CollectionClient, save: () => Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const cancel = onTokenChange(client, "rejectsWrites", () =>
      reject(new StreamldError("user-changed", "the user changed before the write was confirmed")),
    );
    save().then(resolve, reject).finally(cancel);
  });
}

function write<Row>(
  to: Sync<Row>,
  { key, before, after }: Change<Row>,
  { stream, getKey }: TanStackOptions<Row, unknown>,
): void {
  const isRow = (payload: Row | undefined): payload is Row => {
    try {
      return payload !== undefined && `${getKey(payload)}` === key;
    } catch {
      return false; // Other programs may publish any shape.
    }
  };
  if (isRow(after)) {
    to.write({ type: isRow(before) ? "update" : "insert", value: copyPayload(after) });
    return;
  }
  if (isRow(before)) to.write({ type: "delete", value: before });
  if (after !== undefined)
    console.error(
      `streamld: skipped a row of "${nameOf(stream)}" because getKey does not return its event's key "${key}"`,
    );
}
