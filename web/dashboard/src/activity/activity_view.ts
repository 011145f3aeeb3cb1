// How busy this gateway is.

import type { App } from "../app.js";
import { element, setText } from "../dom/element.js";
import { bytes, count, duration, rate } from "../dom/format.js";
import { type ChartOptions, chart } from "./chart.js";
import type { Point } from "./history.js";
import { type Metrics, storeBytes, total } from "./metrics.js";

const charts: readonly ChartOptions<Point>[] = [
  {
    title: "Events published per second",
    format: rate,
    least: 10,
    lines: [{ label: "Published", of: (point) => point.published }],
  },
  {
    title: "Events delivered per second",
    format: rate,
    least: 10,
    lines: [{ label: "Delivered", of: (point) => point.delivered }],
  },
  {
    title: "Latency",
    format: duration,
    least: 0.01,
    lines: [
      { label: "Publish p50", of: (point) => point.publishMedian },
      { label: "Publish p99", of: (point) => point.publishSlow },
      { label: "Delivery p50", of: (point) => point.deliveryMedian },
      { label: "Delivery p99", of: (point) => point.deliverySlow },
    ],
  },
  {
    title: "Subscribers by transport",
    format: count,
    least: 5,
    lines: [
      { label: "WebSocket", of: (point) => point.websocket },
      { label: "SSE", of: (point) => point.sse },
      { label: "Long-polling", of: (point) => point.longpoll },
      { label: "NDJSON", of: (point) => point.ndjson },
    ],
  },
];

const figures: readonly (readonly [string, (metrics: Metrics) => string])[] = [
  ["Connections", (metrics) => count(total(metrics, "connections"))],
  ["Publishes rejected", (metrics) => count(total(metrics, "publishes_rejected_total"))],
  ["Gaps reported", (metrics) => count(total(metrics, "gaps_total"))],
  ["Store size", (metrics) => bytes(storeBytes(metrics))],
  ["Memory", (metrics) => bytes(total(metrics, "process_resident_memory_bytes"))],
];

export function showActivity(outlet: HTMLElement, { history }: App, signal: AbortSignal): void {
  const list = element("dl", "activity__figures");
  const values = figures.map(([name]) => {
    const value = element("dd", "activity__value");
    list.append(element("div", "card", {}, element("dt", "card__title", {}, name), value));
    return value;
  });
  const fault = element("p", "notice", { role: "status", "data-tone": "bad" });
  const refusal = element(
    "p",
    "hint",
    {},
    "These totals cover all streams, so they require the subscribe permission for *.",
  );
  const plots = charts.map((options) => chart(options, signal));
  const grid = element("div", "activity__charts", {}, ...plots.map((plot) => plot.element));
  const title = element("h1", "", {}, "Activity on this gateway");
  outlet.append(element("div", "activity", { tabindex: 0 }, title, fault, refusal, list, grid));

  history.watch(({ points, latest, fault: why, isForbidden = false }) => {
    refusal.hidden = !isForbidden;
    list.hidden = grid.hidden = isForbidden;
    setText(fault, why ? `The metrics could not be loaded: ${why}` : "");
    for (const plot of plots) plot.show(points);
    figures.forEach(([, read], index) => {
      const value = values[index];
      if (value) setText(value, latest ? read(latest) : "–");
    });
  }, signal);
}
