import { reasonOf } from "./errors.js";
import { type Block, eventStreamParser, type Place, readId } from "./event_stream_parser.js";
import { type Followed, placeOf, positionOf, requestOf, shareOut } from "./event_stream_request.js";
import { type Http, isFromProxy, readChunks, readRefusal } from "./http.js";
import { addLosses, hasLostRows } from "./incomplete.js";
import type { LinkEnd, LinkEvents } from "./link.js";
import { fallbackMs, openingMs, openingTimeout, silenceMs, silenceTimeout } from "./timeouts.js";
import { watchdog } from "./timers.js";
import { viewOf } from "./view.js";
import {
  type Frame,
  type GapSignal,
  type Staleness,
  type StreamEnded,
  type Subscribed,
  type SubscriptionRequest,
  topicOf,
} from "./wire.js";

export interface EventStreamsHost extends Omit<LinkEvents, "onReady"> {
  readonly ticket: (() => string | Promise<string>) | undefined;
  /** True if another transport can take over. The first bytes, which a buffering proxy withholds, are then due sooner. */
  readonly canFallBack: boolean;
  /** The open responses of all connections of the client. */
  readonly openFeeds: Set<object>;
}

/** What the data of a position says besides its id. Heads come with the first one, and when compaction passes them. */
interface PositionData extends Pick<Subscribed, "incomplete" | "search" | "snapshotTrimmed"> {
  readonly head?: number;
  /** Over several streams. */
  readonly heads?: Readonly<Record<string, number>>;
}

/** One response, and the streams it is about. */
interface Feed {
  /** As asked for; those that were left since are in `streams` no more. */
  names: readonly string[];
  readonly streams: Map<string, Followed>;
  readonly stop: AbortController;
  /** Equal for feeds that can be combined. */
  readonly view: string;
  /** True until the first position of a response that has added a connection, instead of replacing one. */
  isNew: boolean;
  hasReceived?: boolean;
  access?: string;
  retryAfter?: number | undefined;
}

const gatherEvery = 1000;

/**
 * With this many open responses, the client spares the last of a browser's six HTTP/1.1 connections. It can have more
 * than six only if they cannot be combined, and then there is nothing left to spare, or no such limit.
 */
const crowdedFeeds = { min: 4, max: 6 };

/**
 * Subscriptions over server-sent events. Streams that start separately are combined into few responses once they have
 * their positions. While connections are scarce, they start in turn, and then wait without a response to be combined.
 */
export class EventStreams {
  readonly #http: Http;
  readonly #host: EventStreamsHost;
  readonly #feeds = new Set<Feed>();
  /** Asked for in this turn. */
  readonly #asked = new Map<string, Followed>();
  #queue: Feed[] = [];
  /** The feeds that have given up their responses until they are combined with others. */
  #paused: Feed[] = [];
  #gathering: ReturnType<typeof setTimeout> | undefined;
  readonly #watch = watchdog(() => this.#lose(this.#isReceiving ? silenceTimeout : openingTimeout));
  #timeoutMs = 0;

  constructor(http: Http, host: EventStreamsHost) {
    this.#http = http;
    this.#host = host;
  }

