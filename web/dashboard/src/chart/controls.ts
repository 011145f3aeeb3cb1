// The controls that choose a chart's period and fields.

import { parseDuration } from "../../../client/src/duration.js";
import { element } from "../dom/element.js";
import { checkbox } from "../dom/form_parts.js";
import { labelOf } from "./fields.js";

const periods = new Map([
  ["5m", "5 minutes"],
  ["15m", "15 minutes"],
  ["1h", "hour"],
  ["6h", "6 hours"],
  ["1d", "day"],
  ["7d", "7 days"],
  ["30d", "30 days"],
]);

/** An address can name any duration of up to ten years. Anything else selects one hour. */
export function periodOf(text = ""): { readonly text: string; readonly seconds: number } {
  const seconds = parseDuration(text) ?? 0;
  return seconds >= 1 && seconds <= 3660 * 86_400 ? { text, seconds } : periodOf("1h");
}

export function periodSelect(current: string, choose: (period: string) => void): HTMLElement {
  const options = [...new Set([...periods.keys(), current])].map((value) =>
    element(
      "option",
      "",
      { value, selected: value === current },
      `Last ${periods.get(value) ?? value}`,
    ),
  );
  const select = element("select", "field__input", { "aria-label": "Period" }, ...options);
  select.addEventListener("change", () => choose(select.value));
  return select;
}

export function fieldPicker(choose: (fields: readonly string[]) => void) {
  const group = element("div", "picker", { role: "group", "aria-label": "Fields" });
  const boxes = new Map<string, ReturnType<typeof checkbox>>();
  group.addEventListener("change", () =>
    choose([...boxes].filter(([, { input }]) => input.checked).map(([field]) => field)),
  );
  // Existing checkboxes stay in place, so that a new field does not take the focus away.
  const show = (available: readonly string[], selected: readonly string[]) => {
    const fields = new Set([...available, ...selected]);
    for (const [field, { label }] of boxes) {
      if (fields.has(field)) continue;
      label.remove();
      boxes.delete(field);
    }
    for (const field of fields) {
      const box = boxes.get(field) ?? checkbox(labelOf(field));
      if (!boxes.has(field)) group.append(box.label);
      boxes.set(field, box);
      box.input.checked = selected.includes(field);
    }
  };
  return { element: group, show };
}
