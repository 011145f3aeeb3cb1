// Runs a query of the application again whenever a stream reports a change.
//
// The result is exact because an event follows its commit. The event either precedes the start of the subscription or is
// delivered or reported as skipped, and a call begins after each of these. Calls never overlap, so an older result
// cannot replace a newer one.

import { onTokenChange } from "./auth/renewals.js";
import { retryDelay } from "./connection/backoff.js";
import { pageClient } from "./page_client.js";
import { refuseOptions, startOptions } from "./protocol/view.js";
import { callOut } from "./scheduling/callout.js";
import { withTimeout } from "./scheduling/timers.js";
import type {
  Client,
  Incomplete,
  PatternSubscription,
  Subscription,
  SubscriptionState,
  TableSource,
} from "./types.js";

/** The state of a watch. */
export interface WatchStatus {
  /** `live` if all sources are, apart from closed streams. `closed` if no further change will cause a call. */
  readonly state: SubscriptionState;
  /** The error that stopped the watch, or that of the last call if it has failed. */
  readonly error: Error | undefined;
  /** Why changes may not cause a call, such as `stale`. */
  readonly incomplete: Incomplete;
}

/** Options of `watchStreams`. */
export interface WatchOptions {
  /** The client to use. The default client connects to the page's origin without a token. */
  readonly client?: Pick<Client, "subscribe" | "subscribeMatching">;
  /** The least pause between two calls, in milliseconds. The default is 250. A change of user shortens a longer pause. */
  readonly interval?: number;
  /** Called with the status when the watch starts, and after each change. By default, errors are logged. */
  readonly onStatus?: (status: WatchStatus) => void;
}

/** Fetches and shows the rows. After `signal` has aborted, it must not show them. */
export type Refresh = (call: { readonly signal: AbortSignal }) => unknown;

const callTimeoutMs = 30_000;
/** The longest pause after a change of user. Without one, a `refresh` that renews the token could loop at full speed. */
const urgentPauseMs = 250;
const backoff = { minimum: 500, maximum: 30_000 };

/**
 * Calls `refresh` at the start, and again after any change of the streams or patterns. A call that fails or takes 30
 * seconds is repeated. Returns a function that stops the watch and aborts the call's `signal`.
 */
export function watchStreams(
  sources: TableSource | readonly TableSource[],
  refresh: Refresh,
  options: WatchOptions = {},
): () => void {
  refuseOptions(options, [...startOptions, "key", "keyPrefix", "where", "conflate"]);
  const { client = pageClient(), interval = 250, onStatus = logError } = options;
  const subscriptions = new Map<TableSource, Subscription | PatternSubscription>();
  const stopped = new AbortController();
  let pauseTimer: ReturnType<typeof setTimeout> | undefined;
  let endPause: (() => void) | undefined;
  let call: AbortController | undefined;
  let isDue = true;
  let failures = 0;
  let wake = () => {};
  let error: Error | undefined;
  let reported: WatchStatus | undefined;

  // The previous user's rows must neither arrive later nor stay for a long pause.
  const stopFollowing = onTokenChange(client, "refreshesWatches", () => {
    call?.abort();
    failures = 0;
    if (endPause) pause(endPause);
    invalidate();
  });

  function stop(): void {
    stopped.abort();
    stopFollowing();
    clearTimeout(pauseTimer);
    call?.abort();
    for (const subscription of subscriptions.values()) subscription.close();
  }

  function invalidate(): void {
    isDue = true;
    wake();
  }

  /** A subscription is briefly closed at a gap, so only its promise tells that it is over. */
  function report(): void {
    const open = [...subscriptions.values()];
    const states = open.map(({ state }) => (state === "closed" ? "recovering" : state));
    const state = states.find((one) => one !== "live") ?? states[0] ?? "closed";
    const reasons = [...new Set(open.flatMap(({ incomplete = [] }) => incomplete))];
    const status: WatchStatus = {
      state,
      error,
      incomplete: reasons.length > 0 ? reasons : undefined,
    };
    if (stopped.signal.aborted || (reported && isSame(status, reported))) return;
    reported = status;
    callOut(onStatus, status);
  }

  function end(cause?: Error): void {
    if (stopped.signal.aborted) return;
    stop();
    callOut(onStatus, { state: "closed", error: cause, incomplete: undefined });
  }

  async function follow(source: TableSource): Promise<void> {
    let wasLive = false;
    const onState = (state: SubscriptionState) => {
      if (state === "live" && !wasLive) invalidate();
      wasLive ||= state === "live";
      if (state !== "closed") report();
    };
    const options = {
      gap: "stop",
      onEvent: invalidate,
      onSkip: invalidate,
      onState,
      onIncomplete: report,
    } as const;
    // With `removals`, a change of the permissions causes a gap.
    const subscription =
      typeof source === "string"
        ? client.subscribe(source, options)
        : (client as Client).subscribeMatching(source.match, {
            ...options,
            removals: true,
          });
    subscriptions.set(source, subscription);
    await subscription.closed;
    if (!(subscription as Subscription).hasEnded) return end(); // The client was closed.
    subscriptions.delete(source);
    invalidate();
    report();
  }

  function subscribe(source: TableSource): void {
    if (stopped.signal.aborted) return;
    follow(source).catch((cause) => (cause?.code === "gap" ? subscribe(source) : end(cause)));
  }

  async function refreshOnce(): Promise<void> {
    const current = new AbortController();
    const { signal } = current;
    call = current;
    isDue = false;
    try {
      await withTimeout(callTimeoutMs, async () => refresh({ signal }), undefined, [
        stopped.signal,
      ]);
      error = undefined;
      failures = 0;
    } catch (cause) {
      if (signal.aborted) return; // The watch has stopped, or the user has changed.
      current.abort();
      error = cause as Error;
      failures += 1;
      isDue = true;
    }
  }

  /** Starts or restarts the pause. It is short if a change of user has aborted the last call. */
  function pause(resume: () => void): void {
    const isUrgent = call?.signal.aborted && !failures;
    const usualMs = Math.max(interval, failures && retryDelay(failures, backoff));
    endPause = resume;
    clearTimeout(pauseTimer);
    pauseTimer = setTimeout(resume, isUrgent ? Math.min(interval, urgentPauseMs) : usualMs);
  }

  async function run(): Promise<void> {
    report();
    while (!stopped.signal.aborted) {
      await refreshOnce();
      report();
      if (!stopped.signal.aborted) await new Promise<void>(pause);
      endPause = undefined;
      if (!isDue) await new Promise<void>((resolve) => (wake = resolve));
    }
  }

  for (const source of new Set([sources].flat())) subscribe(source);
  queueMicrotask(run); // React's StrictMode stops the first watch at once.
  return stop;
}

const isSame = (a: WatchStatus, b: WatchStatus): boolean =>
  a.state === b.state && a.error === b.error && `${a.incomplete}` === `${b.incomplete}`;

function logError({ error }: WatchStatus): void {
  if (error) console.error("streamld: a watch has failed:", error);
}
