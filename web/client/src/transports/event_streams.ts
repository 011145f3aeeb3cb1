import {
  fallbackMs,
  openingMs,
  openingTimeout,
  silenceMs,
  silenceTimeout,
  type TransferAllowance,
} from "../connection/timeouts.js";
import { reasonOf } from "../errors.js";
import { type Http, isFromProxy, readChunks, readRefusal } from "../protocol/http.js";
import { addLosses, hasLostRows } from "../protocol/incomplete.js";
import { isSparse, viewOf } from "../protocol/view.js";
import {
  type Frame,
  type GapSignal,
  type Staleness,
  type StreamEnded,
  type Subscribed,
  type SubscriptionRequest,
  topicOf,
} from "../protocol/wire.js";
import { watchdog } from "../scheduling/timers.js";
import { type Block, eventStreamParser, type Place, readId } from "./event_stream_parser.js";
import { EventStreamPool, type Feed } from "./event_stream_pool.js";
import { type Followed, placeOf, positionOf, requestOf, shareOut } from "./event_stream_request.js";
import type { LinkEnd, LinkEvents } from "./link.js";

export interface EventStreamsHost extends Omit<LinkEvents, "onReady"> {
  readonly ticket: (() => string | Promise<string>) | undefined;
  /** True if another transport can take over. The first bytes, which a buffering proxy withholds, are then due sooner. */
  readonly canFallBack: boolean;
  /** The open responses of all connections of the client. */
  readonly openFeeds: Set<object>;
  readonly allowance: TransferAllowance;
}

/** What the data of a position says besides its id. Heads come with the first one, and when compaction passes them. */
interface PositionData extends Pick<Subscribed, "incomplete"> {
  readonly head?: number;
  /** Over several streams. */
  readonly heads?: Readonly<Record<string, number>>;
}

/** Subscriptions over server-sent events. The pool decides which streams share a response, and when it opens. */
export class EventStreams {
  readonly #http: Http;
  readonly #host: EventStreamsHost;
  readonly #pool: EventStreamPool;
  /** Asked for in this turn. */
  readonly #asked = new Map<string, Followed>();
  readonly #watch = watchdog(() => this.#lose(this.#isReceiving ? silenceTimeout : openingTimeout));
  #timeoutMs = 0;

  constructor(http: Http, host: EventStreamsHost) {
    this.#http = http;
    this.#host = host;
    this.#pool = new EventStreamPool(host.openFeeds, (feed) => this.#request(feed));
  }

