// How long the client waits for the gateway. Neither an upload nor a WebSocket message reports its progress, so a slow
// link looks like a dead one. The wait therefore grows with the size of a publish, and after each timeout.

import type { LinkEnd } from "../transports/link.js";

export const openingMs = 10_000;
/** Replaces `openingMs` if another transport can be tried. */
export const fallbackMs = 6000;
/** The gateway sends a heartbeat on an event stream every 15 seconds. */
export const silenceMs = 36_000;
/** A silent WebSocket is probed after this part of `silenceMs`. */
export const probeAfterMs = 20_000;

export const openingTimeout: LinkEnd = {
  reason: "the connection attempt timed out",
  isTimeout: true,
};
export const silenceTimeout: LinkEnd = {
  reason: "the gateway stopped responding",
  isTimeout: true,
};

/** The time that a text takes at 64 kbit/s. */
export const uploadMs = (text = ""): number => text.length / 8;

interface Work {
  readonly requests: { readonly oldestPayload: string | undefined };
  readonly subscriptions: { areAll(state: "live"): boolean };
}

/** The time that one connection adds to its timeouts. */
export class TransferAllowance {
  readonly #work: Work;
  #factor = 1;

  constructor(work: Work) {
    this.#work = work;
  }

  grow(): void {
    this.#factor = Math.min(this.#factor * 3, 81);
  }

  /** Once whatever caused the timeouts has crossed, a dead connection must be noticed quickly again. */
  resetIfDone(): void {
    const { requests, subscriptions } = this.#work;
    if (this.#factor > 1 && uploadMs(requests.oldestPayload) < 1000 && subscriptions.areAll("live"))
      this.#factor = 1;
  }

  forUpload(): number {
    this.resetIfDone();
    return uploadMs(this.#work.requests.oldestPayload) * this.#factor;
  }

  /** Also allows for a download, whose size is unknown. */
  total(): number {
    return this.forUpload() + (this.#factor - 1) * silenceMs;
  }
}
