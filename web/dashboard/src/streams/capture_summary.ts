// The table and the columns of a captured stream, and a warning while a captured or mirrored stream is stale.

import { element, setText } from "../dom/element.js";
import type { Observable } from "../dom/observable.js";
import type { StreamFacts } from "../gateway/stream_info.js";

export function captureSummary(
  facts: Observable<StreamFacts | undefined>,
  signal: AbortSignal,
): HTMLElement {
  const fact = (name: string, value: HTMLElement) =>
    element("div", "stream__fact", {}, element("dt", "", {}, name), value);
  const table = element("dd");
  const columns = element("dd");
  const warning = element(
    "p",
    "notice",
    { "data-tone": "bad", role: "alert" },
    "This stream is stale: it may differ from its source. ",
    element("a", "", { href: "#/overview" }, "See the cause and the remedy."),
  );
  const list = element(
    "dl",
    "capture__facts",
    {},
    fact("Captured table", table),
    fact("Columns", columns),
  );
  const summary = element("section", "capture", { tabindex: 0 }, warning, list);
  facts.watch((known) => {
    const capture = known?.info.capture;
    list.hidden = !capture;
    warning.hidden = !known?.info.stale;
    summary.hidden = list.hidden && warning.hidden;
    summary.setAttribute("aria-label", capture ? "Capture" : "Mirror");
    setText(table, capture?.table ?? "");
    setText(columns, capture?.columns?.join(", ") || "Unknown");
  }, signal);
  return summary;
}
