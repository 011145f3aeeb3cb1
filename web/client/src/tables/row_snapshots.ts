// Immutable snapshots of a table that changes in place. A snapshot copies the rows only when it is read.

/** Without `after`, the row is removed. */
export interface RowChange<Row> {
  readonly key: string;
  readonly after: Row | undefined;
}

const loggedChangesMax = 1000;

export class RowSnapshots<Row> {
  readonly table: ReadonlyMap<string, Row>;
  /** Snapshots share both fields, so the base never changes, and the log only grows until both are replaced. */
  #base: ReadonlyMap<string, Row> | undefined;
  #log: RowChange<Row>[] = [];

  constructor(table: ReadonlyMap<string, Row>) {
    this.table = table;
  }

  /** Records changes that have been applied to the table. */
  record(changes: readonly RowChange<Row>[]): void {
    if (this.#log.length + changes.length > loggedChangesMax) {
      this.#base = undefined;
      this.#log = [];
    }
    if (this.#base) this.#log.push(...changes);
  }

  /**
   * Returns a function that builds one column of the table as it is now, with the pending changes applied. The column
   * omits the rows that have no value in it.
   */
  take(pending: readonly RowChange<Row>[]) {
    this.#base ??= new Map(this.table);
    const base = this.#base;
    const log = this.#log;
    const { length } = log;
    return <Value>(select: (row: Row) => Value | undefined): Map<string, Value> => {
      const column = new Map<string, Value>();
      const put = (row: Row | undefined, key: string) => {
        const value = row === undefined ? undefined : select(row);
        if (value === undefined) column.delete(key);
        else column.set(key, value);
      };
      base.forEach(put);
      for (const { key, after } of [...log.slice(0, length), ...pending]) put(after, key);
      return column;
    };
  }
}
