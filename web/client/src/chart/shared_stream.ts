// One subscription for all charts of a stream. The gateway allows one subscription to a stream per connection, so the
// client would open another connection for each chart that has its own cursor or filter. The client merges only live
// readers, and only once a stream uses many connections. Patterns cannot share in this way, because positions are opaque.

import { LocalFilter, unionOf } from "../local_filter.js";
import type { StreamEvent, SubscribeOptions, Subscription } from "../types.js";
import type { Frame, View } from "../wire.js";
import type { ChartClient } from "./types.js";

export interface Follower
  extends Required<Pick<SubscribeOptions, "onEvent" | "onState" | "onStale" | "signal">> {
  after: number;
  readonly filter: View;
  /** A gap is an error too. */
  readonly onError: (error: unknown) => void;
}

interface SharedStream {
  readonly client: ChartClient;
  readonly stream: string;
  readonly epoch: string;
  /** The filter of all followers as JSON if only the gateway can apply it exactly, and otherwise empty. */
  readonly fixedFilter: string;
  readonly followers: Set<Follower>;
  subscription?: Subscription;
  /** Ends `subscription` without a report to the followers. */
  current?: AbortController;
}

const streams = new Set<SharedStream>();

export function followStream(
  client: ChartClient,
  stream: string,
  epoch: string,
  follower: Follower,
): void {
  const { filter } = follower;
  const fixedFilter = new LocalFilter(filter, false).isExact ? "" : JSON.stringify(filter);
  const found = [...streams].find(
    (one) =>
      one.client === client &&
      one.stream === stream &&
      one.epoch === epoch &&
      one.fixedFilter === fixedFilter,
  );
  const shared: SharedStream = found ?? {
    client,
    stream,
    epoch,
    fixedFilter,
    followers: new Set(),
  };
  streams.add(shared);
  // A filtered subscription also advances over the events that it skips.
  for (const one of shared.followers)
    one.after = Math.max(one.after, shared.subscription?.position ?? 0);
  shared.followers.add(follower);
  follower.signal.addEventListener("abort", () => {
    shared.followers.delete(follower);
    if (shared.followers.size > 0) return;
    streams.delete(shared);
    shared.current?.abort();
  });
  resubscribe(shared);
}

/** Starts at the earliest cursor, with a filter that includes those of all followers. */
function resubscribe(shared: SharedStream): void {
  const { client, stream, epoch, followers } = shared;
  const filters = [...followers].map(({ filter }) => filter);
  const areEqual = new Set(filters.map((filter) => JSON.stringify(filter))).size === 1;
  const local = new Map(
    [...followers].map((one) => [one, areEqual ? undefined : new LocalFilter(one.filter, false)]),
  );
  shared.current?.abort();
  const current = new AbortController();
  shared.current = current;
  const toAll = (name: "onState" | "onStale" | "onError") => (value: unknown) => {
    if (!current.signal.aborted) for (const one of followers) one[name](value as never);
  };
  shared.subscription = client.subscribe(stream, {
    ...(areEqual ? filters[0] : unionOf(filters)),
    after: Math.min(...[...followers].map(({ after }) => after)),
    epoch,
    gap: "stop",
    signal: current.signal,
    onState: toAll("onState"),
    onStale: toAll("onStale"),
    onEvent(event) {
      for (const one of followers)
        if (event.sequence > one.after && passes(event, local.get(one))) one.onEvent(event);
    },
  });
  toAll("onStale")(false);
  toAll("onState")(shared.subscription.state);
  shared.subscription.closed.catch(toAll("onError"));
}

function passes(event: StreamEvent, filter: LocalFilter | undefined): boolean {
  const frame = { event } as unknown as Frame; // The filter decides by the key and the payload.
  return !filter || filter.apply(frame, {}) === frame;
}
