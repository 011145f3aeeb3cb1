// What governs a tail: live or paused, what is looked for, which key, which place.

import { button, element, setAttribute, setText } from "../dom/element.js";
import { describeError } from "../dom/form_parts.js";
import { count, plural } from "../dom/format.js";
import { reach } from "../gateway/rest.js";
import { navigate, type Route } from "../route.js";
import type { EventList } from "./event_list.js";
import { parsePlace } from "./place.js";
import { findFirst, refuseBeyondHead } from "./place_field.js";
import type { TailState } from "./tail.js";

export type EventsRoute = Route & { readonly view: "events" };

/** `head`: the stream's newest number. Call `show` when it has changed. */
export function followControls(
  list: EventList,
  head: () => number,
  signal: AbortSignal,
): { readonly elements: readonly HTMLElement[]; readonly show: () => void } {
  const toggle = button("button bar__follow", "Pause", () => list.toggle());
  const status = element("span", "bar__status", { role: "status" });
  const newer = element("span", "bar__newer");
  toggle.title = "Shortcut: press Space in the event list";
  const show = () => {
    const state = list.tail.state.value;
    const isLive = state.mode === "live";
    const isLost = isLive && reach.value.state === "lost";
    setText(toggle, nextStep(state));
    toggle.hidden = isLive && state.subscription === "ended";
    setText(status, isLost ? "No connection" : wordsFor(state));
    setAttribute(status, "data-state", isLost ? "lost" : isLive ? state.subscription : "paused");
    setText(newer, wordsBeside(list, head()));
  };
  reach.watch(show, signal);
  list.grid.element.addEventListener("keydown", (event) => {
    if (event.key !== " " || event.target !== list.grid.element) return;
    event.preventDefault();
    list.toggle();
  });
  return { elements: [toggle, element("span", "bar__state", {}, status, newer)], show };
}

/** What the button does. */
function nextStep(state: TailState): string {
  if (state.mode === "paused") return "Go live";
  return state.subscription === "closed" ? "Try again" : "Pause";
}

export function wordsFor(state: TailState): string {
  if (state.mode === "paused") return "Paused";
  switch (state.subscription) {
    case "connecting":
      return "Connecting";
    case "catching-up":
    case "recovering":
      return "Catching up";
    case "live":
      return "Live";
    case "stale":
      return "Stale";
    case "ended":
      return state.reason === "abandoned" ? "Stream abandoned" : "Stream closed";
    case "closed":
      return state.reason ? `Stopped: ${state.reason}` : "Stopped";
  }
}

function wordsBeside(list: EventList, head: number): string {
  const searched = list.tail.searched.value;
  if (searched !== undefined) return `searching near event ${count(searched)}`;
  const waiting = list.tail.state.value.mode === "live" ? 0 : list.countNewer(head);
  return waiting > 0 ? plural(waiting, "newer event") : "";
}

/** Fields that change the address, and so the view. */
export function fields(route: EventsRoute, head: () => number, signal: AbortSignal): HTMLElement {
  const make = (label: string, type: string, value: string | number | undefined, hint: string) => {
    const input = element("input", "field__input", { type, value, placeholder: hint });
    const name = element("span", "field__label", {}, label);
    return {
      input,
      form: element("form", "", {}, element("label", "bar__field", {}, name, input)),
    };
  };
  const find = make("Find", "search", route.find, "in payloads");
  const key = make("Key", "search", route.key, "all keys");
  const place = make("Go to", "text", route.at, "number or time");
  const onEnter = (form: HTMLFormElement, act: () => void) =>
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      act();
    });
  onEnter(find.form, () => navigate({ ...route, find: find.input.value.trim(), at: undefined }));
  onEnter(key.form, () => navigate({ ...route, key: key.input.value, at: undefined }));
  onEnter(place.form, () => void goTo(route, place.input, head(), signal));
  place.input.addEventListener("input", () => place.input.setCustomValidity(""));
  return element("div", "bar__fields", { role: "search" }, find.form, key.form, place.form);
}

/** Says in the field what is wrong with it. */
async function goTo(
  route: EventsRoute,
  input: HTMLInputElement,
  head: number,
  signal: AbortSignal,
): Promise<void> {
  try {
    const at = await findEvent(route.stream, input.value, head, signal);
    if (!signal.aborted) navigate({ ...route, at });
  } catch (error) {
    if (signal.aborted) return;
    input.setCustomValidity(describeError(error));
    input.reportValidity();
  }
}

/** Undefined where nothing was asked for. */
async function findEvent(
  stream: string,
  text: string,
  head: number,
  signal: AbortSignal,
): Promise<number | undefined> {
  if (!text.trim()) return undefined;
  const place = parsePlace(text);
  if (head > 0) refuseBeyondHead(place, head);
  return Math.max(1, Math.min(await findFirst(stream, place, signal), head || Infinity));
}
