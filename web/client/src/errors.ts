import type { Gap } from "./types.js";

/**
 * What went wrong, by `code`: a slug of the gateway (`forbidden`, `invalid-payload`, `payload-too-large`, ...),
 * `closed` (the client was closed), `gap` (a GapError), `unreachable` (by pages, deletions and rules, which are not tried again), or
 * `http-413` and the like, where a proxy refused.
 */
export class StreamldError extends Error {
  /** As in the source, though the module is minified. */
  static override readonly name: string = "StreamldError";
  readonly code: string;
  /** With `schema-violation`: what does not fit, and where in the payload. */
  declare readonly errors?: readonly { readonly pointer: string; readonly detail: string }[];

  constructor(code: string, message: string, errors?: readonly object[]) {
    super(message);
    this.name = new.target.name;
    this.code = code;
    if (errors) Object.assign(this, { errors });
  }
}

/** Ends a subscription whose gap policy is `stop`. */
export class GapError extends StreamldError {
  static override readonly name = "GapError";
  readonly gap: Gap;

  constructor(gap: Gap) {
    super(
      "gap",
      `${gap.stream || gap.match} cannot go on${gap.match ? "" : ` after ${gap.after}`}: ${gap.reason}`,
    );
    this.gap = gap;
  }
}

/** Why a link ended, for people. Browsers say next to nothing of it, each in its own words. */
export const unreachable = "no connection to the gateway";

const near =
  /^https?:\/\/(localhost|[^/:]+\.local|127\.|10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|\[::1\])/;

/** Chrome guards gateways nearby from pages that are not, and tells the page of it as of a dead network. */
export const explain = (reason: string, gateway: string, page = ""): string =>
  reason === unreachable && near.test(gateway) && page && !near.test(page)
    ? `${reason}; Chrome lets a page reach your local network only over https and if you allow it, see the site's settings`
    : reason;

export const reasonOf = (error: unknown): string =>
  error instanceof TypeError ? unreachable : (error as Error).message;

const passing = ["store-unavailable", "shutting-down", "too-many-requests"];

/** Worth another try of the same request, later. */
export const willPass = (code: string): boolean => passing.includes(code);
