import type { Credentials } from "../auth/credentials.js";
import { handedOver, StreamldError } from "../errors.js";
import { addLosses, hasLostRows, withStale } from "../protocol/incomplete.js";
import { viewOf } from "../protocol/view.js";
import {
  type GapSignal,
  type News,
  type Start,
  type Subject,
  topicOf,
  type View,
} from "../protocol/wire.js";
import { callOut, type Deferred, deferred, report } from "../scheduling/callout.js";
import { withTimeout } from "../scheduling/timers.js";
import type {
  EndReason,
  Incomplete,
  StreamEvent,
  SubscribeOptions,
  SubscriptionState,
  ViewOptions,
} from "../types.js";
import type { Deliveries, Delivery } from "./deliveries.js";
import type { LocalFilter } from "./local_filter.js";
import {
  ask,
  askAlong,
  begin,
  firstPart,
  isFromNow,
  join,
  nextStart,
  type Progress,
  refuse,
  stall,
  stop,
} from "./subscription_state.js";

/**
 * What waits to be iterated, at most: then the subscription is given up until three quarters of it are read. The log keeps
 * the rest. A WebSocket cannot be told to wait, so each time some frames arrive in vain.
 */
const eventsMax = 10_000;
const sizeMax = 4 * 1024 * 1024;

/** A publish waits at most this long for a subscription to start. That is enough to fall back to polling. */
const startTimeoutMs = 20_000;
/**
 * The start of a subscription for new events, counted from that timeout. It lies between the call to subscribe and the
 * publish, with margins for a slow request and for the clock of the database.
 */
const lateStart = { since: "-15s" };

/** Who connects subscriptions. */
export interface Carrier {
  /** Undefined in the shared worker, because each tab keeps its own. */
  readonly deliveries?: Deliveries;
  /** Undefined in the shared worker, which is never in the back/forward cache. */
  readonly credentials?: Pick<Credentials, "restore" | "handovers">;
  /** Subscribes from `nextStart` on. */
  enter(reader: Reader): void;
  leave(reader: Reader): void;
}

/** The subscription at the gateway that serves a reader. */
export interface Upstream {
  /** Sends a new request from the readers' cursors. */
  restart(): void;
  remove(reader: Reader): void;
}

/** For watches. The subscription may then skip stored events whenever it resumes, and calls `onSkip` if it has. */
interface SkipOptions {
  readonly onSkip?: () => void;
}

type Options = ViewOptions &
  SkipOptions &
  Pick<
    SubscribeOptions,
    "signal" | "onEvent" | "onGap" | "onState" | "onStale" | "onIncomplete"
  > & { readonly gap?: unknown };

/** An event, or what is to be told between two events. */
type Entry<Position> = { readonly position: Position; readonly size: number } & (
  | { readonly event: StreamEvent; readonly delivery: Delivery | undefined }
  | { readonly tell: () => void }
);

/** One subscription, to a stream or to a pattern: takes what a connection receives for it, and hands it out. */
export abstract class Reader<Position = unknown> {
  readonly subject: Subject;
  readonly topic: string;
  /** The name of the stream, or the pattern. */
  readonly name: string;
  /** The number of calls of the token function that had started when the subscription began. */
  tokenCalls = 0;
  wasAccepted = false;
  position: Position | undefined;
  hasEnded = false;
  stale = false;
  incomplete: Incomplete;
  endReason: EndReason | undefined;
  view: View;
  /**
   * False once the reader has been live, so that a mass reconnect causes no HTTP requests. Also false once its queue
   * has been full, because it would abandon one download after another.
   */
  mayLoadInBulk = true;
  /** Set if the reader's filters can also be applied in the client. */
  filter: LocalFilter | undefined;
  sharesEagerly = false;
  upstream: Upstream | undefined;
  progress: Progress;
  /** False if the application has neither `gap` nor `onGap`, so that only an error can tell it of a gap. */
  protected readonly handlesGaps: boolean;
  readonly #options: Options;
  readonly #carrier: Carrier;
  readonly #over = deferred<void>();
  readonly #started = deferred<void>();
  #hold: Promise<void> | undefined;
  #caughtUp: Deferred<void> | undefined;
  #begunAt = Date.now();
  #gap: GapSignal | undefined;
  /** Where the reader stood before `skipBacklog`, until the gateway has accepted the new start. */
  #skippedFrom: Progress | undefined;
  #losses: Incomplete;
  #queue: Entry<Position>[] = [];
  #queueSize = 0;
  /** The client's `handovers` when the oldest queued entry arrived. */
  #queuedAt: number | undefined;
  #isFull = false;
  /** The value that `stale` will have after the queued events. */
  #endsStale = false;
  /** The last signal for the current request. The gateway sends none if the stream is not stale. */
  #signaledStale = false;
  #isIterated = false;
  #wasClosedByCaller = false;
  /** The delivery of the event that the loop has received last. */
  #lent: Partial<Delivery> = {};
  /** Somebody has `closed`, and so hears of an error. */
  #isWatched = false;
  #sleepers: (() => void)[] = [];
  readonly #abort = () => this.close();

