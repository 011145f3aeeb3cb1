// A place in a stream, as people say it: an event's number, or a time.

import { parseDuration } from "../../../client/src/duration.js";
import { readJson, streamPath } from "../gateway/rest.js";

/** The time is in Unix seconds. */
export type Place = { readonly number: number } | { readonly time: number };

export const placeForms =
  "Enter a sequence number, or a time such as 14:05, 2 h ago or 2026-01-31 14:05.";

const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

const forms: readonly (readonly [RegExp, (found: readonly string[], now: Date) => Place])[] = [
  [
    /^(\d{1,15}|\d{1,3}(?:,\d{3}){1,4})$/,
    ([, digits = ""]) => ({ number: Number(digits.replaceAll(",", "")) }),
  ],
  [/^(\d{1,2}):(\d\d)(?::(\d\d))?$/, ([, ...clock], now) => ({ time: lately(clock, now) })],
  [
    /^(\d{4})-(\d\d)-(\d\d)(?:[t ](\d\d):(\d\d)(?::(\d\d))?)?$/,
    ([, year, month, ...rest]) => ({ time: timeOf(Number(year), Number(month) - 1, rest) }),
  ],
  [
    // As this page shows them.
    /^(\d{1,2}) ([a-z]{3})[a-z]*(?: (\d{4}))?(?:,? (\d\d):(\d\d)(?::(\d\d))?)?$/,
    ([, day, month = "", year, ...clock], now) => ({
      time: timeOf(Number(year ?? now.getFullYear()), months.indexOf(month), [day, ...clock]),
    }),
  ],
];

/** Undefined where it is neither. */
export function parsePlace(text: string, now = new Date()): Place | undefined {
  const age = parseDuration(text.trim().replace(/^-| ago$/gi, ""));
  if (age !== undefined) return { time: Math.max(0, now.getTime() / 1000 - age) };
  const said = text.trim().toLowerCase();
  for (const [form, read] of forms) {
    const found = form.exec(said);
    if (found) return read(found, now);
  }
  return undefined;
}

/** In this device's time zone. */
function timeOf(year: number, month: number, rest: readonly (string | undefined)[]): number {
  const [day = 1, hour = 0, minute = 0, second = 0] = rest.map((part) => Number(part ?? 0));
  return new Date(year, month, day, hour, minute, second).getTime() / 1000;
}

/** Today, or yesterday where that is still to come. */
function lately(clock: readonly (string | undefined)[], now: Date): number {
  const at = (day: number) => timeOf(now.getFullYear(), now.getMonth(), [String(day), ...clock]);
  const today = at(now.getDate());
  return today * 1000 > now.getTime() ? at(now.getDate() - 1) : today;
}

/** The number of the event that is there: of a time, the first one since, or else the newest. */
export async function findPlace(
  stream: string,
  place: Place,
  signal: AbortSignal,
): Promise<number> {
  if ("number" in place) return place.number;
  const since = new Date(place.time * 1000).toISOString();
  const { events, head } = await readJson<FirstSince>(
    `${streamPath(stream)}/events?since=${since}&limit=1`,
    signal,
  );
  return events[0]?.sequence ?? head;
}

interface FirstSince {
  readonly events: readonly { readonly sequence: number }[];
  readonly head: number;
}
