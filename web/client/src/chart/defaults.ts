// Chooses the fields, the series, the time and the period that the attributes leave open.

import { numberOf, timeOf } from "./payload.js";
import { distinct, type Sample, shareOf, wordsOf } from "./sample.js";
import {
  advancesLikeTime,
  findEventTimes,
  followsStorage,
  individualStorageTimes,
  offsetsOf,
} from "./sample_time.js";
import type { Settings } from "./settings.js";
import { findSources, namesSource } from "./sources.js";
import type { ChartChoices } from "./types.js";

const timeName = /\b(t|ts|dt|time|timestamp|date|datetime|epoch|at|when|created|updated)\b/;
const bookkeepingName = /^(seq|sequence|interval|version|year|month|day|hour|ts|timestamp)$/;
const hourMs = 3_600_000;

/** `omitted` has the measurements for which the default fields have no room. */
export type Choices = ChartChoices & { readonly omitted: readonly string[] };

export function choose(settings: Settings, sample: Sample): Choices {
  const pointers = sample.names.filter((name) => name !== "stream" && name !== "key");
  const times = pointers.filter((name) => isTime(sample, name));
  const others = pointers.filter((name) => !times.includes(name));
  const numbers = others.filter((name) =>
    sample.values(name).some((value) => numberOf(value) !== null),
  );
  const labels = [
    ...(settings.match ? ["stream"] : []),
    ...sample.names.filter((name) => name === "key"),
    ...others.filter((name) => isLabel(sample, name)),
  ];
  const measures = numbers.filter(
    (name) =>
      !labels.includes(name) &&
      !settings.by?.includes(name) &&
      name !== settings.time &&
      !bookkeepingName.test(wordsOf(name)),
  );
  // A probe that has been failing for a while has only nulls in the sample.
  const failing = others.filter(
    (name) => sample.values(name).length === 0 && !labels.includes(name),
  );
  const fields = settings.fields ?? (measures.length > 0 ? measures : failing).slice(0, 3);
  const eventTimes = findEventTimes(sample, times);
  // The time of storage is preferred, because it is never wrong, and the gateway then reads only the period.
  const isStorageRight = eventTimes.some((name) => followsStorage(sample, name));
  const time = settings.time ?? (isStorageRight ? undefined : eventTimes[0]) ?? "stored";
  const measuredAt = time === "stored" ? eventTimes[0] : time;
  const by =
    settings.by ??
    findSources(
      sample,
      labels.filter((name) => !fields.includes(name)),
      measuredAt === undefined ? individualStorageTimes(sample) : sample.times(measuredAt),
    );
  const isImport = shareOf(offsetsOf(sample, time), (offset) => offset < -hourMs) > 0.1;
  const since = settings.since ?? (isImport || settings.until ? "all" : "-1h");
  // A small integer, such as the number of a core, can name a series if the user says so.
  const codes = measures.filter(
    (name) =>
      !fields.includes(name) &&
      sample.values(name).every(Number.isInteger) &&
      distinct(sample.values(name)) <= sample.values(name).length / 4,
  );
  return {
    fields,
    by,
    time,
    since,
    available: {
      fields: numbers,
      by: [...labels, ...codes],
      time: [...times, ...numbers.filter((name) => advancesLikeTime(sample, name))],
    },
    omitted: settings.fields ? [] : measures.slice(fields.length),
  };
}

/** A number must end near the present, or have a fitting name and size, because `time` can also be a duration. */
function isTime(sample: Sample, name: string): boolean {
  const isRecent = offsetsOf(sample, name).some((offset) => Math.abs(offset) < 48 * hourMs);
  if (isRecent && advancesLikeTime(sample, name)) return true;
  const hasTimeName = timeName.test(wordsOf(name));
  const fits = (value: unknown) => {
    const number = numberOf(value);
    const isUnixTime = hasTimeName && Math.abs(number ?? 0) >= 1e8;
    return (
      timeOf(value, name) !== undefined &&
      (number === null || isUnixTime || wordsOf(name) === "year")
    );
  };
  return shareOf(sample.values(name), fits) > 0.5;
}

function isLabel(sample: Sample, name: string): boolean {
  if (/\b(id|pid|uid)$/.test(wordsOf(name))) return true;
  const values = sample.values(name);
  if (values.length === 0 || values.some((value) => typeof value === "number")) return false;
  // collectd names a core with a string such as "0". Other numeric strings are measurements.
  const isNumbered = (value: unknown) => namesSource(name) && /^\d+$/.test(`${value}`);
  return shareOf(values, (value) => numberOf(value) === null || isNumbered(value)) > 0.75;
}
