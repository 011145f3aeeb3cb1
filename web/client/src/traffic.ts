// What goes over one connection: its subscriptions and its requests. Both outlive the links that carry them.

import { Backlog, suitsRange } from "./backlog.js";
import { type Backoff, retryDelay } from "./backoff.js";
import { type Deferred, deferred } from "./callout.js";
import { StreamldError, willPass } from "./errors.js";
import { unionOf } from "./local_filter.js";
import { isPresence, Presence } from "./presence.js";
import type { Ranges } from "./ranges.js";
import type { Reader } from "./reader.js";
import {
  type Answer,
  type ClientMessage,
  type GapSignal,
  type News,
  type Refusal,
  type Request,
  type ServerMessage,
  type Start,
  type StreamEnded,
  type Subject,
  topicOf,
} from "./wire.js";

/** The way out, from when a link is ready until it is lost. */
export type Send = (message: ClientMessage) => void;

/** What the traffic asks of its connection. */
export interface Carriage {
  readonly retry: Backoff;
  /** There is something to do, or nothing any more. */
  onLoad(isIdle: boolean): void;
  /** The link gave what it must not. */
  onFault(reason: string): void;
  /** A subscription is at the head. `hasCaughtUp` is true if it has just arrived there. */
  onLive(reader: Reader, hasCaughtUp: boolean): void;
}

/** What the gateway takes on one connection. */
const streamsMax = 1000;

interface Pending extends Deferred<Answer> {
  readonly request: Request;
  tries: number;
}

