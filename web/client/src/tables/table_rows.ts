// The rows of a table, or those that changed last. It keeps as many older rows again, to replace deleted ones.

/** A member of a circular list, in the order of the changes. */
class Entry<Row> {
  older: Entry<Row> = this;
  newer: Entry<Row> = this;
  readonly key: string;
  readonly row: Row;

  constructor(key: string, row: Row) {
    this.key = key;
    this.row = row;
  }
}

export class TableRows<Row> {
  readonly shown = new Map<string, Row>();
  /** True if the table has had as many rows as the load has asked for, so that it probably has more. */
  wasFull = false;
  readonly #limit: number;
  readonly #requested: number;
  /** The shown and the older rows. It is empty without a limit. */
  readonly #entries = new Map<string, Entry<Row>>();
  readonly #end = new Entry("", undefined as Row);
  #oldestShown = this.#end;

  /** `requested` is the number of rows that the load has asked for. */
  constructor(limit = Infinity, requested = limit) {
    this.#limit = limit;
    this.#requested = requested;
  }

  get hasRoom(): boolean {
    return this.shown.size < this.#limit;
  }

  /** Sets or deletes a row. Returns the other row that has left or entered `shown` in return, if there is one. */
  apply(key: string, row: Row | undefined): Pick<Entry<Row>, "key" | "row"> | undefined {
    if (row) this.shown.set(key, row);
    else this.shown.delete(key);
    if (this.#limit === Infinity) return undefined;
    this.#unlink(key);
    if (row) this.#append(new Entry(key, row));
    this.wasFull ||= this.#entries.size >= this.#requested;
    const oldest = this.#oldestShown;
    if (this.shown.size > this.#limit) {
      this.shown.delete(oldest.key);
      this.#oldestShown = oldest.newer;
      if (this.#entries.size > 2 * this.#limit) this.#unlink(this.#end.newer.key);
      return oldest;
    }
    if (!this.hasRoom || oldest.older === this.#end) return undefined;
    this.#oldestShown = oldest.older;
    this.shown.set(oldest.older.key, oldest.older.row);
    return oldest.older;
  }

  #append(entry: Entry<Row>): void {
    const end = this.#end;
    entry.older = end.older;
    entry.newer = end;
    end.older.newer = entry;
    end.older = entry;
    this.#entries.set(entry.key, entry);
    if (this.#oldestShown === end) this.#oldestShown = entry;
  }

  #unlink(key: string): void {
    const entry = this.#entries.get(key);
    if (!entry) return;
    entry.older.newer = entry.newer;
    entry.newer.older = entry.older;
    this.#entries.delete(key);
    if (this.#oldestShown === entry) this.#oldestShown = entry.newer;
  }
}
