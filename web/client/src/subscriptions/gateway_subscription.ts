// One subscription at the gateway, and the readers that share it. It outlives the links of its connection, and ends with
// its last reader. Each request replaces the previous one, and starts at the cursor of the slowest reader.

import type { Token } from "../auth/credentials.js";
import { judgeFailure } from "../connection/failures.js";
import { isFromProxy } from "../protocol/http.js";
import type {
  ClientMessage,
  GapSignal,
  News,
  Refusal,
  ServerMessage,
  StreamEnded,
} from "../protocol/wire.js";
import { unionOf } from "../readers/local_filter.js";
import type { Reader, Upstream } from "../readers/reader.js";
import type { Channel } from "../transports/link.js";
import type { Ranges } from "../transports/ranges.js";
import { Backlog, suitsRange } from "./backlog.js";
import { areEqual } from "./placement.js";

/** If a backlog turns out to have this many events, readers that can skip it abandon it. This is the size of a poll. */
const skippableEventsMax = 1000;

export interface SubscriptionHost {
  /** The link has skipped an event, or has failed otherwise. */
  onFault(reason: string): void;
  /** A reader is at the head. `hasCaughtUp` is true if it has just arrived there. */
  onLive(reader: Reader, hasCaughtUp: boolean): void;
}

export interface SubscriptionChannel extends Channel {
  readonly host: SubscriptionHost;
  /** Defined if the link can load a backlog in bulk. */
  readonly ranges: Ranges | undefined;
  /** Resolves to true if a pattern has an event after this position, and to false if it has none or that is unknown. */
  hasBacklog(match: string, after: string): Promise<boolean>;
}

export class GatewaySubscription implements Upstream {
  /** A change replaces the array, so a loop over it can call the application. */
  readers: readonly Reader[] = [];
  /** True once the readers have had different views. They then filter locally. */
  isMerged = false;
  readonly #channel: SubscriptionChannel;
  readonly #onEnd: () => void;
  /** The token of the newest request. Undefined while a request is due. */
  #token: Token | undefined;
  #ref: number | undefined;
  /** The progress of the newest request. Undefined once it has caught up or failed. */
  #phase: "sent" | "accepted" | undefined;
  #backlog: Backlog | undefined;
  /** The stored events received since the subscription last caught up or skipped. */
  #backlogEvents = 0;

  constructor(reader: Reader, channel: SubscriptionChannel, onEnd: () => void) {
    this.#channel = channel;
    this.#onEnd = onEnd;
    this.#add(reader);
  }

