// The controls for the filters and the conflation that the gateway applies to a tail.

import { parseDuration } from "../../../client/src/protocol/duration.js";
import { button, element } from "../dom/element.js";
import { field, Outcome, onSubmit } from "../dom/form_parts.js";
import { navigate } from "../route.js";
import type { EventsRoute } from "./tail_bar.js";

/** Returns the form and the button that shows it. The form is initially visible if the route uses any of its fields. */
export function viewFields(route: EventsRoute): {
  readonly toggle: HTMLElement;
  readonly form: HTMLElement;
} {
  const prefix = element("input", "field__input", { value: route.keyPrefix, placeholder: "any" });
  const where = element("textarea", "field__input", {
    rows: route.where?.length ?? 1,
    placeholder: "/status=paid",
    spellcheck: false,
  });
  where.value = route.where?.join("\n") ?? "";
  const interval = element("input", "field__input", { value: route.conflate, placeholder: "off" });
  const outcome = new Outcome();
  const form = element(
    "form",
    "bar bar--filters",
    { "aria-label": "Filters" },
    field("Key prefix", prefix),
    field("Where (one condition per line)", where),
    field("Conflation interval", interval),
    element("button", "button", { type: "submit" }, "Apply"),
    outcome.element,
  );
  onSubmit(form, outcome, async () => {
    const conditions = where.value
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean);
    const conflate = interval.value.trim();
    if (!conditions.every((condition) => /^(\/.*)?=/.test(condition)))
      throw new Error("Where: enter a JSON Pointer and a value, such as /status=paid.");
    if (conflate && !parseDuration(conflate))
      throw new Error("Conflation interval: enter a value such as 250ms or 1s.");
    navigate({ ...route, keyPrefix: prefix.value, where: conditions, conflate, at: undefined });
  });
  const show = (isOpen: boolean) => {
    form.hidden = !isOpen;
    toggle.setAttribute("aria-expanded", String(isOpen));
  };
  const toggle = button("button", "Filters", () => show(Boolean(form.hidden)));
  show(Boolean(route.keyPrefix || route.where || route.conflate));
  return { toggle, form };
}
