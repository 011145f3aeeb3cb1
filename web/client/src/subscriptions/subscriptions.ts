// The subscriptions of one connection. Readers of the same stream or pattern share one subscription at the gateway.

import type { Token } from "../credentials.js";
import type { StreamldError } from "../errors.js";
import { judgeFailure } from "../failures.js";
import { isFromProxy } from "../http.js";
import type { Channel } from "../link.js";
import { unionOf } from "../local_filter.js";
import type { Ranges } from "../ranges.js";
import type { Reader } from "../reader.js";
import type { SubscriptionState } from "../types.js";
import {
  type GapSignal,
  type News,
  type Refusal,
  type ServerMessage,
  type Start,
  type StreamEnded,
  type Subject,
  topicOf,
} from "../wire.js";
import { Backlog, suitsRange } from "./backlog.js";

export interface SubscriptionsHost {
  /** The link has skipped an event. */
  onFault(reason: string): void;
  /** A subscription is at the head. `hasCaughtUp` is true if it has just arrived there. */
  onLive(reader: Reader, hasCaughtUp: boolean): void;
}

/** The gateway's limit for the subscriptions of one connection. */
const streamsMax = 1000;

export class Subscriptions {
  ranges: Ranges | undefined;
  readonly #channel: Channel;
  readonly #host: SubscriptionsHost;
  /** The readers of each topic. */
  readonly #groups = new Map<string, Set<Reader>>();
  /** The groups whose readers have different views, and filter locally. */
  readonly #merged = new WeakSet<ReadonlySet<Reader>>();
  /** The topics whose widened subscription is catching up. True if further readers wait for the next request. */
  readonly #widening = new Map<string, boolean>();
  readonly #backlogs = new Map<string, Backlog>();
  /** The token of each group's newest request. A group is absent until it has subscribed on the current link. */
  #tokens = new WeakMap<ReadonlySet<Reader>, Token | undefined>();

