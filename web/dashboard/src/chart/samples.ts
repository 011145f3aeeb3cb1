// The numbers in a stream's newest events, within fixed limits. Times are Unix seconds by the store's clock.

import type { StreamEvent } from "@streamld/client";
import { visitNumbers } from "./fields.js";

export const samplesMax = 100_000;
export const fieldsMax = 64;
export const keysMax = 8;

interface Sample {
  readonly at: number;
  readonly key: string;
  /** Increases with each gap. */
  readonly segment: number;
  /** Indexed by the values of `Samples.fields`. */
  readonly values: readonly (number | undefined)[];
}

/** Times and values, as uPlot takes them. Null interrupts the line. */
export type Line = [number[], (number | null)[]];

export class Samples {
  readonly fields = new Map<string, number>();
  hasMoreFields = false;
  /** The time of the newest sample that was dropped because of `samplesMax`. */
  droppedAt = 0;
  readonly #samples: Sample[] = [];
  #segment = 0;

  /** The `selected` fields are kept even if the payloads have too many others. */
  constructor(selected: readonly string[] = []) {
    for (const field of selected) this.#slotOf(field);
  }

  get firstAt(): number | undefined {
    return this.#samples[0]?.at;
  }

  get lastAt(): number {
    return this.#samples.at(-1)?.at ?? 0;
  }

  get size(): number {
    return this.#samples.length;
  }

  get hasGap(): boolean {
    return (this.#samples[0]?.segment ?? this.#segment) !== this.#segment;
  }

  add({ createdAtMs, key = "", payload, deleted }: StreamEvent<string>): void {
    if (deleted) return;
    const values: number[] = [];
    visitNumbers(payload, (field, value) => {
      const slot = this.#slotOf(field);
      if (slot !== undefined) values[slot] = value;
    });
    if (values.length === 0) return;
    // uPlot needs increasing times, but the events of a batch share one, and a clock can go back.
    const at = Math.max(createdAtMs / 1000, this.lastAt + 1e-6);
    this.#samples.push({ at, key, segment: this.#segment, values: values.slice() });
    if (this.size >= samplesMax + 1000)
      this.droppedAt = this.#samples.splice(0, 1000).at(-1)?.at ?? 0;
  }

  markGap(): void {
    this.#segment += 1;
  }

  dropBefore(time: number): void {
    const first = this.#samples.findIndex(({ at }) => at >= time);
    this.#samples.splice(0, first < 0 ? this.size : first);
  }

  /**
   * Returns a line for each key. If the field has more than `keysMax` keys, they probably identify records rather than
   * sources, so one line with the key null has all values.
   */
  linesOf(field: string, bucketSeconds: number): ReadonlyMap<string | null, Line> {
    const slot = this.fields.get(field) ?? fieldsMax;
    const samples = this.#samples.filter(({ values }) => values[slot] !== undefined);
    const groups = new Map<string, Sample[]>();
    for (const sample of samples) {
      const group = groups.get(sample.key);
      if (group) group.push(sample);
      else groups.set(sample.key, [sample]);
      if (groups.size > keysMax) return new Map([[null, downsample(samples, slot, bucketSeconds)]]);
    }
    const keys = [...groups.keys()].sort();
    return new Map(
      keys.map((key) => [key, downsample(groups.get(key) ?? [], slot, bucketSeconds)]),
    );
  }

  #slotOf(field: string): number | undefined {
    if (!this.fields.has(field)) {
      if (this.fields.size < fieldsMax) this.fields.set(field, this.fields.size);
      else this.hasMoreFields = true;
    }
    return this.fields.get(field);
  }
}

/** True if a regular publisher was silent for a long time after this sample. A line would invent values there. */
function precedesOutage(samples: readonly Sample[], index: number): boolean {
  const intervalAfter = (i: number) => (samples[i + 1]?.at ?? NaN) - (samples[i]?.at ?? NaN);
  if (intervalAfter(index) < 60) return false;
  const usual = [intervalAfter(index - 1), intervalAfter(index + 1)];
  // The events of a batch say nothing about how often the publisher sends.
  return usual.every((interval) => interval > 0.05 && intervalAfter(index) > 20 * interval);
}

/** Keeps the first, lowest, highest and last sample of each bucket, so that no spike disappears. */
function downsample(samples: readonly Sample[], slot: number, bucketSeconds: number): Line {
  const [times, values]: Line = [[], []];
  const valueAt = (index: number) => samples[index]?.values[slot] as number;
  let [first, low, high] = [0, 0, 0];
  samples.forEach(({ at, segment }, index) => {
    if (valueAt(index) < valueAt(low)) low = index;
    if (valueAt(index) > valueAt(high)) high = index;
    const next = samples[index + 1];
    const isJoined = next?.segment === segment && !precedesOutage(samples, index);
    if (isJoined && Math.floor(next.at / bucketSeconds) === Math.floor(at / bucketSeconds)) return;
    const kept = [...new Set([first, Math.min(low, high), Math.max(low, high), index])];
    times.push(...kept.map((one) => samples[one]?.at as number));
    values.push(...kept.map(valueAt));
    if (next && !isJoined) {
      times.push(at + 5e-7);
      values.push(null);
    }
    first = low = high = index + 1;
  });
  return [times, values];
}
