// The place beside a list for one thing in detail; on a small screen it covers the lower part.

import { element } from "./element.js";

export class SidePane {
  readonly element = element("aside", "pane", { hidden: true });
  readonly #back: () => HTMLElement;
  #content = new AbortController();

  /** `back`: what has the focus when it is closed. */
  constructor(back: () => HTMLElement, signal: AbortSignal) {
    this.#back = back;
    signal.addEventListener("abort", () => this.#content.abort());
    // From the list too, where arrow keys go from one thing to the next.
    const press = ({ key }: KeyboardEvent) => {
      if (key === "Escape" && this.isOpen) this.close();
    };
    document.addEventListener("keydown", press, { signal });
  }

  get isOpen(): boolean {
    return !this.element.hidden;
  }

  open(label: string, make: (close: () => void, signal: AbortSignal) => HTMLElement): void {
    this.#content.abort();
    this.#content = new AbortController();
    this.element.setAttribute("aria-label", label);
    this.element.replaceChildren(make(() => this.close(), this.#content.signal));
    this.element.hidden = false;
  }

  /** Like `open`, for content with the same controls. It keeps the focus and the scroll position. */
  replace(...content: Parameters<SidePane["open"]>): void {
    const controls = () => [...this.element.querySelectorAll<HTMLElement>("a, button, [tabindex]")];
    const body = () => this.element.querySelector(".pane__body");
    const focused = controls().indexOf(document.activeElement as HTMLElement);
    const top = body()?.scrollTop ?? 0;
    this.open(...content);
    controls()[focused]?.focus();
    body()?.scrollTo({ top });
  }

  close(): void {
    this.#content.abort();
    this.element.hidden = true;
    this.element.replaceChildren();
    this.#back().focus();
  }
}
