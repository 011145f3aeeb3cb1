// A stream's events: the tail, what governs it, and beside it one event or the publish form.

import type { App } from "../app.js";
import { button, element, setText } from "../dom/element.js";
import { atMostEvery, retry } from "../dom/schedule.js";
import { SidePane } from "../dom/side_pane.js";
import { describeIncomplete } from "../gateway/incomplete.js";
import { GatewayError } from "../gateway/rest.js";
import { noteEvent, onReplaced, type WatchedFacts } from "../gateway/stream_info.js";
import { formatRoute } from "../route.js";
import { EventList } from "./event_list.js";
import type { EventRow } from "./event_row.js";
import { readOne } from "./history.js";
import { inspector } from "./inspector.js";
import { keptPlace, placeKeeper } from "./kept_place.js";
import { emptiness } from "./no_events.js";
import { openPublishForm, publishButton } from "./publish_form.js";
import { searchFor } from "./search.js";
import { type EventsRoute, fields, followControls } from "./tail_bar.js";
import { viewFields } from "./view_fields.js";

export function showEvents(
  outlet: HTMLElement,
  route: EventsRoute,
  app: App,
  facts: WatchedFacts,
  signal: AbortSignal,
): void {
  const view = new EventsView(route, app, facts, signal);
  outlet.append(...view.elements);
  void view.begin();
}

class EventsView {
  readonly elements: readonly HTMLElement[];
  readonly #route: EventsRoute;
  readonly #facts: WatchedFacts;
  readonly #signal: AbortSignal;
  readonly #list: EventList;
  readonly #side: SidePane;
  readonly #show: () => void;
  readonly #keepPlace: () => void;
  readonly #writePlace = placeKeeper();
  #opened: number | undefined;
  #hasBegun = false;

  constructor(route: EventsRoute, { client }: App, facts: WatchedFacts, signal: AbortSignal) {
    const { stream, key, keyPrefix, where, conflate, find } = route;
    this.#route = route;
    this.#facts = facts;
    this.#signal = signal;
    this.#keepPlace = atMostEvery(300, () => this.#rememberPlace(), signal);
    const options = {
      client,
      of: { stream, key, keyPrefix, where, conflate, search: searchFor(find) },
      head: () => this.#head,
      open: (event: EventRow) => this.#open(event),
      activate: (event: EventRow) => this.#side.isOpen && this.#open(event),
      changed: () => this.#noteNewest(),
      moved: () => this.#keepPlace(),
    };
    this.#list = new EventList(options, signal);
    const { grid, tail } = this.#list;
    this.#side = new SidePane(() => grid.element, signal);
    const controls = followControls(this.#list, options.head, signal);
    const nothing = emptiness(this.#list, route, facts);
    this.#show = () => {
      controls.show();
      nothing.show();
    };
    const bar = element(
      "div",
      "bar",
      {},
      ...controls.elements,
      fields(route, options.head, signal),
    );
    const filters = viewFields(route);
    bar.append(filters.toggle, this.#ifPublishable(publishButton(this.#side, stream), signal));
    const split = element("div", "split", {}, nothing.element, grid.element, this.#side.element);
    const notice = element("p", "notice notice--view", { role: "status", "data-tone": "quiet" });
    // An unfiltered list marks trimmed events in their place.
    const shown = tail.window.isDense ? ["trimmed"] : [];
    tail.losses.watch((losses) => setText(notice, describeIncomplete(losses, shown)), signal);
    this.elements = [bar, filters.form, notice, split];
    tail.state.watch(this.#show, signal);
    tail.searched.watch(this.#show, signal);
    facts.watch((known) => {
      tail.keepUp(this.#head);
      tail.checkLog(known?.info.epoch);
      if (known) tail.markRemoved(known.info);
      this.#show();
    }, signal);
    onReplaced(facts, () => this.#opened !== undefined && this.#side.close(), signal);
  }

  /** At the place that was left, or that the address names, or else at the live end. */
  async begin(): Promise<void> {
    const { middle, open } = keptPlace();
    const place = middle ?? this.#route.at;
    if (open !== undefined) void this.#openAgain(open);
    if (place === undefined) this.#list.follow();
    else await this.#jump(place, middle === undefined);
    this.#hasBegun = true;
    this.#keepPlace();
  }

  get #head(): number {
    return this.#facts.value?.info.head ?? 0;
  }

  /** Tried until it is there, or somebody wants the live end instead. */
  async #jump(place: number, isWanted: boolean): Promise<void> {
    const { tail } = this.#list;
    const past = new AbortController();
    tail.state.watch(({ mode }) => mode === "live" && past.abort(), this.#signal);
    const jump = async () => {
      try {
        await this.#list.jump(place, isWanted);
      } catch (error) {
        const isRefused = error instanceof GatewayError && (error.status ?? 500) < 500;
        if (!isRefused) throw error;
        this.#list.follow(); // It is refused, too, and says why; or it waits for the stream.
      }
    };
    await retry(jump, 2000, AbortSignal.any([this.#signal, past.signal]));
  }

  #open(event: EventRow): void {
    const { stream } = this.#route;
    const publishAgain = () => openPublishForm(this.#side, stream, event);
    this.#side.open(`Event ${event.sequence}`, (close, until) => {
      this.#opened = event.sequence;
      until.addEventListener("abort", () => {
        this.#opened = undefined;
        this.#keepPlace();
      });
      const again = this.#ifPublishable(button("button", "Publish again", publishAgain), until);
      return inspector(stream, event, { close, again, step: (way) => this.#step(way) });
    });
    this.#keepPlace();
  }

  /** A published event would make a captured stream differ from its table. */
  #ifPublishable(control: HTMLElement, signal: AbortSignal): HTMLElement {
    let isCaptured = false;
    this.#facts.watch((known) => {
      if (known) isCaptured = known.info.capture !== undefined;
      control.hidden = isCaptured || known?.info.closed === true;
    }, signal);
    return control;
  }

  /** The pane is another one then; who pressed its button may press it again. */
  #step(way: -1 | 1): void {
    const label = document.activeElement?.getAttribute("aria-label");
    this.#list.grid.step(way);
    this.#side.element.querySelector<HTMLElement>(`[aria-label="${label}"]`)?.focus();
  }

  async #openAgain(sequence: number): Promise<void> {
    try {
      this.#open(await readOne(this.#route.stream, sequence, this.#signal));
      this.#list.grid.setActive(sequence);
    } catch {
      // It is gone.
    }
  }

  #noteNewest(): void {
    const { last } = this.#list.tail.window;
    if (last) noteEvent(this.#facts, last);
    this.#show();
  }

  #rememberPlace(): void {
    if (!this.#hasBegun) return;
    const isLive = this.#list.tail.state.value.mode === "live";
    const address = formatRoute(isLive ? { ...this.#route, at: undefined } : this.#route);
    this.#writePlace(
      { middle: isLive ? undefined : this.#list.place, open: this.#opened },
      address,
    );
  }
}
