// What several forms are made of.

import { button, element, legible, setText } from "./element.js";

export function field(label: string, input: HTMLElement): HTMLElement {
  return element("label", "field", {}, element("span", "field__label", {}, label), input);
}

/** A toolbar's text field, which Enter submits. */
export function searchField(
  label: string,
  value: string | undefined,
  submit: (text: string) => void,
) {
  const attributes = { type: "search", value, placeholder: label, "aria-label": label };
  const input = element("input", "field__input", { ...attributes, autocapitalize: "none" });
  const form = element("form", "bar__filter", {}, input);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    submit(input.value);
  });
  return { form, input };
}

export function checkbox(text: string): {
  readonly input: HTMLInputElement;
  readonly label: HTMLElement;
} {
  const input = element("input", "", { type: "checkbox" });
  return { input, label: element("label", "pane__check", {}, input, text) };
}

export function describeError(error: unknown): string {
  if (error instanceof SyntaxError) return "The server's response is damaged. Try again.";
  return error instanceof Error ? error.message : String(error);
}

/** What has become of what the form did. */
export class Outcome {
  readonly element = element("p", "outcome", { role: "status" });

  say(...parts: readonly (Node | string)[]): void {
    this.#tell("", parts);
  }

  succeed(...parts: readonly (Node | string)[]): void {
    this.#tell("good", parts);
  }

  fail(error: unknown): void {
    this.#tell("bad", [describeError(error)]);
  }

  #tell(tone: string, parts: readonly (Node | string)[]): void {
    this.element.dataset.tone = tone;
    const shown = parts.map((part) => (typeof part === "string" ? legible(part) : part));
    this.element.replaceChildren(...shown);
  }
}

/** Acts when it is pressed a second time, having said what that does; whoever goes elsewhere has not meant it. */
export function confirmButton(label: string, question: string, act: () => void): HTMLButtonElement {
  let isAsked = false;
  const ask = (isNow: boolean) => {
    isAsked = isNow;
    made.classList.toggle("button--danger", isNow);
    setText(made, isNow ? question : label);
  };
  const made = button("button", label, () => {
    const isMeant = isAsked;
    ask(!isMeant);
    if (isMeant) act();
  });
  made.addEventListener("blur", () => ask(false));
  return made;
}

/**
 * The second click of a double click, and an Enter key that is held down, would repeat an action or confirm it. Buttons
 * that step through a list or toggle something are exempt.
 */
export function preventRepeatedActions(): void {
  const cancel = (event: Event, selector: string) => {
    if (!(event.target instanceof Element && event.target.closest(selector))) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const actions = ".button:not(.button--sign, .bar__follow, [aria-expanded])";
  const onClick = (event: MouseEvent) => event.detail > 1 && cancel(event, actions);
  const onKey = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || !event.repeat) return;
    cancel(event, event.ctrlKey || event.metaKey ? "form" : `${actions}, input`);
  };
  window.addEventListener("click", onClick, { capture: true });
  window.addEventListener("keydown", onKey, { capture: true });
}

/** Does the work when the form is sent, one at a time. */
export function onSubmit(
  form: HTMLFormElement,
  outcome: Outcome,
  work: () => Promise<unknown>,
): void {
  const send = form.querySelector<HTMLButtonElement>("button[type=submit]");
  const submit = async () => {
    if (send?.disabled) return; // requestSubmit() ignores the button.
    if (send) send.disabled = true;
    try {
      await work();
    } catch (error) {
      outcome.fail(error);
    } finally {
      if (send) send.disabled = false;
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void submit();
  });
}
