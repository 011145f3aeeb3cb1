// The plot of one field, with its extremes and its legend. Each field has its own, because fields rarely share a unit.

import { Cursor } from "./cursor.js";
import { part, setText } from "./dom.js";
import { Legend } from "./legend.js";
import type { Line } from "./line.js";
import { Plot } from "./plot.js";
import type { NamedLine } from "./scene.js";
import type { Bucket, Range } from "./table.js";
import { type Format, formatOf, formatPeriod } from "./text.js";

export interface Actions {
  toggle(id: string): void;
  /** Without a range, it restores the original period. */
  zoom(range?: Range): void;
}

interface Content {
  readonly title: string;
  readonly lines: readonly NamedLine[];
  readonly hidden: readonly string[];
  readonly unit?: string | undefined;
  readonly decimals?: number | undefined;
  readonly range: Range;
  /** The time axis has days in UTC. */
  readonly isUtc?: boolean;
  /** The time of the legend's values while the user points at none. */
  readonly now: number;
}

export class Figure {
  readonly element: HTMLElement;
  readonly #title = part("span", "title");
  readonly #summary = part("span", "summary");
  readonly #legend: Legend;
  readonly #cursor: Cursor;
  readonly #plot: Plot;
  #content: Content = { title: "", lines: [], hidden: [], range: [0, 1], now: 0 };
  #extremes = "";
  #format: Format = String;

  constructor({ toggle, zoom }: Actions) {
    this.#legend = new Legend(toggle);
    this.#cursor = new Cursor(
      () => this.#showValues(),
      (range) => zoom(range && [this.#timeAt(range[0]), this.#timeAt(range[1])]),
    );
    this.#plot = new Plot(this.#cursor.element);
    const header = part("div", "row", this.#title, this.#summary);
    this.element = part("div", "figure", header, this.#plot.element, this.#legend.element);
    this.element.setAttribute("role", "figure");
  }

  show(content: Content): void {
    this.#content = content;
    const visible = content.lines.filter(({ id }) => !content.hidden.includes(id));
    const buckets = visible.flatMap(({ line }) => line.buckets);
    const tips = visible.flatMap(({ line }) => line.tip?.[1] ?? []);
    const low = buckets.reduce((least, { min }) => Math.min(least, min), Math.min(...tips));
    const high = buckets.reduce((most, { max }) => Math.max(most, max), Math.max(...tips));
    const absence =
      visible.length < content.lines.length ? "The values are hidden" : "No values in this period";
    const format = formatOf(content.unit, content.decimals, high - low);
    this.#format = format;
    this.#extremes = low > high ? absence : `min ${format(low)} · max ${format(high)}`;
    this.element.setAttribute("aria-label", content.title);
    setText(this.#title, content.title);
    this.#plot.show(visible, content.range, [low, high], content.isUtc);
    this.#showValues();
  }

  remove(): void {
    this.#plot.destroy();
    this.element.remove();
  }

  #timeAt(position: number): number {
    const [from, to] = this.#content.range;
    return from + position * (to - from);
  }

  #showValues(): void {
    const { lines, hidden, now, isUtc } = this.#content;
    const { position, element } = this.#cursor;
    const buckets = lines.map(({ line }) => this.#bucketOf(line));
    const values = lines.map(({ line }, index) => {
      const shown =
        position === undefined ? [line.current(now)] : [buckets[index]?.min, buckets[index]?.max];
      const text = [...new Set(shown)]
        .flatMap((value) => (typeof value === "number" ? this.#format(value) : []))
        .join(" to ");
      const isUnfinished =
        line.unfinished && (position === undefined || buckets[index] === line.unfinished);
      return text ? text + (isUnfinished ? " so far" : "") : "–";
    });
    // The values belong to the times of their samples, not to that of the cursor.
    const times = buckets.flatMap((bucket) => (bucket ? [bucket.firstAtMs, bucket.lastAtMs] : []));
    if (times.length === 0) times.push(this.#timeAt(position ?? 1));
    const time =
      position === undefined
        ? undefined
        : formatPeriod([Math.min(...times), Math.max(...times)], isUtc);
    this.#legend.show(lines, hidden, values);
    setText(this.#summary, time ?? this.#extremes);
    const readings = lines.map(({ name }, index) => `${name} ${values[index]}`);
    element.setAttribute("aria-valuenow", `${Math.round(100 * (position ?? 1))}`);
    element.setAttribute(
      "aria-valuetext",
      time ? [time, ...readings].join(", ") : "End of the period",
    );
  }

  /** Returns the bucket under the cursor if it has a number. */
  #bucketOf(line: Line): Bucket | undefined {
    const { position } = this.#cursor;
    if (position === undefined) return undefined;
    const bucket = line.bucketAt(this.#timeAt(position), this.#timeAt(0.01) - this.#timeAt(0));
    return bucket?.count ? bucket : undefined;
  }
}
