// A uPlot chart that follows the size of its element and the page's colour scheme.

import uPlot from "uplot";
import { element } from "./element.js";

export type PlotOptions = Omit<uPlot.Options, "width" | "height">;

/** Returns the function that sets the data. `options` is called once the element is visible and has data. */
export function mountPlot(
  canvas: HTMLElement,
  options: () => PlotOptions,
  signal: AbortSignal,
): (data: uPlot.AlignedData) => void {
  let data: uPlot.AlignedData = [[]];
  let plot: uPlot | undefined;
  const fit = () => {
    const { clientWidth: width, clientHeight: height } = canvas;
    if (width === 0 || data[0].length === 0) return;
    plot ??= new uPlot({ width, height, legend: { show: false }, ...options() }, data, canvas);
    if (plot.width !== width || plot.height !== height) plot.setSize({ width, height });
  };
  const size = new ResizeObserver(fit);
  size.observe(canvas);
  const scheme = matchMedia("(prefers-color-scheme: dark)");
  scheme.addEventListener("change", () => plot?.redraw(), { signal });
  signal.addEventListener("abort", () => {
    size.disconnect();
    plot?.destroy();
  });
  return (next) => {
    data = next;
    plot?.setData(data);
    fit();
  };
}

export function axisStyles(canvas: HTMLElement): {
  readonly x: uPlot.Axis;
  readonly y: uPlot.Axis;
} {
  const font = `11px ${getComputedStyle(canvas).fontFamily}`;
  const text = { stroke: colourOf(canvas, "--ink-quiet"), font };
  const rule = { stroke: colourOf(canvas, "--line-quiet"), width: 1 };
  return {
    x: { ...text, grid: { show: false }, ticks: { ...rule, size: 4 }, space: 90, size: 28 },
    y: { ...text, grid: rule, ticks: { show: false } },
  };
}

export function seriesStyles(canvas: HTMLElement, lines: number): readonly uPlot.Series[] {
  return Array.from({ length: lines }, (_, index) => ({
    stroke: colourOf(canvas, `--series-${index + 1}`),
    ...(lines === 1 && { fill: colourOf(canvas, "--series-area") }),
    width: 1.5,
  }));
}

/** Adds an entry to a legend, and returns the element for its value. `line` is the index of its series. */
export function addLegendEntry(legend: HTMLElement, label: string, line: number): HTMLElement {
  const swatch = element("span", "chart__swatch");
  swatch.style.background = `var(--series-${line + 1})`;
  const name = element("dt", "", {}, swatch, label);
  const value = element("dd", "chart__value");
  legend.append(element("div", "chart__line", {}, name, value));
  return value;
}

/** A canvas cannot use custom properties, so this resolves one each time that uPlot draws. */
const colourOf = (place: HTMLElement, name: string) => (): string => {
  const probe = element("span");
  probe.style.color = `var(${name})`;
  place.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
};
