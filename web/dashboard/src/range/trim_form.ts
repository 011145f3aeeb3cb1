// Removes the oldest events of a stream, having said what that does.

import { button, element } from "../dom/element.js";
import { field, Outcome, onSubmit } from "../dom/form_parts.js";
import { count, plural } from "../dom/format.js";
import { placeField } from "../events/place_field.js";
import { type Trimmed, trim } from "../gateway/commands.js";

const namesShown = 10;

export function trimForm(stream: string, signal: AbortSignal): HTMLElement {
  const place = placeField(stream, "sequence number or time", signal);
  place.input.required = true;
  const outcome = new Outcome();
  const check = element("button", "button", { type: "submit" }, "Preview");
  const effects = element("div", "range__effects", { hidden: true });

  const remove = async (through: number) => {
    effects.hidden = true;
    try {
      const { removed } = await trim(stream, through, false);
      outcome.succeed(`${plural(removed, "event")} deleted.`);
    } catch (error) {
      outcome.fail(error);
    }
  };
  const look = async () => {
    outcome.say("");
    const through = await place.read(0);
    const found = await trim(stream, through, true);
    if (found.removed === 0) {
      outcome.say("There are no events to delete in this range.");
      return;
    }
    const label = `Delete ${plural(found.removed, "event")} permanently`;
    const go = button("button button--danger", label, () => void remove(through));
    effects.replaceChildren(...effectsOf(found), go);
    effects.hidden = false;
  };

  const form = element(
    "form",
    "range__form",
    {},
    element("h2", "", {}, "Trim"),
    element(
      "p",
      "hint",
      {},
      "Deletes the oldest events. The remaining events keep their sequence numbers.",
    ),
    field("Delete through event", place.input),
    element("div", "actions", {}, check, outcome.element),
    effects,
  );
  form.addEventListener("input", () => {
    effects.hidden = true; // It was about another number.
  });
  onSubmit(form, outcome, look);
  return form;
}

function effectsOf(found: Trimmed): readonly HTMLElement[] {
  const { head, oldestAvailable, consumers = [], subscriptions = 0 } = found;
  const line = (words: string) => element("li", "", {}, words);
  const left = oldestAvailable === undefined ? 0 : head - oldestAvailable + 1;
  const lines = [
    line(left > 0 ? `${plural(left, "event")} will remain.` : "No events will remain."),
  ];
  if (subscriptions > 0)
    lines.push(line(`The stream has ${plural(subscriptions, "subscriber")} on this gateway.`));
  const list = element("ul", "", {}, ...lines);
  if (consumers.length === 0) return [list];
  const behind = consumers
    .slice(0, namesShown)
    .map(({ consumer, offset }) => line(`${consumer} (offset ${count(offset)})`));
  if (consumers.length > namesShown)
    behind.push(line(`and ${count(consumers.length - namesShown)} more`));
  const warning = `${plural(consumers.length, "consumer")} would lose unprocessed events:`;
  return [list, element("p", "range__warning", {}, warning), element("ul", "", {}, ...behind)];
}
