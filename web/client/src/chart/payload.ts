// Reads numbers, times and labels from an event by the rules of gateway/delivery/bucket_sink.cpp.

import type { StreamEvent } from "../types.js";

export type Scalar = string | number | boolean | null;
export type ChartEvent = Pick<
  StreamEvent,
  "stream" | "key" | "createdAtMs" | "contentType" | "deleted" | "payload"
>;

const numeral = /^-?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
const clock = /([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d|60)(?:[.,](\d+))?)?/.source;
const offset = /([-+ ])([01]\d|2[0-3]):?([0-5]\d)?/.source;
const dateTime = new RegExp(`^(\\d{4}-\\d\\d-\\d\\d)(?:[T ]${clock}|(?! ))(?:Z|${offset})?$`, "i");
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
  const ms = Math.abs(number) < 1e11 ? number * 1000 : number;
  return ms >= year0Ms && ms < year10000Ms ? Math.floor(ms + 0.5) : undefined;
}

function parseDateTime(text: string): number | undefined {
  const [
    ,
    date,
    hour = 0,
    minute = 0,
    second = 0,
    fraction = "",
    sign,
    zoneHour = 0,
    zoneMinute = 0,
  ] = dateTime.exec(text.replaceAll("/", "-").replace(/^\d{4}-\d\d$/, "$&-01")) ?? [];
  if (!date) return undefined;
  const day = new Date(date);
  if (day.getUTCDate() !== Number(date.slice(8))) return undefined;
  const zone = (sign === "-" ? -1 : 1) * (60 * +zoneHour + +zoneMinute);
  return day.setUTCHours(+hour, +minute - zone, +second, +fraction.padEnd(3, "0").slice(0, 3));
}

export function labelOf(event: ChartEvent, json: unknown, by: string): Scalar {
  if (by === "stream") return event.stream;
  return by === "key" ? event.key || null : (scalarAt(json, by) ?? null);
}
