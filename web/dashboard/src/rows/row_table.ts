// The newest event of each key, with the columns that these rows have. A change does not sort the table again.

import type { EventRow } from "../events/event_row.js";
import { isNumeral } from "../events/json_text.js";
import { cellsOf, isNumber, textOf } from "./cells.js";

export interface Row {
  readonly key: string;
  readonly event: EventRow;
  /** The value in the sort column, or undefined if it is null or missing. */
  sortText: string | undefined;
  /** NaN unless that value is a number, or a string that contains one. */
  sortNumber: number;
}

export interface ColumnUsage {
  rows: number;
  /** How many rows have a value that is neither a number nor null. */
  texts: number;
  /** The length of the longest value so far. It never shrinks, so that the columns do not jump. */
  width: number;
}

export interface RowOrder {
  /** Undefined sorts by key. */
  readonly sort?: string | undefined;
  readonly descending?: boolean;
}

const collator = new Intl.Collator("en", { numeric: true });

export class RowTable {
  readonly columns = new Map<string, ColumnUsage>();
  keyWidth = 0;
  /** True once a row was omitted because of a limit. */
  isTruncated = false;
  readonly #rows = new Map<string, Row>();
  #sorted: Row[] | undefined;
  #order: RowOrder = {};
  #characters = 0;

  constructor(readonly limits = { rows: 200_000, characters: 64_000_000 }) {}

  get size(): number {
    return this.#rows.size;
  }

  get(key: string): Row | undefined {
    return this.#rows.get(key);
  }

  apply(event: EventRow): void {
    const { key } = event;
    if (key === undefined) return;
    const previous = this.#rows.get(key);
    if (previous) {
      this.#sorted?.splice(this.#indexOf(previous, this.#sorted), 1);
      this.#rows.delete(key);
      this.#characters -= key.length + previous.event.text.length;
    }
    if (!event.isTombstone) this.#insert(key, event);
    // This comes last, so that a column keeps its position when its only row is replaced.
    if (previous) this.#countCells(previous.event, -1);
  }

  /** Removes the rows whose events are not later than that number. Returns true if there were any. */
  removeThrough(sequence: number): boolean {
    const before = this.size;
    // The map is in the order of the events.
    for (const { event } of this.#rows.values()) {
      if (event.sequence > sequence) break;
      this.#sorted = undefined; // Removing many rows from it one by one would take quadratic time.
      this.apply({ ...event, isTombstone: true });
    }
    return this.size < before;
  }

  /** Later changes modify the returned array. */
  inOrder(order: RowOrder): readonly Row[] {
    const isSame = order.sort === this.#order.sort && order.descending === this.#order.descending;
    if (this.#sorted && isSame) return this.#sorted;
    const rows = [...this.#rows.values()];
    if (order.sort !== this.#order.sort) for (const row of rows) setSortValue(row, order);
    this.#order = order;
    this.#sorted = rows.sort((a, b) => this.#compare(a, b));
    return rows;
  }

  #insert(key: string, event: EventRow): void {
    const characters = this.#characters + key.length + event.text.length;
    if (this.size >= this.limits.rows || characters > this.limits.characters) {
      this.isTruncated = true;
      return;
    }
    const row: Row = { key, event, sortText: undefined, sortNumber: NaN };
    setSortValue(row, this.#order);
    this.#characters = characters;
    this.keyWidth = Math.max(this.keyWidth, key.length);
    this.#rows.set(key, row);
    this.#sorted?.splice(this.#indexOf(row, this.#sorted), 0, row);
    this.#countCells(event, 1);
  }

  #countCells(event: EventRow, change: 1 | -1): void {
    for (const [column, cell] of cellsOf(event)) {
      const usage = this.columns.get(column) ?? { rows: 0, texts: 0, width: 0 };
      usage.rows += change;
      if (cell !== "null" && !isNumber(cell)) usage.texts += change;
      usage.width = Math.max(usage.width, cell.length);
      if (usage.rows === 0) this.columns.delete(column);
      else this.columns.set(column, usage);
    }
  }

  #indexOf(row: Row, sorted: readonly Row[]): number {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#compare(sorted[middle] as Row, row) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** A total order, as the binary search requires. Missing values come last in both directions. */
  #compare(a: Row, b: Row): number {
    return (
      Number(a.sortText === undefined) - Number(b.sortText === undefined) ||
      compareValues(a, b) * (this.#order.descending ? -1 : 1) ||
      a.key.length - b.key.length ||
      Number(a.key > b.key) - Number(a.key < b.key)
    );
  }
}

function setSortValue(row: Row, { sort }: RowOrder): void {
  if (sort === undefined) row.sortText = row.key;
  else {
    const cell = cellsOf(row.event).get(sort) ?? "null";
    row.sortText = cell === "null" ? undefined : textOf(cell);
  }
  row.sortNumber = isNumeral(row.sortText ?? "") ? Number(row.sortText) : NaN;
}

/** Numbers precede text. The collator also orders integers that are too large to differ as doubles. */
function compareValues(a: Row, b: Row): number {
  if (a.sortText === b.sortText) return 0;
  return (
    Number(Number.isNaN(a.sortNumber)) - Number(Number.isNaN(b.sortNumber)) ||
    a.sortNumber - b.sortNumber ||
    collator.compare(a.sortText ?? "", b.sortText ?? "") * (a.sortNumber < 0 ? -1 : 1)
  );
}
