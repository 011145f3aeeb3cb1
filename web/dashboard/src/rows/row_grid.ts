// Shows rows in a grid whose columns follow the data.

import type { RowView } from "../dom/drawn_rows.js";
import { element, setText } from "../dom/element.js";
import { moment, named } from "../dom/format.js";
import { type GridOptions, VirtualGrid } from "../dom/virtual_grid.js";
import { cellsOf, textOf, titleOf } from "./cells.js";
import type { Row, RowOrder, RowTable } from "./row_table.js";

export const columnsMax = 100;
const cellLengthMax = 200;

interface Field {
  readonly column: string;
  readonly isNumeric: boolean;
}

interface Options extends Pick<GridOptions<Row>, "label" | "open" | "activate"> {
  readonly sortBy: (column: string | undefined) => void;
}

export function rowGrid({ sortBy, ...options }: Options, signal: AbortSignal) {
  let fields: readonly Field[] | undefined;
  const makeRow = () => rowLine(() => fields ?? []);
  const grid = new VirtualGrid<Row>(
    { ...options, name: "rows", columns: [], makeRow, keyOf: ({ key }) => key },
    signal,
  );
  const show = (table: RowTable, rows: readonly Row[], { sort, descending }: RowOrder) => {
    const current: Field[] = [];
    const tracks = [`min(35vw, ${trackOf("Key", table.keyWidth + 3)})`];
    for (const [column, { texts, width }] of table.columns) {
      if (current.length === columnsMax) break;
      current.push({ column, isNumeric: texts === 0 });
      tracks.push(trackOf(titleOf(column), width));
    }
    if (JSON.stringify(current) !== JSON.stringify(fields)) {
      fields = current;
      grid.setColumns([
        { title: "Key", sort: () => sortBy(undefined) },
        ...current.map(({ column, isNumeric }) => ({
          title: named(titleOf(column)),
          isNumeric,
          sort: () => sortBy(column),
        })),
        { title: "Changed" },
      ]);
    }
    grid.element.style.setProperty("--columns", tracks.join(" "));
    const sorted = [undefined, ...current.map(({ column }) => column)].indexOf(sort);
    grid.setSorted(sorted, descending ? "descending" : "ascending");
    grid.setRows(rows);
  };
  return { grid, show };
}

/** The title needs room for the sort arrow. */
const trackOf = (title: string, length: number): string =>
  `${Math.min(40, Math.max(title.length + 2, length + 1)) * 0.52}rem`;

function rowLine(currentFields: () => readonly Field[]): RowView<Row> {
  const makeCell = () => element("span", "grid__cell", { role: "gridcell" });
  const key = element("span", "grid__cell", { role: "rowheader" });
  const changed = element("span", "grid__cell is-quiet", { role: "gridcell" });
  const line = element("div");
  let shownRow: Row | undefined;
  let shownFields: readonly Field[] | undefined;
  const show = (row: Row) => {
    const fields = currentFields();
    setText(changed, moment(row.event.createdAt));
    if (row === shownRow && fields === shownFields) return;
    if (fields !== shownFields) line.replaceChildren(key, ...fields.map(makeCell), changed);
    [shownRow, shownFields] = [row, fields];
    setText(key, named(row.key));
    const cells = cellsOf(row.event);
    for (const [index, { column, isNumeric }] of fields.entries()) {
      const cell = cells.get(column) ?? "";
      const target = line.children[index + 1] as Element;
      setText(target, textOf(cell).slice(0, cellLengthMax) || cell);
      target.classList.toggle("is-numeric", isNumeric);
      target.classList.toggle("rows__blank", cell === "null" || cell === '""');
    }
  };
  return { element: line, show };
}