  follow(asked: SubscriptionRequest): void {
    this.leave(topicOf(asked));
    this.#asked.set(topicOf(asked), { asked, place: placeOf(asked) });
    queueMicrotask(() => {
      const groups = shareOut(this.#asked.values());
      this.#asked.clear();
      this.#enqueue(groups);
    });
  }

  leave(topic: string): void {
    this.#asked.delete(topic);
    for (const feed of this.#feeds) {
      if (!feed.streams.delete(topic)) continue;
      if (feed.streams.size === 0) this.#stop(feed);
      else this.#gatherSoon();
    }
  }

  /** A response keeps the permissions of its token, so a new token needs new responses. */
  reopen(): void {
    for (const { streams } of [...this.#feeds]) {
      const [first] = streams.values();
      const match = first?.asked.match;
      // Only the reader knows where a pattern continues.
      if (match === undefined) this.#gatherSoon();
      else this.#host.onMessage({ "@type": "PollDue", match }, 0);
    }
  }

  close(): void {
    clearTimeout(this.#gathering);
    this.#watch();
    this.#asked.clear();
    for (const feed of this.#feeds) this.#stop(feed);
  }

  // ---- responses

  get #isReceiving(): boolean {
    return [...this.#feeds].some((feed) => feed.hasReceived);
  }

  /** All responses share one timeout, because a new one may have to wait for bandwidth or for a free connection. */
  #updateTimeout(hasProgress = false): void {
    const firstBytesMs = this.#host.canFallBack ? fallbackMs : openingMs;
    const timeoutMs = this.#feeds.size && (this.#isReceiving ? silenceMs : firstBytesMs);
    if (hasProgress || timeoutMs !== this.#timeoutMs) this.#watch(timeoutMs || undefined);
    this.#timeoutMs = timeoutMs;
  }

  #lose(end: LinkEnd): void {
    this.#host.onEnd({ ...end, mayBeBlocked: !this.#isReceiving });
  }

  get #isCrowded(): boolean {
    const { size } = this.#host.openFeeds;
    return size >= crowdedFeeds.min && size <= crowdedFeeds.max;
  }

  get #isStarting(): boolean {
    return [...this.#feeds].some((feed) => !feed.hasReceived && this.#host.openFeeds.has(feed));
  }

  #add(group: readonly Followed[], isNew = false): Feed {
    const streams = new Map(group.map((followed) => [topicOf(followed.asked), followed]));
    const { asked } = group[0] as Followed;
    const view = JSON.stringify([asked.match, viewOf(asked)]);
    const feed: Feed = { names: [], streams, view, stop: new AbortController(), isNew };
    this.#feeds.add(feed);
    return feed;
  }

  #enqueue(groups: readonly Followed[][]): void {
    for (const group of groups) this.#queue.push(this.#add(group, true));
    this.#openQueued();
  }

  #openQueued(): void {
    while (this.#queue.length > 0 && !(this.#isCrowded && this.#isStarting)) {
      const feed = this.#queue.shift() as Feed;
      if (this.#feeds.has(feed)) void this.#open(feed);
    }
    if (this.#paused.length === 0 || this.#isStarting) return;
    const views = this.#paused.map(({ view }) => view);
    this.#gather((feed) => views.includes(feed.view));
  }

  #openAll(streams: Iterable<Followed>): void {
    for (const group of shareOut(streams)) void this.#open(this.#add(group));
  }

