// The rows of a table, or those that changed last. It keeps as many older rows again, to replace deleted ones.

export class TableRows<Row> {
  /** With a limit, the row that changed last is the last entry. */
  readonly shown = new Map<string, Row>();
  readonly #older = new Map<string, Row>();
  readonly #limit: number;
  readonly #requested: number;
  /** False if the table is known to have no further rows. */
  #mayHaveMore = false;

  /** `requested` is the number of rows that the load has asked for. */
  constructor(limit = Infinity, requested = limit) {
    this.#limit = limit;
    this.#requested = requested;
  }

  /** True if only another load can replace a deleted row. */
  get needsLoad(): boolean {
    return this.#mayHaveMore && this.shown.size < this.#limit;
  }

  /** Sets or deletes a row. Returns the other row that has left or entered `shown` in return, if there is one. */
  apply(key: string, row: Row | undefined): [key: string, row: Row] | undefined {
    const { shown } = this;
    const older = this.#older;
    if (!row || this.#limit < Infinity) shown.delete(key);
    older.delete(key);
    if (row) shown.set(key, row);
    this.#mayHaveMore ||= shown.size + older.size >= this.#requested;
    if (shown.size > this.#limit) return this.#hideOldest();
    return shown.size < this.#limit && older.size > 0 ? this.#showOlder() : undefined;
  }

  #hideOldest(): [string, Row] {
    const oldest = this.shown.entries().next().value as [string, Row];
    this.shown.delete(oldest[0]);
    this.#older.set(...oldest);
    if (this.#older.size > this.#limit)
      this.#older.delete(this.#older.keys().next().value as string);
    return oldest;
  }

  #showOlder(): [string, Row] {
    const next = [...this.#older].at(-1) as [string, Row];
    const rows = [next, ...this.shown];
    this.#older.delete(next[0]);
    this.shown.clear();
    for (const entry of rows) this.shown.set(...entry);
    return next;
  }
}
