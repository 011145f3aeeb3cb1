// A <streamld-chart> with controls. The address holds every choice.

import "../../../client/src/chart/index.js";
import type { StreamEvent } from "@streamld/client";
import { parseList } from "../../../client/src/chart/settings.js";
import { fieldName } from "../../../client/src/chart/text.js";
import type { ChartClient } from "../../../client/src/chart/types.js";
import { parseDuration } from "../../../client/src/protocol/duration.js";
import { copyButton } from "../dom/copy_button.js";
import { button, element, setAttribute, setText } from "../dom/element.js";
import { findLast } from "../events/place_field.js";
import { currentToken } from "../gateway/access.js";
import { addressOf } from "../gateway/rest.js";
import { onReplaced, trimmedThrough, type WatchedFacts } from "../gateway/stream_info.js";
import { type ChartRoute, replaceRoute } from "../route.js";
import { attributesOf, snippetOf } from "./attributes.js";
import { disclosure, filterForm, picker, select } from "./controls.js";

const periods = new Map([
  ["5m", "Last 5 minutes"],
  ["15m", "Last 15 minutes"],
  ["1h", "Last hour"],
  ["6h", "Last 6 hours"],
  ["1d", "Last day"],
  ["7d", "Last 7 days"],
  ["30d", "Last 30 days"],
  ["all", "All data"],
]);
const aggregateNames = new Map([
  ["", "All values"],
  ["mean", "Mean"],
  ["sum", "Sum"],
  ["min", "Minimum"],
  ["max", "Maximum"],
]);
const steps = ["", "1m", "5m", "15m", "1h", "6h", "1d"];
const embedHint =
  "Paste this into your page. A page on another origin needs --allow-origin. " +
  "If the gateway requires a token, add a token attribute, or use a cookie or --anonymous-grant.";

export class ChartView {
  readonly element: HTMLElement;
  readonly #chart = element("streamld-chart", "", { url: addressOf(".") });
  readonly #snippet = element("code");
  readonly #fields = picker("Fields", (fields) => this.#change({ fields }));
  readonly #series = picker("Series", (by) => this.#change({ by, hide: undefined }));
  readonly #period = select(
    "Period",
    (period) => periods.get(period) ?? (period ? `Last ${period}` : "Selected period"),
    (period) => this.#change({ period, zoom: undefined }),
  );
  readonly #time = select(
    "Time field",
    (time) => (time === "stored" ? "Time of storage" : `Time field: ${fieldName(time)}`),
    (time) => this.#change({ time, zoom: undefined }),
  );
  readonly #aggregate = select(
    "Aggregate",
    (aggregate) => aggregateNames.get(aggregate) ?? aggregate,
    (aggregate) => this.#change({ aggregate: aggregate || undefined }),
  );
  readonly #step = select(
    "Step",
    (step) => (step ? `Step: ${step}` : "Automatic step"),
    (step) => this.#change({ step: step || undefined }),
  );
  #route: ChartRoute;

  constructor(route: ChartRoute, client: ChartClient) {
    this.#route = route;
    const chart = Object.assign(this.#chart, {
      token: currentToken,
      client: withParsedPayloads(client),
    });
    chart.addEventListener("choices", () => this.#show());
    chart.addEventListener("change", () =>
      this.#change({
        zoom: chart.getAttribute("zoom") ?? undefined,
        hide: parseList(chart.getAttribute("hide") ?? undefined),
      }),
    );
    const filters = filterForm(route, (change) => this.#change(change));
    const copy = copyButton("button", () => this.#snippet.textContent ?? "");
    const embed = element(
      "div",
      "bar plots__embed",
      { hidden: true },
      this.#snippet,
      copy,
      element("p", "hint", {}, embedHint),
    );
    const toggles = [disclosure("Filters", filters), disclosure("Embed", embed)];
    const bar = element(
      "div",
      "bar",
      {},
      this.#period.element,
      this.#aggregate.element,
      this.#step.element,
      ...toggles,
    );
    const pickers = element(
      "div",
      "plots__pickers",
      {},
      this.#fields.element,
      this.#series.element,
      this.#time.element,
    );
    this.element = element("div", "plots", {}, bar, filters, embed, pickers, chart);
    this.#show();
  }

  /** The gateway reports no trim of the loaded events, and no deletion of a closed stream. */
  watchLosses(facts: WatchedFacts, signal: AbortSignal): void {
    const reload = () => {
      notice.hidden = true;
      // The chart starts empty with each new token function.
      Object.assign(this.#chart, { token: () => currentToken() });
    };
    const notice = element(
      "p",
      "notice notice--view",
      { role: "status", hidden: true },
      "The chart may include events that were trimmed after it loaded. ",
      button("button", "Load again", reload),
    );
    this.#chart.before(notice);
    onReplaced(facts, reload, signal);
    // A retention rule trims all the time, but usually before the chart's period.
    const check = async () => {
      const period = { start: 0, end: this.#periodStart() };
      if (!(await findLast(this.#route.stream, period, signal)).event) notice.hidden = false;
    };
    let trimmed = Infinity;
    facts.watch((known) => {
      if (known && trimmedThrough(known.info) > trimmed && notice.hidden) check().catch(() => {});
      trimmed = known ? trimmedThrough(known.info) : Infinity;
    }, signal);
  }

  #periodStart(): number {
    const age = parseDuration(this.#chart.choices?.since?.slice(1) ?? "");
    return Date.parse(this.#route.zoom?.split("/")[0] ?? "") || (age ? Date.now() - age * 1000 : 0);
  }

  #change(change: Partial<ChartRoute>): void {
    this.#route = { ...this.#route, ...change };
    replaceRoute(this.#route);
    this.#show();
  }

  #show(): void {
    const route = this.#route;
    const attributes = attributesOf(route);
    for (const [name, value] of Object.entries(attributes)) setAttribute(this.#chart, name, value);
    const { choices } = this.#chart;
    const { fields = [], by = [], time = [] } = choices?.available ?? {};
    const since = attributes.since ?? (choices?.since === "all" ? "all" : "1h");
    this.#period.show([...periods.keys()], route.zoom ? "" : since.replace(/^-/, ""));
    this.#time.show(["stored", ...time], route.time ?? choices?.time ?? "stored");
    this.#time.element.hidden = this.#time.element.length === 1;
    this.#aggregate.show([...aggregateNames.keys()], route.aggregate ?? "");
    this.#aggregate.element.hidden = (route.fields ?? choices?.fields)?.length === 0;
    this.#step.show(steps, route.step ?? "");
    this.#fields.show(fields, route.fields ?? choices?.fields ?? []);
    this.#series.show(by, route.by ?? choices?.by ?? []);
    setText(this.#snippet, snippetOf(route, choices, addressOf("./streamld/chart.js")));
  }
}

/** The dashboard's client delivers each payload as JSON text, and the chart needs its value. */
function withParsedPayloads(client: ChartClient): ChartClient {
  type Options = { readonly onEvent?: (event: StreamEvent) => void };
  const parsing = (options: Options): Options => ({
    ...options,
    onEvent: (event) => options.onEvent?.({ ...event, payload: JSON.parse(`${event.payload}`) }),
  });
  return {
    subscribe: (stream: string, options: Options) => client.subscribe(stream, parsing(options)),
    subscribeMatching: (match: string, options: Options) =>
      client.subscribeMatching(match, parsing(options)),
  } as ChartClient;
}
