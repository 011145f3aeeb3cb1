// Stands in the place of the view while the gateway asks for a token.

import { button, element, setText } from "./dom/element.js";
import { describeError } from "./dom/form_parts.js";
import { type Access, access } from "./gateway/access.js";
import { hasUser, offerToken, signOut } from "./gateway/session.js";

const neighbourly = 100; // Milliseconds in which another tab tells the token that it has.
const formTitle = "Sign in · streamld";

/** What the view was doing waits meanwhile. `opened`: it goes on. */
export function guardWithForm(view: HTMLElement, opened: () => void, signal: AbortSignal): void {
  let leave: (() => void) | undefined;
  let asking: ReturnType<typeof setTimeout> | undefined;
  const look = (now: Access) => {
    clearTimeout(asking);
    if (now.isWanted)
      asking = setTimeout(() => {
        leave ??= replaceWithForm(view, now.refused !== undefined);
      }, neighbourly);
    else if (leave) {
      leave();
      leave = undefined;
      opened();
    }
  };
  access.watch(look, signal);
}

/** The next person at the browser may be another one, so the view and its title leave the page. */
function replaceWithForm(view: HTMLElement, wasRefused: boolean): () => void {
  const { activeElement: focused, title } = document;
  const scrolled = [...view.querySelectorAll("*")]
    .map((part) => ({ part, top: part.scrollTop }))
    .filter(({ top }) => top > 0);
  const form = tokenForm(wasRefused);
  view.replaceWith(form);
  document.title = formTitle;
  form.querySelector("input")?.focus();
  return () => {
    form.replaceWith(view);
    if (document.title === formTitle) document.title = title;
    for (const { part, top } of scrolled) part.scrollTop = top;
    if (focused instanceof HTMLElement) focused.focus();
  };
}

function tokenForm(wasRefused: boolean): HTMLElement {
  const reason = wasRefused ? "The token has expired or was revoked." : "";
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
      if (!(await offerToken(token.value.trim()))) fail("The gateway rejected this token.");
    } catch (error) {
      fail(describeError(error));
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
      hasUser() || wasRefused ? button("button", "Sign out", signOut) : "",
      "You stay signed in until you close all dashboard tabs.",
    ),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void submit();
  });
  return element("main", "token", {}, form);
}
