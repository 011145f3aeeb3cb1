// Reads numbers, times and labels from an event by the rules of gateway/buckets/sample_extractor.cpp.
// The times follow gateway/base/moment.cpp, and both are tested with tests/fixtures/times.json.

import type { StreamEvent } from "../types.js";

export type Scalar = string | number | boolean | null;
export type ChartEvent = Pick<
  StreamEvent,
  "stream" | "key" | "createdAtMs" | "contentType" | "deleted" | "payload"
>;

const numeral = /^-?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
const clock = /([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d|60)(?:[.,](\d+))?)?/.source;
const offset = /([-+ ])([01]\d|2[0-3]):?([0-5]\d)?(?: [a-z]{3,})?/.source;
const zone = `(?: ?(?:Z|UTC|GMT|(?:UTC|GMT)?${offset}))?`;
const dateTime = new RegExp(`^(\\d{4}-\\d\\d-\\d\\d)(?:[T ]${clock})?${zone}$`, "i");
const compactDateTime = /^(\d{4})(\d\d)(\d\d)(?:[T _-]?(\d\d):?(\d\d)(?::?(\d\d))?|(?!-))/i;
/** YYYYMMDD, YYYYMMDDhhmm or YYYYMMDDhhmmss, with a year from 1700 to 2199. */
const compactNumber =
  /^(1[7-9]|2[01])\d\d(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])(([01]\d|2[0-3])[0-5]\d|\d{6}(\.\d+)?)?$/;
const [year0Ms, year10000Ms] = [-62_167_219_200_000, 253_402_300_800_000];

export const isContainer = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null;

/** Returns the payload if it is JSON, also under another content type. */
export function jsonOf({ payload }: ChartEvent): unknown {
  if (!isContainer(payload) || payload["@type"] !== "xsd:base64Binary") return payload;
  try {
    const bytes = Uint8Array.from(atob(`${payload["@value"]}`), (one) => one.charCodeAt(0));
    return JSON.parse(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    return undefined;
  }
}

export const namesOf = (pointer: string): string[] =>
  pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));

export function scalarAt(json: unknown, pointer: string): Scalar | undefined {
  let value = json;
  for (const name of namesOf(pointer))
    value =
      isContainer(value) && {}.propertyIsEnumerable.call(value, name) ? value[name] : undefined;
  return isContainer(value) ? undefined : (value as Scalar | undefined);
}

export function numberOf(value: unknown): number | null {
  const number = typeof value === "string" && numeral.test(value) ? Number(value) : value;
  return Number.isFinite(number) ? (number as number) : null;
}

/** Returns milliseconds since 1970. A time without a zone is in UTC. */
export function timeOf(value: unknown, pointer = ""): number | undefined {
  const number = numberOf(value);
  if (number === null) return typeof value === "string" ? parseDateTime(value) : undefined;
  if (/\/year$/i.test(pointer)) return parseDateTime(`${number}-01-01`);
  if (!compactNumber.test(`${number}`)) return unixTimeMs(number);
  const ms = parseDateTime(`${Math.floor(number)}`);
  return ms === undefined ? undefined : ms + Math.round((number % 1) * 1000);
}

/** The magnitude determines the unit. The small addends compensate for floating-point errors. */
function unixTimeMs(number: number): number | undefined {
  const size = Math.abs(number);
  if ((size >= 1e16 && size <= 1e17) || size >= 1e19) return undefined;
  const ms =
    size < year10000Ms
      ? number * (size < 1e11 ? 1000 : 1) + 0.5
      : number / (size < 1e16 ? 1e3 : 1e6) + 0.0005;
  return ms < year0Ms ? undefined : Math.floor(ms);
}

/** Rewrites a compact date, a date with slashes or a month as YYYY-MM-DD. */
function withHyphens(text: string): string {
  return text
    .replace(compactDateTime, (_, year, month, day, ...time) => {
      const clock = time.slice(0, 3).filter(Boolean).join(":");
      return `${year}-${month}-${day}${clock && `T${clock}`}`;
    })
    .replace(
      /^(\d{4})[-/](\d\d)(?:[-/](\d\d)|$)/,
      (_, year, month, day = "01") => `${year}-${month}-${day}`,
    );
}

function parseDateTime(text: string): number | undefined {
  const [, date, hour, minute = 0, second = 0, fraction = "", sign, zoneHour = 0, zoneMinute = 0] =
    dateTime.exec(withHyphens(text)) ?? [];
  // A query string turns a plus sign into a space, but a space after a date introduces the time.
  if (!date || (sign === " " && !hour)) return undefined;
  const day = new Date(date);
  if (day.getUTCDate() !== Number(date.slice(8))) return undefined;
  const ahead = (sign === "-" ? -1 : 1) * (60 * +zoneHour + +zoneMinute);
  const ms = +fraction.padEnd(3, "0").slice(0, 3);
  return day.setUTCHours(+(hour ?? 0), +minute - ahead, +second, ms);
}

export function labelOf(event: ChartEvent, json: unknown, by: string): Scalar {
  if (by === "stream") return event.stream;
  return by === "key" ? event.key || null : (scalarAt(json, by) ?? null);
}
