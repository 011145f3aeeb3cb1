// The frame of all views of one stream: its name, its figures, and the way from one view to the other.

import type { App } from "../app.js";
import { ChartView } from "../chart/chart_view.js";
import { showConsumers } from "../consumers/consumers_view.js";
import { element, setText } from "../dom/element.js";
import { ago, count, rate } from "../dom/format.js";
import { showEvents } from "../events/events_view.js";
import { type StreamFacts, type WatchedFacts, watchStream } from "../gateway/stream_info.js";
import { showRange } from "../range/range_view.js";
import { showReaders } from "../readers/readers_view.js";
import { showRetention } from "../retention/retention_view.js";
import {
  type ChartRoute,
  formatRoute,
  isPattern,
  linkToEvents,
  linkToStream,
  type Route,
  replaceAddress,
} from "../route.js";
import { RowsView } from "../rows/rows_view.js";
import { showSchema } from "../schema/schema_view.js";
import { captureSummary } from "./capture_summary.js";
import { pastActivity } from "./past_activity.js";
import { retainedRange } from "./stream_line.js";

export type StreamRoute = Extract<Route, { readonly stream: string }>;

/** A pattern has only one view. */
function showPattern(outlet: HTMLElement, route: ChartRoute, app: App): void {
  const title = element("h1", "stream__name", {}, `Streams that match ${route.stream}`);
  outlet.append(element("header", "bar", {}, title), new ChartView(route, app.client).element);
}

/** Calls `ready` if the view is added later. */
export function showStream(
  outlet: HTMLElement,
  route: StreamRoute,
  app: App,
  ready: () => void,
  signal: AbortSignal,
): void {
  const { stream } = route;
  if (route.view === "chart" && isPattern(stream)) {
    showPattern(outlet, route, app);
    return;
  }
  const address = location.hash;
  const show = (chosen: StreamRoute) => {
    if (chosen.view !== route.view) tabs.replaceChildren(...tabLinks(chosen));
    tabs.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
    showView(outlet, chosen, app, facts, signal);
  };
  // The default view and the controls of the events view depend on whether the stream is captured.
  const showEventsOrRows = () => {
    if (route.view !== "events" || location.hash !== address) return;
    if (!facts.value?.info.capture) show(route);
    else if (formatRoute(route) !== linkToStream(stream)) show({ ...route, isExplicit: true });
    else {
      replaceAddress(formatRoute({ view: "rows", stream }));
      show({ view: "rows", stream });
    }
    ready();
  };
  const facts = watchStream(stream, showEventsOrRows, signal);
  const figures = element("dl", "stream__facts");
  facts.watch(showFigures(figures), signal);
  const tabs = element("nav", "tabs", { "aria-label": "Stream views" }, ...tabLinks(route));
  const title = element("h1", "stream__name", { title: stream }, stream);
  outlet.append(
    element("header", "stream", {}, title, figures, tabs),
    captureSummary(facts, signal),
  );
  if (route.view !== "events") show(route);
}

function tabLinks({ stream, view: current }: StreamRoute): readonly HTMLElement[] {
  const link = (view: StreamRoute["view"], label: string, href: string) =>
    element("a", "tabs__link", { href, "aria-current": view === current && "page" }, label);
  return [
    link("events", "Events", linkToEvents(stream)),
    link("rows", "Rows", formatRoute({ view: "rows", stream })),
    link("chart", "Chart", formatRoute({ view: "chart", stream })),
    link("consumers", "Consumers", formatRoute({ view: "consumers", stream })),
    link("readers", "Subscribers", formatRoute({ view: "readers", stream, order: "lag" })),
    link("schema", "Schema", formatRoute({ view: "schema", stream })),
    link("retention", "Retention", formatRoute({ view: "retention", stream })),
    link("range", "Download and trim", formatRoute({ view: "range", stream })),
  ];
}

function showView(
  outlet: HTMLElement,
  route: StreamRoute,
  app: App,
  facts: WatchedFacts,
  signal: AbortSignal,
): void {
  const { stream, view } = route;
  if (view !== "rows" && view !== "chart") outlet.append(pastActivity(stream, signal));
  if (view === "rows") outlet.append(...new RowsView(route, app.client, facts, signal).elements);
  else if (view === "chart") {
    const chart = new ChartView(route, app.client);
    chart.watchLosses(facts, signal);
    outlet.append(chart.element);
  } else if (view === "events") showEvents(outlet, route, app, facts, signal);
  else if (view === "consumers") showConsumers(outlet, stream, facts, signal);
  else if (view === "readers") showReaders(outlet, route, signal);
  else if (view === "retention") showRetention(outlet, stream, facts, signal);
  else if (view === "schema") showSchema(outlet, stream, signal);
  else showRange(outlet, stream, facts, signal);
}

function showFigures(list: HTMLElement): (facts: StreamFacts | undefined) => void {
  const add = (name: string) => {
    const value = element("dd");
    list.append(element("div", "stream__fact", {}, element("dt", "", {}, name), value));
    return value;
  };
  const [head, pace, kept, last] = [
    add("Head"),
    add("Events/s"),
    add("Retained"),
    add("Last event"),
  ];
  return (facts) => {
    const info = facts?.info;
    setText(head, info ? count(info.head) : "–");
    const perSecond = facts?.pace.perSecond;
    setText(
      pace,
      info?.closed ? (info.reason ?? "closed") : perSecond === undefined ? "–" : rate(perSecond),
    );
    setText(kept, info ? retainedRange(info) : "–");
    setText(last, info?.lastEventAt ? ago(info.lastEventAt) : "–");
  };
}
