// The words and numbers that a chart shows. Times are in the browser's zone.

import type { Feed } from "./feed.js";
import { namesOf } from "./payload.js";
import { groupsMax } from "./table.js";

const plain = new Intl.NumberFormat("en", { maximumSignificantDigits: 15 });
const compact = new Intl.NumberFormat("en", { maximumSignificantDigits: 15, notation: "compact" });
const dateFormat = (options: Intl.DateTimeFormatOptions) =>
  new Intl.DateTimeFormat("en-GB", options).format;
const month = dateFormat({ month: "short", year: "numeric" });
const day = dateFormat({ day: "numeric", month: "short" });
const minute = dateFormat({ timeStyle: "short" });
const second = dateFormat({ timeStyle: "medium" });
const fraction = dateFormat({ minute: "2-digit", second: "2-digit", fractionalSecondDigits: 3 });
const dayMs = 86_400_000;

const dateAndTime = dateFormat({ dateStyle: "medium", timeStyle: "medium" });
const utcDate = dateFormat({ dateStyle: "medium", timeZone: "UTC" });

/** A date is stored as midnight in UTC, which is the previous day in a zone to the west. */
export function formatPeriod(ends: readonly number[]): string {
  const areDates = ends.every((at) => at % dayMs === 0);
  const text = [...new Set(ends.map(areDates ? utcDate : dateAndTime))].join(" to ");
  return areDates ? `${text} (UTC)` : text;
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

export const describeState = ({ state, error, period, table }: Feed): string =>
  ({
    loading: "Loading…",
    missing: "Waiting for the stream, which does not exist",
    live: period.until < period.now ? "Past period" : "Live",
    ended: "The stream is closed",
    disconnected: table
      ? "No connection"
      : "No connection: the gateway is unreachable, or does not allow this origin",
    retrying: `Retrying: ${error}`,
    stopped: `Stopped: ${error}`,
  })[state];

const omissions: Readonly<Record<string, string>> = {
  trimmed: "Earlier events are no longer stored.",
  compacted: "Earlier events have been compacted, and are not included.",
  stale: "The stream is stale: it may differ from its source.",
  "series-omitted": `Some series are omitted, because a chart has at most ${groupsMax}. Use a filter to see them.`,
};

export function describeOmissions({ table, hasObjectArrays, choices }: Feed): string {
  if (!table) return "";
  const sentences = [...table.incomplete].map(
    (reason) => omissions[reason] ?? `Events may be missing (${reason}).`,
  );
  if (table.untimed > 0)
    sentences.push(
      `The chart omits ${plural(table.untimed, "event")} without a valid time in ${fieldName(table.query.time)}.`,
      "Write it as 2026-01-31, as 2026-01-31T08:00:00Z, or as a Unix time.",
    );
  const numeric = choices?.available.fields ?? [];
  const unknown = table.query.fields.filter((field) => !numeric.includes(field));
  if (table.groups.size === 0 && numeric.length > 0 && unknown.length > 0)
    sentences.push(
      `Recent events have no number in ${unknown.join(", ")}, but in ${numeric.slice(0, 8).join(", ")}.`,
    );
  if (hasObjectArrays)
    sentences.push(
      "Arrays of objects are not drawn. Publish such an array with ?each=element to store one event per element.",
    );
  return sentences.join(" ");
}
