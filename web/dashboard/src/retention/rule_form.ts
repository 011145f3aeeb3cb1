// Gives a stream a rule of its own, having said what that does, or takes it away.

import type { Retention } from "@streamld/client";
import { button, element } from "../dom/element.js";
import { checkbox, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { previewRuleRemoval, type RulePreview, removeRule, setRule } from "../gateway/commands.js";
import { readStreamInfo, trimmedThrough } from "../gateway/stream_info.js";
import { describeRuleEffects, keepLatestLabel, warning } from "./losses.js";
import {
  defaultTombstoneAge,
  pieces,
  readAmount,
  sentencesOf,
  sizes,
  timeMax,
  times,
  writeAmount,
} from "./rule.js";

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
  { name: "closeAfter", label: "Close stream if idle for", units: times, example: "30 s or 5 min" },
] as const;

export interface RuleForm {
  readonly element: HTMLElement;
  /** The rule that holds now. What somebody has typed stays. */
  readonly show: (rule: Retention, isOwn: boolean) => void;
  readonly discardPreview: () => void;
}

export function ruleForm(
  stream: string,
  isCaptured: () => boolean,
  changed: () => Promise<void>,
): RuleForm {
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
  const effectsOf = async ({ streams }: RulePreview) =>
    describeRuleEffects(streams?.[0], trimmedThrough(await readStreamInfo(stream)));
  const offer = (parts: readonly HTMLElement[], label: string, confirm: () => void) => {
    effects.replaceChildren(...parts, button("button button--danger", label, confirm));
    effects.hidden = false;
    effects.scrollIntoView({ block: "nearest" });
  };
  const look = async () => {
    outcome.say("");
    const rule = fields.read();
    const preview = await setRule(stream, rule, { isTrial: true });
    const parts = [
      ...describeRule(rule, isCaptured(), preview.warnings),
      ...(await effectsOf(preview)),
    ];
    if (JSON.stringify(fields.read()) !== JSON.stringify(rule)) return; // It was edited meanwhile.
    offer(parts, "Save rule", () => void change(setRule(stream, rule), "Rule saved."));
  };
  const previewRemoval = async () => {
    outcome.say("");
    const hint = element("p", "", {}, "Without its own rule, the stream may inherit one.");
    const parts = [hint, ...(await effectsOf(await previewRuleRemoval(stream)))];
    offer(parts, "Confirm removal", () => void change(removeRule(stream), "Rule removed."));
  };
  const remove = button("button", "Remove rule", () =>
    previewRemoval().catch((error: unknown) => outcome.fail(error)),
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
  const discardPreview = () => {
    effects.hidden = true;
  };
  form.addEventListener("input", () => {
    isTyped = true;
    discardPreview();
  });
  onSubmit(form, outcome, look);
  const show = (rule: Retention, isOwn: boolean) => {
    remove.hidden = !isOwn;
    // A new rule starts with the inherited limits, but waits for consumers unless the operator opts out.
    if (!isTyped) fields.write(isOwn ? rule : { ...rule, guardConsumers: true });
  };
  show({}, false);
  return { element: form, show, discardPreview };
}

export function describeRule(
  rule: Retention,
  isCaptured: boolean,
  warnings?: readonly string[],
): HTMLElement[] {
  const items = sentencesOf(rule, isCaptured).map((words) => element("li", "", {}, words));
  const list = element("ul", "range__list", {}, ...items);
  const keyed = `This stream has keyed events, and the rule can delete the current value of a key. To prevent that, select “${keepLatestLabel}”.`;
  const texts = (warnings ?? []).map((text) =>
    text.includes("--keep-latest") ? keyed : `Warning: ${text}.`,
  );
  return [list, ...texts.map(warning)];
}

function ruleFields() {
  const limits = amounts.map((amount) => ({
    ...amount,
    input: element("input", "field__input", {
      placeholder: "no limit",
      title: `For example, ${amount.example}`,
    }),
  }));
  const end = element("input", "field__input", { type: "datetime-local", step: 1 });
  const flags = {
    guardConsumers: checkbox("Keep events until all consumers have processed them"),
    keepFromSnapshot: checkbox("Keep the newest snapshot and all later events"),
    keepLatest: checkbox(keepLatestLabel),
  };
  const tombstones = {
    name: "tombstoneAge",
    label: "Keep tombstones for",
    units: times,
    example: "12 h or 7 d",
    input: element("input", "field__input", {
      placeholder: writeAmount(defaultTombstoneAge, times),
    }),
  } as const;
  const tombstoneField = field(tombstones.label, tombstones.input);
  const enableTombstones = () => {
    tombstones.input.disabled = !flags.keepLatest.input.checked;
    tombstoneField.hidden = tombstones.input.disabled;
  };
  enableTombstones();
  flags.keepLatest.input.addEventListener("input", enableTombstones);

  const read = (): Retention => {
    const rule: Record<string, number | boolean> = {};
    const filled = [...limits, tombstones].filter(
      ({ input }) => !input.disabled && input.value.trim() !== "",
    );
    for (const { name, label, units, example, input } of filled) {
      const value = readAmount(input.value, units);
      if (value === undefined) throw new Error(`${label}: enter a value such as ${example}.`);
      rule[name] = value;
    }
    if (end.value) rule.expireAt = new Date(end.value).getTime();
    for (const [name, { input }] of Object.entries(flags)) rule[name] = input.checked;
    return rule;
  };
  const write = (rule: Retention) => {
    for (const { name, units, input } of [...limits, tombstones])
      input.value = rule[name] === undefined ? "" : writeAmount(rule[name], units);
    end.value = rule.expireAt === undefined ? "" : localTime(Math.min(rule.expireAt, timeMax));
    for (const [name, { input }] of Object.entries(flags))
      input.checked = rule[name as keyof Retention] === true;
    enableTombstones();
  };
  const elements = [
    element("div", "range__fields", {}, ...limits.map(({ label, input }) => field(label, input))),
    field("Delete stream on", end),
    ...Object.values(flags).map(({ label }) => label),
    tombstoneField,
  ];
  return { elements, read, write };
}

const localTime = (at: number): string =>
  new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
