// The top of the overview: the version, the store's state and the problems of GET /streamld/status.

import { element, setText } from "../dom/element.js";
import { count, plural } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import { GatewayError, readJson } from "../gateway/rest.js";
import { type Problem, problemList } from "./problem_list.js";

const storeStates = { writable: "Writable", "read-only": "Read-only", unavailable: "Unavailable" };

interface Status {
  readonly version: string;
  readonly store: keyof typeof storeStates;
  readonly problems: readonly Problem[];
  readonly problemsTruncated: boolean;
  readonly filtered: boolean;
}

export function statusCard(signal: AbortSignal): HTMLElement {
  const summary = element("span", "status__summary", { role: "status" }, "Checking…");
  const store = element("dd", "", {}, "–");
  const version = element("dd", "", {}, "–");
  const facts = element("dl", "status__facts", {}, fact("Store", store), fact("Version", version));
  const heading = element("div", "status__heading", {}, element("h2", "", {}, summary), facts);
  const list = problemList();
  const card = element("section", "card status", { "aria-label": "Status" }, heading, list.element);

  const show = (status: Status | undefined) => {
    setText(summary, status ? summaryOf(status) : "Status unknown");
    summary.dataset.severity = status ? (status.problems[0]?.severity ?? "none") : "unknown";
    setText(store, status ? storeStates[status.store] : "Unknown");
    if (status) setText(version, status.version);
    list.show(status?.problems ?? []);
  };
  const refresh = async () => {
    try {
      show(await readJson<Status>("./streamld/status", signal));
      card.hidden = false;
    } catch (error) {
      show(undefined);
      // The overview names the missing permission.
      card.hidden = error instanceof GatewayError && error.code === "forbidden";
    }
  };
  void repeat(refresh, () => 2000, signal);
  return card;
}

const fact = (name: string, value: HTMLElement): HTMLElement =>
  element("div", "status__fact", {}, element("dt", "hint", {}, name), value);

function summaryOf({ problems, problemsTruncated, filtered }: Status): string {
  if (problemsTruncated) return `More than ${count(problems.length)} problems`;
  const { length } = problems.filter(({ severity }) => severity !== "info");
  const total = length > 0 ? plural(length, "problem") : "No problems";
  return filtered ? `${total} visible to your token` : total;
}