export class Traffic {
  /** False once a key is tied to this connection, which must then end with its tab. */
  canShare = true;
  readonly #presence = new Presence({
    pending: () => [...this.#requests.values()].map(({ request }) => request),
    send: (request, signal) => this.request(request, signal),
  });
  readonly #carriage: Carriage;
  /** By topic. Those who read the same share one subscription of the gateway's. */
  readonly #groups = new Map<string, Set<Reader>>();
  /** The groups whose readers have different views, and filter locally. */
  readonly #merged = new WeakSet<ReadonlySet<Reader>>();
  /** The topics whose widened subscription is catching up. True if further readers wait for the next request. */
  readonly #widening = new Map<string, boolean>();
  readonly #requests = new Map<number, Pending>();
  readonly #closes = new Map<string | undefined, Promise<void>>(); // The newest of each stream, until it is answered.
  readonly #retries = new Set<ReturnType<typeof setTimeout>>();
  readonly #backlogs = new Map<string, Backlog>();
  #ranges: Ranges | undefined;
  #send: Send | undefined;
  #refs = 0;
  #ended: StreamldError | undefined;

  constructor(carriage: Carriage) {
    this.#carriage = carriage;
  }

  get isIdle(): boolean {
    return this.#groups.size === 0 && this.#requests.size === 0 && this.#presence.isEmpty;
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

  /** Takes in who asks for what another one has just asked for, as the widgets of a page do. */
  include(reader: Reader): boolean {
    const group = this.#groups.get(reader.topic);
    const [peer] = group ?? [];
    if (!peer || !reader.askAlong(peer)) return false;
    group?.add(reader);
    return true;
  }

  attach(reader: Reader): void {
    if (this.#ended) {
      reader.fail(this.#ended);
      return;
    }
    const group = new Set([reader]);
    this.#groups.set(reader.topic, group);
    if (this.#send) this.#subscribe(group);
    this.#carriage.onLoad(false);
  }

  /** Takes over who stands where a subscription of this connection does; false where there is none. */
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
    if (mustWait) reader.ask(++this.#refs);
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
    this.#send?.({ "@type": "Unsubscribe", ...subject });
    this.#carriage.onLoad(this.isIdle);
  }

  /** Sent again with each link until it is answered. */
  async request(request: Request, signal?: AbortSignal): Promise<Answer> {
    signal?.throwIfAborted();
    this.#presence.supersede(request);
    if (isPresence(request)) this.canShare = false;
    const pending: Pending = { ...deferred<Answer>(), request, tries: 0 };
    const close = "close" in request ? deferred<void>() : undefined;
    const ref = ++this.#refs;
    const abort = () => pending.reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      const turn = this.#turnOf(request);
      if (close) this.#closes.set(request.stream, close.promise);
      if (turn) await Promise.race([pending.promise, turn]);
      if (this.#ended) throw this.#ended;
      this.#requests.set(ref, pending);
      this.#send?.({ ...request, ref });
      this.#carriage.onLoad(false);
      const answer = await pending.promise;
      this.#presence.confirm(request);
      return answer;
    } catch (error) {
      this.#requests.delete(ref);
      if (!this.#ended) this.#presence.fail(request, error);
      throw error;
    } finally {
      signal?.removeEventListener("abort", abort);
      this.#requests.delete(ref);
      close?.resolve();
      if (this.#closes.get(request.stream) === close?.promise) this.#closes.delete(request.stream);
      this.#carriage.onLoad(this.isIdle);
    }
  }

  /**
   * What a request waits for, if anything. A close comes last: an event that must be tried again would be too late behind
   * it, and one that was published after it must not overtake it.
   */
  #turnOf(request: Request): Promise<unknown> | undefined {
    const close = this.#closes.get(request.stream);
    if (!("close" in request)) return close;
    const earlier = [...this.#requests.values()].filter(
      (pending) => pending.request.stream === request.stream,
    );
    return Promise.allSettled([close, ...earlier.map(({ promise }) => promise)]);
  }

  /** A link is ready. Requests go first, in their order. */
  begin(send: Send, ranges?: Ranges): void {
    this.#ranges = ranges;
    this.#send = send;
    for (const [ref, { request }] of this.#requests) send({ ...request, ref });
    this.renewPresence();
    for (const group of this.#groups.values()) this.#subscribe(group);
  }

  renewPresence(): void {
    this.#presence.renew();
  }

  forgetPresence(stream: string): void {
    if (this.#presence.isEmpty) return;
    this.#presence.forget(stream);
    this.#carriage.onLoad(this.isIdle);
  }

  interrupt(): void {
    this.#send = undefined;
    this.#widening.clear();
    for (const topic of this.#backlogs.keys()) this.#dropBacklog(topic);
    for (const retry of this.#retries) clearTimeout(retry);
    this.#retries.clear();
    for (const reader of this.#readers()) reader.interrupt();
  }

  /** Without an error the user wanted it so. */
  end(error?: StreamldError): void {
    this.interrupt();
    this.#ended = error ?? new StreamldError("closed", "the client was closed");
    for (const { reject } of this.#requests.values()) reject(this.#ended);
    for (const reader of this.#readers()) {
      if (error) reader.fail(error);
      else reader.close();
    }
  }

  take(message: ServerMessage, size: number): void {
    if (this.#isIntercepted(message)) return;
    this.#continueWidening(message);
    switch (message["@type"]) {
      case "ReplicationFrame":
        this.#hand("match" in message ? topicOf(message) : message.event.streamId, message, size);
        break;
      case "Subscribed":
      case "Position":
      case "CaughtUp":
      case "Staleness":
        this.#hand(topicOf(message), message, 0);
        break;
      case "GapSignal":
      case "StreamEnded":
        this.#signal(message);
        break;
      case "Interrupted":
        for (const reader of this.#group(topicOf(message))) reader.stall();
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
        break;
      case "Published":
      case "OffsetSaved":
        this.#requests.get(message.ref)?.resolve(message);
    }
  }

  /** Is it a request that this refuses, and no subscription? */
  isRequest(ref: number | undefined): boolean {
    return this.#requests.has(ref ?? 0);
  }

  /** A message too large ends the connection, and would end the next one, too. */
  refuseLargest(): void {
    const sizeOf = ({ request }: Pending) =>
      "payload" in request ? new Blob([`${request.payload}`]).size : 0;
    const [largest] = [...this.#requests.values()].sort((a, b) => sizeOf(b) - sizeOf(a));
    largest?.reject(
      new StreamldError(
        "payload-too-large",
        "the payload exceeds the gateway's --max-payload limit",
      ),
    );
  }

  /** Replaces a subscription whose search has stopped early. Its readers were not accepted, so they ignore its events. */
  #continueSearch(message: ServerMessage): boolean {
    if (message["@type"] !== "Subscribed" || !message.search) return false;
    const { search, ref } = message;
    const group = this.#groups.get(topicOf(message));
    if (group && [...group].some((reader) => reader.isAnswered(ref)))
      this.#subscribe(group, true, { search, ...("epoch" in message && { epoch: message.epoch }) });
    return true;
  }

  #isIntercepted(message: ServerMessage): boolean {
    if (this.#continueSearch(message)) return true;
    if (this.#backlogs.size === 0) return false;
    if (message["@type"] === "Error")
      return [...this.#backlogs.values()].some((backlog) => backlog.intercept(message));
    const isFrame = message["@type"] === "ReplicationFrame" && !("match" in message);
    const topic = isFrame ? message.event.streamId : topicOf(message as Subject);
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
        this.#carriage.onFault(`an event before ${news.cursor} is missing from "${topic}"`);
        return;
      }
      if (mustFilter || reader.state !== "live") continue;
      this.#dropBacklog(topic);
      this.#carriage.onLive(reader, news["@type"] === "CaughtUp");
    }
    // A stream that came into being under its subscription: asked again, the gateway says which log it is.
    const shared = this.#groups.get(topic);
    if (shared && group.some((reader) => reader.lacksEpoch)) this.#subscribe(shared);
  }

  /** With the `ref` of the gateway's subscription, that is over: those who had it are on their own. */
  #signal(signal: GapSignal | StreamEnded): void {
    const topic = topicOf(signal);
    const readers = this.#group(topic).filter((reader) => reader.isAnswered(signal.ref));
    if (readers.length === 0) {
      this.#hand(topic, signal, 0);
      return;
    }
    this.#groups.delete(topic);
    this.#dropBacklog(topic);
    this.#carriage.onLoad(this.isIdle);
    for (const reader of readers) {
      if (signal["@type"] === "StreamEnded") reader.end(signal.reason);
      // The gateway judged the position of the slowest.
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

  /** From where the slowest of them stands. */
  #subscribe(group: ReadonlySet<Reader>, mayLoadInBulk = true, search?: Start): void {
    const ref = ++this.#refs;
    let slowest: Reader | undefined;
    for (const reader of group) {
      reader.ask(ref);
      if (!slowest || reader.isBehind(slowest)) slowest = reader;
    }
    if (!slowest) return;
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
      !this.#ranges?.isAvailable ||
      !suitsRange(request)
    ) {
      this.#send?.(request);
      return;
    }
    const backlog = new Backlog(request, this.#ranges, {
      send: (message) => this.#send?.(message),
      deliver: (news, size) => this.#hand(topic, news, size),
      resume: () => this.#subscribe(group, false),
    });
    this.#backlogs.set(topic, backlog);
    backlog.start();
  }

  #refuse({ type, detail, errors, ref = 0 }: Refusal): void {
    const request = this.#requests.get(ref);
    const readers = this.#readers().filter((reader) => reader.isAnswered(ref));
    const error = new StreamldError(type, detail, errors);
    if (request && willPass(type)) this.#later(request.tries++, () => this.#repeat(ref));
    else request?.reject(error);
    for (const reader of readers) {
      if (willPass(type) || type === "internal")
        this.#later(reader.refuse(), () => this.#askAgain(reader, ref));
      else if (this.isMerged(reader.topic) && /^(invalid|http)-/.test(type)) this.#separate(reader);
      else reader.fail(error);
    }
  }

  /** An earlier gateway can reject a list of keys, and a proxy can reject a long URL. */
  #separate(reader: Reader): void {
    reader.filter = undefined;
    this.detach(reader);
    reader.enterAgain();
  }

  #repeat(ref: number): void {
    const request = this.#requests.get(ref)?.request;
    if (request) this.#send?.({ ...request, ref });
  }

  #askAgain(reader: Reader, ref: number): void {
    const group = this.#groups.get(reader.topic);
    if (group?.has(reader) && reader.isAnswered(ref)) this.#subscribe(group);
  }

  #later(failures: number, act: () => void): void {
    const retry = setTimeout(
      () => {
        this.#retries.delete(retry);
        act();
      },
      retryDelay(failures, this.#carriage.retry, Math.random()),
    );
    this.#retries.add(retry);
  }
}
