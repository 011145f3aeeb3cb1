import { type Http, queryOf } from "../protocol/http.js";
import { addLosses, withStale } from "../protocol/incomplete.js";
import type { EventPage } from "../protocol/records.js";
import { refuseOptions, startOptions, viewOf } from "../protocol/view.js";
import {
  type Envelope,
  type GapSignal,
  type StreamEnded,
  toEnd,
  toGap,
  toStreamEvent,
} from "../protocol/wire.js";
import type {
  Incomplete,
  PatternPage,
  PatternReadOptions,
  ReadOptions,
  ReadResult,
} from "../types.js";
import type { Deliveries } from "./deliveries.js";
import { begin } from "./subscription_state.js";

type AskPage = (query: object) => Promise<EventPage>;

/** Returns the newest events before a sequence number, oldest first. */
export async function readEvents(
  http: Http,
  stream: string,
  options: ReadOptions,
  deliveries: Deliveries,
): Promise<ReadResult> {
  refuseOptions(options, [...startOptions, "until"]);
  const { before, limit = 100, signal, ...filter } = options;
  const pages: EventPage[] = [];
  const ask: AskPage = async (query) => {
    const page = await http.ask<EventPage>(
      `${http.addresses.find("events", { stream })}?${queryOf({ ...query, ...viewOf(filter) })}`,
      signal,
    );
    pages.push(page);
    return page;
  };
  const events = await (before === undefined
    ? readNewest(ask, limit)
    : readBefore(ask, before, limit));
  // The stream was restored or replaced between two pages.
  if (pages.some(({ epoch }) => epoch !== pages[0]?.epoch))
    return readEvents(http, stream, options, deliveries);
  if (events[0]) {
    const last = (events.at(-1) as Envelope).sequence;
    const delivery = { stream, epoch: pages[0]?.epoch, first: events[0].sequence, last };
    deliveries.add(delivery);
    deliveries.finish(delivery);
  }
  const isStale = pages.some(({ stale }) => stale);
  const value = withStale(pages.reduce<Incomplete>(addLosses, undefined), isStale);
  return Object.defineProperty(events.map(toStreamEvent), "incomplete", { value });
}

async function readBefore(
  ask: AskPage,
  before: number,
  limit: number,
): Promise<readonly Envelope[]> {
  let events: readonly Envelope[] = [];
  for (let end = before; end > 1 && events.length < limit;) {
    const page = await ask({ before: end, limit: limit - events.length });
    events = [...page.events, ...events];
    // A full page that starts at the oldest event is complete, so only the next page reports the trim.
    if (page.events.length === 0 && page.after < (page.oldestAvailable ?? Infinity)) break;
    end = page.after + 1;
  }
  return events;
}

/** A page ends at the gateway's limits for count, size and search, so the newest events may need several. */
async function readNewest(ask: AskPage, limit: number): Promise<readonly Envelope[]> {
  let { events, after, next, head, search } = await ask({ last: limit, limit });
  while (next < head && events.length < limit) {
    const page = await ask({ after: next, limit: limit - events.length, strict: false });
    if (page.next <= next) break;
    // If a trim has overtaken the read, the earlier events are gone too, and the result must not have a hole.
    const isOvertaken = (page.oldestAvailable ?? Infinity) > next + 1;
    events = isOvertaken ? page.events : [...events, ...page.events];
    next = page.next;
  }
  // Unlike a request with `search`, this does not scan the newer events again.
  return search
    ? [...(await readBefore(ask, after + 1, limit - events.length)), ...events]
    : events;
}

interface MatchedPage {
  readonly events: readonly Envelope[];
  readonly signals: readonly (GapSignal | StreamEnded)[];
  readonly next: string;
  readonly caughtUp: boolean;
  readonly incomplete?: Incomplete;
  readonly search?: string;
}

export async function readMatching(
  http: Http,
  match: string,
  { signal, limit, ...options }: PatternReadOptions,
): Promise<PatternPage> {
  const ask = (query: object) =>
    http.ask<MatchedPage>(
      `${http.addresses.base}events?${queryOf({ match, limit, ...query, ...viewOf(options) })}`,
      signal,
      { headers: { Accept: "application/json" } },
    );
  const { start } = begin(options);
  let page = await ask(start);
  if (page.search) {
    while (page.search) page = await ask({ ...start, search: page.search });
    page = await fillPage(ask, page, Math.min(limit ?? Infinity, start.last ?? 0));
  }
  const { events, signals, next, caughtUp, incomplete } = page;
  return {
    gaps: signals.filter((told) => told["@type"] === "GapSignal").map((gap) => toGap(gap)),
    ends: signals.filter((told) => told["@type"] === "StreamEnded").map(toEnd),
    events: events.map(toStreamEvent),
    next,
    isCaughtUp: caughtUp,
    ...(incomplete && { incomplete }),
  };
}

/** The matches of a long search are further apart than one request scans. */
async function fillPage(
  ask: (query: object) => Promise<MatchedPage>,
  first: MatchedPage,
  limit: number,
): Promise<MatchedPage> {
  let page = first;
  while (!page.caughtUp && page.events.length < limit) {
    const more = await ask({ after: page.next, limit: limit - page.events.length });
    // Programs handle a page's gaps first, so a gap must not follow events of its stream.
    const streams = new Set<unknown>(page.events.map(({ streamId }) => streamId));
    if (more.signals.some((one) => one["@type"] === "GapSignal" && streams.has(one.stream))) break;
    page = {
      ...more,
      events: [...page.events, ...more.events],
      signals: [...page.signals, ...more.signals],
      incomplete: addLosses(page.incomplete, more),
    };
  }
  return page;
}
