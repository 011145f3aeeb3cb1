// The content of the element: its state, its notices and a figure for each field.

import { part, setText } from "./dom.js";
import type { Feed } from "./feed.js";
import { type Actions, Figure } from "./figure.js";
import { lagMaxMs } from "./line.js";
import { sceneOf } from "./scene.js";
import type { Appearance } from "./settings.js";
import { describeOmissions, describeState } from "./status.js";
import { formatPeriod, plural } from "./text.js";

export class View {
  readonly #host: HTMLElement;
  readonly #actions: Actions;
  readonly #state = part("span", "state");
  readonly #count = part("span", "count");
  readonly #dates = part("span", "dates");
  readonly #reset = part("button", "reset", "Reset zoom");
  readonly #notice = part("div", "notice");
  readonly #empty = part("div", "empty");
  readonly #guesses = part("span", "guesses");
  readonly #header = part(
    "div",
    "row",
    this.#state,
    this.#count,
    this.#dates,
    this.#guesses,
    this.#reset,
  );
  /** A framework that morphs or hydrates the page removes the children, because its HTML has none. */
  readonly #observer = new MutationObserver(() => this.#attach());
  readonly #figures: Figure[] = [];

  constructor(host: HTMLElement, actions: Actions) {
    this.#host = host;
    this.#actions = actions;
    for (const one of [this.#state, this.#notice]) one.setAttribute("role", "status");
    this.#reset.onclick = () => {
      host.querySelector<HTMLElement>("[role=slider]")?.focus(); // The button is about to disappear.
      actions.zoom();
    };
    host.replaceChildren();
    this.#attach();
    this.#observer.observe(host, { childList: true });
  }

  /** Moving a part that is still in place would take its focus away. */
  #attach(): void {
    const parts = [
      this.#header,
      this.#notice,
      this.#empty,
      ...this.#figures.map(({ element }) => element),
    ];
    const first = parts.findIndex(({ parentNode }) => parentNode !== this.#host);
    if (first >= 0) this.#host.append(...parts.slice(first));
  }

  show(feed: Feed, { labels, units, decimals, hidden, isZoomed }: Appearance): void {
    const { table, state, period, clock } = feed;
    const isLoading = !table && state === "loading";
    this.#host.setAttribute("aria-busy", `${isLoading}`);
    this.#state.dataset.state = state;
    setText(this.#state, describeState(feed));
    this.#reset.hidden = !isZoomed;
    if (isLoading) setText(this.#empty, "");
    if (isLoading) return; // The previous figures remain, and keep the focus.
    const scene =
      table &&
      sceneOf(table, period, { aggregate: feed.settings.aggregate, labels, palette: feed.palette });
    const isPast = scene && scene.range[1] < clock.now - 86_400_000;
    const isInterrupted = period.now < clock.now - lagMaxMs;
    setText(this.#empty, scene?.figures.length === 0 ? "No numbers in this period" : "");
    setText(this.#notice, describeOmissions(feed));
    setText(this.#guesses, table ? feed.guesses : "");
    setText(this.#count, scene?.samples ? plural(scene.samples, "sample") : "");
    setText(
      this.#dates,
      scene && (period.until < Infinity || isPast || isInterrupted)
        ? formatPeriod(scene.range, scene.isUtc)
        : "",
    );
    this.#keepFigures(scene?.figures.length ?? 0);
    scene?.figures.forEach((content, index) => {
      this.#figures[index] ??= new Figure(this.#actions);
      const figure = this.#figures[index];
      this.#attach();
      figure.show({
        ...content,
        hidden,
        unit: units[units.length > 1 ? index : 0],
        decimals,
        range: scene.range,
        isUtc: scene.isUtc,
        now: Math.min(clock.now, period.until),
      });
    });
  }

  /** Removes all data, which `show` would keep during a load. */
  clear(): void {
    for (const one of [this.#count, this.#dates, this.#guesses, this.#notice]) setText(one, "");
    this.#keepFigures(0);
  }

  remove(): void {
    this.#observer.disconnect();
    this.#keepFigures(0);
    this.#host.replaceChildren();
  }

  #keepFigures(count: number): void {
    for (const figure of this.#figures.splice(count)) {
      if (figure.element.matches(":focus-within")) this.#reset.focus();
      figure.remove();
    }
  }
}
