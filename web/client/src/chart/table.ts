// The gateway's buckets, continued with live events by the rules of gateway/buckets/bucket_table.cpp.

import {
  type ChartEvent,
  jsonOf,
  labelOf,
  numberOf,
  type Scalar,
  scalarAt,
  timeOf,
} from "./payload.js";

export const groupsMax = 50;
export const bucketsMax = 50_000;
const labelBytesMax = 4096;
const stepsMs = [5, 10, 50, 100, 500, 1e3, 5e3, 1e4, 3e4, 6e4, 3e5, 6e5, 18e5, 36e5, 108e5];

export type Range = readonly [from: number, to: number];
/** `now` is the present, or the time at which the feed lost its connection. */
export type Period = Readonly<Record<"now" | "since" | "until", number>>;

export interface Bucket {
  /** Of numbers. If it is 0, `min` and `max` are infinite. */
  count: number;
  nulls: number;
  min: number;
  max: number;
  /** 0 if `count` is 0. */
  mean: number;
  first: number | null;
  firstAtMs: number;
  last: number | null;
  lastAtMs: number;
}

export interface BucketsResponse {
  readonly next: number | string;
  readonly epoch?: string;
  /** The permissions with which a pattern was read. */
  readonly access?: string;
  readonly nowMs: number;
  readonly stepMs: number;
  readonly incomplete?: readonly string[];
  readonly untimed?: number;
  readonly series: readonly {
    readonly field?: string;
    readonly labels: Labels;
    /** A count of events has only `start` and `count`. */
    readonly buckets: readonly (Partial<Bucket> & { start: string })[];
  }[];
}

export interface Query {
  /** Empty to count events. */
  readonly fields: readonly string[];
  readonly by: readonly string[];
  readonly time: string;
  /** Infinite if the user has chosen the step. That step is doubled only if there would be too many buckets. */
  readonly steps: number;
}

type Labels = Readonly<Record<string, Scalar>>;
/** By the start of the bucket, in no particular order. */
type Series = Map<number, Bucket>;

/** The events with equal labels. It has a series for each field. */
export interface Group {
  readonly labels: readonly Scalar[];
  readonly series: readonly Series[];
}

export class Table {
  readonly query: Query;
  readonly groups = new Map<string, Group>();
  readonly incomplete: Set<string>;
  stepMs: number;
  untimed: number;
  /** The time of the oldest event that is known, also from before the period. */
  beganAt = Infinity;
  #size = 0;
  #earliest = Infinity;
  #latest = -Infinity;

  constructor(query: Query, response: BucketsResponse) {
    this.query = query;
    this.stepMs = response.stepMs;
    this.untimed = response.untimed ?? 0;
    this.incomplete = new Set(response.incomplete);
    for (const { field, labels, buckets } of response.series) {
      const series =
        this.#groupOf(labels)?.series[field === undefined ? 0 : query.fields.indexOf(field)];
      if (!series) continue;
      for (const { start, ...given } of buckets) {
        const noExtremes = given.count === 0 && { min: Infinity, max: -Infinity, mean: 0 };
        this.#merge(series, { ...bucketOf(Date.parse(start), 1), ...given, ...noExtremes });
      }
    }
  }