  follow(asked: SubscriptionRequest): void {
    this.leave(topicOf(asked));
    this.#asked.set(topicOf(asked), { asked, place: placeOf(asked) });
    queueMicrotask(() => {
      const groups = shareOut(this.#asked.values());
      this.#asked.clear();
      this.#pool.enqueue(groups);
    });
  }

  leave(topic: string): void {
    this.#asked.delete(topic);
    for (const feed of this.#pool.feeds) {
      if (!feed.streams.delete(topic)) continue;
      if (feed.streams.size === 0) this.#pool.stop(feed);
      else this.#pool.gatherSoon();
    }
  }

  /** A response keeps the permissions of its token, so a new token needs new responses. */
  reopen(): void {
    for (const { streams } of [...this.#pool.feeds]) {
      const [first] = streams.values();
      const match = first?.asked.match;
      // Only the reader knows where a pattern continues.
      if (match === undefined) this.#pool.gatherSoon();
      else this.#host.onMessage({ "@type": "PollDue", match }, 0);
    }
  }

  close(): void {
    this.#watch();
    this.#asked.clear();
    this.#pool.close();
  }

  // ---- responses

  get #isReceiving(): boolean {
    return [...this.#pool.feeds].some((feed) => feed.hasReceived);
  }

  /**
   * The gateway responds to a filtered `last` only after its search. That looks like a buffering proxy, so the wait is
   * extended only if polling, which allows as much time, cannot take over.
   */
  get #awaitsSearch(): boolean {
    const isSearch = ({ asked, isAccepted }: Followed) =>
      !isAccepted && asked.last && (asked.match || isSparse(asked));
    return (
      !this.#host.canFallBack &&
      [...this.#pool.feeds].some(({ streams }) => [...streams.values()].some(isSearch))
    );
  }

  /** All responses share one timeout, because a new one may have to wait for bandwidth or for a free connection. */
  #updateTimeout(hasProgress = false): void {
    let timeoutMs = this.#host.canFallBack ? fallbackMs : openingMs;
    if (this.#pool.feeds.size === 0) timeoutMs = 0;
    else if (this.#isReceiving) timeoutMs = silenceMs;
    else if (this.#awaitsSearch) {
      timeoutMs = silenceMs + this.#host.allowance.total();
      this.#host.onAlive(); // This timeout replaces the connection's.
    }
    if (hasProgress || timeoutMs !== this.#timeoutMs) this.#watch(timeoutMs || undefined);
    this.#timeoutMs = timeoutMs;
  }

  #lose(end: LinkEnd): void {
    this.#host.onEnd({ ...end, mayBeBlocked: !this.#isReceiving });
  }

  async #request(feed: Feed): Promise<void> {
    const group = [...feed.streams.values()];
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
      // The gateway aborts a response that is incomplete, and sends `retry:` first if it knows when to return.
      if (!signal.aborted) this.#lose({ reason: reasonOf(error), retryAfter: feed.retryAfter });
    }
    this.#updateTimeout();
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
    if (!this.#pool.feeds.has(feed)) return;
    if (feed.names.length > 1) return this.#pool.split(feed);
    this.#pool.feeds.delete(feed);
    for (const { asked } of feed.streams.values())
      this.#host.onMessage({ ...refusal, ref: asked.ref }, 0);
  }

  async #read(feed: Feed, response: Response): Promise<void> {
    const parse = eventStreamParser();
    const { headers } = response;
    feed.access = headers.get("StreamLD-Access") ?? "";
    // This is the empty response of a temporary failure. Chromium often discards its `retry:` with the abort.
    if (headers.has("Retry-After")) feed.retryAfter = 1000 + 9000 * Math.random();
    for await (const text of readChunks(response)) {
      if (feed.stop.signal.aborted) break;
      const blocks = parse(text);
      feed.hasReceived ||= blocks.some(({ data }) => data); // A proxy may respond with a page of its own.
      this.#updateTimeout(true);
      this.#host.onAlive();
      for (const block of blocks) if (this.#pool.feeds.has(feed)) this.#take(feed, block);
      this.#pool.openQueued();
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
      this.#pool.stop(feed);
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
    if (isStart && feed.names.length > 1 && addLosses(undefined, data)) {
      this.#pool.split(feed);
      return;
    }
    for (const [stream, place] of readId(id, feed.names)) {
      const followed = feed.streams.get(stream);
      if (followed) this.#moveTo(followed, place, data);
    }
    this.#pool.settle(feed);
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
    { incomplete }: PositionData,
  ): void {
    const { stream = "", ref } = followed.asked;
    followed.isAccepted = true;
    const notice = { incomplete, head: followed.head };
    followed.hasLostRows = hasLostRows(notice);
    this.#host.onMessage({ "@type": "Subscribed", stream, after, ref, ...notice, ...log }, 0);
    if (followed.stale) this.#tellStale(followed);
  }

  /** The response ends with it, so the other streams go on in another one. */
  #meetGap(feed: Feed, gap: GapSignal): void {
    const followed = feed.streams.get(topicOf(gap));
    feed.streams.delete(topicOf(gap));
    this.#pool.stop(feed);
    this.#pool.openAll(feed.streams.values());
    if (followed) this.#host.onMessage({ ...gap, ref: followed.asked.ref }, 0);
  }

  /** The response ends by itself with the last of its streams. */
  #end(feed: Feed, end: StreamEnded): void {
    const followed = feed.streams.get(end.stream);
    feed.streams.delete(end.stream);
    if (feed.streams.size === 0) this.#pool.stop(feed);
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
      this.#pool.enqueue([[{ ...followed, asked, place: undefined }]]);
    }
    this.#pool.feeds.delete(feed);
  }

  #tellIfLive(followed: Followed): void {
    const { asked, place, head } = followed;
    if (!place || head === undefined || place.cursor < head) return;
    followed.head = undefined;
    this.#tellStale(followed);
    this.#host.onMessage({ "@type": "CaughtUp", stream: topicOf(asked), cursor: place.cursor }, 0);
  }
}