  constructor(channel: Channel, host: SubscriptionsHost) {
    this.#channel = channel;
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  areAll(state: SubscriptionState): boolean {
    return this.#readers().every((reader) => reader.state === state);
  }

  get anySubject(): Subject | undefined {
    return this.#readers()[0]?.subject;
  }

  has(topic: string): boolean {
    return this.#groups.has(topic);
  }

  isMerged(topic: string): boolean {
    const group = this.#groups.get(topic);
    return group !== undefined && this.#merged.has(group);
  }

  /** True if a reader of the topic is catching up, and may leave this connection afterwards. */
  isLoading(topic: string): boolean {
    const [reader] = this.#groups.get(topic) ?? [];
    return reader?.canMerge === true && reader.state !== "live";
  }

  hasRoomFor(topic: string): boolean {
    return !this.#groups.has(topic) && this.#groups.size < streamsMax;
  }

  /** Adds a reader to a pending request with the same start and view. Returns false if there is none. */
  include(reader: Reader): boolean {
    const group = this.#groups.get(reader.topic);
    const [peer] = group ?? [];
    if (!peer || !reader.askAlong(peer)) return false;
    group?.add(reader);
    return true;
  }

  attach(reader: Reader): void {
    if (this.#channel.ended) {
      reader.fail(this.#channel.ended);
      return;
    }
    const group = new Set([reader]);
    this.#groups.set(reader.topic, group);
    this.#start(group);
    this.#channel.onLoad();
  }

  /** Adds a reader to a subscription with the same view. Returns false if there is none, or if it would miss events. */
  adopt(reader: Reader): boolean {
    const group = this.#groups.get(reader.topic);
    const [peer] = group ?? [];
    if (!peer || peer === reader || this.isMerged(reader.topic) || !reader.join(peer)) return false;
    group?.add(reader);
    return true;
  }

  /** Adds a live reader with another view, and widens the subscription. Returns false if that is not possible. */
  merge(reader: Reader): boolean {
    const group = this.#groups.get(reader.topic);
    const peers = this.#group(reader.topic);
    if (!group || !peers.every((peer) => reader.canMergeWith(peer))) return false;
    if (!unionOf([...peers, reader].map(({ view }) => view))) return false;
    this.#merged.add(group.add(reader));
    // A request for each reader would restart the subscription before it delivers anything.
    const mustWait = this.#widening.has(reader.topic);
    this.#widening.set(reader.topic, mustWait);
    if (mustWait) reader.ask(this.#channel.nextRef());
    else this.#subscribe(group);
    return true;
  }

  /** Sends the next request once the previous one has caught up or ended. The gateway then repeats that outcome. */
  #continueWidening(message: ServerMessage): void {
    const type = message["@type"];
    if (!["CaughtUp", "GapSignal", "StreamEnded", "Error"].includes(type)) return;
    for (const [topic, isAwaited] of this.#widening) {
      if (type !== "Error" && topic !== topicOf(message as Subject)) continue;
      const group = this.#groups.get(topic);
      if (group && isAwaited) {
        this.#widening.set(topic, false);
        this.#subscribe(group);
      } else {
        this.#widening.delete(topic);
      }
    }
  }

  detach(reader: Reader): void {
    const { topic, subject } = reader;
    const group = this.#groups.get(topic);
    if (!group?.delete(reader) || group.size > 0) return;
    this.#groups.delete(topic);
    this.#widening.delete(topic);
    this.#dropBacklog(topic);
    this.#channel.link?.send({ "@type": "Unsubscribe", ...subject });
    this.#channel.onLoad();
  }

  resume(): void {
    for (const group of this.#groups.values()) this.#start(group);
  }

  #start(group: ReadonlySet<Reader>): void {
    const [reader] = group;
    if (reader && !this.#tokens.has(group) && this.#channel.permits(reader.name))
      this.#subscribe(group);
  }

  interrupt(): void {
    this.#tokens = new WeakMap();
    this.#widening.clear();
    for (const topic of this.#backlogs.keys()) this.#dropBacklog(topic);
    for (const reader of this.#readers()) reader.interrupt();
  }

  end(error: StreamldError | undefined): void {
    for (const reader of this.#readers()) {
      if (error) reader.fail(error);
      else reader.close();
    }
  }

  take(message: ServerMessage, size: number): void {
    const isFrame = message["@type"] === "ReplicationFrame" && !("match" in message);
    const topic = isFrame ? message.event.streamId : topicOf(message as Subject);
    if (this.#isIntercepted(topic, message)) return;
    this.#continueWidening(message);
    switch (message["@type"]) {
      case "ReplicationFrame":
        this.#hand(topic, message, size);
        break;
      case "Subscribed":
      case "Position":
      case "CaughtUp":
      case "Staleness":
        this.#hand(topic, message, 0);
        break;
      case "GapSignal":
      case "StreamEnded":
        this.#signal(topic, message);
        break;
      case "Interrupted":
        for (const reader of this.#group(topic)) reader.stall();
        break;
      case "PollDue":
        this.#subscribe(this.#groups.get(topic));
        break;
      case "Error":
        this.#refuse(message);
        break;
      case "Authenticated":
        // The response tells a table over a pattern whether the new token may read other streams.
        // A download must not continue with the permissions of the old token.
        for (const [topic, group] of this.#groups)
          if (
            this.#backlogs.get(topic)?.isDownloading ||
            [...group].some((one) => one.subject.match && one.view.removals && one.isAccepted)
          )
            this.#subscribe(group);
    }
  }

  /** Replaces a subscription whose search has stopped early. Its readers were not accepted, so they ignore its events. */
  #continueSearch(topic: string, message: ServerMessage): boolean {
    if (message["@type"] !== "Subscribed" || !message.search) return false;
    const { search, ref } = message;
    const group = this.#groups.get(topic);
    if (group && [...group].some((reader) => reader.isAnswered(ref)))
      this.#subscribe(group, true, { search, ...("epoch" in message && { epoch: message.epoch }) });
    return true;
  }

  #isIntercepted(topic: string, message: ServerMessage): boolean {
    if (this.#continueSearch(topic, message)) return true;
    if (message["@type"] === "Error")
      return [...this.#backlogs.values()].some((backlog) => backlog.intercept(message));
    return this.#backlogs.get(topic)?.intercept(message) === true;
  }

  #dropBacklog(topic: string): void {
    this.#backlogs.get(topic)?.cancel();
    this.#backlogs.delete(topic);
  }

  #hand(topic: string, news: News, size: number): void {
    const group = this.#group(topic);
    const mustFilter = news["@type"] === "ReplicationFrame" && this.isMerged(topic);
    for (const reader of group) {
      reader.trackCompleteness(news);
      const filtered = (mustFilter && reader.filter?.apply(news, reader.view)) || news;
      if (!reader.take(filtered, size) && "cursor" in news) {
        this.#host.onFault(`an event before ${news.cursor} is missing from "${topic}"`);
        return;
      }
      if (mustFilter || reader.state !== "live") continue;
      this.#dropBacklog(topic);
      this.#host.onLive(reader, news["@type"] === "CaughtUp");
    }
    // If the stream was created after the subscription began, only a new request returns its epoch.
    if (group.some((reader) => reader.lacksEpoch)) this.#subscribe(this.#groups.get(topic));
  }

  /** A signal with the subscription's `ref` ends the subscription. Each reader then ends or recovers separately. */
  #signal(topic: string, signal: GapSignal | StreamEnded): void {
    const readers = this.#group(topic).filter((reader) => reader.isAnswered(signal.ref));
    if (readers.length === 0) {
      this.#hand(topic, signal, 0);
      return;
    }
    this.#groups.delete(topic);
    this.#dropBacklog(topic);
    this.#channel.onLoad();
    for (const reader of readers) {
      if (signal["@type"] === "StreamEnded") reader.end(signal.reason);
      // The gap applies to the slowest reader's cursor, so a reader that is ahead subscribes again.
      else if (readers.some((other) => other.isBehind(reader))) reader.enterAgain();
      else reader.meetGap(signal);
    }
  }

  #group(topic: string): readonly Reader[] {
    return [...(this.#groups.get(topic) ?? [])];
  }

  #readers(): readonly Reader[] {
    return [...this.#groups.values()].flatMap((group) => [...group]);
  }

  /** Subscribes from the cursor of the group's slowest reader. */
  #subscribe(group: ReadonlySet<Reader> = new Set(), mayLoadInBulk = true, search?: Start): void {
    const ref = this.#channel.nextRef();
    let slowest: Reader | undefined;
    for (const reader of group) {
      reader.ask(ref);
      if (!slowest || reader.isBehind(slowest)) slowest = reader;
    }
    if (!slowest) return;
    this.#tokens.set(group, this.#channel.token);
    const { topic, subject, nextStart } = slowest;
    const view = this.#merged.has(group)
      ? unionOf([...group].map((one) => one.view))
      : slowest.view;
    const request = {
      "@type": "SubscriptionRequest",
      ...subject,
      ...nextStart,
      ...search,
      ...view,
      ref,
    } as const;
    this.#dropBacklog(topic);
    if (
      !mayLoadInBulk ||
      !slowest.mayLoadInBulk ||
      !this.ranges?.isAvailable ||
      !suitsRange(request)
    ) {
      this.#channel.link?.send(request);
      return;
    }
    const backlog = new Backlog(request, this.ranges, {
      send: (message) => this.#channel.link?.send(message),
      deliver: (news, size) => this.#hand(topic, news, size),
      resume: () => this.#subscribe(group, false),
    });
    this.#backlogs.set(topic, backlog);
    backlog.start();
  }

  #refuse(refusal: Refusal): void {
    const { type, ref } = refusal;
    const answered = (group: Iterable<Reader> = []) =>
      [...group].filter((reader) => reader.isAnswered(ref));
    const readers = answered(this.#readers());
    const group = readers[0] && this.#groups.get(readers[0].topic);
    const sentWith = group && this.#tokens.get(group);
    if (!sentWith) return;
    const isFinal = judgeFailure(type, { hasReachedGateway: true }) === "fail";
    if (isFinal && this.#merged.has(group) && /^(invalid|http)-/.test(type)) {
      for (const reader of readers) this.#separate(reader);
      return;
    }
    // Readers that join the refused request meanwhile need a new one, whatever becomes of the others.
    const repeat = () => answered(group).length > 0 && this.#subscribe(group);
    if (isFromProxy(refusal)) for (const reader of readers) reader.stall();
    this.#channel.recover(refusal, {
      isSubscription: true,
      wasAccepted: readers.some((reader) => reader.wasAccepted),
      sentWith,
      tokenCalls: Math.max(...readers.map((reader) => reader.tokenCalls)),
      failures: Math.min(...readers.map((reader) => reader.refuse())),
      repeat,
      fail: (error) => {
        for (const reader of answered(group)) if (readers.includes(reader)) reader.fail(error);
        repeat();
      },
    });
  }

  /** An earlier gateway can reject a list of keys, and a proxy can reject a long URL. */
  #separate(reader: Reader): void {
    reader.filter = undefined;
    this.detach(reader);
    reader.enterAgain();
  }
}
