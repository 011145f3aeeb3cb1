// One chart over time. Its legend is text: the newest figures, or those under the pointer.

import uPlot from "uplot";
import { element, setText } from "../dom/element.js";
import { hourAndMinute, time } from "../dom/format.js";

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
  const values = lines.map(({ label }, index) => {
    const value = element("dd", "chart__value");
    const swatch = element("span", `chart__swatch chart__swatch--${index + 1}`, {
      "aria-hidden": "true",
    });
    legend.append(element("div", "chart__line", {}, element("dt", "", {}, swatch, label), value));
    return value;
  });
  const canvas = element("div", "chart__canvas", { "aria-hidden": "true" });
  const heading = element("h2", "card__title", {}, title);
  const frame = element("section", "card chart", { "aria-label": title }, heading, legend, canvas);
  let shown: readonly Point[] = [];
  let plot: uPlot | undefined;

  const tell = () => {
    const point = shown[plot?.cursor.idx ?? shown.length - 1];
    lines.forEach(({ of }, index) => {
      const value = point && of(point);
      const target = values[index];
      if (target) setText(target, value === undefined ? "–" : format(value));
    });
  };
  const draw = () => {
    const { clientWidth: width, clientHeight: height } = canvas;
    if (width === 0 || shown.length === 0) return;
    plot ??= new uPlot(plotOptions(canvas, options, tell), columnsOf(shown, lines), canvas);
    if (plot.width !== width) plot.setSize({ width, height });
  };
  const size = new ResizeObserver(draw);
  size.observe(canvas);
  const scheme = matchMedia("(prefers-color-scheme: dark)");
  scheme.addEventListener("change", () => plot?.redraw(), { signal });
  signal.addEventListener("abort", () => {
    size.disconnect();
    plot?.destroy();
  });

  const show = (points: readonly Point[]) => {
    shown = points;
    draw();
    plot?.setData(columnsOf(points, lines));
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
  moved: () => void,
): uPlot.Options {
  const { lines, format, least } = options;
  const colour = (name: string) => () => colourOf(canvas, name);
  const axis = {
    stroke: colour("--ink-quiet"),
    font: `11px ${getComputedStyle(canvas).fontFamily}`,
  };
  const rule = { stroke: colour("--line-quiet"), width: 1 };
  return {
    width: canvas.clientWidth,
    height: canvas.clientHeight,
    padding: [8, 24, 0, 0],
    legend: { show: false },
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
        ...axis,
        grid: { show: false },
        ticks: { ...rule, size: 4 },
        incrs: [15, 30, 60, 120, 300, 600],
        space: 90,
        size: 28,
        values: (_, marks, __, ___, step) => marks.map(step < 60 ? time : hourAndMinute),
      },
      {
        ...axis,
        grid: rule,
        ticks: { show: false },
        size: 52,
        space: 22,
        incrs: steps,
        values: (_, marks) => marks.map(format),
      },
    ],
    series: [
      {},
      ...lines.map((_, index) => ({
        stroke: colour(`--series-${index + 1}`),
        ...(lines.length === 1 && { fill: colour("--series-area") }),
        width: 1.5,
        points: { show: false },
      })),
    ],
  };
}

/** A canvas knows no custom properties, and a property may hold one colour for light and one for dark. */
function colourOf(place: HTMLElement, name: string): string {
  const probe = element("span");
  probe.style.color = `var(${name})`;
  place.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
