// Gives a stream a rule of its own, having said what that does, or takes it away.

import type { Retention } from "@streamld/client";
import { button, element } from "../dom/element.js";
import { confirmButton, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { removeRule, setRule } from "../gateway/commands.js";
import { pieces, readAmount, sentencesOf, sizes, timeMax, times, writeAmount } from "./rule.js";

const amounts = [
  { name: "count", label: "Maximum events", units: pieces, example: "10,000" },
  { name: "bytes", label: "Maximum size", units: sizes, example: "500 KiB, 20 MiB or 1 GiB" },
  { name: "age", label: "Maximum age", units: times, example: "90 s, 15 min, 12 h or 7 d" },
  {
    name: "expireAfter",
    label: "Delete stream if idle for",
    units: times,
    example: "15 min, 12 h or 7 d",
  },
] as const;

export interface RuleForm {
  readonly element: HTMLElement;
  /** The rule that holds now. What somebody has typed stays. */
  readonly show: (rule: Retention, isOwn: boolean) => void;
}

export function ruleForm(stream: string, changed: () => Promise<void>): RuleForm {
  const fields = ruleFields();
  const outcome = new Outcome();
  const effects = element("div", "range__effects", { hidden: true });
  let isTyped = false;

  const change = async (order: Promise<unknown>, words: string) => {
    effects.hidden = true;
    try {
      await order;
      isTyped = false;
      await changed();
      outcome.succeed(words);
    } catch (error) {
      outcome.fail(error);
    }
  };
  const look = async () => {
    outcome.say("");
    const rule = fields.read();
    const save = () => void change(setRule(stream, rule), "Rule saved.");
    effects.replaceChildren(ruleList(rule), button("button button--danger", "Save rule", save));
    effects.hidden = false;
  };
  const drop = () => void change(removeRule(stream), "Rule removed.");
  const remove = confirmButton(
    "Remove rule",
    "Confirm removal (the stream may then inherit a rule)",
    drop,
  );
  remove.hidden = true;
  const check = element("button", "button", { type: "submit" }, "Preview");

  const form = element(
    "form",
    "range__form",
    {},
    element("h2", "", {}, "Set a retention rule"),
    element(
      "p",
      "hint",
      {},
      "Applies to this stream only. Events that exceed a limit are deleted permanently.",
    ),
    ...fields.elements,
    element("div", "actions", {}, check, remove, outcome.element),
    effects,
  );
  form.addEventListener("input", () => {
    isTyped = true;
    effects.hidden = true; // It was about other limits.
  });
  onSubmit(form, outcome, look);
  const show = (rule: Retention, isOwn: boolean) => {
    remove.hidden = !isOwn;
    if (!isTyped) fields.write(rule);
  };
  return { element: form, show };
}

export const ruleList = (rule: Retention): HTMLElement =>
  element(
    "ul",
    "range__list",
    {},
    ...sentencesOf(rule).map((words) => element("li", "", {}, words)),
  );

function ruleFields() {
  const limits = amounts.map((amount) => ({
    ...amount,
    input: element("input", "field__input", {
      placeholder: "no limit",
      title: `For example, ${amount.example}`,
    }),
  }));
  const end = element("input", "field__input", { type: "datetime-local", step: 1 });
  const guard = element("input", "", { type: "checkbox" });

  const read = (): Retention => {
    const rule: Record<string, number | boolean> = {};
    for (const { name, label, units, example, input } of limits) {
      if (input.value.trim() === "") continue;
      const value = readAmount(input.value, units);
      if (value === undefined) throw new Error(`${label}: enter a value such as ${example}.`);
      rule[name] = value;
    }
    if (end.value) rule.expireAt = new Date(end.value).getTime();
    if (guard.checked) rule.guardConsumers = true;
    return rule;
  };
  const write = (rule: Retention) => {
    for (const { name, units, input } of limits)
      input.value = rule[name] === undefined ? "" : writeAmount(rule[name], units);
    end.value = rule.expireAt === undefined ? "" : localTime(Math.min(rule.expireAt, timeMax));
    guard.checked = rule.guardConsumers === true;
  };
  const elements = [
    element("div", "range__fields", {}, ...limits.map(({ label, input }) => field(label, input))),
    field("Delete stream on", end),
    element(
      "label",
      "pane__check",
      {},
      guard,
      "Keep events until all consumers have processed them",
    ),
  ];
  return { elements, read, write };
}

const localTime = (at: number): string =>
  new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
