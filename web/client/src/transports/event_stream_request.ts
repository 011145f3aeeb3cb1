// Which subscriptions share an event stream, and how that is asked for.

import { queryOf } from "../protocol/http.js";
import { viewOf } from "../protocol/view.js";
import { type SubscriptionRequest, topicOf } from "../protocol/wire.js";
import { firstPart } from "../readers/subscription_state.js";
import { type Place, writeId } from "./event_stream_parser.js";

/** One stream or pattern that is followed, from its request on. */
export interface Followed {
  readonly asked: SubscriptionRequest;
  /** Where it stands, or is to begin if that is a number. A pattern has none. */
  place: Place | undefined;
  isAccepted?: boolean;
  hasLostRows?: boolean;
  /** According to the current response. Undefined if the stream has never been stale. */
  stale?: boolean;
  /** Of the stream when this response began. Reaching it is being live; undefined once that was told. */
  head?: number | undefined;
}

/** Characters: proxies take 8 KB for the path of a request, and for a header. */
const positionsMax = 4000;

/** The parameters that resume a stream from its place. They apply to all streams of a response. */
function resumeOptions({ asked, place, hasLostRows = asked.allowLostRows }: Followed): object {
  const isLoading = place && firstPart(place.cursor, place.latestThrough);
  return { ...viewOf(asked), ...(isLoading && hasLostRows && { allowLostRows: true }) };
}

/** The parameters that apply to all streams of a response. */
function optionsOf(followed: Followed): object {
  const { "@type": _, stream, ref, ...start } = followed.asked;
  return followed.place ? resumeOptions(followed) : start;
}

/** Streams share a response if they have the same view, and either a place or the same start. Patterns never do. */
export function shareOut(streams: Iterable<Followed>): Followed[][] {
  const groups: Followed[][] = [];
  const open = new Map<string, { readonly group: Followed[]; length: number }>();
  for (const followed of streams) {
    const { stream, match } = followed.asked;
    const view = `${!followed.place} ${queryOf(optionsOf(followed))}`;
    const length = `${queryOf({ stream })}`.length + 40;
    const shared = open.get(view);
    if (shared && shared.length + length <= positionsMax) {
      shared.group.push(followed);
      shared.length += length;
      continue;
    }
    const group = [followed];
    groups.push(group);
    if (match === undefined) open.set(view, { group, length: length + view.length });
  }
  return groups;
}

/** Known where nothing but a number was asked for. */
export function placeOf(asked: SubscriptionRequest): Place | undefined {
  const { match, after, latestThrough, last, since, from, consumer, epoch } = asked;
  const isOther = (match ?? last ?? since ?? from ?? consumer) !== undefined;
  return after === undefined || isOther
    ? undefined
    : { cursor: after as number, epoch, latestThrough };
}

export function requestOf(group: readonly Followed[], ticket: string | undefined): string {
  const first = group[0] as Followed;
  const options = optionsOf(first);
  if (first.asked.match !== undefined)
    return `events?${queryOf({ gap: "event", ticket, ...options })}`;
  const query = queryOf({ gap: "event", id: "epoch", ticket, ...options });
  for (const { asked } of group) query.append("stream", topicOf(asked));
  return `events?${query}`;
}

export function positionOf(group: readonly Followed[]): Record<string, string> {
  const places = group.flatMap(({ asked, place }) =>
    place ? [[topicOf(asked), place] as const] : [],
  );
  return places.length === 0 ? {} : { "Last-Event-ID": writeId(places) };
}
