// Combines the reasons why a read is incomplete. A loss is a reason that lasts as long as the data that was read.

import type { Incomplete } from "../types.js";

interface Notice {
  readonly incomplete?: Incomplete;
}

/** Staleness can end, and the client continues a stopped search. */
const temporaryReasons = ["stale", "search-stopped"];

/** Returns `losses` itself if the notice adds nothing. */
export function addLosses(losses: Incomplete, notice: Notice = {}): Incomplete {
  const { incomplete = [] } = notice;
  const added = incomplete.filter(
    (one) => !temporaryReasons.includes(one) && !losses?.includes(one),
  );
  return added.length > 0 ? [...(losses ?? []), ...added] : losses;
}

export const withStale = (losses: Incomplete, stale: boolean | undefined): Incomplete =>
  stale ? [...(losses ?? []), "stale"] : losses;

export const hasLostRows = (notice: Notice): boolean =>
  notice.incomplete?.includes("rows-lost") === true;

export const noticeOf = (headers: Headers): Notice => ({
  incomplete: headers.get("StreamLD-Incomplete")?.match(/[^\s,]+/g) ?? undefined,
});
