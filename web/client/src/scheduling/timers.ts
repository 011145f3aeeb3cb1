// Timers for a program that can be paused. Browsers delay and freeze hidden tabs, and long tasks block the event loop.

export type Cancel = () => void;
export type Timer = (delayMs: number, act: () => void) => Cancel;

/** Lets other tasks run. Browsers do not throttle messages as they do timers. */
export function nextTask(): Promise<void> {
  return new Promise((resolve) => {
    if (!globalThis.MessageChannel) return void setTimeout(resolve);
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => resolve(port1.close());
    port2.postMessage(0);
  });
}

export const startTimer: Timer = (delayMs, act) => {
  const timer = setTimeout(act, delayMs);
  return () => clearTimeout(timer);
};

/**
 * A timer for renewing something that expires. In a hidden tab, Chromium runs a chain of timers only once a minute.
 * Restarting the timer from another task ends the chain.
 */
export const startRenewalTimer: Timer = (delayMs, act) => {
  const dueAt = Date.now() + delayMs;
  let isPending = true;
  const fire = () => {
    isPending = false;
    act();
  };
  let cancel = startTimer(delayMs, fire);
  void nextTask().then(() => {
    cancel();
    if (isPending) cancel = startTimer(Math.max(dueAt - Date.now(), 0), fire);
  });
  return () => {
    isPending = false;
    cancel();
  };
};

/**
 * A timeout for a response. It consists of consecutive timers, and a pause of any length uses up only one of them. A
 * response that arrived during the pause is therefore handled first.
 */
export const startTimeout: Timer = (delayMs, act) => {
  let cancel: Cancel;
  const wait = ([share, ...rest]: number[]) => {
    if (share) cancel = startTimer(delayMs * share, () => wait(rest));
    else act();
  };
  wait([0.5, 0.45, 0.05]);
  return () => cancel();
};

/** Returns a function that starts a timeout in place of the previous one. Without a delay, it only stops it. */
export function watchdog(act: () => void): (delayMs?: number) => void {
  let cancel: Cancel | undefined;
  return (delayMs) => {
    cancel?.();
    if (delayMs !== undefined) cancel = startTimeout(delayMs, act);
  };
}

/**
 * Waits for `work`, but returns the result of `onTimeout` after `delayMs` without a call of `onProgress`. Rejects if one
 * of `signals` aborts first. The signal of `work` aborts however the wait ends.
 */
export function withTimeout<T>(
  delayMs: number,
  work: (signal: AbortSignal, onProgress: () => void) => Promise<T>,
  onTimeout: () => T | Promise<T> = () =>
    Promise.reject(new DOMException("the request timed out", "TimeoutError")),
  signals: readonly (AbortSignal | undefined)[] = [],
): Promise<T> {
  const over = new AbortController();
  const { signal } = over;
  return new Promise<T>((resolve, reject) => {
    for (const cause of signals) {
      if (cause?.aborted) throw cause.reason;
      cause?.addEventListener("abort", () => reject(cause.reason), { signal });
    }
    const watch = watchdog(() => resolve(onTimeout()));
    watch(delayMs);
    signal.addEventListener("abort", () => watch());
    work(signal, () => signal.aborted || watch(delayMs)).then(resolve, reject);
  }).finally(() => over.abort());
}
