// The controls of the chart view.

import { fieldName } from "../../../client/src/chart/text.js";
import { button, element } from "../dom/element.js";
import { checkbox, field } from "../dom/form_parts.js";
import type { ChartRoute } from "../route.js";

/** The gateway's limit for `field` and for `by`. */
const selectedMax = 8;

export function select(
  label: string,
  nameOf: (value: string) => string,
  choose: (value: string) => void,
) {
  const input = element("select", "field__input", { "aria-label": label });
  input.addEventListener("change", () => choose(input.value));
  const show = (available: readonly string[], selected: string) => {
    const values = [...new Set([...available, selected])];
    if (`${values}` !== `${[...input.options].map(({ value }) => value)}`)
      input.replaceChildren(
        ...values.map((value) => element("option", "", { value }, nameOf(value))),
      );
    input.value = selected;
  };
  return { element: input, show };
}

export function picker(title: string, choose: (fields: readonly string[]) => void) {
  const group = element(
    "div",
    "picker",
    { role: "group", "aria-label": title },
    element("span", "field__label", {}, title),
  );
  const boxes = new Map<string, ReturnType<typeof checkbox>>();
  group.addEventListener("change", () =>
    choose([...boxes].filter(([, { input }]) => input.checked).map(([name]) => name)),
  );
  // Existing checkboxes stay in place, so that a new field does not take the focus away.
  const show = (available: readonly string[], selected: readonly string[]) => {
    const names = new Set([...available, ...selected]);
    for (const [name, { label }] of boxes) {
      if (names.has(name)) continue;
      label.remove();
      boxes.delete(name);
    }
    for (const name of names) {
      const box = boxes.get(name) ?? checkbox(fieldName(name));
      if (!boxes.has(name)) group.append(box.label);
      boxes.set(name, box);
      box.input.checked = selected.includes(name);
      box.input.disabled = !box.input.checked && selected.length >= selectedMax;
    }
    group.hidden = names.size === 0;
  };
  return { element: group, show };
}

export function filterForm(
  route: ChartRoute,
  change: (filters: Partial<ChartRoute>) => void,
): HTMLElement {
  const input = (value: string | undefined) =>
    element("input", "field__input", { value, placeholder: "any", autocapitalize: "none" });
  const [key, prefix] = [input(route.key), input(route.keyPrefix)];
  const where = element("textarea", "field__input", {
    rows: route.where?.length ?? 1,
    placeholder: "/status=paid",
  });
  where.value = route.where?.join("\n") ?? "";
  const form = element(
    "form",
    "bar bar--filters",
    { "aria-label": "Filters", hidden: !(route.key || route.keyPrefix || route.where) },
    field("Key", key),
    field("Key prefix", prefix),
    field("Where (one condition per line)", where),
    element("button", "button", { type: "submit" }, "Apply"),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    change({
      key: key.value,
      keyPrefix: prefix.value,
      where: where.value.match(/\S(.*\S)?/g) ?? undefined,
    });
  });
  return form;
}

/** Returns a button that shows and hides the section. */
export function disclosure(label: string, section: HTMLElement): HTMLElement {
  const toggle = button("button", label, () => {
    section.hidden = !section.hidden;
    toggle.setAttribute("aria-expanded", String(!section.hidden));
  });
  toggle.setAttribute("aria-expanded", String(!section.hidden));
  return toggle;
}
