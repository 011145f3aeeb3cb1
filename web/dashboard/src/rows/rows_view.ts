// The current rows of a stream. It uses a subscription rather than a collection, because it needs each row's event, an
// incremental sort and a memory limit.

import type { Client, Subscription } from "@streamld/client";
import { element, setText } from "../dom/element.js";
import { searchField } from "../dom/form_parts.js";
import { count, plural } from "../dom/format.js";
import { atMostEvery } from "../dom/schedule.js";
import { SidePane } from "../dom/side_pane.js";
import { wordsOf } from "../events/content.js";
import { rowOf } from "../events/event_row.js";
import { inspector } from "../events/inspector.js";
import { searchFor } from "../events/search.js";
import { describeIncomplete } from "../gateway/incomplete.js";
import { type StreamInfo, trimmedThrough, type WatchedFacts } from "../gateway/stream_info.js";
import { navigate, type RowsRoute, replaceRoute } from "../route.js";
import { type Explanation, emptyState } from "../streams/empty_state.js";
import { LiveStatus } from "../streams/live_status.js";
import { columnsMax, rowGrid } from "./row_grid.js";
import { type Row, RowTable } from "./row_table.js";

export class RowsView {
  readonly elements: readonly HTMLElement[];
  readonly #facts: WatchedFacts;
  readonly #status: LiveStatus;
  readonly #rows: ReturnType<typeof rowGrid>;
  readonly #side: SidePane;
  readonly #count = element("span", "bar__newer");
  readonly #notice = element("p", "notice notice--view", { role: "status" });
  readonly #empty = emptyState();
  #route: RowsRoute;
  #table = new RowTable();
  /** Replaces the table when it is complete, so that the page never shows a partial load. */
  #loading: RowTable | undefined = new RowTable();
  #lossNotice = "";
  #wasDeleted = false;
  #opened: Row | undefined;
  #matches: (row: Row) => boolean;

