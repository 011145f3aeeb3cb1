// Draws lines on uPlot's axes. uPlot's own series need common times, which would multiply the points by the lines.

import uPlot from "uplot";
import { part } from "./dom.js";
import type { NamedLine } from "./scene.js";
import { lineStyle } from "./styles.js";
import type { Range } from "./table.js";
import { formatTick, formatValue } from "./text.js";

export class Plot {
  readonly element = part("div", "plot");
  readonly #plot: uPlot;
  readonly #observer = new ResizeObserver(() => {
    const { clientWidth: width, clientHeight: height } = this.element;
    if (width > 0) this.#plot.setSize({ width, height });
  });
  #lines: readonly NamedLine[] = [];
  #isUtc = false;

  /** The overlay covers the area within the axes. */
  constructor(overlay: HTMLElement) {
    this.#plot = new uPlot(this.#options(), [[], []], this.element);
    this.#plot.over.append(overlay);
    this.#observer.observe(this.element);
  }

  show(lines: readonly NamedLine[], times: Range, [low, high]: Range, isUtc = false): void {
    this.#lines = lines;
    this.#isUtc = isUtc;
    this.#plot.setData([[...times], low <= high ? [low, high] : [null, null]]);
  }

  destroy(): void {
    this.#observer.disconnect();
    this.#plot.destroy();
  }

  #textColour(percent: number): string {
    return `color-mix(in srgb, ${getComputedStyle(this.element).color} ${percent}%, transparent)`;
  }

  #options(): uPlot.Options {
    const dateOf = (at: number) =>
      this.#isUtc ? uPlot.tzDate(new Date(at), "Etc/UTC") : new Date(at);
    const text = { stroke: () => this.#textColour(75), font: "11px system-ui, sans-serif" };
    const rule = { stroke: () => this.#textColour(12), width: 1 };
    const x: uPlot.Axis = {
      ...text,
      grid: { show: false },
      ticks: { ...rule, size: 4 },
      space: 70,
      size: 26,
      values: (_, ticks, __, ___, step) => ticks.map((at) => formatTick(+dateOf(at), step)),
    };
    const y: uPlot.Axis = {
      ...text,
      grid: rule,
      ticks: { show: false },
      size: (_, labels) => 12 + 7 * Math.max(4, ...(labels ?? []).map(({ length }) => length)),
      values: (_, ticks) => ticks.map((tick) => formatValue(tick, true)),
    };
    return {
      width: 300,
      height: 150,
      ms: 1,
      tzDate: dateOf,
      padding: [8, 24, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: { y: { range: (_, low, high) => valueRange(low ?? 0, high ?? 1) } },
      axes: [x, y],
      series: [{}, { paths: () => null, points: { show: false } }],
      hooks: {
        draw: [
          (plot) => {
            for (const line of this.#lines) drawLine(plot, line, this.#textColour(100));
          },
        ],
      },
    };
  }
}

function drawLine(plot: uPlot, { line, style }: NamedLine, textColour: string): void {
  const { ctx, bbox } = plot;
  const { colour, dash } = lineStyle(style, textColour);
  const radius = 2 * devicePixelRatio;
  const isSparse = line.buckets.length < bbox.width / (10 * radius);
  const [strokes, dots] = [new Path2D(), new Path2D()];
  for (const segment of line.segments()) {
    const xs = segment.map(([time]) => plot.valToPos(time, "x", true));
    const isIsolated = (xs.at(-1) ?? 0) - (xs[0] ?? 0) < radius;
    segment.forEach(([, value], index) => {
      const [x, y] = [xs[index] as number, plot.valToPos(value, "y", true)];
      strokes[index === 0 ? "moveTo" : "lineTo"](x, y);
      if (!isSparse && !isIsolated) return;
      dots.moveTo(x, y);
      dots.arc(x, y, radius, 0, 2 * Math.PI);
    });
  }
  const ring = new Path2D(); // Marks the unfinished step.
  if (line.tip) {
    const [x, y] = [plot.valToPos(line.tip[0], "x", true), plot.valToPos(line.tip[1], "y", true)];
    if (line.buckets.at(-1)?.count) strokes.lineTo(x, y);
    ring.arc(x, y, 2 * radius, 0, 2 * Math.PI);
  }
  ctx.save();
  Object.assign(ctx, {
    strokeStyle: colour,
    fillStyle: colour,
    lineWidth: 1.5 * devicePixelRatio,
    lineJoin: "round",
  });
  ctx.stroke(ring);
  ctx.setLineDash(dash.map((length) => length * devicePixelRatio));
  ctx.stroke(strokes);
  ctx.fill(dots);
  ctx.restore();
}

/** uPlot cannot place ticks in a range that is tiny compared with its values, so such a range is drawn as flat. */
function valueRange(low: number, high: number): uPlot.Range.MinMax {
  const isFlat = high - low < Math.abs(high) * 1e-12;
  return uPlot.rangeNum(isFlat ? high : low, high, 0.1, true);
}
