// Stands in the place of the view while the gateway asks for a token.

import { element, setText } from "./dom/element.js";
import { type Access, access } from "./gateway/access.js";
import { offerToken } from "./gateway/rest.js";

const neighbourly = 100; // Milliseconds in which another tab tells the token that it has.

/** What the view was doing waits meanwhile. `opened`: it goes on. */
export function guardWithForm(view: HTMLElement, opened: () => void, signal: AbortSignal): void {
  let leave: (() => void) | undefined;
  let asking: ReturnType<typeof setTimeout> | undefined;
  const look = (now: Access) => {
    clearTimeout(asking);
    if (now.isWanted)
      asking = setTimeout(() => {
        leave = standBefore(view, now.reason);
      }, neighbourly);
    else if (leave) {
      leave();
      leave = undefined;
      opened();
    }
  };
  access.watch(look, signal);
}

function standBefore(view: HTMLElement, reason: string): () => void {
  const focused = document.activeElement;
  const form = tokenForm(reason);
  view.inert = true;
  view.after(form);
  form.querySelector("input")?.focus();
  return () => {
    form.remove();
    view.inert = false;
    if (focused instanceof HTMLElement) focused.focus();
  };
}

function tokenForm(reason: string): HTMLElement {
  const outcome = element("p", "token__outcome", { id: "token-outcome", role: "status" }, reason);
  const token = element("input", "field__input", {
    type: "password",
    name: "token",
    required: true,
    autocomplete: "off",
    "aria-describedby": outcome.id,
  });
  const open = element("button", "button button--main", { type: "submit" }, "Sign in");

  const fail = (why: string) => {
    setText(outcome, why);
    open.disabled = false;
    token.focus();
    token.select();
  };
  const submit = async () => {
    open.disabled = true;
    setText(outcome, ""); // The same words again would not be read out.
    try {
      if (!(await offerToken(token.value))) fail("The gateway rejected this token.");
    } catch (error) {
      fail(error instanceof Error ? error.message : String(error));
    }
  };

  const form = element(
    "form",
    "token__form",
    {},
    element("h1", "", {}, "This gateway requires a token"),
    element("label", "field", {}, element("span", "field__label", {}, "Token"), token),
    outcome,
    element(
      "div",
      "token__actions",
      {},
      open,
      "You stay signed in until you close all dashboard tabs.",
    ),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void submit();
  });
  return element("main", "token", {}, form);
}
