// A page in the back/forward cache misses logins and logouts, so it may come back for another user.

import type { Cancel } from "../scheduling/timers.js";

/** After a restore, views keep their data for at most this long while the token function has not named the user. */
export const userCheckMs = 3000;

/**
 * Calls `listener` once for each restore, as soon as the page is visible or shown.
 *
 * Chromium buffers the responses of a cached page, and delivers them before any event of the restore. `onFreeze` is the
 * last chance to prevent that. Acting at `pagehide` instead would hold back what the page publishes as it leaves.
 */
export function onRestore(listener: () => void, onFreeze?: () => void): Cancel {
  const over = new AbortController();
  let isCached = false;
  const on = (type: string, act: (event: Partial<PageTransitionEvent>) => unknown) =>
    globalThis.addEventListener?.(type, act, { capture: true, signal: over.signal });
  const restore = () => {
    if (!isCached) return;
    isCached = false;
    listener();
  };
  on("pagehide", ({ persisted }) => {
    isCached = !!persisted;
  });
  on("freeze", () => isCached && onFreeze?.());
  on("visibilitychange", () => isCached && !document.hidden && restore());
  on("pageshow", ({ persisted }) => persisted && restore());
  return () => over.abort();
}
