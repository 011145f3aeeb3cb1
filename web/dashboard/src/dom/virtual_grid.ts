// A table of any length, of which only the rows in sight are in the page. It has the focus itself and
// an active row, moved with the arrow keys; Enter or a click opens a row. CSS gives all rows one height.

import { Aim } from "./aim.js";
import { DrawnRows, type RowKind } from "./drawn_rows.js";
import { button, element, setAttribute } from "./element.js";
import { rowFor } from "./grid_keys.js";
import { oncePerFrame } from "./schedule.js";

export interface Column {
  readonly title: string;
  readonly isNumeric?: boolean;
  /** Where rows can be put in the order of this column. */
  readonly sort?: () => void;
}

export interface GridOptions<Row> extends RowKind<Row> {
  readonly name: string;
  readonly label: string;
  readonly columns: readonly Column[];
  readonly open: (row: Row) => void;
  /** The active row has moved, by key or by click. */
  readonly activate?: (row: Row) => void;
  /** Which rows are in sight now, after each drawing. */
  readonly drawn?: (first: number, last: number) => void;
  /** The reader has left the end that the table was kept at, or has come to the end. */
  readonly leftEnd?: () => void;
  readonly reachedEnd?: () => void;
}

const spare = 6; // Rows above and below the visible ones, so that fast scrolling shows no holes.
let grids = 0;

export class VirtualGrid<Row> {
  readonly element: HTMLElement;
  readonly #options: GridOptions<Row>;
  readonly #head: HTMLElement;
  readonly #body = element("div", "grid__body", { role: "rowgroup" });
  readonly #drawn: DrawnRows<Row>;
  readonly #draw: () => void;
  #rows: readonly Row[] = [];
  #first = 0; // Which of them is the first in the page.
  #rowHeight = 0;
  #active: string | number | undefined;
  #isKeptAtEnd = false;
  #isTouched = false;
  readonly #aim: Aim;
  #top = 0; // Where it was scrolled to by this class, or seen last.
  #way = 0; // How far it could be scrolled then.

