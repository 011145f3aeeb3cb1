// Deletes the oldest events of a stream, after a preview.

import { button, element } from "../dom/element.js";
import { checkbox, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { count, dateAndTime, plural } from "../dom/format.js";
import { parsePastPlace, placeInput } from "../events/place_field.js";
import { trimmedThrough } from "../gateway/stream_info.js";
import {
  describeLosses,
  keepLatestLabel,
  keptEventsWarning,
  warning,
} from "../retention/losses.js";
import { carryOut, planTrim, type TrimPlan } from "./trim_plan.js";

export function trimForm(stream: string, signal: AbortSignal): HTMLElement {
  const input = placeInput("sequence number or time");
  input.required = true;
  const keep = checkbox(keepLatestLabel);
  const outcome = new Outcome();
  const check = element("button", "button", { type: "submit" }, "Preview");
  const effects = element("div", "range__effects", { hidden: true });
  let edits = 0;

  const remove = async (plan: TrimPlan) => {
    effects.hidden = true;
    try {
      const { removed } = await carryOut(plan, signal);
      const events = removed > 0 ? plural(removed, "event") : "Events";
      outcome.succeed(`${events} ${plan.keepLatest ? "compacted" : "deleted"}.`);
    } catch (error) {
      outcome.fail(error);
    }
  };
  const preview = async () => {
    outcome.say("");
    effects.hidden = true;
    const editsBefore = edits;
    const plan = await planTrim(stream, parsePastPlace(input.value), keep.input.checked, signal);
    if (edits !== editsBefore) return;
    if (plan.trial.removed === 0 && !plan.trial.removesKept) {
      outcome.say("There are no events to delete in this range.");
      return;
    }
    const confirm = button("button button--danger", labelOf(plan), () => void remove(plan));
    effects.replaceChildren(summaryOf(plan), ...warningsOf(plan), confirm);
    effects.hidden = false;
    effects.scrollIntoView({ block: "nearest" });
  };

  const form = element(
    "form",
    "range__form",
    {},
    element("h2", "", {}, "Trim"),
    element(
      "p",
      "hint",
      {},
      "Deletes the oldest events. The remaining events keep their sequence numbers.",
    ),
    field("Delete through event", input),
    keep.label,
    element("div", "actions", {}, check, outcome.element),
    effects,
  );
  form.addEventListener("input", () => {
    edits += 1;
    effects.hidden = true;
  });
  onSubmit(form, outcome, preview);
  return form;
}

function summaryOf({ info, through, keepLatest, last, trial }: TrimPlan): HTMLElement {
  const { head, subscriptions = 0 } = trial;
  const left = head - trimmedThrough(trial);
  const isAmongKept = through < trimmedThrough(info);
  const lines = [
    last &&
      `The last event to ${keepLatest ? "compact" : "go"} is ${count(last.sequence)}, stored on ${dateAndTime(last.createdAt)}.`,
    isAmongKept
      ? `The events after ${count(through)} will remain.`
      : `${left > 0 ? plural(left, "event") : "No events"} will remain.`,
    keepLatest && "Live tables will still get the newest event of each key.",
    subscriptions > 0 && `The stream has ${plural(subscriptions, "subscriber")} on this gateway.`,
  ];
  return element(
    "ul",
    "",
    {},
    ...lines.flatMap((line) => (line ? element("li", "", {}, line) : [])),
  );
}

function warningsOf({ info: { capture }, through, keepLatest, trial }: TrimPlan): HTMLElement[] {
  const rows = `This stream follows the table ${capture?.table}. The trim removes rows from the stream, and its readers will lack them. To prevent that, select “${keepLatestLabel}”.`;
  return [
    ...(trial.removesKept ? [keptEventsWarning()] : []),
    ...(capture && !keepLatest ? [warning(rows)] : []),
    ...describeLosses(trial.consumers ?? [], through - trial.removed, trial.removed),
  ];
}

function labelOf({ trial: { removed }, keepLatest }: TrimPlan): string {
  const events = removed > 0 ? plural(removed, "event") : "kept events";
  return `${keepLatest ? "Compact" : "Delete"} ${events} permanently`;
}
