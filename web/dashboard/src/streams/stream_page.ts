// The frame of all views of one stream: its name, its figures, and the way from one view to the other.

import type { App } from "../app.js";
import { showConsumers } from "../consumers/consumers_view.js";
import { element, setText } from "../dom/element.js";
import { ago, count, rate } from "../dom/format.js";
import { showEvents } from "../events/events_view.js";
import { type StreamFacts, watchStream } from "../gateway/stream_info.js";
import { showRange } from "../range/range_view.js";
import { showReaders } from "../readers/readers_view.js";
import { showRetention } from "../retention/retention_view.js";
import { formatRoute, linkToStream, type Route } from "../route.js";
import { showSchema } from "../schema/schema_view.js";
import { captureSummary } from "./capture_summary.js";
import { pastActivity } from "./past_activity.js";
import { retainedRange } from "./stream_line.js";

export type StreamRoute = Route & {
  readonly view: "events" | "consumers" | "readers" | "schema" | "retention" | "range";
};

export function showStream(
  outlet: HTMLElement,
  route: StreamRoute,
  app: App,
  signal: AbortSignal,
): void {
  const { stream } = route;
  const facts = watchStream(stream, signal);
  const figures = element("dl", "stream__facts");
  const show = showFigures(figures);
  facts.watch(show, signal);

  const link = (view: StreamRoute["view"], label: string, href: string) =>
    element("a", "tabs__link", { href, "aria-current": view === route.view && "page" }, label);
  const tabs = element("nav", "tabs", { "aria-label": "Stream views" });
  tabs.append(
    link("events", "Events", linkToStream(stream)),
    link("consumers", "Consumers", formatRoute({ view: "consumers", stream })),
    link("readers", "Subscribers", formatRoute({ view: "readers", stream, order: "lag" })),
    link("schema", "Schema", formatRoute({ view: "schema", stream })),
    link("retention", "Retention", formatRoute({ view: "retention", stream })),
    link("range", "Download and trim", formatRoute({ view: "range", stream })),
  );
  const title = element("h1", "stream__name", { title: stream }, stream);
  outlet.append(element("header", "stream", {}, title, figures, tabs));
  outlet.append(captureSummary(facts, signal), pastActivity(stream, signal));
  if (route.view === "events") showEvents(outlet, route, app, facts, signal);
  else if (route.view === "consumers") showConsumers(outlet, stream, facts, signal);
  else if (route.view === "readers") showReaders(outlet, route, signal);
  else if (route.view === "retention") showRetention(outlet, stream, facts, signal);
  else if (route.view === "schema") showSchema(outlet, stream, signal);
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
