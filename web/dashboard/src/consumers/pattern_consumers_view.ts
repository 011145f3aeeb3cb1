// Lists the consumers of one pattern with their saved positions, and deletes them.

import { queryOf } from "../../../client/src/protocol/http.js";
import type { RowView } from "../dom/drawn_rows.js";
import { button, element, setText } from "../dom/element.js";
import { confirmButton, Outcome } from "../dom/form_parts.js";
import { named, plural } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import { SidePane } from "../dom/side_pane.js";
import { VirtualGrid } from "../dom/virtual_grid.js";
import { forgetPatternConsumer } from "../gateway/commands.js";
import { complaintOf, readJson } from "../gateway/rest.js";
import { refreshPause } from "../gateway/stream_info.js";
import { navigate } from "../route.js";
import type { PaneActions } from "./consumer_pane.js";
import { consumerVisibility } from "./visibility.js";

interface PatternConsumer {
  readonly consumer: string;
  readonly position: string;
}

const pageLength = 1000;
const consumersMax = 10_000;

export function showPatternConsumers(
  outlet: HTMLElement,
  match: string,
  signal: AbortSignal,
): void {
  const status = element("span", "bar__status", { role: "status" });
  const refresh = async () => {
    try {
      const consumers = await readConsumers(match, signal);
      grid.setRows(consumers);
      const total = plural(consumers.length, "consumer");
      if (consumers.length === 0) setText(status, `No visible consumers. ${consumerVisibility}`);
      else
        setText(
          status,
          consumers.length < consumersMax ? `${total} visible` : `The first ${total}`,
        );
    } catch (error) {
      setText(status, complaintOf(error));
    }
  };
  const open = ({ consumer }: PatternConsumer) =>
    side.open(`Consumer ${consumer}`, (close) => deletionPane(match, consumer, { close, refresh }));
  const grid = new VirtualGrid<PatternConsumer>(
    {
      name: "pattern-consumers",
      label: `Consumers of ${match || "a pattern"}`,
      columns: [{ title: "Consumer" }, { title: "Position" }],
      makeRow: consumerRow,
      keyOf: ({ consumer }) => consumer,
      open,
      activate: (row) => side.isOpen && open(row),
    },
    signal,
  );
  const side = new SidePane(() => grid.element, signal);
  const title = element("h1", "", {}, "Consumers of a pattern");
  const form = patternForm(match);
  outlet.append(
    element("div", "bar", {}, title, form, status),
    element("div", "split", {}, grid.element, side.element),
  );
  if (match) void repeat(refresh, refreshPause, signal);
  else {
    setText(status, "Enter the pattern exactly as its clients write it.");
    form.querySelector("input")?.focus();
  }
}

async function readConsumers(match: string, signal: AbortSignal): Promise<PatternConsumer[]> {
  const all: PatternConsumer[] = [];
  for (;;) {
    const query = queryOf({ match, limit: pageLength, after: all.at(-1)?.consumer });
    const { consumers } = await readJson<{ consumers: PatternConsumer[] }>(
      `./consumers?${query}`,
      signal,
    );
    all.push(...consumers);
    if (consumers.length < pageLength || all.length >= consumersMax) return all;
  }
}

function patternForm(match: string): HTMLElement {
  const input = element("input", "field__input", {
    type: "search",
    placeholder: "orders.*",
    "aria-label": "Pattern",
    value: match,
  });
  const show = element("button", "button", { type: "submit" }, "Show");
  const form = element("form", "actions", { role: "search" }, input, show);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    navigate({ view: "pattern-consumers", match: input.value });
  });
  return form;
}

function consumerRow(): RowView<PatternConsumer> {
  const name = element("span", "grid__cell consumers__name", { role: "gridcell" });
  const saved = element("span", "grid__cell", { role: "gridcell" });
  const show = ({ consumer, position }: PatternConsumer) => {
    setText(name, named(consumer));
    name.title = consumer;
    setText(saved, position);
    saved.title = position;
  };
  return { element: element("div", "", {}, name, saved), show };
}

function deletionPane(
  match: string,
  consumer: string,
  { close, refresh }: PaneActions,
): HTMLElement {
  const outcome = new Outcome();
  const forget = confirmButton("Delete consumer", "Confirm deletion", async () => {
    try {
      await forgetPatternConsumer(match, consumer);
      await refresh();
      outcome.succeed("Consumer deleted.");
    } catch (error) {
      outcome.fail(error);
    }
  });
  const hint =
    "A deleted consumer starts again at the oldest event. Stop its clients first, because a running client saves its position again.";
  const form = element(
    "div",
    "pane__form",
    {},
    element("p", "hint", {}, hint),
    element("div", "actions", {}, forget),
    outcome.element,
  );
  const bar = element("header", "pane__bar", {}, element("h2", "pane__title", {}, named(consumer)));
  bar.append(button("button button--quiet", "Close", close));
  return element("div", "inspector", {}, bar, element("div", "pane__body", {}, form));
}
