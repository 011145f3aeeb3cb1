import { callOut, reportGap } from "./callout.js";
import { GapError } from "./errors.js";
import { type Carrier, Reader } from "./reader.js";
import { admit, begin, type Progress, standAt } from "./subscription_state.js";
import type { PatternOptions, PatternSubscription } from "./types.js";
import { type GapSignal, type PatternNews, toEnd, toGap, toStreamEvent } from "./wire.js";

export interface PatternReaderOptions extends PatternOptions {
  /** For charts: a change of the permissions causes a gap, as it does with `removals`. */
  readonly followsAccess?: boolean;
  /** The permissions with which the events up to `after` were read, if they are known. */
  readonly access?: string | undefined;
}

/**
 * A subscription to all streams that a pattern matches. Only the gateway can read its position, so it goes on from that of
 * the last message, and keeps nothing for each stream.
 */
export class PatternReader extends Reader<string> implements PatternSubscription {
  readonly match: string;
  readonly lacksEpoch = false;
  /** The gateway's fingerprint of the permissions with which the rows so far were read. */
  access: string | undefined;
  readonly #options: PatternReaderOptions;

  constructor(match: string, options: PatternReaderOptions, carrier: Carrier) {
    super({ match }, begin(options), options, carrier);
    this.match = match;
    this.#options = options;
    this.position = options.after || undefined;
    this.access = options.access;
  }

  override get followsAccess(): boolean {
    return !!(this.view.removals || this.#options.followsAccess);
  }

  get #policy() {
    return this.#options.gap ?? this.#options.from;
  }

  take(news: PatternNews, size: number): boolean {
    const { "@type": type, position } = news;
    const isOurs = type === "Subscribed" ? this.isAnswered(news.ref) : this.progress.isAccepted;
    if (!isOurs) return true;
    const gap = this.#findGap(news);
    if (gap) {
      this.meetGap(gap);
      return true;
    }
    this.progress = standAt(this.progress, position);
    if (type === "ReplicationFrame") this.handOut(toStreamEvent(news.event), position, size);
    else this.tellInTurn(position, () => this.#tell(news));
    if (this.progress.ref === undefined) return true; // It is full now, or closed.
    if (type === "Subscribed") this.move(admit(this.progress));
    if (type === "CaughtUp") this.move({ ...this.progress, state: "live" });
    return true;
  }

  protected bridge(signal: GapSignal): Progress {
    const gap = toGap(signal);
    reportGap(this.#options, gap);
    if (this.#policy === "stop") throw new GapError(gap);
    if (this.#policy !== "latest") return standAt(this.progress, 0);
    this.position = undefined;
    return { ...begin({ from: "latest" }), state: this.state };
  }

  /** The gap that ends the gateway's subscription, if the message is one or implies one. */
  #findGap(news: PatternNews): GapSignal | undefined {
    if (news["@type"] === "GapSignal")
      return this.#policy === "stop" || (this.#policy === "latest" && !news.deleted)
        ? news
        : undefined;
    if (news["@type"] !== "Subscribed") return undefined;
    const { access = "" } = news;
    const hasChanged = (this.access ?? access) !== access;
    this.access = access;
    // A table would keep rows that it may no longer read, and lack those that it now may.
    return hasChanged && this.followsAccess
      ? { "@type": "GapSignal", match: this.match, reason: "epoch" }
      : undefined;
  }

  #tell(news: PatternNews): void {
    if (news["@type"] === "GapSignal") reportGap(this.#options, toGap(news));
    if (news["@type"] === "StreamEnded") callOut(this.#options.onEnd, toEnd(news));
  }
}
