// The responses of one SSE link. Streams that start separately are combined into few responses once they have their
// positions. While connections are scarce, they start in turn, and then wait without a response to be combined.

import { viewOf } from "../protocol/view.js";
import { topicOf } from "../protocol/wire.js";
import { type Followed, shareOut } from "./event_stream_request.js";

/** One response, and the streams it is about. */
export interface Feed {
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

export class EventStreamPool {
  /** Includes those that are queued or paused. */
  readonly feeds = new Set<Feed>();
  readonly #openFeeds: Set<object>;
  readonly #request: (feed: Feed) => Promise<void>;
  readonly #queue: Feed[] = [];
  /** The feeds that have given up their responses until they are combined with others. */
  #paused: Feed[] = [];
  #gathering: ReturnType<typeof setTimeout> | undefined;

  /** `request` resolves when the response is over. */
  constructor(openFeeds: Set<object>, request: (feed: Feed) => Promise<void>) {
    this.#openFeeds = openFeeds;
    this.#request = request;
  }

  close(): void {
    clearTimeout(this.#gathering);
    for (const feed of this.feeds) this.stop(feed);
  }

  get #isCrowded(): boolean {
    const { size } = this.#openFeeds;
    return size >= crowdedFeeds.min && size <= crowdedFeeds.max;
  }

  get #isStarting(): boolean {
    return [...this.feeds].some((feed) => !feed.hasReceived && this.#openFeeds.has(feed));
  }

  #add(group: readonly Followed[], isNew = false): Feed {
    const streams = new Map(group.map((followed) => [topicOf(followed.asked), followed]));
    const { asked } = group[0] as Followed;
    const view = JSON.stringify([asked.match, viewOf(asked)]);
    const feed: Feed = { names: [], streams, view, stop: new AbortController(), isNew };
    this.feeds.add(feed);
    return feed;
  }

  enqueue(groups: readonly Followed[][]): void {
    for (const group of groups) this.#queue.push(this.#add(group, true));
    this.openQueued();
  }

  /** Must be called whenever a response has received something. */
  openQueued(): void {
    while (this.#queue.length > 0 && !(this.#isCrowded && this.#isStarting)) {
      const feed = this.#queue.shift() as Feed;
      if (this.feeds.has(feed)) void this.#open(feed);
    }
    if (this.#paused.length === 0 || this.#isStarting) return;
    const views = this.#paused.map(({ view }) => view);
    this.#gather((feed) => views.includes(feed.view));
  }

  openAll(streams: Iterable<Followed>): void {
    for (const group of shareOut(streams)) void this.#open(this.#add(group));
  }

  /** Requests each stream alone, because the response does not say which of them it concerns. */
  split(feed: Feed): void {
    const groups = [...feed.streams.values()].map((followed) => [followed]);
    this.stop(feed);
    this.enqueue(groups);
  }

  async #open(feed: Feed): Promise<void> {
    feed.names = [...feed.streams.keys()];
    this.#openFeeds.add(feed);
    await this.#request(feed);
    this.#openFeeds.delete(feed);
    this.openQueued();
  }

  stop(feed: Feed): void {
    this.feeds.delete(feed);
    this.#abort(feed);
  }

  #abort(feed: Feed): void {
    this.#openFeeds.delete(feed);
    feed.stop.abort();
  }

  /** Records that a response has reported the positions of its streams. */
  settle(feed: Feed): void {
    const isAdditional = feed.isNew && this.feeds.size > 1;
    feed.isNew = false;
    if (!isAdditional) return;
    if (this.#isCrowded && [...this.feeds].some((one) => one !== feed && one.view === feed.view)) {
      this.#abort(feed);
      this.#paused.push(feed);
    }
    this.gatherSoon();
  }

  gatherSoon(): void {
    this.#gathering ??= setTimeout(() => {
      this.#gathering = undefined;
      this.#gather(() => true);
    }, gatherEvery);
  }

  /** Replaces these feeds, apart from those that are starting, by as few as possible. */
  #gather(includes: (feed: Feed) => boolean): void {
    const isSettled = ({ streams, isNew }: Feed) =>
      !isNew && [...streams.values()].every(({ isAccepted, place }) => isAccepted && place);
    const settled = [...this.feeds].filter(includes).filter(isSettled);
    this.#paused = [];
    for (const feed of settled) this.stop(feed);
    this.openAll(settled.flatMap(({ streams }) => [...streams.values()]));
  }
}
