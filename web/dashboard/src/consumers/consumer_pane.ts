// One consumer, and what can be done with it: moved, or forgotten.

import { button, element, setText } from "../dom/element.js";
import { confirmButton, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { count, plural } from "../dom/format.js";
import type { Observable } from "../dom/observable.js";
import { findFirst, parsePastPlace, placeInput } from "../events/place_field.js";
import { forgetConsumer, moveConsumer } from "../gateway/commands.js";
import { linkToStream } from "../route.js";
import { type Line, movementOf } from "./consumer_line.js";

export interface PaneActions {
  readonly close: () => void;
  /** Asks the gateway anew. */
  readonly refresh: () => Promise<void>;
}

/** `shown`: the consumer as it was seen last; undefined when it is gone. */
export function consumerPane(
  stream: string,
  consumer: string,
  shown: Observable<Line | undefined>,
  { close, refresh }: PaneActions,
  signal: AbortSignal,
): HTMLElement {
  const outcome = new Outcome();
  const act = async (work: () => Promise<string>) => {
    try {
      const words = await work();
      await refresh();
      outcome.succeed(words);
    } catch (error) {
      outcome.fail(error);
    }
  };
  const move = (place: () => Promise<number> | number) => async () => {
    const to = Math.max(1, await place()) - 1;
    const from = shown.value?.offset ?? 0;
    const saved = await moveConsumer(stream, consumer, { from, to });
    if (saved === to) return describeMove(from, to, oldest());
    return `A running client saved offset ${count(saved)} in the meantime. Stop the client and try again.`;
  };
  const oldest = () => shown.value?.oldest ?? 1;
  const end = () => (shown.value ? shown.value.offset + shown.value.lag + 1 : 1);
  const forget = confirmButton("Delete consumer", "Confirm deletion", () =>
    act(async () => {
      await forgetConsumer(stream, consumer);
      return "Consumer deleted. It reappears if a client saves an offset under this name.";
    }),
  );

  const place = placeInput("sequence number or time");
  place.required = true;
  const form = element(
    "form",
    "pane__form",
    {},
    field("Resume at event", place),
    element(
      "div",
      "actions",
      {},
      element("button", "button button--main", { type: "submit" }, "Move"),
      button("button", "Move to oldest", () => act(move(oldest))),
      button("button", "Move to head", () => act(move(end))),
      forget,
    ),
    outcome.element,
    element(
      "p",
      "hint",
      {},
      "Stop the clients that use this consumer first. A running client continues from its own cursor and can overwrite the offset.",
    ),
  );
  onSubmit(form, outcome, () =>
    act(move(() => findFirst(stream, parsePastPlace(place.value), signal))),
  );

  const bar = element("header", "pane__bar", {}, element("h2", "pane__title", {}, consumer));
  bar.append(button("button button--quiet", "Close", close));
  const body = element("div", "pane__body", {}, factsOf(stream, shown, signal), form);
  return element("div", "inspector", {}, bar, body);
}

function describeMove(from: number, to: number, oldest: number): string {
  const skipped = to > from ? `, so it skips ${plural(to - from, "event")}` : "";
  const lost = to + 1 < oldest ? ` The events before ${count(oldest)} have been trimmed.` : "";
  return `The consumer will resume at event ${count(to + 1)}. Its offset was ${count(from)}${skipped}.${lost}`;
}

function factsOf(
  stream: string,
  shown: Observable<Line | undefined>,
  signal: AbortSignal,
): HTMLElement {
  const list = element("dl", "inspector__facts");
  const add = (name: string, value: HTMLElement | string = "") => {
    const place = element("dd", "", {}, value);
    list.append(element("dt", "", {}, name), place);
    return place;
  };
  const link = element("a", "", { title: "Show this event" });
  const [lag, lost, movement] = [add("Lag"), add("Lost events"), add("Status")];
  add("Offset", link);
  shown.watch((line) => {
    setText(lag, line ? count(line.lag) : "–");
    setText(lost, line ? count(line.lost) : "–");
    setText(movement, line ? movementOf(line).words : "Deleted");
    setText(link, line ? count(line.offset) : "–");
    link.href = linkToStream(stream, { at: Math.max(1, line?.offset ?? 1) });
  }, signal);
  return list;
}
