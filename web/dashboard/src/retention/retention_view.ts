// How long a stream and its events live: the rule that holds, what it has removed, and the forms that change it.

import type { RetentionRule } from "@streamld/client";
import { element, setText } from "../dom/element.js";
import { plural } from "../dom/format.js";
import type { Observable } from "../dom/observable.js";
import { repeat } from "../dom/schedule.js";
import { complaintOf, readJson, streamPath } from "../gateway/rest.js";
import { onReplaced, refreshPause, type StreamFacts } from "../gateway/stream_info.js";
import { closeForm } from "./close_form.js";
import { deleteForm } from "./delete_form.js";
import { currentHolds } from "./holds.js";
import { describeOrigin } from "./origin.js";
import { describeRule, ruleForm } from "./rule_form.js";

/** Without a `source` there is no rule. */
type Answer = Partial<RetentionRule>;

export function showRetention(
  outlet: HTMLElement,
  stream: string,
  facts: Observable<StreamFacts | undefined>,
  signal: AbortSignal,
): void {
  const [origin, limits, tally] = [
    element("p", "hint"),
    element("div", "range__rule"),
    element("p"),
  ];
  let shown = "";
  let looks = 0;
  let answer: Answer | undefined;
  const isCaptured = () => !!facts.value?.info.capture;

  const show = ({ removed, ...rule }: Answer) => {
    setText(
      origin,
      rule.source
        ? describeOrigin(rule)
        : "No rule applies. Events are kept until you delete them.",
    );
    tally.hidden = !removed;
    if (removed) setText(tally, tallyOf(removed));
    const identity = JSON.stringify([rule, isCaptured()]);
    if (shown === identity) return;
    shown = identity;
    limits.hidden = !rule.source;
    limits.replaceChildren(...describeRule(rule, isCaptured(), rule.warnings));
    form.show(rule, rule.source === "store" && rule.prefix === undefined);
  };
  const look = async () => {
    const turn = ++looks; // An answer from before a change must not replace one from after it.
    try {
      const rule = await readJson<Answer>(streamPath(stream, "/retention"), signal);
      if (turn !== looks) return;
      answer = rule;
      show(rule);
    } catch (error) {
      answer = undefined;
      if (complaintOf(error)) setText(origin, complaintOf(error));
    }
  };
  const form = ruleForm(stream, isCaptured, look);
  const deletion = deleteForm(stream, facts, signal, () => {
    facts.set(undefined);
    return look();
  });

  const holds = currentHolds(stream, () => !!answer?.guardConsumers, signal);
  const title = "Current retention rule";
  const current = element("section", "range__form range__form--wide", { "aria-label": title });
  current.append(element("h2", "", {}, title), origin, limits, tally, holds);
  const endings = element("div", "range__rule", {}, closeForm(stream, facts, signal), deletion);
  outlet.append(element("div", "range", {}, current, form.element, endings));
  facts.watch(() => answer && show(answer), signal);
  onReplaced(facts, form.discardPreview, signal);
  void repeat(look, refreshPause, signal);
}

const tallyOf = ({ events, streams }: RetentionRule["removed"]): string =>
  `Since this gateway started, the rule has deleted ${plural(events, "event")}${streams > 0 ? ` and ${plural(streams, "stream")}` : ""}.`;