  /** The times of the first and the last sample. Both are infinite if there is none. */
  get extent(): Range {
    return [this.#earliest, this.#latest];
  }

  /** True if the stream is older than this period, and no events of the period were removed. */
  covers({ since }: Period): boolean {
    const hasLosses = this.incomplete.has("trimmed") || this.incomplete.has("compacted");
    return this.query.time === "stored" && this.beganAt < since && !hasLosses;
  }

  /** An event of the period that is dated after `horizon` is omitted and reported. */
  add(event: ChartEvent, since = -Infinity, until = Infinity, horizon = Infinity): void {
    if (event.deleted) return;
    const { fields, by, time } = this.query;
    const json = jsonOf(event);
    const values = fields.length > 0 ? fields.map((field) => scalarAt(json, field)) : [1];
    if (values.every((value) => value === undefined)) return;
    const at: number | undefined =
      time === "stored" ? event.createdAtMs : timeOf(scalarAt(json, time), time);
    if (at === undefined) this.untimed += 1;
    if (at === undefined || at < since || at >= until) return;
    if (at >= horizon) return void this.incomplete.add("future");
    const group = this.#groupOf(
      Object.fromEntries(by.map((name) => [name, labelOf(event, json, name)])),
    );
    group?.series.forEach((series, index) => {
      if (values[index] !== undefined) this.#merge(series, bucketOf(at, numberOf(values[index])));
    });
    this.fit(this.#earliest, this.#latest);
  }

  /** Widens the buckets until this period fits into so many steps. */
  fit(from: number, to: number, steps = this.query.steps): void {
    while (this.#size > bucketsMax || (to - this.#startOf(from)) / this.stepMs >= steps)
      this.widen();
  }

  /** Each step is a multiple of the previous one, so the result stays exact. */
  widen(): void {
    const round =
      this.query.steps === Infinity ? undefined : stepsMs.find((step) => step > this.stepMs);
    this.stepMs = round ?? 2 * this.stepMs;
    this.#rebuild(() => true);
  }

  /** A bucket cannot be divided, so it remains until all of its samples are older than `time`. */
  dropBefore(time: number): void {
    // A count does not say when in its bucket the events occurred.
    const limit = this.query.fields.length > 0 ? time : this.#startOf(time);
    if (this.#earliest < limit) this.#rebuild(({ lastAtMs }) => lastAtMs >= limit);
  }

  #startOf(time: number): number {
    return Math.floor(time / this.stepMs) * this.stepMs;
  }

  #groupOf(labels: Labels): Group | undefined {
    const id = JSON.stringify(labels);
    if (this.groups.has(id)) return this.groups.get(id);
    if (this.groups.size === groupsMax || new TextEncoder().encode(id).length > labelBytesMax) {
      this.incomplete.add("series-omitted");
      return undefined;
    }
    const series = Array.from({ length: this.query.fields.length || 1 }, (): Series => new Map());
    return this.groups.set(id, { labels: Object.values(labels), series }).get(id);
  }

  #merge(series: Series, added: Bucket): void {
    this.#earliest = Math.min(this.#earliest, added.firstAtMs);
    this.beganAt = Math.min(this.beganAt, added.firstAtMs);
    this.#latest = Math.max(this.#latest, added.lastAtMs);
    const start = this.#startOf(added.firstAtMs);
    const existing = series.get(start);
    if (!existing) this.#size += 1;
    series.set(start, existing ? combine(existing, added) : added);
  }

  #rebuild(isKept: (bucket: Bucket) => boolean): void {
    [this.#size, this.#earliest, this.#latest] = [0, Infinity, -Infinity];
    for (const [id, group] of this.groups) {
      for (const series of group.series) {
        const kept = [...series.values()].filter(isKept);
        series.clear();
        for (const bucket of kept) this.#merge(series, bucket);
      }
      if (group.series.every(({ size }) => size === 0)) this.groups.delete(id);
    }
  }
}

export function bucketOf(at: number, value: number | null): Bucket {
  const count = value === null ? 0 : 1;
  const ends = { first: value, firstAtMs: at, last: value, lastAtMs: at };
  return {
    count,
    nulls: 1 - count,
    min: value ?? Infinity,
    max: value ?? -Infinity,
    mean: value ?? 0,
    ...ends,
  };
}

/** Of two samples with the same time, that of `later` counts as the newer one. */
function combine(earlier: Bucket, later: Bucket): Bucket {
  const { first, firstAtMs } = later.firstAtMs < earlier.firstAtMs ? later : earlier;
  const { last, lastAtMs } = later.lastAtMs >= earlier.lastAtMs ? later : earlier;
  const [count, nulls] = [earlier.count + later.count, earlier.nulls + later.nulls];
  const [min, max] = [Math.min(earlier.min, later.min), Math.max(earlier.max, later.max)];
  // A sum could overflow.
  const mean = count && earlier.mean * (earlier.count / count) + later.mean * (later.count / count);
  return { count, nulls, min, max, mean, first, firstAtMs, last, lastAtMs };
}
