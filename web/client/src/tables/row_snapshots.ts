// A table that changes in place, and its immutable snapshots. A snapshot copies the rows only when it is read.

/** Without `after`, the row is removed. */
export interface RowChange<Row> {
  readonly key: string;
  readonly after: Row | undefined;
}

/** Returns one column, without the rows that have no value in it. The same `select` gives the same map. */
export type Snapshot<Row> = <Value>(select: (row: Row) => Value | undefined) => Map<string, Value>;

const loggedChangesMax = 1000;

export class RowSnapshots<Row> {
  readonly #table = new Map<string, Row>();
  /** Snapshots share both fields, so the base never changes, and the log only grows until both are replaced. */
  #base: ReadonlyMap<string, Row> | undefined;
  #log: RowChange<Row>[] = [];
  /** The snapshot without pending changes. */
  #current: Snapshot<Row> | undefined;

  /** Without `after`, removes the row. */
  set(key: string, after: Row | undefined): void {
    if (after === undefined) this.#table.delete(key);
    else this.#table.set(key, after);
    this.#current = undefined;
    if (this.#log.length >= loggedChangesMax) {
      this.#base = undefined;
      this.#log = [];
    }
    if (this.#base) this.#log.push({ key, after });
  }

  /** Returns the table as it is now, with the pending changes applied. */
  take(pending: readonly RowChange<Row>[]): Snapshot<Row> {
    if (pending.length > 0) return this.#create(pending);
    this.#current ??= this.#create(pending);
    return this.#current;
  }

  #create(pending: readonly RowChange<Row>[]): Snapshot<Row> {
    this.#base ??= new Map(this.#table);
    const base = this.#base;
    const log = this.#log;
    const { length } = log;
    const columns = new Map<unknown, unknown>();
    return <Value>(select: (row: Row) => Value | undefined): Map<string, Value> => {
      if (columns.has(select)) return columns.get(select) as Map<string, Value>;
      const column = new Map<string, Value>();
      columns.set(select, column);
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