  join(reader: Reader): void {
    reader.follow(this.readers[0] as Reader);
    this.#add(reader);
    // The pending request may have the previous user's token.
    if (this.#phase === "sent" && this.#token?.text !== this.#channel.token?.text) this.restart();
  }

  widen(reader: Reader): void {
    this.isMerged ||= this.readers.some((peer) => !areEqual(peer.view, reader.view));
    this.#add(reader);
    // The reader ignores the current request. A new one for each reader would restart before it delivers anything.
    reader.ask(this.#channel.nextRef());
    if (!this.#phase) this.restart();
  }

  remove(reader: Reader): void {
    reader.upstream = undefined;
    this.readers = this.readers.filter((one) => one !== reader);
    if (this.readers.length > 0) return;
    this.#channel.link?.send({ "@type": "Unsubscribe", ...reader.subject });
    this.#end();
  }

  /** Sends the request that is due, unless it has to wait for a link or a token. */
  start(): void {
    const [reader] = this.readers;
    if (reader && this.#channel.permits(reader.name)) {
      if (!this.#token) this.#resume(reader);
    } else if (this.#token) {
      // `authorize` was not asked for this name, and the gateway would silently omit the streams of a pattern.
      this.interrupt();
    }
  }

  restart(): void {
    const [reader] = this.readers;
    if (reader && this.#channel.permits(reader.name)) this.#request();
    else this.interrupt();
  }

  /** Abandons the newest request. The readers wait for the next one. */
  interrupt(): void {
    this.#token = this.#ref = this.#phase = undefined;
    this.#dropBacklog();
    for (const reader of this.readers) reader.interrupt();
  }

  take(message: ServerMessage, size: number): void {
    if (this.#backlog?.intercept(message)) return;
    switch (message["@type"]) {
      case "ReplicationFrame":
      case "Subscribed":
      case "Position":
      case "CaughtUp":
      case "Staleness":
        this.#deliver(message, size);
        break;
      case "GapSignal":
      case "StreamEnded":
        if (this.#isAnswer(message) && !this.#settle()) this.#endWith(message);
        else this.#deliver(message, 0);
        break;
      case "Error":
        if (this.#isAnswer(message) && !this.#settle()) this.#refuse(message);
        break;
      case "Interrupted":
        this.#stall();
        // The shared worker would resume from the cursor.
        if (this.#canSkip && !this.readers[0]?.subject.match) this.restart();
        break;
      case "PollDue":
        this.restart();
        break;
      case "Authenticated":
        if (this.#dependsOnToken) this.restart();
    }
  }

  /**
   * The response to a new request tells a table over a pattern whether the token may read other streams. A download
   * must not continue with the permissions of the old token.
   */
  get #dependsOnToken(): boolean {
    return (
      this.#backlog?.isDownloading ||
      this.readers.some((one) => one.followsAccess && one.isAccepted)
    );
  }

  get #canSkip(): boolean {
    return this.readers.every((reader) => reader.canSkip);
  }

  /**
   * The head of a stream shows whether its readers have skipped events. The position of a pattern also moves for other
   * streams, so the client has to ask first. Without a clear answer, the readers resume from their position.
   */
  #resume({ subject: { match }, progress: { start } }: Reader): void {
    if (!match || !start.after || !this.#canSkip) {
      this.#request();
      return;
    }
    const ref = this.#channel.nextRef();
    this.#ref = ref;
    this.#token = this.#channel.token;
    void this.#channel.hasBacklog(match, `${start.after}`).then((hasBacklog) => {
      if (ref !== this.#ref) return;
      if (hasBacklog) this.#skipBacklog();
      this.#request();
    });
  }

  #skipBacklog(): boolean {
    const canSkip = this.#canSkip;
    this.#backlogEvents = 0;
    if (canSkip) for (const reader of this.readers) reader.skipBacklog();
    return canSkip;
  }

  #limitBacklog(type: News["@type"]): void {
    if (type !== "ReplicationFrame" || this.#phase !== "accepted") return;
    if (++this.#backlogEvents >= skippableEventsMax && this.#skipBacklog()) this.#request();
  }

  #isAnswer({ ref }: { readonly ref?: number }): boolean {
    return ref !== undefined && ref === this.#ref;
  }

  #add(reader: Reader): void {
    reader.upstream?.remove(reader);
    reader.upstream = this;
    this.readers = [...this.readers, reader];
  }

  #end(): void {
    for (const reader of this.readers) reader.upstream = undefined;
    this.readers = [];
    this.interrupt();
    this.#onEnd();
  }

  #stall(): void {
    for (const reader of this.readers) reader.stall();
  }

  #dropBacklog(): void {
    this.#backlog?.cancel();
    this.#backlog = undefined;
  }

  #request(mayLoadInBulk = true): void {
    const { readers } = this;
    const { ranges, token } = this.#channel;
    if (readers.length === 0) return;
    if (!readers[0]?.subject.match) this.#skipBacklog();
    const ref = this.#channel.nextRef();
    for (const reader of readers) reader.ask(ref);
    this.#token = token;
    this.#ref = ref;
    this.#phase = "sent";
    this.#dropBacklog();
    const slowest = readers.reduce((one, other) => (other.isBehind(one) ? other : one));
    const request = {
      "@type": "SubscriptionRequest",
      ...slowest.subject,
      ...slowest.nextStart,
      ...(this.isMerged ? unionOf(readers.map(({ view }) => view)) : slowest.view),
      ref,
    } as const;
    const send = (message: ClientMessage) => this.#channel.link?.send(message);
    const loadsInBulk = mayLoadInBulk && readers.every((reader) => reader.mayLoadInBulk);
    if (!loadsInBulk || !ranges?.isAvailable || !suitsRange(request)) {
      send(request);
      return;
    }
    this.#backlog = new Backlog(request, ranges, {
      send,
      deliver: (news, size) => this.#deliver(news, size),
      resume: () => this.#request(false),
    });
    this.#backlog.start();
  }

  /**
   * The newest request has caught up or failed. Returns true if readers have waited for the next one, which is then
   * sent. The gateway repeats a failure for it.
   */
  #settle(): boolean {
    const isAwaited = this.readers.some((reader) => !reader.isAnswered(this.#ref));
    this.#phase = undefined;
    this.#backlogEvents = 0;
    this.#dropBacklog();
    if (isAwaited) this.#request();
    return isAwaited;
  }

  #deliver(news: News, size: number): void {
    const type = news["@type"];
    if (type === "Subscribed" && this.#isAnswer(news)) this.#phase = "accepted";
    if (!this.#passOn(news, size)) return;
    const hasCaughtUp = type === "CaughtUp" && this.#phase === "accepted";
    if (hasCaughtUp) this.#settle();
    this.#limitBacklog(type);
    // If the stream was created after the subscription began, only a new request returns its epoch.
    if (this.readers.some((reader) => reader.lacksEpoch)) this.#request();
    if (this.#phase || (this.isMerged && !hasCaughtUp)) return;
    for (const reader of this.readers)
      if (reader.state === "live") this.#channel.host.onLive(reader, hasCaughtUp);
  }

  /** Returns false if the link has skipped an event. */
  #passOn(news: News, size: number): boolean {
    const mustFilter = news["@type"] === "ReplicationFrame" && this.isMerged;
    for (const reader of this.readers) {
      reader.trackCompleteness(news);
      const filtered = (mustFilter && reader.filter?.apply(news, reader.view)) || news;
      if (!reader.take(filtered, size) && "cursor" in news) {
        this.#channel.host.onFault(
          `an event before ${news.cursor} is missing from "${reader.topic}"`,
        );
        return false;
      }
    }
    return true;
  }

  /** Each reader ends or recovers separately. */
  #endWith(signal: GapSignal | StreamEnded): void {
    const { readers } = this;
    this.#end();
    for (const reader of readers) {
      if (signal["@type"] === "StreamEnded") reader.end(signal.reason);
      // The gap applies to the slowest reader's cursor, so a reader that is ahead subscribes again.
      else if (readers.some((other) => other.isBehind(reader))) reader.enterAgain();
      else reader.meetGap(signal);
    }
  }

  #refuse(refusal: Refusal): void {
    const { type, ref } = refusal;
    const { readers } = this;
    const [reader] = readers;
    const sentWith = this.#token;
    if (!reader || !sentWith) return;
    const isFinal = judgeFailure(type, { hasReachedGateway: true }) === "fail";
    if (isFinal && this.isMerged && /^(invalid|http)-/.test(type)) {
      // The gateway can reject one key of the list, and a proxy can reject a long URL.
      for (const reader of readers) {
        reader.filter = undefined;
        this.remove(reader);
        reader.enterAgain();
      }
      return;
    }
    // Readers that join the refused request meanwhile need a new one, whatever becomes of the others.
    const repeat = () => ref === this.#ref && this.restart();
    if (isFromProxy(refusal)) this.#stall();
    this.#channel.recover(refusal, {
      name: reader.name,
      isSubscription: true,
      wasAccepted: readers.some((reader) => reader.wasAccepted),
      sentWith,
      tokenCalls: Math.max(...readers.map((reader) => reader.tokenCalls)),
      failures: Math.min(...readers.map((reader) => reader.refuse())),
      repeat,
      fail: (error) => {
        for (const reader of this.readers)
          if (readers.includes(reader) && reader.isAnswered(ref)) reader.fail(error);
        repeat();
      },
    });
  }
}
