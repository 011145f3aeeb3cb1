// Chooses the fields, the series, the time and the period that the attributes leave open.

import { numberOf, timeOf } from "./payload.js";
import { distinct, type Sample, shareOf, wordsOf } from "./sample.js";
import type { Settings } from "./settings.js";
import { findSources, namesSource } from "./sources.js";
import type { ChartChoices } from "./types.js";

const timeName = /\b(t|ts|dt|time|timestamp|date|datetime|epoch|at|when|created|updated)\b/;
const eventTimeName = /^(t|ts|time|timestamp|date|datetime)$/;
const bookkeepingName = /^(seq|sequence|interval|version|year|month|day|hour|ts|timestamp)$/;
/** A time in whole seconds differs from the time of storage by up to one second. */
const delayMaxMs = 1500;
const hourMs = 3_600_000;

export function choose(settings: Settings, sample: Sample): ChartChoices {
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
  const time = settings.time ?? chooseTime(sample, times);
  const payloadTimes =
    time === "stored" ? undefined : sample.column(time).map((value) => timeOf(value, time) ?? NaN);
  const by =
    settings.by ??
    findSources(
      sample,
      labels.filter((name) => !fields.includes(name)),
      payloadTimes,
    );
  const isImport = payloadTimes?.some((at, row) => (sample.storedAt[row] ?? 0) - at > hourMs);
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
    available: { fields: numbers, by: [...labels, ...codes], time: times },
  };
}

/** A number needs a fitting name and size, because `time` can also be a duration. */
function isTime(sample: Sample, name: string): boolean {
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

/** Prefers the time of storage, because the gateway then reads only the events of the period. */
function chooseTime(sample: Sample, times: readonly string[]): string {
  const differs = (name: string) =>
    shareOf(
      sample.column(name),
      (value, row) =>
        Math.abs((timeOf(value, name) ?? NaN) - (sample.storedAt[row] ?? 0)) > delayMaxMs,
    ) > 0.05;
  const varying = times.filter((name) => distinct(sample.values(name)) > 1);
  const named = varying.filter((name) => eventTimeName.test(wordsOf(name)));
  // A time that rarely changes, such as that of the last boot, is not the time of the event.
  const candidates =
    named.length > 0
      ? named
      : varying.filter((name) => distinct(sample.values(name)) > distinct(sample.storedAt) / 2);
  return (candidates.every(differs) ? candidates[0] : undefined) ?? "stored";
}
