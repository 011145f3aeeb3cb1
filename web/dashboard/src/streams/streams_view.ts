// All streams: search, and how each is doing.

import { element, setText } from "../dom/element.js";
import { count, plural } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import { SidePane } from "../dom/side_pane.js";
import { VirtualGrid } from "../dom/virtual_grid.js";
import { noStreams } from "../events/first_steps.js";
import { publishButton } from "../events/publish_form.js";
import { complaintOf } from "../gateway/rest.js";
import { formatRoute, isPattern, linkToStream, type Route, replaceAddress } from "../route.js";
import { Catalogue, type CatalogueEntry } from "./catalogue.js";
import { listed, type Order } from "./order.js";
import { streamLine } from "./stream_line.js";

export type StreamsRoute = Route & { readonly view: "streams" };

// Kept while the page lives: whoever comes back sees the list at once.
const catalogue = new Catalogue();
let lastOpened: string | undefined;

const columns: readonly { readonly title: string; readonly order?: Order }[] = [
  { title: "Stream", order: "name" },
  { title: "Events/s", order: "rate" },
  { title: "Head", order: "head" },
  { title: "Retained" },
  { title: "Last event", order: "recent" },
];

export function showStreams(outlet: HTMLElement, route: StreamsRoute, signal: AbortSignal): void {
  const view = new StreamsView(route, signal);
  outlet.append(...view.elements);
  view.goBack();
  void repeat(
    () => view.look().catch((error: unknown) => view.complain(error)),
    () => (view.isEmpty ? 500 : 2000),
    signal,
  );
}

class StreamsView {
  readonly elements: readonly HTMLElement[];
  readonly #grid: VirtualGrid<CatalogueEntry>;
  readonly #total = element("span", "bar__status", { role: "status" });
  readonly #chartLink = element("a", "", {}, "Chart the matching streams");
  readonly #none = element("div", "split__empty");
  readonly #signal: AbortSignal;
  #route: StreamsRoute;
  #listed: readonly CatalogueEntry[] = [];
  #inSight: readonly CatalogueEntry[] = [];

  constructor(route: StreamsRoute, signal: AbortSignal) {
    this.#route = route;
    this.#signal = signal;
    this.#grid = new VirtualGrid<CatalogueEntry>(
      {
        name: "streams",
        label: "Streams",
        columns: columns.map(({ title, order }) => ({
          title,
          ...(order && { sort: () => this.#change({ ...this.#route, order }) }),
        })),
        makeRow: streamLine,
        keyOf: ({ info }) => info.stream,
        open: ({ info }) => {
          lastOpened = info.stream;
          location.hash = linkToStream(info.stream);
        },
        drawn: (first, last) => {
          this.#inSight = this.#listed.slice(first, last);
        },
      },
      signal,
    );
    const side = new SidePane(() => this.#grid.element, signal);
    const title = element("h1", "bar__title", {}, "Streams");
    const publish = publishButton(side, "");
    this.elements = [
      element("div", "bar", {}, title, this.#searchField(), this.#total, this.#chartLink, publish),
      element("div", "split", {}, this.#none, this.#grid.element, side.element),
    ];
    this.#show();
  }

  get isEmpty(): boolean {
    return catalogue.isComplete && catalogue.entries.length === 0;
  }

  /** Asks the gateway; the first time for all that there are. An empty gateway's first stream is opened. */
  async look(): Promise<void> {
    const wasEmpty = this.isEmpty;
    do {
      await catalogue.refresh(this.#inSight, this.#route.search.trim(), this.#signal);
      this.#show();
    } while (!catalogue.isComplete);
    const [first] = catalogue.entries;
    if (wasEmpty && first) location.hash = linkToStream(first.info.stream);
  }

  /** To the stream that was opened last. */
  goBack(): void {
    const index = this.#listed.findIndex(({ info }) => info.stream === lastOpened);
    if (index < 0) return;
    this.#grid.setActive(lastOpened);
    this.#grid.draw();
    this.#grid.reveal(index, "middle");
  }

  complain(error: unknown): void {
    const complaint = complaintOf(error);
    if (complaint) setText(this.#total, complaint);
  }

  #change(route: StreamsRoute): void {
    this.#route = route;
    replaceAddress(formatRoute(route));
    this.#show();
  }

  #show(): void {
    const { search, order } = this.#route;
    this.#listed = listed(catalogue.entries, search, order);
    this.#chartLink.hidden = !isPattern(search);
    this.#chartLink.href = formatRoute({ view: "chart", stream: search.trim() });
    this.#grid.setRows(this.#listed);
    const sorted = columns.findIndex((column) => column.order === order);
    this.#grid.setSorted(sorted, order === "name" ? "ascending" : "descending");
    this.#none.hidden = !this.isEmpty;
    this.#grid.element.hidden = this.isEmpty;
    if (this.isEmpty && !this.#none.hasChildNodes()) this.#none.append(noStreams());
    setText(this.#total, this.#words());
  }

  #words(): string {
    if (catalogue.entries.length === 0) return "";
    const all = plural(catalogue.entries.length, "stream");
    if (!catalogue.isComplete) return `${all} loaded so far`;
    return this.#route.search.trim() ? `${count(this.#listed.length)} of ${all}` : all;
  }

  #searchField(): HTMLElement {
    const input = element("input", "field__input bar__search", {
      type: "search",
      placeholder: "Search",
      "aria-label": "Search streams",
      value: this.#route.search,
    });
    input.addEventListener("input", () => this.#change({ ...this.#route, search: input.value }));
    input.addEventListener("keydown", (event) => {
      if (event.key !== "ArrowDown" && event.key !== "Enter") return;
      event.preventDefault();
      if (event.key === "Enter" && !this.#chartLink.hidden) return this.#chartLink.click();
      this.#grid.setActive(this.#listed[0]?.info.stream);
      this.#grid.element.focus();
    });
    return input;
  }
}
