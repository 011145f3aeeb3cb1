// A place in a stream, as people write it: a sequence number or a time.

import { parseDuration } from "../../../client/src/protocol/duration.js";

/** In Unix milliseconds. A time includes its whole second, unless it has a fraction or is an age. `end` is exclusive. */
export interface Instant {
  readonly start: number;
  readonly end: number;
}

export type Place = { readonly number: number } | Instant;

/** Year, month from 1, day, hour, minute and second. */
type Fields = readonly [number, number, number, number, number, number];
type Groups = Readonly<Record<string, string | undefined>>;

const monthNames =
  "january february march april may june july august september october november december".split(
    " ",
  );

const clock = String.raw`(?<hour>\d{1,2}):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?`;
const zone = String.raw`(?<zone>z|utc|[-+]\d\d(?::?[0-5]\d)?)`;
const timeForms = [
  clock,
  String.raw`(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)(?:[t ]${clock} ?${zone}?)?`,
  // As this page shows them.
  String.raw`(?<day>\d{1,2}) (?<monthName>[a-z]{3,})(?: (?<year>\d{4}))?(?:,? ${clock})?`,
].map((form) => new RegExp(`^${form}$`));

/** A time without a zone is in that of the device. Throws an Error for any other text, and for an impossible time. */
export function parsePlace(text: string, now = new Date()): Place {
  const plain = text.trim().replace(/\s+/g, " ");
  if (/^(\d{1,15}|\d{1,3}(,\d{3}){1,4})$/.test(plain))
    return { number: Number(plain.replaceAll(",", "")) };
  const age = parseDuration(plain.replace(/^-| ago$/gi, ""));
  if (age !== undefined) {
    const start = now.getTime() - Math.round(age * 1000);
    return { start, end: start + 1 };
  }
  const groups = timeForms.map((form) => form.exec(plain.toLowerCase())?.groups).find(Boolean);
  if (!groups)
    throw new Error(
      "Enter a sequence number, or a time such as 14:05, 2 h ago or 2026-01-31 14:05.",
    );
  const second = timeOf(fieldsOf(groups, now), groups.zone);
  if (second === undefined) throw new Error(`The time “${plain}” does not exist.`);
  const start = second + Number((groups.fraction ?? "").slice(0, 3).padEnd(3, "0"));
  return { start, end: start + (groups.fraction ? 1 : 1000) };
}

/** A missing date or year is the most recent one that fits. */
function fieldsOf(groups: Groups, now: Date): Fields {
  const { hour = 0, minute = 0, second = 0, monthName } = groups;
  const time = [Number(hour), Number(minute), Number(second)] as const;
  if (!groups.day) {
    const date = new Date(now);
    const isToCome = date.setHours(...time, 0) > now.getTime();
    const last = new Date(now.getFullYear(), now.getMonth(), now.getDate() - Number(isToCome));
    return [last.getFullYear(), last.getMonth() + 1, last.getDate(), ...time];
  }
  const day = Number(groups.day);
  const month = monthName
    ? monthNames.findIndex((name) => name.startsWith(monthName)) + 1
    : Number(groups.month);
  const isToCome = (month - now.getMonth() - 1 || day - now.getDate()) > 0;
  return [Number(groups.year ?? now.getFullYear() - Number(isToCome)), month, day, ...time];
}

/**
 * `Date` rolls an impossible time over into a later one, also in the hour that summer time skips, so its fields are
 * compared with the given ones. Of a time that occurs twice, it returns the earlier one.
 */
function timeOf(fields: Fields, zone: string | undefined): number | undefined {
  const [year, month, ...rest] = fields;
  const wall = new Date(Date.UTC(year, month - 1, ...rest));
  const written = wall.toISOString().split(/\D/).map(Number);
  if (fields.some((field, index) => field !== written[index])) return undefined;
  if (zone) {
    const [, sign, hours = 0, minutes = 0] = /([-+])(\d\d):?(\d\d)?/.exec(zone) ?? [];
    const offset = (Number(hours) * 60 + Number(minutes)) * (sign === "-" ? -1 : 1);
    return Math.abs(offset) < 24 * 60 ? wall.getTime() - offset * 60_000 : undefined;
  }
  const local = new Date(year, month - 1, ...rest);
  return local.getHours() === rest[1] && local.getMinutes() === rest[2]
    ? local.getTime()
    : undefined;
}
