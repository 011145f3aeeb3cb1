// The start view: this gateway's status and subscribers, and the event rate and rankings of the whole store.

import { chart } from "../activity/chart.js";
import type { History } from "../activity/history.js";
import { storeBytes, total } from "../activity/metrics.js";
import type { App } from "../app.js";
import { consumerVisibility } from "../consumers/visibility.js";
import { element, setText } from "../dom/element.js";
import { bytes, count, named, rate, span, time } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import { noStreams } from "../events/first_steps.js";
import { access, isRestricted } from "../gateway/access.js";
import { complaintOf, GatewayError, readJson } from "../gateway/rest.js";
import { formatRoute, linkToStream } from "../route.js";
import { addRate, type Overview, perSecond, type RatePoint } from "./overview.js";
import { type RankingRow, ranking } from "./ranking.js";
import { statusCard } from "./status_card.js";

let rates: readonly RatePoint[] = []; // Kept while the user visits other views.

export function showOverview(outlet: HTMLElement, { history }: App, signal: AbortSignal): void {
  const view = new OverviewView(signal);
  outlet.append(view.element);
  history.watch((figures) => view.showMetrics(figures), signal);
  void repeat(
    () => view.refresh(),
    () => (view.isWaitingForData ? 500 : 2000),
    signal,
  );
}

