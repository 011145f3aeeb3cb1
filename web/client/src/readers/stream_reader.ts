import { GapError } from "../errors.js";
import { isSparse } from "../protocol/view.js";
import {
  type Frame,
  type GapSignal,
  type StreamNews,
  type Subscribed,
  toGap,
  toStreamEvent,
} from "../protocol/wire.js";
import { callOut } from "../scheduling/callout.js";
import type { SubscribeOptions, Subscription } from "../types.js";
import type { Deliveries, Delivery } from "./deliveries.js";
import { LocalFilter } from "./local_filter.js";
import { type Carrier, Reader } from "./reader.js";
import {
  accept,
  advance,
  begin,
  catchUp,
  firstPart,
  goOn,
  judge,
  type Progress,
} from "./subscription_state.js";

export interface StreamReaderOptions extends SubscribeOptions {
  /** For charts, which also set `after` and `epoch`. See `ReaderFacts`. */
  readonly sharesEagerly?: boolean;
}

/** A subscription to one stream. It checks each number, so that no event is missed or comes twice. */
export class StreamReader extends Reader<number> implements Subscription {
  readonly stream: string;
  readonly #options: SubscribeOptions;
  readonly #deliveries: Deliveries | undefined;
  #delivery: Delivery | undefined;
  /** The stream came into being under the subscription. Until its epoch is known, nobody else can tell us that it is gone. */
  #isUnsure = false;

  constructor(stream: string, options: StreamReaderOptions, carrier: Carrier) {
    super({ stream }, begin(options), options, carrier);
    this.stream = stream;
    this.#options = options;
    this.position = options.after;
    this.#deliveries = carrier.deliveries;
    const finish = () => this.#deliveries?.finish(this.#delivery);
    this.over.then(finish, finish);
    if (options.sharesEagerly) {
      this.sharesEagerly = true;
      // The shared request can start before this reader's cursor.
      this.progress = { ...this.progress, cursor: options.after };
    }
    if ((isSparse(this.view) || this.sharesEagerly) && !this.view.conflate) {
      const filter = new LocalFilter(this.view, options.from === "latest");
      if (filter.isExact) this.filter = filter;
    }
  }

  get epoch(): string | undefined {
    return this.progress.epoch;
  }

  /** Unlike `position`, this includes the events that a filter has skipped. */
  get cursor(): number | undefined {
    return this.progress.cursor;
  }

  get latestThrough(): number | undefined {
    return firstPart(this.position ?? 0, this.progress.latestThrough)?.latestThrough;
  }

  get snapshotTrimmed(): boolean {
    return this.incomplete?.includes("snapshot-trimmed") === true;
  }

  get lacksEpoch(): boolean {
    return this.progress.isAccepted && this.#isUnsure;
  }

  take(news: StreamNews, size: number): boolean {
    switch (news["@type"]) {
      case "ReplicationFrame":
        return this.#takeEvent(news, size);
      case "Subscribed":
        if (this.isAnswered(news.ref)) this.#accept(news);
        break;
      case "Position":
        this.move(advance(this.progress, news.cursor));
        break;
      case "CaughtUp":
        this.move(catchUp(this.progress, news.cursor));
        break;
      case "GapSignal":
        // It ends the request before the one that asks for the epoch.
        if (this.#isUnsure && news.reason === "epoch") this.meetGap(news);
    }
    return true;
  }

  protected async bridge(signal: GapSignal): Promise<Progress> {
    const { from, latestThrough, onGap } = this.#options;
    const resumption = from === "latest" || latestThrough ? "latest" : "oldest";
    const policy = this.#options.gap ?? (onGap ? resumption : "stop");
    const gap = toGap(signal, this.progress.cursor ?? Number(this.progress.start.after ?? 0));
    this.#isUnsure = false;
    callOut(onGap, gap);
    const decision = typeof policy === "function" ? await policy(gap) : policy;
    if (decision === "stop") throw new GapError(gap);
    if (decision === "latest") this.position = undefined; // With the next `latestThrough` it would skip keys.
    return goOn(this.progress, decision, signal);
  }

  #accept(answer: Subscribed): void {
    const { stream, after, epoch, head = after } = answer;
    if (this.#isUnsure && epoch === undefined) {
      this.meetGap({ "@type": "GapSignal", stream, reason: "epoch", head: after, deleted: true });
      return;
    }
    if (this.snapshotTrimmed && !this.handlesGaps) {
      const oldest = after < head && { oldestAvailable: after + 1 };
      this.meetGap({
        "@type": "GapSignal",
        stream,
        reason: "trimmed",
        head,
        ...oldest,
        ...(epoch && { epoch }),
      });
      return;
    }
    if (this.#delivery && this.#isUnsure) this.#delivery.epoch = epoch;
    this.#isUnsure = false;
    this.position ??= after;
    this.move(accept(this.progress, answer));
  }

  #takeEvent({ event }: Frame, size: number): boolean {
    const verdict = judge(this.progress, event.sequence, isSparse(this.view));
    if (verdict === "next") {
      this.#isUnsure = this.epoch === undefined;
      this.progress = advance(this.progress, event.sequence);
      this.filter?.track(event);
      this.handOut(toStreamEvent(event), event.sequence, size, this.#deliveryOf(event.sequence));
    }
    return verdict !== "missing";
  }

  #deliveryOf(first: number): Delivery {
    const { stream, epoch } = this;
    if (!this.#delivery || this.#delivery.epoch !== epoch) {
      this.#deliveries?.finish(this.#delivery);
      this.#delivery = { stream, consumer: this.#options.consumer, epoch, first, last: 0 };
      this.#deliveries?.add(this.#delivery);
    }
    return this.#delivery;
  }
}
