// Decides which samples of a series are connected, and where the series has a value.

import { quantile } from "./sample.js";
import type { Bucket } from "./table.js";

export type Point = readonly [time: number, value: number];

/** A silence of more usual intervals than this is an outage. Daily data stays connected over a long weekend. */
const intervalsMax = 5;
/** Shorter pauses are common on a busy machine. */
const outageMinMs = 2000;
/** A feed whose events are complete only until an earlier time has been interrupted. */
export const lagMaxMs = 3000;
/** How many intervals on either side show the rate of a publisher that has slowed down. */
const neighbours = 10;

/** The upper quartile ignores both the short intervals within bursts and the few long ones of outages. */
const usualOf = (intervals: readonly number[]): number => quantile(intervals, 0.75);

/** A run lasts longer than a burst. */
const holdsRun = ({ count, firstAtMs, lastAtMs }: Bucket) =>
  count > 3 && lastAtMs - firstAtMs > 10_000;

interface LineOptions {
  /** The line has one point in the middle of each bucket. */
  readonly isAggregated?: boolean;
  readonly unfinished?: Bucket | undefined;
}

export class Line {
  readonly buckets: readonly Bucket[];
  /** The total of the step after `buckets`, from its start to the time until which it is known. */
  readonly unfinished: Bucket | undefined;
  /** The time from each bucket's last sample to the next bucket's first. */
  readonly #intervals: readonly number[];
  readonly #usual: number;
  readonly #stepMs: number;
  readonly #isAggregated: boolean;

  constructor(
    buckets: Iterable<Bucket>,
    stepMs: number,
    { isAggregated = false, unfinished }: LineOptions = {},
  ) {
    this.unfinished = unfinished;
    this.#isAggregated = isAggregated;
    this.buckets = [...buckets].sort((a, b) => a.firstAtMs - b.firstAtMs);
    this.#intervals = this.buckets
      .slice(1)
      .map(({ firstAtMs }, index) => firstAtMs - (this.buckets[index] as Bucket).lastAtMs);
    this.#usual = usualOf(this.#intervals);
    this.#stepMs = stepMs;
  }

  /** The point of the unfinished step. It is omitted while it is smaller than the previous one, and so no false drop. */
  get tip(): Point | undefined {
    const { firstAtMs = 0, last = null } = this.unfinished ?? {};
    const previous = this.buckets.at(-1)?.last ?? 0;
    return last !== null && Math.abs(last) >= Math.abs(previous) ? [firstAtMs, last] : undefined;
  }

  /** Returns the runs of connected points. */
  segments(): Point[][] {
    const segments: Point[][] = [];
    this.buckets.forEach((bucket, index) => {
      (this.#isAggregated ? centerOf : pointsOf)(bucket).forEach((point, place) => {
        // The position of a null within its bucket is unknown, so no points of that bucket are connected.
        const isJoined = place === 0 ? this.#joinsNext(index - 1) : bucket.nulls === 0;
        if (isJoined) segments.at(-1)?.push(point);
        else segments.push([point]);
      });
    });
    return segments;
  }

  /** Returns the last value, unless the series has fallen silent. */
  current(now: number): number | null {
    if (this.unfinished)
      return now - this.unfinished.lastAtMs > lagMaxMs ? null : this.unfinished.last;
    const index = this.buckets.filter(({ firstAtMs }) => firstAtMs <= now + 60_000).length - 1; // Skips forecasts.
    const newest = this.buckets[index];
    if (!newest) return null;
    const silence = now - newest.lastAtMs;
    // Samples take time to arrive, and the first few say little about the interval.
    const graceMs = index < neighbours ? 60_000 : 15_000;
    return silence > graceMs && this.#isOutage(silence, index) ? null : newest.last;
  }

  /** Returns the nearest bucket if the line passes through this time, or comes within `toleranceMs` of it. */
  bucketAt(time: number, toleranceMs: number): Bucket | undefined {
    const { firstAtMs: from = Infinity, lastAtMs: to = 0 } = this.unfinished ?? {};
    if (time >= from - this.#stepMs / 2)
      return time <= to + toleranceMs ? this.unfinished : undefined;
    const index = this.buckets.filter(({ firstAtMs }) => firstAtMs <= time).length - 1;
    const [before, after] = [this.buckets[index], this.buckets[index + 1]];
    const back = time - (before?.lastAtMs ?? -Infinity);
    const ahead = (after?.firstAtMs ?? Infinity) - time;
    const isJoined = this.#joinsNext(index) || (!after && this.unfinished);
    if (Math.min(back, ahead) > toleranceMs && !isJoined) return undefined;
    return back <= ahead ? before : after;
  }

  #joinsNext(index: number): boolean {
    const interval = this.#intervals[index];
    if (
      interval === undefined ||
      this.buckets[index]?.last === null ||
      this.buckets[index + 1]?.first === null
    )
      return false;
    return interval <= this.#stepMs || !this.#isOutage(interval, index);
  }

  #isOutage(silence: number, index: number): boolean {
    // A bucket can hold a whole run of a publisher, whose usual interval is then shorter than the step.
    if (
      silence > intervalsMax * this.#stepMs &&
      this.buckets.slice(index, index + 2).some(holdsRun)
    )
      return true;
    if (silence <= Math.max(outageMinMs, intervalsMax * this.#usual)) return false;
    const nearby = this.#intervals.slice(Math.max(0, index - neighbours), index + neighbours + 1);
    return silence > intervalsMax * usualOf(nearby);
  }
}

const centerOf = ({ last, firstAtMs, lastAtMs }: Bucket): Point[] =>
  last === null ? [] : [[(firstAtMs + lastAtMs) / 2, last]];

function pointsOf({ count, min, max, first, firstAtMs, last, lastAtMs }: Bucket): Point[] {
  if (count === 0) return [];
  const extremes = (first ?? min) <= (last ?? max) ? [min, max] : [max, min];
  const points = [...new Set(extremes)]
    .filter((value) => value !== first && value !== last)
    .map((value): Point => [(firstAtMs + lastAtMs) / 2, value]);
  if (first !== null) points.unshift([firstAtMs, first]);
  if (last !== null && (count > 1 || first === null)) points.push([lastAtMs, last]);
  return points;
}
