// A sample of recent events as columns, from which the chart chooses its defaults.

import { type ChartEvent, isContainer, jsonOf, namesOf, type Scalar, timeOf } from "./payload.js";

const columnsMax = 200;
const arrayElementsMax = 16;

/** A value for each event. */
export type Column = readonly (Scalar | undefined)[];

export class Sample {
  readonly storedAt: readonly number[];
  /** The length of each array of objects, by its pointer. Only the newest event counts. */
  readonly #objectArrays = new Map<string, number>();
  readonly #columns = new Map<string, (Scalar | undefined)[]>();

  constructor(all: readonly ChartEvent[]) {
    const events = all.filter(({ deleted }) => !deleted);
    this.storedAt = events.map(({ createdAtMs }) => createdAtMs);
    events.forEach((event, row) => {
      this.#objectArrays.clear();
      this.#add(row, "stream", event.stream);
      this.#add(row, "key", event.key);
      this.#add(row, "", jsonOf(event));
    });
  }

  /** `stream`, `key` if any event has one, and JSON Pointers. */
  get names(): string[] {
    return [...this.#columns.keys()];
  }

  /** The pointer of the longest array of objects. */
  get objectArray(): string | undefined {
    return [...this.#objectArrays].sort((a, b) => b[1] - a[1])[0]?.[0];
  }

  column(name: string): Column {
    return this.#columns.get(name) ?? [];
  }

  /** Omits missing values and nulls. */
  values(name: string): Column {
    return this.column(name).filter((value) => value !== undefined && value !== null);
  }

  /** `name` is a JSON Pointer or `stored`. An event without a valid time has NaN. */
  times(name: string): readonly number[] {
    if (name === "stored") return this.storedAt;
    return this.column(name).map((value) => timeOf(value, name) ?? NaN);
  }

  /** Returns the rows of each series that these labels would give. */
  groups(by: readonly string[]): number[][] {
    const groups = new Map<string, number[]>();
    for (const row of this.storedAt.keys()) {
      const id = JSON.stringify(by.map((name) => this.column(name)[row]));
      if (!groups.get(id)?.push(row)) groups.set(id, [row]);
    }
    return [...groups.values()];
  }

  #addColumn(name: string): void {
    if (this.#columns.size < columnsMax && new TextEncoder().encode(name).length <= 256)
      this.#columns.set(
        name,
        this.storedAt.map(() => undefined),
      );
  }

  #add(row: number, name: string, value: unknown): void {
    if (value === undefined) return;
    if (!isContainer(value)) {
      if (!this.#columns.has(name)) this.#addColumn(name);
      this.#columns.get(name)?.splice(row, 1, value as Scalar);
    } else if (Array.isArray(value) && value.some(isContainer)) {
      // A position in such an array does not identify a measurement.
      this.#objectArrays.set(name, value.length);
    } else {
      const members = Array.isArray(value) ? value.slice(0, arrayElementsMax) : value;
      for (const [member, child] of Object.entries(members))
        this.#add(row, `${name}/${member.replaceAll("~", "~0").replaceAll("/", "~1")}`, child);
    }
  }
}

export const distinct = (values: Column): number => new Set(values).size;

export const shareOf = <Value>(
  values: readonly Value[],
  test: (value: Value, index: number) => boolean,
): number => values.filter(test).length / (values.length || 1);

/** Ignores NaN, and returns 0 if no value remains. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = values.filter(Number.isFinite).sort((a, b) => a - b);
  return sorted[Math.floor(share * (sorted.length - 1))] ?? 0;
}

/** Returns `sensor id` for `/tags/sensorId` and for `/sensor_id`. */
export const wordsOf = (pointer: string): string =>
  (namesOf(pointer).at(-1) ?? pointer)
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .replace(/[_@-]/g, " ")
    .trim()
    .toLowerCase();
