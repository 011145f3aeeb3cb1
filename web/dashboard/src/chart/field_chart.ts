// The chart of one field. Each field has its own, because fields rarely share a unit. The legend gives the newest values
// as text, or the values under the pointer.

import uPlot from "uplot";
import { element, setText } from "../dom/element.js";
import { dateAndTime, dayAndMonth, hourAndMinute, time } from "../dom/format.js";
import {
  addLegendEntry,
  axisStyles,
  mountPlot,
  type PlotOptions,
  seriesStyles,
} from "../dom/plot.js";
import { labelOf } from "./fields.js";
import type { Line } from "./samples.js";

const plain = new Intl.NumberFormat("en", { maximumSignificantDigits: 15 });
const compact = new Intl.NumberFormat("en", { maximumSignificantDigits: 15, notation: "compact" });
/** uPlot's `JoinNullMode.Expand`: a gap extends over the times that only other lines have. */
const expandGaps = 2;

export class FieldChart {
  readonly element: HTMLElement;
  readonly #legend = element("dl", "chart__legend");
  readonly #summary = element("p", "hint");
  readonly #canvas = element("div", "chart__canvas", { "aria-hidden": "true" });
  #mounted = new AbortController();
  #draw: ((data: uPlot.AlignedData) => void) | undefined;
  #keys = "";
  #lines: readonly Line[] = [];
  #values: readonly HTMLElement[] = [];
  #range: [number, number] = [0, 1];
  #pointerAt: number | undefined;

  constructor(field: string) {
    const title = element("h2", "card__title", {}, labelOf(field));
    const header = element("div", "plots__header", {}, title, this.#summary);
    const attributes = { role: "figure", "aria-label": labelOf(field) };
    this.element = element("div", "card chart", attributes, header, this.#legend, this.#canvas);
  }

  show(lines: ReadonlyMap<string | null, Line>, range: [number, number]): void {
    this.#lines = [...lines.values()];
    this.#range = range;
    const keys = [...lines.keys()];
    if (JSON.stringify(keys) !== this.#keys) this.#mount(keys);
    if (lines.size > 0)
      this.#draw?.(
        uPlot.join(
          [...this.#lines],
          keys.map(() => [expandGaps, expandGaps]),
        ),
      );
    this.#showValues();
  }

  remove(): void {
    this.#mounted.abort();
    this.element.remove();
  }

  #mount(keys: readonly (string | null)[]): void {
    this.#keys = JSON.stringify(keys);
    this.#pointerAt = undefined;
    this.#mounted.abort();
    this.#mounted = new AbortController();
    this.#legend.replaceChildren();
    const unnamed = keys.length > 1 ? "No key" : "Value";
    this.#values = keys.map((key, index) =>
      addLegendEntry(this.#legend, (key ?? "All keys") || unnamed, index),
    );
    this.#draw = mountPlot(this.#canvas, () => this.#options(), this.#mounted.signal);
  }

  #showValues(): void {
    const at = this.#pointerAt;
    let [low, high] = [Infinity, -Infinity];
    for (const [index, [times, values]] of this.#lines.entries()) {
      const value = values[times.findLastIndex((one) => one <= (at ?? Infinity))] ?? null;
      setText(this.#values[index] as HTMLElement, value === null ? "–" : formatValue(value));
      for (const one of values)
        [low, high] = [Math.min(low, one ?? low), Math.max(high, one ?? high)];
    }
    const extremes =
      low > high
        ? "No values in this period"
        : `min ${formatValue(low)} · max ${formatValue(high)}`;
    setText(this.#summary, at === undefined ? extremes : dateAndTime(at));
  }

  #options(): PlotOptions {
    const { x, y } = axisStyles(this.#canvas);
    const pointerMoved = ({ cursor, data }: uPlot) => {
      this.#pointerAt = data[0][cursor.idx ?? -1];
      this.#showValues();
    };
    // A line with a single sample would be invisible without its point.
    const show = (_: uPlot, series: number) => (this.#lines[series - 1]?.[0].length ?? 0) <= 60;
    const styles = seriesStyles(this.#canvas, this.#lines.length);
    return {
      padding: [8, 24, 0, 0],
      cursor: { sync: { key: "fields" }, drag: { x: false, y: false }, y: false },
      hooks: { setCursor: [pointerMoved] },
      scales: {
        x: { range: () => this.#range },
        y: { range: (_, low, high) => valueRange(low, high) },
      },
      axes: [
        {
          ...x,
          space: 70,
          values: (_, ticks, __, ___, step) => ticks.map((at) => formatTime(at, step)),
        },
        {
          ...y,
          size: (_, labels) => 12 + 7 * Math.max(5, ...(labels ?? []).map(({ length }) => length)),
          values: (_, ticks) => ticks.map((tick) => formatValue(tick, compact)),
        },
      ],
      series: [{}, ...styles.map((style) => ({ ...style, points: { show, size: 5, width: 2.5 } }))],
    };
  }
}

/** uPlot cannot place ticks in a range that is tiny compared with its values, so such a range is drawn as flat. */
function valueRange(low: number, high: number): uPlot.Range.MinMax {
  const isFlat = high - low < Math.abs(high) * 1e-12;
  return uPlot.rangeNum(isFlat ? high : low, high, 0.1, true);
}

/** Very large numbers get an exponent, so that rounded digits do not look exact. */
function formatValue(value: number, format = plain): string {
  const size = Math.abs(value);
  if (size >= 1e15 || (size > 0 && size < 1e-6))
    return Number(value.toPrecision(15)).toExponential();
  return format.format(value).replace("B", "G"); // "B" for billions would be read as bytes.
}

function formatTime(at: number, stepSeconds: number): string {
  if (stepSeconds < 60) return time(at);
  return stepSeconds >= 86_400 || hourAndMinute(at) === "00:00"
    ? dayAndMonth(at)
    : hourAndMinute(at);
}
