// A toggle button for each line, with its name and value.

import { part, setText } from "./dom.js";
import type { NamedLine } from "./scene.js";
import { lineStyle } from "./styles.js";

const svg = "http://www.w3.org/2000/svg";

export class Legend {
  readonly element = part("div", "legend");
  /** Entries are reused, so that an update does not take the focus away. */
  readonly #entries: ReturnType<typeof createEntry>[] = [];
  readonly #toggle: (id: string) => void;

  constructor(toggle: (id: string) => void) {
    this.#toggle = toggle;
  }

  show(lines: readonly NamedLine[], hidden: readonly string[], values: readonly string[]): void {
    for (const { button } of this.#entries.splice(lines.length)) button.remove();
    lines.forEach(({ id, name, style }, index) => {
      this.#entries[index] ??= createEntry(this.element);
      const { button, swatch, label, value } = this.#entries[index];
      const { colour, dash } = lineStyle(style, "currentColor");
      Object.assign(swatch.style, { stroke: colour, strokeDasharray: dash.join(" ") });
      button.onclick = () => this.#toggle(id);
      button.setAttribute("aria-pressed", `${!hidden.includes(id)}`);
      setText(label, name);
      setText(value, values[index] ?? "");
      // A value never gives up width, so that the legend does not rewrap and resize the plot with each sample.
      const width = Number.parseInt(value.style.minWidth || "0", 10);
      value.style.minWidth = `${Math.max(width, values[index]?.length ?? 0)}ch`;
    });
  }
}

function createEntry(legend: HTMLElement) {
  const swatch = document.createElementNS(svg, "svg");
  swatch.setAttribute("aria-hidden", "true");
  swatch.appendChild(document.createElementNS(svg, "path")).setAttribute("d", "M0 2H24");
  const [label, value] = [part("span", "name"), part("span", "value")];
  return {
    button: legend.appendChild(part("button", "entry", swatch, label, value)),
    swatch,
    label,
    value,
  };
}
