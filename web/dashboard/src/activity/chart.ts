// One chart over time. Its legend is text: the newest figures, or those under the pointer.

import type uPlot from "uplot";
import { element, setText } from "../dom/element.js";
import { hourAndMinute, time } from "../dom/format.js";
import {
  addLegendEntry,
  axisStyles,
  mountPlot,
  type PlotOptions,
  seriesStyles,
} from "../dom/plot.js";

interface Timed {
  /** Unix seconds. */
  readonly at: number;
}

export interface Line<Point> {
  readonly label: string;
  readonly of: (point: Point) => number | undefined;
}

export interface ChartOptions<Point> {
  readonly title: string;
  readonly lines: readonly Line<Point>[];
  readonly format: (value: number) => string;
  /** The height of the value axis while all is quiet, so that noise does not look like a storm. */
  readonly least: number;
}

export interface Chart<Point> {
  readonly element: HTMLElement;
  show(points: readonly Point[]): void;
}

const shortest = 60; // Seconds that the time axis spans at least.
// 0.001, 0.002, 0.005, 0.01, ...
const steps = Array.from({ length: 13 }, (_, power) =>
  [1, 2, 5].map((digit) => digit * 10 ** (power - 3)),
).flat();

export function chart<Point extends Timed>(
  options: ChartOptions<Point>,
  signal: AbortSignal,
): Chart<Point> {
  const { title, lines, format } = options;
  const legend = element("dl", "chart__legend");
  const values = lines.map(({ label }, index) => addLegendEntry(legend, label, index));
  const canvas = element("div", "chart__canvas", { "aria-hidden": "true" });
  const heading = element("h2", "card__title", {}, title);
  const frame = element("section", "card chart", { "aria-label": title }, heading, legend, canvas);
  let shown: readonly Point[] = [];
  let pointed: number | null | undefined;

  const tell = () => {
    const point = shown[pointed ?? shown.length - 1];
    lines.forEach(({ of }, index) => {
      const value = point && of(point);
      const target = values[index];
      if (target) setText(target, value === undefined ? "–" : format(value));
    });
  };
  const moved = ({ cursor }: uPlot) => {
    pointed = cursor.idx;
    tell();
  };
  const draw = mountPlot(canvas, () => plotOptions(canvas, options, moved), signal);

  const show = (points: readonly Point[]) => {
    shown = points;
    draw(columnsOf(points, lines));
    tell();
  };
  return { element: frame, show };
}

function columnsOf<Point extends Timed>(
  points: readonly Point[],
  lines: readonly Line<Point>[],
): uPlot.AlignedData {
  return [
    points.map(({ at }) => at),
    ...lines.map(({ of }) => points.map((point) => of(point) ?? null)),
  ];
}

function plotOptions<Point>(
  canvas: HTMLElement,
  options: ChartOptions<Point>,
  moved: (plot: uPlot) => void,
): PlotOptions {
  const { lines, format, least } = options;
  const { x, y } = axisStyles(canvas);
  return {
    padding: [8, 24, 0, 0],
    cursor: {
      sync: { key: "activity" },
      drag: { x: false, y: false },
      y: false,
      points: { size: 6 },
    },
    hooks: { setCursor: [moved] },
    scales: {
      x: { range: (_, from, to) => [Math.min(from, to - shortest), to] },
      y: { range: (_, __, most) => [0, Math.max(least, (most ?? 0) * 1.1)] },
    },
    axes: [
      {
        ...x,
        incrs: [15, 30, 60, 120, 300, 600],
        values: (_, marks, __, ___, step) => marks.map(step < 60 ? time : hourAndMinute),
      },
      {
        ...y,
        size: 52,
        space: 22,
        incrs: steps,
        values: (_, marks) => marks.map(format),
      },
    ],
    series: [
      {},
      ...seriesStyles(canvas, lines.length).map((style) => ({ ...style, points: { show: false } })),
    ],
  };
}
