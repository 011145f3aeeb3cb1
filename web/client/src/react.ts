// React's way to read a stream.

import { useMemo, useSyncExternalStore } from "react";
import {
  type CollectionOptions,
  type CollectionView,
  createStreamCollection,
  type StreamCollection,
} from "./collection.js";
import {
  createStreamStore,
  type StoreOptions,
  type StreamStore,
  type StreamView,
} from "./store.js";
import type { TableSource } from "./types.js";

export type { CollectionOptions, CollectionView, WriteOptions, Written } from "./collection.js";
export type { StoreOptions, StreamView } from "./store.js";

/** The result of `useStream`. */
export type StreamHook<Payload> = StreamView<Payload> &
  Pick<StreamStore<Payload>, "loadOlder" | "publish">;

/**
 * Returns the newest events of a stream, and re-renders the component when they change. Changing the stream or an
 * option starts a new list. During server rendering, the hook returns an empty list and does not connect.
 */
export function useStream<Payload = unknown>(
  stream: string,
  { client, max, ...options }: StoreOptions = {},
): StreamHook<Payload> {
  // Options are written anew with each rendering; what they say is what counts. JSON cannot represent `max: Infinity`.
  const said = JSON.stringify(options);
  const store = useMemo(
    () =>
      createStreamStore<Payload>(stream, { ...JSON.parse(said), max, ...(client && { client }) }),
    [stream, client, max, said],
  );
  const view = useSyncExternalStore(store.subscribe, store.getSnapshot, store.getSnapshot);
  return { ...view, loadOlder: store.loadOlder, publish: store.publish };
}

/** The result of `useCollection`. */
export type CollectionHook<Row> = CollectionView<Row> &
  Pick<StreamCollection<Row>, "set" | "remove">;

/** Returns the newest payload of each key of a stream or pattern, with this component's pending changes applied. */
export function useCollection<Row = unknown>(
  source: TableSource,
  { client, ...view }: CollectionOptions = {},
): CollectionHook<Row> {
  // The source and the view are compared by value.
  const json = JSON.stringify({ source, view });
  const { subscribe, getSnapshot, set, remove } = useMemo(() => {
    const copy = JSON.parse(json);
    return createStreamCollection<Row>(copy.source, { ...copy.view, client });
  }, [json, client]);
  const snapshot = useSyncExternalStore(subscribe, getSnapshot, getSnapshot);
  // Spreading would call the view's getters, and so build maps that the component may not read.
  const fields = Object.getOwnPropertyDescriptors(snapshot);
  return Object.defineProperties({ set, remove }, fields) as CollectionHook<Row>;
}