  /** Requests each stream alone, because the response does not say which of them it concerns. */
  #split(feed: Feed): void {
    const groups = [...feed.streams.values()].map((followed) => [followed]);
    this.#stop(feed);
    this.#enqueue(groups);
  }

  async #open(feed: Feed): Promise<void> {
    const group = [...feed.streams.values()];
    feed.names = [...feed.streams.keys()];
    this.#host.openFeeds.add(feed);
    this.#updateTimeout();
    // A new response reports only streams that are still stale. For the others, staleness ends at its head.
    for (const followed of group.filter(({ stale }) => stale)) {
      followed.stale = false;
      followed.head ??= 0;
    }
    const { signal } = feed.stop;
    try {
      const ticket = await this.#host.ticket?.();
      signal.throwIfAborted();
      const response = await this.#http.send(this.#http.addresses.base + requestOf(group, ticket), {
        headers: { Accept: "text/event-stream", ...positionOf(group) },
        signal,
      });
      if (response.status === 204) this.#requestEnds(feed);
      else if (response.ok) await this.#read(feed, response);
      else await this.#refuse(feed, response);
    } catch (error) {
      if (!signal.aborted) this.#lose({ reason: reasonOf(error) });
    }
    this.#host.openFeeds.delete(feed);
    this.#openQueued();
    this.#updateTimeout();
  }

  #stop(feed: Feed): void {
    this.#feeds.delete(feed);
    this.#abort(feed);
  }

  #abort(feed: Feed): void {
    this.#host.openFeeds.delete(feed);
    feed.stop.abort();
  }

  async #refuse(feed: Feed, response: Response): Promise<void> {
    const refusal = await readRefusal(response, 0);
    // The proxy may forbid only event streams. If it also refuses a poll, the subscription fails then.
    if (
      this.#host.canFallBack &&
      !this.#isReceiving &&
      feed.names.length === 1 &&
      isFromProxy(refusal)
    )
      throw new Error(refusal.detail);
    if (!this.#feeds.has(feed)) return;
    if (feed.names.length > 1) return this.#split(feed);
    this.#feeds.delete(feed);
    for (const { asked } of feed.streams.values())
      this.#host.onMessage({ ...refusal, ref: asked.ref }, 0);
  }

  async #read(feed: Feed, response: Response): Promise<void> {
    const parse = eventStreamParser();
    feed.access = response.headers.get("StreamLD-Access") ?? "";
    for await (const text of readChunks(response)) {
      if (feed.stop.signal.aborted) break;
      const blocks = parse(text);
      feed.hasReceived ||= blocks.some(({ data }) => data); // A proxy may respond with a page of its own.
      this.#updateTimeout(true);
      this.#host.onAlive();
      for (const block of blocks) if (this.#feeds.has(feed)) this.#take(feed, block);
      this.#openQueued();
    }
    if (!feed.stop.signal.aborted)
      this.#lose({ reason: "the SSE connection ended", retryAfter: feed.retryAfter });
  }

  #take(feed: Feed, block: Block): void {
    const { event, id, data, retry } = block;
    const [first] = feed.streams.values();
    if (retry !== undefined) feed.retryAfter = retry;
    if (first?.asked.match !== undefined) this.#passMatched(feed, first, block);
    else if (event === "gap") this.#meetGap(feed, JSON.parse(data) as GapSignal);
    else if (event === "end") this.#end(feed, JSON.parse(data) as StreamEnded);
    else if (event === "staleness") this.#setStale(feed, JSON.parse(data) as Staleness);
    else if (event === "position") this.#move(feed, id, JSON.parse(data) as PositionData);
    else if (event === "message" && data !== "") this.#pass(feed, data);
  }

  /** The data are the messages of a WebSocket, but for those that answer the request. */
  #passMatched(feed: Feed, followed: Followed, { event, id, data }: Block): void {
    if (data === "") return;
    const { match, ref } = followed.asked;
    const told = { match, position: id, ...JSON.parse(data) };
    const tell = (more?: object) => this.#host.onMessage({ ...told, ...more }, data.length);
    feed.retryAfter = undefined;
    if (event === "gap" && told.stream === undefined) {
      this.#stop(feed);
      tell({ ref });
      return;
    }
    if (!followed.isAccepted) tell({ "@type": "Subscribed", ref, access: feed.access });
    followed.isAccepted = true;
    tell(told.caughtUp && { "@type": "CaughtUp" });
  }

  #pass(feed: Feed, data: string): void {
    const frame = JSON.parse(data) as Frame;
    const followed = feed.streams.get(frame.event.streamId);
    if (!followed) return;
    followed.place = { epoch: undefined, ...followed.place, cursor: frame.cursor };
    this.#host.onMessage(frame, data.length);
    this.#tellIfLive(followed);
  }

  #setStale(feed: Feed, signal: Staleness): void {
    const followed = feed.streams.get(topicOf(signal));
    if (!followed) return;
    followed.stale = signal.stale;
    this.#tellStale(followed);
  }

  #tellStale({ asked: { stream }, stale }: Followed): void {
    if (stale !== undefined) this.#host.onMessage({ "@type": "Staleness", stream, stale }, 0);
  }

  #move(feed: Feed, id: string, data: PositionData): void {
    const isStart = [...feed.streams.values()].some(({ place }) => !place);
    feed.retryAfter = undefined;
    if (isStart && feed.names.length > 1 && (data.search || addLosses(undefined, data))) {
      this.#split(feed);
      return;
    }
    for (const [stream, place] of readId(id, feed.names)) {
      const followed = feed.streams.get(stream);
      if (followed) this.#moveTo(followed, place, data);
    }
    if (feed.isNew && this.#feeds.size > 1) this.#combineSoon(feed);
    feed.isNew = false;
  }

  #combineSoon(feed: Feed): void {
    if (this.#isCrowded && [...this.#feeds].some((one) => one !== feed && one.view === feed.view)) {
      this.#abort(feed);
      this.#paused.push(feed);
    }
    this.#gatherSoon();
  }

  #moveTo(followed: Followed, place: Place, data: PositionData): void {
    const { head, heads } = data;
    const stream = topicOf(followed.asked);
    const { from, latestThrough = from === "latest" ? 0 : undefined } = followed.asked;
    // An ID marks a table only during the first phase, but the next request must always do so.
    followed.place = { latestThrough, ...place };
    if (!followed.isAccepted || followed.head !== undefined)
      followed.head = heads?.[stream] ?? head ?? followed.head ?? 0;
    if (followed.isAccepted)
      this.#host.onMessage({ "@type": "Position", stream, cursor: place.cursor }, 0);
    else this.#accept(followed, place, data);
    this.#tellIfLive(followed);
  }

  /** The reasons are those of all streams of the response, but streams that share one have the same losses. */
  #accept(
    followed: Followed,
    { cursor: after, ...log }: Place,
    { incomplete, search, snapshotTrimmed }: PositionData,
  ): void {
    const { stream = "", ref } = followed.asked;
    followed.isAccepted = true;
    const notice = { incomplete, search, snapshotTrimmed };
    followed.hasLostRows = hasLostRows(notice);
    this.#host.onMessage({ "@type": "Subscribed", stream, after, ref, ...notice, ...log }, 0);
    if (followed.stale) this.#tellStale(followed);
  }

  /** The response ends with it, so the other streams go on in another one. */
  #meetGap(feed: Feed, gap: GapSignal): void {
    const followed = feed.streams.get(topicOf(gap));
    feed.streams.delete(topicOf(gap));
    this.#stop(feed);
    this.#openAll(feed.streams.values());
    if (followed) this.#host.onMessage({ ...gap, ref: followed.asked.ref }, 0);
  }

  /** The response ends by itself with the last of its streams. */
  #end(feed: Feed, end: StreamEnded): void {
    const followed = feed.streams.get(end.stream);
    feed.streams.delete(end.stream);
    if (feed.streams.size === 0) this.#stop(feed);
    if (followed) this.#host.onMessage({ ...end, ref: followed.asked.ref }, 0);
  }

  /** Status 204 means that all streams have ended. A request without `Last-Event-ID` also gets the reason. */
  #requestEnds(feed: Feed): void {
    this.#host.onAlive();
    for (const [stream, followed] of feed.streams) {
      if (!followed.place) throw new Error("a proxy responded with HTTP status 204");
      const { cursor: after, ...log } = followed.place;
      const { ref } = followed.asked;
      const asked = {
        stream,
        ref,
        after,
        ...log,
        ...viewOf(followed.asked),
      } as SubscriptionRequest;
      this.#queue.push(this.#add([{ ...followed, asked, place: undefined }], true));
    }
    this.#feeds.delete(feed);
  }

  #gatherSoon(): void {
    this.#gathering ??= setTimeout(() => {
      this.#gathering = undefined;
      this.#gather(() => true);
    }, gatherEvery);
  }

  /** Replaces these feeds, apart from those that are starting, by as few as possible. */
  #gather(includes: (feed: Feed) => boolean): void {
    const isSettled = ({ streams, isNew }: Feed) =>
      !isNew && [...streams.values()].every(({ isAccepted, place }) => isAccepted && place);
    const settled = [...this.#feeds].filter(includes).filter(isSettled);
    this.#paused = [];
    for (const feed of settled) this.#stop(feed);
    this.#openAll(settled.flatMap(({ streams }) => [...streams.values()]));
  }

  #tellIfLive(followed: Followed): void {
    const { asked, place, head } = followed;
    if (!place || head === undefined || place.cursor < head) return;
    followed.head = undefined;
    this.#tellStale(followed);
    this.#host.onMessage({ "@type": "CaughtUp", stream: topicOf(asked), cursor: place.cursor }, 0);
  }
}