class OverviewView {
  readonly element: HTMLElement;
  readonly #signal: AbortSignal;
  readonly #status = element("p", "hint", {}, "Loading…");
  readonly #notice = element("p", "notice", { role: "status" });
  readonly #empty = element("div", "card overview__empty", { hidden: true });
  readonly #content = element("div", "overview__content");
  readonly #subscribers = figure("Subscribers", "#/readers", "On this gateway only");
  readonly #size = figure("Store size", "#/activity", "On disk, all streams");
  readonly #streams = figure("Streams", "#/streams", "");
  readonly #consumers = figure("Consumers", undefined, "Visible to you");
  readonly #busiest = ranking("streams", "Busiest streams", ["Stream", "Head", "Events/s"]);
  readonly #lagging = ranking("consumers", "Consumers with the most lag", [
    "Consumer",
    "Stream",
    "Lag",
  ]);
  readonly #chart;
  #latest: Overview | undefined;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
    const lines = [
      { label: "Published through any gateway or SQL", of: (point: RatePoint) => point.perSecond },
    ];
    this.#chart = chart({ title: "Events per second", lines, format: rate, least: 10 }, signal);
    const figures = [this.#subscribers, this.#size, this.#streams, this.#consumers];
    this.#content.append(
      this.#chart.element,
      element("dl", "overview__figures", {}, ...figures.map((one) => one.element)),
      this.#busiest.element,
      this.#lagging.element,
    );
    const title = element("h1", "", {}, "Overview");
    const heading = element("div", "overview__heading", {}, title, this.#status);
    const parts = [heading, statusCard(signal), this.#notice, this.#empty, this.#content];
    this.element = element("div", "overview", { tabindex: 0 }, ...parts);
    this.#chart.show([]);
    for (const list of [this.#busiest, this.#lagging]) list.show([], "Loading…");
  }

  get isWaitingForData(): boolean {
    return this.#latest?.streams === 0 || this.#latest?.windowMs === 0;
  }

  async refresh(): Promise<void> {
    try {
      const wasEmpty = this.#latest?.streams === 0;
      this.#latest = await readJson<Overview>("./overview", this.#signal);
      this.#show(this.#latest);
      // A new user who has just run the suggested command wants to see that event.
      const [first] = this.#latest.busiestStreams;
      if (wasEmpty && first) location.hash = linkToStream(first.stream);
    } catch (error) {
      if (!this.#signal.aborted) this.#showFailure(error);
    }
  }

  showMetrics({ latest, fault, isForbidden = false }: History): void {
    this.#subscribers.element.hidden = this.#size.element.hidden = isForbidden;
    const size = latest ? storeBytes(latest) : 0; // 0 until Postgres has reported it.
    const missing = fault === undefined ? "–" : "Unknown";
    setText(this.#subscribers.value, latest && !fault ? count(total(latest, "readers")) : missing);
    setText(this.#size.value, size > 0 && !fault ? bytes(size) : missing);
  }

  #show(overview: Overview): void {
    const { streams, streamsTruncated, consumers, consumersTruncated, windowMs } = overview;
    if (overview.filtered) isRestricted.set(true);
    const isEmpty = streams === 0 && !streamsTruncated;
    this.#empty.hidden = !isEmpty;
    this.#content.hidden = isEmpty;
    if (isEmpty && !this.#empty.hasChildNodes()) this.#empty.append(noStreams());
    const period = windowMs > 0 ? ` Rates are averages over ${span(windowMs / 1000)}.` : "";
    setText(
      this.#status,
      isEmpty ? "" : `Updated at ${time(overview.sampledAtMs / 1000)}.${period}`,
    );
    this.#notify("busy", truncationWarning(overview));

    rates = addRate(rates, overview);
    this.#chart.show(rates);
    setText(this.#streams.value, count(streams) + (streamsTruncated ? "+" : ""));
    setText(this.#consumers.value, count(consumers) + (consumersTruncated ? "+" : ""));
    setText(this.#streams.note, overview.filtered ? "Visible to your token" : "In the store");
    this.#busiest.show(
      busiestRows(overview),
      windowMs > 0
        ? `No events were published in the last ${span(windowMs / 1000)}.`
        : "Measuring…",
    );
    this.#lagging.show(
      laggingRows(overview),
      consumers > 0
        ? "All visible consumers have caught up."
        : `No visible consumers. A consumer appears here after it saves an offset. ${consumerVisibility}`,
    );
  }

  /** Earlier figures stay on the page, with their time. */
  #showFailure(error: unknown): void {
    const isForbidden = error instanceof GatewayError && error.status === 403;
    if (isForbidden) this.#latest = undefined;
    if (!this.#latest) this.#content.hidden = this.#empty.hidden = true;
    const shownAt = this.#latest && time(this.#latest.sampledAtMs / 1000);
    setText(this.#status, shownAt ? `Not updated since ${shownAt}.` : "");
    const reason = complaintOf(error); // Empty if the gateway is unreachable: the header says so.
    const failure = reason && `The overview could not be loaded: ${reason}`;
    const refusal = `The overview requires a token with the subscribe permission. Sign ${access.value.token === undefined ? "in" : "out"} to use another token.`;
    this.#notify("bad", isForbidden ? refusal : failure);
  }

  #notify(tone: "busy" | "bad", text: string): void {
    this.#notice.dataset.tone = tone;
    setText(this.#notice, text);
  }
}

interface Figure {
  readonly element: HTMLElement;
  readonly value: HTMLElement;
  readonly note: HTMLElement;
}

function figure(title: string, href: string | undefined, scope: string): Figure {
  const name = element("dt", "card__title", {}, href ? element("a", "", { href }, title) : title);
  const value = element("dd", "overview__value", {}, "–");
  const note = element("dd", "hint", {}, scope);
  return { element: element("div", "card overview__figure", {}, name, value, note), value, note };
}

function truncationWarning({ streamsTruncated, consumersTruncated }: Overview): string {
  const streams =
    "The store has more than 100,000 streams. The event rate and the list of busiest streams include only the first 100,000, sorted by name.";
  const consumers =
    "The store has more than 100,000 consumers. Only the 100,000 with the most lag are included.";
  return [streamsTruncated && streams, consumersTruncated && consumers].filter(Boolean).join(" ");
}

const busiestRows = (overview: Overview): readonly RankingRow[] =>
  overview.busiestStreams.map(({ stream, events, head }) => ({
    key: stream,
    href: linkToStream(stream),
    cells: [named(stream), count(head), rate(perSecond(events, overview) ?? 0)],
    value: events,
  }));

const laggingRows = ({ laggingConsumers }: Overview): readonly RankingRow[] =>
  laggingConsumers.map(({ stream, consumer, lag, lost }) => ({
    key: JSON.stringify([stream, consumer]),
    href: formatRoute({ view: "consumers", stream }),
    cells: [named(consumer), named(stream), count(lag)],
    value: lag,
    ...(lost > 0 && { warning: `${count(lost)} lost` }),
  }));
