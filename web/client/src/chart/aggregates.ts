// Reduces each bucket to one value: an aggregate of a field, or the count of events.

import { Line } from "./line.js";
import { type Bucket, bucketOf, type Period, type Range, type Table } from "./table.js";

export const aggregates: Readonly<Record<string, (bucket: Bucket) => number>> = {
  mean: ({ mean }) => mean,
  sum: ({ mean, count }) => mean * count,
  min: ({ min }) => min,
  max: ({ max }) => max,
};

/** A bucket with a single value. It keeps its times, by which a line recognizes outages. */
export function flatten(bucket: Bucket, measure: (bucket: Bucket) => number): Bucket {
  if (bucket.count === 0) return bucket;
  const value = measure(bucket);
  return { ...bucket, nulls: 0, min: value, max: value, first: value, last: value };
}

type Steps = ReturnType<typeof totaledSteps>;

/**
 * Returns the starts of the first and the last step that get a count or a sum, and the time until which the totals are
 * known. A step that the start of the period cuts would look like a drop, so it counts only if no whole step has data.
 */
export function totaledSteps(table: Table, period: Period, range: Range) {
  const [{ stepMs, extent }, { now, since, until }] = [table, period];
  const startOf = (time: number) => Math.floor(time / stepMs) * stepMs;
  const isForecast = extent[1] > now + 60_000;
  const knownUntil = Math.min(until, isForecast ? Infinity : Math.max(now, extent[1]));
  // Otherwise, a series may not have existed before its first event.
  const startsWithZeros = table.covers(period) || table.groups.size === 0;
  const [from, to] = startsWithZeros ? range : extent;
  const first = Math.max(startOf(from), -startOf(-since));
  const last = startOf(Math.min(range[1], until - 1, Math.max(now, extent[1])));
  const isPartial = first > Math.min(last, startOf(knownUntil) - stepMs, to);
  return {
    first: isPartial ? startOf(from) : first,
    last,
    knownUntil,
    stepMs,
    isPartial,
    startsWithZeros,
  };
}

/** A step without events has the total 0. */
export function lineOfTotals(
  series: ReadonlyMap<number, Bucket>,
  { first, last, knownUntil, stepMs, startsWithZeros }: Steps,
  measure: (bucket: Bucket) => number,
): Line {
  const earliest = startsWithZeros ? first : [...series.keys()].reduce((a, b) => Math.min(a, b));
  const totals: Bucket[] = [];
  for (let start = Math.max(first, earliest); start <= last; start += stepMs) {
    const bucket = series.get(start);
    totals.push(bucketOf(start, bucket ? (bucket.count > 0 ? measure(bucket) : null) : 0));
  }
  const newest = last + stepMs > knownUntil ? totals.pop() : undefined;
  return new Line(totals, stepMs, { unfinished: newest && { ...newest, lastAtMs: knownUntil } });
}
