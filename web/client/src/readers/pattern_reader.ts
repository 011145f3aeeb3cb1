import { GapError } from "../errors.js";
import { type GapSignal, type PatternNews, toEnd, toGap, toStreamEvent } from "../protocol/wire.js";
import { callOut } from "../scheduling/callout.js";
import type { PatternOptions, PatternSubscription } from "../types.js";
import { type Carrier, Reader } from "./reader.js";
import { admit, begin, type Progress, standAt } from "./subscription_state.js";

export interface PatternReaderOptions extends PatternOptions {
  /** For charts: a change of the permissions causes a gap, as it does with `removals`. */
  readonly followsAccess?: boolean;
  /** The permissions with which the events up to `after` were read, if they are known. */
  readonly access?: string | undefined;
}

/**
 * A position is `<epoch>-<entry>[.<sequence>][~<began>]`. `entry` counts the commits of the store, and `began` is the
 * entry that was the newest when the reader started. It is omitted once the reader has reached it.
 */
function entriesOf(position: string): [entry: number, began: number] {
  const [, entry, began = entry] = /-(\d+)[.\d]*(?:~(\d+))?/.exec(position) ?? [];
  return [Number(entry), Number(began)];
}

/**
 * A subscription to all streams that a pattern matches. It resumes from the position of the last message, and keeps no
 * cursor for each stream.
 */
export class PatternReader extends Reader<string> implements PatternSubscription {
  readonly match: string;
  readonly lacksEpoch = false;
  /** The gateway's fingerprint of the permissions with which the rows so far were read. */
  access: string | undefined;
  readonly #options: PatternReaderOptions;
  /**
   * Defined while a new reader that does not handle gaps reads the events that were stored before it began. `end` is the
   * last entry of those, and `streams` are the streams of which it has received an event.
   */
  #history: { readonly end: number; readonly streams: Set<string> } | undefined;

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
    return this.handlesGaps ? (this.#options.gap ?? this.#options.from) : "stop";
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
    if (!this.handlesGaps) this.#trackHistory(news);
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
    callOut(this.#options.onGap, gap);
    if (this.#policy === "stop") throw new GapError(gap);
    if (this.#policy !== "latest") return standAt(this.progress, 0);
    this.position = undefined;
    return { ...begin({ from: "latest" }), state: this.state };
  }

  /** The gap that ends the gateway's subscription, if the message is one or implies one. */
  #findGap(news: PatternNews): GapSignal | undefined {
    if (news["@type"] === "GapSignal") return this.#canPass(news, news.position) ? undefined : news;
    if (news["@type"] !== "Subscribed") return undefined;
    const { access = "" } = news;
    const hasChanged = (this.access ?? access) !== access;
    this.access = access;
    // A table would keep rows that it may no longer read, and lack those that it now may.
    return hasChanged && this.followsAccess
      ? { "@type": "GapSignal", match: this.match, reason: "epoch" }
      : undefined;
  }

  #canPass({ stream = "", deleted }: GapSignal, position: string): boolean {
    if (this.handlesGaps)
      return this.#policy !== "stop" && (this.#policy !== "latest" || !!deleted);
    // A new reader asks for the events that are available, so it loses nothing if a stream's history starts late.
    const history = this.#history;
    return (
      !!deleted ||
      (!!history && entriesOf(position)[0] <= history.end && !history.streams.has(stream))
    );
  }

  #trackHistory(news: PatternNews): void {
    const type = news["@type"];
    if (type === "ReplicationFrame") this.#history?.streams.add(news.event.streamId);
    if (type === "GapSignal" && !news.deleted) this.addNotice({ incomplete: ["trimmed"] });
    if (type === "CaughtUp") this.#history = undefined;
    if (type !== "Subscribed" || this.wasAccepted) return;
    const { after, consumer, from } = this.#options;
    const [entry, end] = entriesOf(news.position);
    // An earlier run of the program may have received events of any stream.
    const isResumed = (after || consumer) && entry > 0;
    if (!from && !isResumed) this.#history = { end, streams: new Set() };
  }

  #tell(news: PatternNews): void {
    if (news["@type"] === "GapSignal") callOut(this.#options.onGap, toGap(news));
    if (news["@type"] === "StreamEnded") callOut(this.#options.onEnd, toEnd(news));
  }
}
