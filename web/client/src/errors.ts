import type { FailedBatch, Gap, PublishedBatch, StoredRange } from "./types.js";

/**
 * An error from the gateway or the client. `code` is one of:
 * - an error slug of the gateway, such as `forbidden`, `invalid-payload` or `payload-too-large`;
 * - `closed`: the client was closed;
 * - `user-changed`: the user logged out or changed before a write was confirmed. It may have been stored. After a
 *   restore from the back/forward cache, it also ends a read or a loop that has the previous user's events;
 * - `gap`: the error is a GapError;
 * - `abandoned`: a loop has reached the end of a stream that its writer did not finish;
 * - `unreachable`: a read, deletion, retention call or `publishEach` got no response. The client does not retry these;
 * - `http-` and a status, such as `http-413`: a proxy rejected the request, or a write got a response that is not the
 *   gateway's confirmation.
 */
export class StreamldError extends Error {
  /** Set explicitly, because minification renames the class. */
  static override readonly name: string = "StreamldError";
  readonly code: string;
  /** Set for `schema-violation`: each validation error, with a JSON Pointer to its location in the payload. */
  declare readonly errors?: readonly { readonly pointer: string; readonly detail: string }[];
  /** Set if the gateway rejected a `publishEach` part of the way through: the events that it stored. */
  declare readonly stored?: StoredRange;
  /** Set if a `publishMany` passed validation but failed for some streams: the result for each stream. */
  declare readonly results?: readonly (PublishedBatch | FailedBatch)[];

  constructor(code: string, message: string, errors?: readonly object[]) {
    super(message);
    this.name = new.target.name;
    this.code = code;
    if (errors) Object.assign(this, { errors });
  }
}

/**
 * Ends a subscription whose gap policy is `stop`, which is the default. `saveOffset` rejects with it if the event belongs
 * to an earlier epoch, and `readMatching` if `after` predates a restore.
 */
export class GapError extends StreamldError {
  static override readonly name = "GapError";
  readonly gap: Gap;

  constructor(gap: Gap) {
    super(
      "gap",
      `gap in "${gap.stream || gap.match}"${gap.match ? "" : ` after event ${gap.after}`} (reason: ${gap.reason})`,
    );
    this.gap = gap;
  }
}

export const userChanged = (): StreamldError =>
  new StreamldError("user-changed", "the user changed before the write was confirmed");

/** The reason reported for a network error. Browsers give few details, and each words them differently. */
export const unreachable = "no connection to the gateway";

const near =
  /^https?:\/\/(localhost|[^/:]+\.local|127\.|10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|\[::1\])/;

/**
 * Adds a hint if Chrome may have blocked a public page from the local network, which looks like any other network
 * error.
 */
export const explain = (reason: string, gateway: string, page = ""): string =>
  reason === unreachable && near.test(gateway) && page && !near.test(page)
    ? `${reason}; Chrome blocks access to the local network unless the page uses HTTPS and you allow it in the site settings`
    : reason;

export const reasonOf = (error: unknown): string => {
  if (!(error instanceof TypeError)) return (error as Error).message;
  // Only Node says that fetch has failed at a redirect, and it does not give the target.
  return /redirect/.test(`${error.cause}`) ? "the URL redirects" : unreachable;
};

/** Ends a read or a loop that has the previous user's events. */
export const handedOver = () =>
  new StreamldError("user-changed", "the page was restored for another user");
