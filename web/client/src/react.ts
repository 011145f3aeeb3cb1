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

export type { CollectionOptions, CollectionView } from "./collection.js";
export type { StoreOptions, StreamView } from "./store.js";

/** What to render, and what its buttons do. */
export type StreamHook<Payload> = StreamView<Payload> &
  Pick<StreamStore<Payload>, "loadOlder" | "publish">;

/**
 * The newest events of a stream, from when the component is mounted until it is gone. Another stream or other options begin
 * another list. On a server it renders an empty one, and connects nowhere.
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

export type CollectionHook<Row> = CollectionView<Row> &
  Pick<StreamCollection<Row>, "set" | "remove">;

/** The newest payload of each key of a stream, with this component's own changes on top until they have come back. */
export function useCollection<Row = unknown>(
  stream: string,
  { client }: CollectionOptions = {},
): CollectionHook<Row> {
  const { subscribe, getSnapshot, set, remove } = useMemo(
    () => createStreamCollection<Row>(stream, client && { client }),
    [stream, client],
  );
  return { ...useSyncExternalStore(subscribe, getSnapshot, getSnapshot), set, remove };
}
