import { type Http, queryOf } from "./http.js";
import type { EventPage } from "./records.js";
import { begin } from "./subscription_state.js";
import type { PatternPage, PatternReadOptions, ReadOptions, StreamEvent } from "./types.js";
import { viewOf } from "./view.js";
import {
  type Envelope,
  type GapSignal,
  type StreamEnded,
  toEnd,
  toGap,
  toStreamEvent,
} from "./wire.js";

interface Page extends Pick<EventPage, "after" | "next" | "head" | "oldestAvailable"> {
  readonly events: readonly Envelope[];
}

/** Returns the newest events before a sequence number, oldest first. */
export async function readEvents(
  http: Http,
  stream: string,
  { before, limit = 100, signal, ...filter }: ReadOptions,
): Promise<StreamEvent[]> {
  const ask = (query: object) =>
    http.ask<Page>(
      `${http.addresses.find("events", { stream })}?${queryOf({ ...query, ...viewOf(filter) })}`,
      signal,
    );
  if (before === undefined) return (await readNewest(ask, limit)).map(toStreamEvent);
  let events: readonly Envelope[] = [];
  for (let end = before; end > 1 && events.length < limit; ) {
    const page = await ask({ before: end, limit: limit - events.length });
    events = [...page.events, ...events];
    if (page.after < (page.oldestAvailable ?? Infinity)) break;
    end = page.after + 1;
  }
  return events.map(toStreamEvent);
}

/** A page ends at the gateway's limits for count and size, so the newest events may need several. */
async function readNewest(
  ask: (query: object) => Promise<Page>,
  limit: number,
): Promise<readonly Envelope[]> {
  let { events, next, head } = await ask({ last: limit, limit });
  while (next < head && events.length < limit) {
    const page = await ask({ after: next, limit: limit - events.length });
    if (page.next <= next) break;
    events = [...events, ...page.events];
    next = page.next;
  }
  return events;
}

interface MatchedPage {
  readonly events: readonly Envelope[];
  readonly signals: readonly (GapSignal | StreamEnded)[];
  readonly next: string;
  readonly caughtUp: boolean;
}

export async function readMatching(
  http: Http,
  match: string,
  { signal, limit, ...options }: PatternReadOptions,
): Promise<PatternPage> {
  const url = `${http.addresses.base}events?${queryOf({ match, limit, ...begin(options).start, ...viewOf(options) })}`;
  const headers = { Accept: "application/json" };
  const { events, signals, next, caughtUp } = await http.ask<MatchedPage>(url, signal, { headers });
  return {
    gaps: signals.filter((told) => told["@type"] === "GapSignal").map((gap) => toGap(gap)),
    ends: signals.filter((told) => told["@type"] === "StreamEnded").map(toEnd),
    events: events.map(toStreamEvent),
    next,
    isCaughtUp: caughtUp,
  };
}