  constructor(options: GridOptions<Row>, signal: AbortSignal) {
    grids += 1;
    this.#options = options;
    this.#drawn = new DrawnRows(this.#body, `grid${grids}`, options);
    this.#head = element("div", "grid__row grid__head", { role: "row", "aria-rowindex": 1 });
    this.setColumns(options.columns);
    const attributes = { role: "grid", tabindex: 0, "aria-label": options.label };
    this.element = element("div", `grid ${options.name}`, attributes, this.#head, this.#body);
    this.#draw = oncePerFrame(() => this.draw(), signal);
    this.element.addEventListener("keydown", (event) => this.#press(event));
    this.#body.addEventListener("click", (event) => this.#click(event));
    this.#aim = new Aim(this.#body, this.#draw, signal); // It draws in the next frame, and so after the click.
    this.#watchScrolling();
    const size = new ResizeObserver(() => {
      this.#rowHeight = 0; // The text may have another size.
      this.draw(); // Before the browser tells of a scroll that no reader has made.
    });
    size.observe(this.element);
    signal.addEventListener("abort", () => size.disconnect());
  }

  setColumns(columns: readonly Column[]): void {
    const hadFocus = this.#head.contains(document.activeElement);
    const titles = columns.map(({ title, sort, isNumeric }) => {
      const label = sort ? button("grid__sort", title, sort) : title;
      const classes = isNumeric ? "grid__cell is-numeric" : "grid__cell";
      return element("span", classes, { role: "columnheader" }, label);
    });
    this.#head.replaceChildren(...titles);
    if (hadFocus) this.element.focus();
  }

  /** The same array with other contents is fine: rows are compared one by one. */
  setRows(rows: readonly Row[]): void {
    this.#rows = rows;
    this.#draw();
  }

  setActive(key: string | number | undefined): void {
    this.#active = key;
    this.#draw();
  }

  /** Says which column the rows are in the order of. */
  setSorted(column: number, direction: "ascending" | "descending"): void {
    for (const [index, title] of [...this.#head.children].entries()) {
      setAttribute(title, "aria-sort", index === column && direction);
    }
  }

  /** Shows the newest rows as they come, until the reader scrolls up. */
  keepAtEnd(isKept: boolean): void {
    this.#isKeptAtEnd = isKept;
    this.#draw();
  }

  /** Keeps what is in sight in its place, even under a pressed button, when there are more rows above it. */
  shift(rows: number): void {
    this.#makeRoom(this.#first + rows);
    this.#scrollTo(this.element.scrollTop + rows * this.#measure());
    this.#draw();
  }

  /** Scrolls as little as it takes, or puts the row into the middle. */
  reveal(index: number, place: "nearest" | "middle" = "nearest"): void {
    const height = this.#measure();
    const room = this.element.clientHeight - this.#head.offsetHeight;
    const top = index * height;
    const { scrollTop } = this.element;
    if (place === "middle") this.#scrollTo(top - (room - height) / 2);
    else if (top < scrollTop) this.#scrollTo(top);
    else if (top + height > scrollTop + room) this.#scrollTo(top + height - room);
    this.#draw();
  }

  get middleRow(): Row | undefined {
    const { scrollTop, clientHeight } = this.element;
    return this.#rows[Math.floor((scrollTop + clientHeight / 2) / this.#measure())];
  }

  /** Moves on from the active row, as the arrow keys do. */
  step(way: -1 | 1): void {
    const index = this.#activeIndex();
    if (index >= 0) this.#move(index + way);
  }

  /** Draws now; setRows() does it before the next frame. */
  draw(): void {
    if (this.#aim.isPressed || (this.#isKeptAtEnd && this.#aim.isNear)) return;
    const height = this.#measure();
    const room = this.element.clientHeight;
    const end = Math.max(0, (this.#rows.length + 1) * height - room); // The head scrolls along, above the rows.
    const isKept = this.#isKeptAtEnd && !this.#isTouched;
    const top = isKept ? end : Math.min(this.element.scrollTop, end);
    const first = Math.max(0, Math.floor(top / height) - spare);
    const last = Math.min(this.#rows.length, Math.ceil((top + room) / height) + spare);
    this.#makeRoom(first);
    this.#show(first, last);
    setAttribute(this.element, "aria-rowcount", this.#rows.length + 1);
    if (isKept) this.#scrollTo(end + height);
    this.#options.drawn?.(first, last);
  }

  #scrollTo(top: number): void {
    this.element.scrollTop = top;
    this.#note();
  }

  #note(): void {
    const { scrollTop, scrollHeight, clientHeight } = this.element;
    this.#top = scrollTop;
    this.#way = scrollHeight - clientHeight;
  }

  #watchScrolling(): void {
    const list = this.element;
    const leave = () => {
      if (this.#isKeptAtEnd && list.scrollHeight > list.clientHeight) this.#options.leftEnd?.();
    };
    const touch = (isTouched: boolean) => () => {
      this.#isTouched = isTouched;
    };
    list.addEventListener("scroll", () => {
      const [top, way] = [this.#top, this.#way];
      this.#note();
      if (this.#top === top) return; // By this class, which has drawn what is there.
      // Where the table or its contents have another height, the browser has moved them, and no reader.
      if (this.#top < top - 2 && this.#rest > 2 && this.#way === way) leave();
      else if (this.#top > top && this.#rest <= 2 && !this.#isKeptAtEnd)
        this.#options.reachedEnd?.();
      this.#draw();
    });
    // Before the first step of a smooth scroll, which the next event would undo.
    const turn = ({ deltaY }: WheelEvent) => {
      if (deltaY < 0) leave();
      this.#aim.end();
    };
    list.addEventListener("wheel", turn, { passive: true });
    list.addEventListener("touchstart", touch(true), { passive: true });
    list.addEventListener("touchend", touch(false));
    list.addEventListener("touchcancel", touch(false));
  }

  /** As high as all rows, those that are in the page in their place. */
  #makeRoom(first: number): void {
    const height = this.#measure();
    this.#first = first;
    this.#body.style.blockSize = `${this.#rows.length * height}px`;
    this.#body.style.paddingBlockStart = `${first * height}px`;
  }

  #show(first: number, last: number): void {
    const rows = this.#rows.slice(first, last);
    const active = rows.findIndex((row) => this.#options.keyOf(row) === this.#active);
    const lines = this.#drawn.show(rows);
    for (const [slot, line] of lines.entries()) {
      setAttribute(line, "aria-rowindex", first + slot + 2);
      setAttribute(line, "aria-selected", slot === active ? "true" : "false");
    }
    setAttribute(this.element, "aria-activedescendant", lines[active]?.id);
  }

  #measure(): number {
    this.#rowHeight ||= this.#head.getBoundingClientRect().height || 32;
    return this.#rowHeight;
  }

  #activeIndex(): number {
    const { keyOf } = this.#options;
    return this.#active === undefined
      ? -1
      : this.#rows.findIndex((row) => keyOf(row) === this.#active);
  }

  #click(event: MouseEvent): void {
    const row = this.#drawn.rowAt(event.target);
    const isLinksOwn = event.ctrlKey || event.metaKey || event.shiftKey;
    if (row === undefined || isLinksOwn || String(getSelection())) return;
    event.preventDefault();
    this.setActive(this.#options.keyOf(row));
    this.#open(row);
  }

  /** What opens may take room from the table. */
  #open(row: Row): void {
    this.#options.open(row);
    const index = this.#activeIndex();
    if (!this.#isKeptAtEnd && index >= 0) this.reveal(index);
  }

  #press(event: KeyboardEvent): void {
    if (event.target !== this.element || event.ctrlKey || event.metaKey || event.altKey) return;
    this.#aim.end();
    const index = this.#activeIndex();
    const row = this.#rows[index];
    if (event.key === "Enter" && row !== undefined) {
      event.preventDefault();
      this.#open(row);
      return;
    }
    const height = this.#measure();
    const target = rowFor(event.key, {
      active: index < 0 ? undefined : index,
      top: Math.ceil(this.element.scrollTop / height),
      page: Math.max(1, Math.floor(this.element.clientHeight / height) - 2),
      length: this.#rows.length,
    });
    if (target === undefined) return;
    event.preventDefault();
    this.#move(target);
  }

  #move(index: number): void {
    const row = this.#rows[index];
    if (row === undefined) return;
    this.#active = this.#options.keyOf(row);
    this.reveal(index);
    if (this.#isKeptAtEnd && this.#rest > 2) this.#options.leftEnd?.();
    if (!this.#isKeptAtEnd && index === this.#rows.length - 1) this.#options.reachedEnd?.();
    this.#options.activate?.(row);
    this.draw();
  }

  /** How far it is to the end. */
  get #rest(): number {
    const { scrollHeight, clientHeight, scrollTop } = this.element;
    return scrollHeight - clientHeight - scrollTop;
  }
}
