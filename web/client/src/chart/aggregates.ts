// Reduces each bucket to one value: an aggregate of a field, or the count of events.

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

/**
 * Returns the starts of the first and the last step that get a count or a sum. A step that the period or the present
 * cuts would look like a drop, so it is drawn only as long as no whole step has data.
 */
export function totaledSteps(
  { stepMs, extent }: Table,
  { now, since, until }: Period,
  range: Range,
) {
  const startOf = (time: number) => Math.floor(time / stepMs) * stepMs;
  const end = startOf(Math.min(range[1], until - 1, Math.max(now, extent[1])));
  const first = Math.max(startOf(extent[0]), -startOf(-since));
  const cutAt = Math.min(until, extent[1] > now + 60_000 ? Infinity : now);
  const last = Math.min(end, startOf(cutAt) - stepMs);
  const isPartial = first > Math.min(last, extent[1]);
  return isPartial ? { first: -Infinity, last: end, isPartial } : { first, last, isPartial };
}

/** After the first event of a series, a step without events has the total 0. */
export function* totalsOf(
  series: ReadonlyMap<number, Bucket>,
  stepMs: number,
  { first, last }: { readonly first: number; readonly last: number },
  measure: (bucket: Bucket) => number,
) {
  const earliest = [...series.keys()].reduce((a, b) => Math.min(a, b));
  for (let start = Math.max(first, earliest); start <= last; start += stepMs) {
    const bucket = series.get(start);
    yield bucketOf(start, bucket ? (bucket.count > 0 ? measure(bucket) : null) : 0);
  }
}
