// Live charts of a stream's numeric fields. The address holds the fields, the period and the key.

import type { Client } from "@streamld/client";
import { element, setText } from "../dom/element.js";
import { searchField } from "../dom/form_parts.js";
import { dateAndTime, plural } from "../dom/format.js";
import { atMostEvery, oncePerFrame } from "../dom/schedule.js";
import type { WatchedFacts } from "../gateway/stream_info.js";
import { type ChartRoute, replaceRoute } from "../route.js";
import { type Explanation, emptyState } from "../streams/empty_state.js";
import { fieldPicker, periodOf, periodSelect } from "./controls.js";
import { FieldChart } from "./field_chart.js";
import { defaultFields } from "./fields.js";
import { SampleFeed } from "./sample_feed.js";

export class ChartView {
  readonly elements: readonly HTMLElement[];
  readonly #client: Client;
  readonly #facts: WatchedFacts;
  readonly #update: () => void;
  readonly #state = element("span", "bar__summary");
  readonly #count = element("span", "bar__newer");
  readonly #notice = element("p", "notice notice--view", { role: "status" });
  readonly #plots = element("section", "plots", { "aria-label": "Charts", tabindex: 0 });
  readonly #empty = emptyState();
  readonly #picker = fieldPicker((fields) => this.#change({ fields }));
  readonly #charts = new Map<string, FieldChart>();
  #route: ChartRoute;
  #feed: SampleFeed;
  #feeding = new AbortController();

  constructor(route: ChartRoute, client: Client, facts: WatchedFacts, signal: AbortSignal) {
    this.#route = route;
    this.#client = client;
    this.#facts = facts;
    this.#update = atMostEvery(
      500,
      oncePerFrame(() => this.#show(), signal),
      signal,
    );
    this.#feed = this.#load();
    const period = periodSelect(periodOf(route.period).text, (period) => this.#change({ period }));
    const key = searchField("Key", route.key, (key) => this.#change({ key }));
    this.elements = [
      element("div", "bar", {}, period, key.form, this.#state, this.#picker.element),
      this.#notice,
      element("div", "split", {}, this.#empty.element, this.#plots),
    ];
    facts.watch(this.#update, signal); // This also advances the time axis of a quiet stream.
    signal.addEventListener("abort", () => {
      this.#feeding.abort();
      this.#showCharts([]);
    });
  }

  #load(): SampleFeed {
    this.#feeding.abort();
    this.#feeding = new AbortController();
    const { signal } = this.#feeding;
    const feed = new SampleFeed(this.#route, periodOf(this.#route.period).seconds, signal);
    feed.start(this.#client, this.#update, signal);
    this.#state.replaceChildren(feed.status.element, this.#count);
    return feed;
  }

  #change(change: Partial<ChartRoute>): void {
    this.#route = { ...this.#route, ...change };
    replaceRoute(this.#route);
    if (!change.fields) this.#feed = this.#load();
    this.#show();
  }

  #show(): void {
    const { samples, status, hasLoaded, periodStart } = this.#feed;
    samples.dropBefore(periodStart);
    status.update();
    setText(this.#count, samples.size > 0 ? plural(samples.size, "sample") : "");
    this.#plots.setAttribute("aria-busy", String(!hasLoaded));
    if (!hasLoaded) return;
    setText(this.#notice, this.#feed.notices.join(" "));
    const available = [...samples.fields.keys()];
    const selected = this.#route.fields ?? defaultFields(available);
    const isEmpty = samples.size === 0 || selected.length === 0;
    this.#picker.show(available, selected);
    this.#empty.show(isEmpty ? this.#explainEmpty() : undefined);
    this.#plots.hidden = isEmpty;
    this.#showCharts(isEmpty ? [] : selected);
  }

  #showCharts(fields: readonly string[]): void {
    for (const [field, chart] of this.#charts) {
      if (fields.includes(field)) continue;
      chart.remove();
      this.#charts.delete(field);
    }
    // The axis starts with the data, so that the first samples of a new stream do not crowd into a corner.
    const { samples, now, periodStart } = this.#feed;
    const from = Math.max(periodStart, Math.min(samples.firstAt ?? now, now - 60));
    // A power of two keeps the buckets in place from one update to the next.
    const bucketSeconds = 2 ** Math.ceil(Math.log2((now - from) / innerWidth));
    for (const [index, field] of fields.entries()) {
      const chart = this.#charts.get(field) ?? new FieldChart(field);
      const place = this.#plots.children[index] ?? null;
      if (place !== chart.element) this.#plots.insertBefore(chart.element, place);
      this.#charts.set(field, chart);
      chart.show(samples.linesOf(field, bucketSeconds), [from, now]);
    }
  }

  #explainEmpty(): Explanation {
    const { stream, key = "" } = this.#route;
    const { samples, wasDeleted, periodStart } = this.#feed;
    const { capture, closed, lastEventAt } = this.#facts.value?.info ?? {};
    if (samples.size > 0) return { title: "No fields are selected", hint: "Select a field above." };
    if (wasDeleted)
      return {
        title: "This stream was deleted",
        hint: "The chart will resume if it is created again.",
      };
    const title = `No numbers${key && ` with the key “${key}”`} in this period`;
    if (lastEventAt && lastEventAt < periodStart)
      return {
        title,
        hint: `The last event is from ${dateAndTime(lastEventAt)}. Choose a longer period.`,
      };
    if (this.#feed.startsAfterTrim) return { title, hint: "Earlier events are no longer stored." };
    const hint = "This view draws the numeric fields of the stream's events.";
    const example = { stream, payload: '{"load":0.4}', key };
    return { title, hint, ...(!capture && !closed && { example }) };
  }
}
