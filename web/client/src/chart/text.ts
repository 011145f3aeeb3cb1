// The words and numbers that a chart shows. Times are in the browser's zone, unless they are dates.

import { namesOf } from "./payload.js";

const plain = new Intl.NumberFormat("en", { maximumSignificantDigits: 15 });
const compact = new Intl.NumberFormat("en", { maximumSignificantDigits: 15, notation: "compact" });
const dateFormat = (options: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat("en-GB", options).format;
const month = dateFormat({ month: "short", year: "numeric" });
const day = dateFormat({ day: "numeric", month: "short" });
const minute = dateFormat({ timeStyle: "short" });
const second = dateFormat({ timeStyle: "medium" });
const fraction = dateFormat({ minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3 });
export const dayMs = 86_400_000;

const dateAndTime = dateFormat({ dateStyle: "medium", timeStyle: "medium" });
const utcDateAndTime = dateFormat({ dateStyle: "medium", timeStyle: "medium", timeZone: "UTC" });
const utcDate = dateFormat({ dateStyle: "medium", timeZone: "UTC" });

/** A date is stored as midnight in UTC, which is the previous day in a zone to the west. */
export function formatPeriod(ends: readonly number[], isUtc = false): string {
  const areDates = ends.every((at) => at % dayMs === 0);
  const text = [
    ...new Set(ends.map(areDates ? utcDate : isUtc ? utcDateAndTime : dateAndTime)),
  ].join(" to ");
  return areDates || isUtc ? `${text} (UTC)` : text;
}

export function formatTick(at: number, stepMs: number): string {
  if (stepMs >= 365 * dayMs) return `${new Date(at).getFullYear()}`;
  if (stepMs >= 28 * dayMs) return month(at);
  if (stepMs < 60_000) return stepMs < 1000 ? fraction(at) : second(at);
  return stepMs >= dayMs || minute(at) === "00:00" ? day(at) : minute(at);
}

/** Very large numbers get an exponent, so that rounded digits do not look exact. */
export function formatValue(value: number, isCompact = false): string {
  const size = Math.abs(value);
  if (size >= 1e15 || (size > 0 && size < 1e-6))
    return Number(value.toPrecision(15)).toExponential();
  return (isCompact ? compact : plain).format(value).replace("B", "G"); // "B" for billions would be read as bytes.
}

export type Format = (value: number) => string;

/**
 * By default, a value keeps four significant digits, two decimals, and enough digits to tell the values of a plot apart.
 * `spread` is the difference between their extremes.
 */
export function formatOf(
  unit: string | undefined,
  decimals: number | undefined,
  spread: number,
): Format {
  const magnitude = (value: number) => Math.floor(Math.log10(Math.abs(value)));
  const suffix = unit ? `${unit === "%" ? "" : " "}${unit}` : "";
  const fixed = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  return (value) => {
    if (decimals !== undefined && Math.abs(value) < 1e15)
      return value.toLocaleString("en", fixed).replace(/^-(?=[0.]*$)/, "") + suffix;
    const resolution = spread > 0 ? Math.min(-2, magnitude(spread) - 1) : -2;
    const digits = Math.min(Math.max(4, magnitude(value) - resolution + 1), 15);
    return formatValue(Number(value.toPrecision(digits))) + suffix;
  };
}

export const plural = (count: number, noun: string): string =>
  `${plain.format(count)} ${noun}${count === 1 ? "" : "s"}`;

export function formatStep(stepMs: number): string {
  const units = Object.entries({ day: dayMs, hour: 3_600_000, minute: 60_000, second: 1000 });
  const [unit, length] = units.find(([, one]) => one <= stepMs) ?? ["millisecond", 1];
  return stepMs === length ? unit : plural(stepMs / length, unit);
}

/** Returns `cpu.user` for `/cpu/user`. A name is quoted if it would otherwise be ambiguous. */
export function fieldName(field: string): string {
  if (!field.startsWith("/")) return field || "Payload";
  return namesOf(field)
    .map((name) => (/^\s*$|[."]/.test(name) ? JSON.stringify(name) : name))
    .join(".");
}