  constructor(subject: Subject, progress: Progress, options: Options, carrier: Carrier) {
    this.subject = subject;
    this.topic = topicOf(subject);
    this.name = subject.match ?? this.topic;
    this.progress = progress;
    this.#options = options;
    this.handlesGaps = !!(options.gap || options.onGap);
    this.view = viewOf(options);
    this.#keepRemovals();
    this.#carrier = carrier;
    this.#over.promise.catch((error) => {
      // An unhandled rejection would end programs in Node that lived with the silence.
      if (options.onEvent && !this.#isIterated && !this.#isWatched) report(this.name, error);
    });
    options.signal?.addEventListener("abort", this.#abort);
  }

  /** Keeps Vue from wrapping the object in a proxy, as for the client. */
  get [Symbol.toStringTag](): string {
    return "Subscription";
  }

  get state(): SubscriptionState {
    return this.progress.state;
  }

  get isAccepted(): boolean {
    return this.progress.isAccepted;
  }

  /** As `closed`, for those who do not care for errors. */
  get over(): Promise<void> {
    return this.#over.promise;
  }

  get closed(): Promise<void> {
    this.#isWatched = true;
    return this.over;
  }

  /** True if the subscription's start depends on when the gateway accepts it. A pattern is compared only by its prefix. */
  couldMiss(streams: readonly string[]): boolean {
    return (
      !this.wasAccepted &&
      this.progress.start.after === undefined &&
      streams.some((one) =>
        this.subject.match ? one.startsWith(this.name.replace(/\*.*/, "")) : one === this.name,
      )
    );
  }