  constructor(route: RowsRoute, client: Client, facts: WatchedFacts, signal: AbortSignal) {
    this.#route = route;
    this.#facts = facts;
    this.#matches = matcherOf(route.find);
    this.#status = new LiveStatus(signal);
    this.#rows = rowGrid(
      {
        label: `Rows of ${route.stream}`,
        open: (row) => this.#open(row),
        activate: (row) => this.#side.isOpen && this.#open(row),
        sortBy: (sort) =>
          this.#change({ sort, descending: sort === this.#route.sort && !this.#route.descending }),
      },
      signal,
    );
    const grid = this.#rows.grid.element;
    this.#side = new SidePane(() => grid, signal);
    const split = element("div", "split", {}, this.#empty.element, grid, this.#side.element);
    this.elements = [this.#toolbar(signal), this.#notice, split];
    const update = atMostEvery(200, () => this.#show(), signal);
    let subscription = this.#subscribe(client, update, signal);
    facts.watch((known) => {
      if (known && known.info.epoch === subscription.epoch) this.#removeTrimmed(known.info);
      else if (subscription.hasEnded) {
        // The subscription of a closed stream has ended, so the gateway cannot report the deletion.
        this.#loading = new RowTable();
        this.#wasDeleted = !known;
        subscription = this.#subscribe(client, update, signal);
      }
      update();
    }, signal);
  }

  /** A new reader would not get these rows either. */
  #removeTrimmed(info: StreamInfo): void {
    if (!info.compacted && !this.#loading && this.#table.removeThrough(trimmedThrough(info)))
      this.#lossNotice = describeIncomplete(["rows-lost"]);
  }

  #toolbar(signal: AbortSignal): HTMLElement {
    const find = searchField("Find in rows", this.#route.find, () =>
      this.#rows.grid.element.focus(),
    );
    const applySearch = () => {
      this.#matches = matcherOf(find.input.value);
      this.#change({ find: find.input.value });
    };
    find.input.addEventListener("input", atMostEvery(300, applySearch, signal));
    const prefix = searchField("Key prefix", this.#route.keyPrefix, (keyPrefix) =>
      navigate({ ...this.#route, keyPrefix }),
    );
    const state = element("span", "bar__summary", {}, this.#status.element, this.#count);
    return element("div", "bar", {}, find.form, prefix.form, state);
  }

  #subscribe(client: Client, update: () => void, signal: AbortSignal): Subscription {
    const subscription = client.subscribe<string>(this.#route.stream, {
      from: "latest",
      keyPrefix: this.#route.keyPrefix || undefined,
      signal,
      onEvent: (event) => {
        (this.#loading ?? this.#table).apply(rowOf(event));
        this.#wasDeleted = false;
        update();
      },
      onGap: ({ deleted = false }) => {
        this.#loading = new RowTable();
        this.#wasDeleted = deleted;
      },
      onState: () => {
        if (this.#loading && this.#status.isCaughtUp) {
          [this.#table, this.#loading] = [this.#loading, undefined];
          this.#lossNotice = this.#status.lossNotice;
        }
        update();
      },
      onStale: update,
    });
    this.#status.follow(subscription);
    return subscription;
  }

  #change(change: Partial<RowsRoute>): void {
    this.#route = { ...this.#route, ...change };
    replaceRoute(this.#route);
    this.#show();
    this.#rows.grid.reveal(0);
  }

  #show(): void {
    const table = this.#table;
    const rows = table.inOrder(this.#route).filter(this.#matches);
    this.#rows.show(table, rows, this.#route);
    this.#status.update();
    setText(this.#count, this.#describeCount(rows.length));
    setText(this.#notice, `${this.#lossNotice} ${describeLimits(table)}`.trim());
    const isEmpty = rows.length === 0 && !this.#loading;
    this.#rows.grid.element.hidden = isEmpty;
    this.#empty.show(isEmpty ? this.#explainEmpty() : undefined);
    this.#updatePane();
  }

  #updatePane(): void {
    if (!this.#side.isOpen || !this.#opened) return;
    const current = this.#table.get(this.#opened.key);
    // Replacing the pane between a press and a release would lose the click.
    if (current === this.#opened || this.#side.element.matches(":active")) return;
    const focused = document.activeElement;
    if (current) this.#open(current);
    else this.#side.close();
    if (focused instanceof HTMLInputElement) focused.focus();
  }

  #describeCount(matching: number): string {
    if (this.#loading)
      return this.#loading.size ? `${plural(this.#loading.size, "row")} so far` : "";
    const all = plural(this.#table.size, "row");
    return this.#route.find ? `${count(matching)} of ${all}` : all;
  }

  #explainEmpty(): Explanation {
    const { stream, find, keyPrefix } = this.#route;
    const { capture, closed } = this.#facts.value?.info ?? {};
    if (this.#wasDeleted)
      return {
        title: "This stream was deleted",
        hint: "Its rows will appear if it is created again.",
      };
    if (find || keyPrefix) return { title: "No rows match", hint: "New matches will appear here." };
    if (capture)
      return { title: "No rows", hint: `This stream follows the table ${capture.table}.` };
    const hint = "A row is the newest event of a key. Events without a key are not shown here.";
    const example = { stream, payload: '{"stock":12}', key: "tea" };
    return { title: "No rows", hint, ...(!closed && { example }) };
  }

  #open(row: Row): void {
    this.#opened = row;
    const step = (way: -1 | 1) => this.#rows.grid.step(way);
    this.#side.replace(`Row ${row.key}`, (close) =>
      inspector(this.#route.stream, row.event, { close, step, isRow: true }),
    );
  }
}

/** Caches its results, so that an update searches only the rows that have changed. */
function matcherOf(text = ""): (row: Row) => boolean {
  const search = searchFor(text);
  if (!search) return () => true;
  const results = new WeakMap<Row, boolean>();
  return (row) => {
    const known = results.get(row);
    if (known !== undefined) return known;
    const isMatch = search(row.key) || search(wordsOf(row.event));
    results.set(row, isMatch);
    return isMatch;
  };
}

function describeLimits({ isTruncated, columns }: RowTable): string {
  const rows =
    "Rows are missing, because the table is too large for this page. Enter a key prefix to load fewer rows.";
  const fields = `Only ${columnsMax} of ${count(columns.size)} fields have a column. Select a row to see all of its fields.`;
  return [isTruncated && rows, columns.size > columnsMax && fields].filter(Boolean).join(" ");
}