  /** Resolves when the subscription is accepted or closed, or after a timeout that the first call starts. */
  waitForStart(): Promise<void> {
    this.#hold ??= withTimeout(
      startTimeoutMs,
      () => this.#started.promise,
      () => this.#fixStart(),
    );
    return this.#hold;
  }

  /** The publishes no longer wait, so the start must not depend on when the gateway accepts the subscription. */
  #fixStart(): void {
    if (this.wasAccepted || this.state !== "connecting" || !isFromNow(this.progress.start)) return;
    this.#carrier.leave(this);
    this.progress = begin(lateStart);
    this.#begunAt = Date.now();
    this.#carrier.enter(this);
  }

  /**
   * Resolves when a request that the gateway accepts after this call has caught up, or when the subscription has ended.
   * The gateway has then checked the current token, and delivered everything that was stored before.
   */
  async catchUp(): Promise<void> {
    if (this.isAccepted && this.state !== "live") await this.#nextCatchUp();
    if (this.state === "live") this.upstream?.restart();
    await this.#nextCatchUp();
  }

  /** True if the reader gets a gap when a new token changes which streams of its pattern it may read. */
  get followsAccess(): boolean {
    return false;
  }

  get canSkip(): boolean {
    return !!this.#options.onSkip && this.wasAccepted;
  }

  /** Makes the next request start at the head. For a pattern, the caller must know that this skips events. */
  skipBacklog(): void {
    this.#skippedFrom ??= this.progress;
    this.progress = { ...this.progress, start: {}, cursor: undefined, epoch: undefined };
  }

  get nextStart(): Start {
    const start = nextStart(this.progress, Date.now() - this.#begunAt);
    const isLoading = firstPart(this.progress.cursor ?? 0, start.latestThrough);
    return isLoading && hasLostRows(this) ? { ...start, allowLostRows: true } : start;
  }

  close(): void {
    if (this.#queue.length > 0) this.hasEnded = false; // Who leaves before the last event has not seen the end.
    this.#queue = [];
    this.#wasClosedByCaller = true;
    this.#finish();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<StreamEvent, void, undefined> {
    this.#isIterated = true;
    try {
      for (;;) {
        const next = this.#dequeue();
        if (next) {
          this.position = next.position;
          this.#makeRoom(next.size);
          if ("event" in next) yield this.#lend(next.event, next.delivery);
          else next.tell();
          this.#lent.isInLoop = false;
        } else if (this.state === "closed" && this.#queue.length === 0) {
          return await this.#endLoop();
        } else {
          await this.#sleep();
        }
      }
    } finally {
      this.#lent.isInLoop = false;
      this.close();
    }
  }

  // ---- what the connection tells

  /** It has events, and does not know which log they are of. */
  abstract readonly lacksEpoch: boolean;

  /** False: an event before this one did not come. */
  abstract take(news: News, size: number): boolean;

  /** Must precede `take`, so that `incomplete` and `stale` are correct when the subscription becomes live. */
  trackCompleteness(news: News): void {
    const type = news["@type"];
    if (type === "Subscribed") this.#signaledStale = false;
    if (type === "Subscribed" && this.isAnswered(news.ref)) this.addNotice(news);
    if (!this.isAccepted) return;
    if (type === "Staleness") this.#signaledStale = news.stale;
    else if (type === "CaughtUp") this.#endCatchUp();
    else return;
    if (this.#endsStale === this.#signaledStale) return;
    this.#endsStale = this.#signaledStale;
    const tell = () => {
      if (this.stale === this.#endsStale) return;
      this.stale = this.#endsStale;
      this.#updateIncomplete(this.#losses);
      callOut(this.#options.onStale, this.stale);
    };
    const last = this.#queue.at(-1);
    if (last && !this.#endsStale) this.tellInTurn(last.position, tell);
    else tell();
  }

  protected addNotice(notice: Parameters<typeof addLosses>[1]): void {
    this.#updateIncomplete(addLosses(this.#losses, notice));
  }

  ask(ref: number): void {
    this.move(ask(this.progress, ref));
  }

  isAnswered(ref: number | undefined): boolean {
    return ref !== undefined && ref === this.progress.ref;
  }

  /** How often it was refused before. */
  refuse(): number {
    const { refusals } = this.progress;
    this.progress = refuse(this.progress);
    return refusals;
  }

  isBehind(other: Reader): boolean {
    return (this.progress.cursor ?? 0) < (other.progress.cursor ?? 0);
  }

  /** Shares the request of `peer`, whether or not the gateway has accepted it. */
  follow(peer: Reader): void {
    this.progress = (peer.isAccepted ? join : askAlong)(this.progress, peer.progress);
  }

  get staleness(): string {
    return `${this.#endsStale} ${this.#signaledStale}`;
  }

  enterAgain(): void {
    this.interrupt();
    this.#carrier.enter(this);
  }

  stall(): void {
    this.move(stall(this.progress));
  }

  interrupt(): void {
    this.move(stop(this.progress, "connecting"));
  }

  /** What was received before the gap is handed out first. */
  meetGap(signal: GapSignal): void {
    this.#gap = signal;
    this.#carrier.leave(this);
    this.move(stop(this.progress, "recovering"));
    if (this.#queue.length === 0) void this.#settleGap(signal);
  }

  /** The stream is over. What was received is handed out all the same. */
  end(reason: EndReason | undefined): void {
    this.endReason = reason;
    this.hasEnded = true;
    this.#finish();
  }

  fail(error: unknown): void {
    this.#finish(error);
  }

  // ---- inside

  /** Tells the program of a gap, and says where to go on. What it throws ends the subscription. */
  protected abstract bridge(signal: GapSignal): Progress | Promise<Progress>;

  protected handOut(
    event: StreamEvent,
    position: Position,
    size: number,
    delivery?: Delivery,
  ): void {
    const { onEvent } = this.#options;
    if (onEvent) {
      this.position = position;
      if (delivery) delivery.last = event.sequence;
      callOut(onEvent, event);
      if (!this.#isIterated) return;
    }
    this.#enqueue({ event, position, size, delivery });
  }

  /** When the events before it are handed out. */
  protected tellInTurn(position: Position, tell: () => void): void {
    if (this.#queue.length > 0) this.#enqueue({ tell, position, size: 0 });
    else {
      this.position = position;
      tell();
    }
  }

  protected move(progress: Progress): void {
    const before = this.state;
    if (before === "closed") return;
    this.progress = progress;
    this.wasAccepted ||= progress.isAccepted;
    if (this.wasAccepted || progress.state === "closed") this.#started.resolve();
    if (progress.state === "live") this.mayLoadInBulk = false;
    if (progress.isAccepted && this.#skippedFrom) {
      const { cursor, epoch = progress.epoch } = this.#skippedFrom;
      this.#skippedFrom = undefined;
      if (this.subject.match || cursor !== progress.cursor || epoch !== progress.epoch)
        this.#options.onSkip?.();
    }
    if (progress.state !== before) callOut(this.#options.onState, progress.state);
  }

  /** After a restore from the back/forward cache, the queue waits until the client has checked its user. */
  #dequeue(): Entry<Position> | undefined {
    const { restore, handovers } = this.#carrier.credentials ?? {};
    if (this.#queue.length > 0 && handovers !== this.#queuedAt) throw handedOver();
    return restore ? undefined : this.#queue.shift();
  }

  #sleep(): Promise<void> {
    // Asleep first: the gap may end the subscription at once.
    const sleep = new Promise<void>((wake) => this.#sleepers.push(wake));
    if (this.#queue.length > 0)
      void this.#carrier.credentials?.restore?.checked.promise.then(() => this.#wake());
    else if (this.#gap) void this.#settleGap(this.#gap);
    return sleep;
  }

  #lend(event: StreamEvent, delivery: Partial<Delivery> = {}): StreamEvent {
    this.#lent = delivery;
    delivery.last = event.sequence;
    delivery.isInLoop = true;
    return event;
  }

  #endLoop(): Promise<void> {
    if (this.endReason === "abandoned" && !this.#wasClosedByCaller)
      throw new StreamldError("abandoned", `"${this.name}" was abandoned`);
    return this.closed;
  }

  #nextCatchUp(): Promise<void> | undefined {
    if (this.state !== "closed") this.#caughtUp ??= deferred();
    return this.#caughtUp?.promise;
  }

  #endCatchUp(): void {
    this.#caughtUp?.resolve();
    this.#caughtUp = undefined;
  }

  #updateIncomplete(losses: Incomplete): void {
    this.#losses = losses;
    const incomplete = withStale(losses, this.stale);
    if (incomplete?.join() === this.incomplete?.join()) return;
    this.incomplete = incomplete;
    callOut(this.#options.onIncomplete, incomplete);
  }

  /** `from: "latest"` implies removals, but a request that resumes the table has to ask for them. */
  #keepRemovals(): void {
    if (this.progress.latestThrough !== undefined && (this.view.where || this.subject.match))
      this.view = { ...this.view, removals: true };
  }

  #enqueue(entry: Entry<Position>): void {
    if (this.#queue.length === 0) this.#queuedAt = this.#carrier.credentials?.handovers;
    this.#queue.push(entry);
    this.#queueSize += entry.size;
    this.#wake();
    if (this.#queue.length < eventsMax && this.#queueSize < sizeMax) return;
    this.#isFull = true;
    this.mayLoadInBulk = false;
    this.#carrier.leave(this);
    this.move(stop(this.progress, "catching-up"));
  }

  #makeRoom(size: number): void {
    this.#queueSize -= size;
    if (!this.#isFull || this.#queue.length > eventsMax / 4 || this.#queueSize > sizeMax / 4)
      return;
    this.#isFull = false;
    this.#carrier.enter(this);
  }

  async #settleGap(signal: GapSignal): Promise<void> {
    this.#gap = undefined;
    try {
      this.move(await this.bridge(signal));
      if (this.state !== "closed") this.#updateIncomplete(undefined);
      this.#keepRemovals();
      if (this.state !== "closed") this.#carrier.enter(this);
    } catch (error) {
      this.#finish(error);
    }
  }

  #finish(error?: unknown): void {
    if (this.state === "closed") return;
    this.#options.signal?.removeEventListener("abort", this.#abort);
    this.#carrier.leave(this);
    this.move(stop(this.progress, "closed"));
    if (error === undefined) this.#over.resolve();
    else this.#over.reject(error);
    this.#endCatchUp();
    this.#wake();
  }

  #wake(): void {
    const sleepers = this.#sleepers;
    this.#sleepers = [];
    for (const wake of sleepers) wake();
  }
}
