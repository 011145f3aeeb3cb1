// Removes the oldest events of a stream, having said what that does.

import { button, element } from "../dom/element.js";
import { checkbox, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { count, plural } from "../dom/format.js";
import { placeField } from "../events/place_field.js";
import { type Trimmed, trim } from "../gateway/commands.js";

const namesShown = 10;

export function trimForm(stream: string, signal: AbortSignal): HTMLElement {
  const place = placeField(stream, "sequence number or time", signal);
  place.input.required = true;
  const keep = checkbox("Keep the newest event of each key");
  const outcome = new Outcome();
  const check = element("button", "button", { type: "submit" }, "Preview");
  const effects = element("div", "range__effects", { hidden: true });

  const remove = async (through: number, keepLatest: boolean) => {
    effects.hidden = true;
    try {
      const { removed } = await trim(stream, through, { keepLatest });
      const events = removed > 0 ? plural(removed, "event") : "Events";
      outcome.succeed(`${events} ${keepLatest ? "compacted" : "deleted"}.`);
    } catch (error) {
      outcome.fail(error);
    }
  };
  const look = async () => {
    outcome.say("");
    const through = await place.read(0);
    const keepLatest = keep.input.checked;
    const found = await trim(stream, through, { keepLatest, isTrial: true });
    if (found.removed === 0 && !found.removesKept) {
      outcome.say("There are no events to delete in this range.");
      return;
    }
    const events = found.removed > 0 ? plural(found.removed, "event") : "kept events";
    const label = `${keepLatest ? "Compact" : "Delete"} ${events} permanently`;
    const go = button("button button--danger", label, () => void remove(through, keepLatest));
    effects.replaceChildren(...effectsOf(found, keepLatest), go);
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
    keep.label,
    element("div", "actions", {}, check, outcome.element),
    effects,
  );
  form.addEventListener("input", () => {
    effects.hidden = true; // It was about another number.
  });
  onSubmit(form, outcome, look);
  return form;
}

function effectsOf(found: Trimmed, keepLatest: boolean): readonly HTMLElement[] {
  const { head, oldestAvailable, consumers = [], subscriptions = 0 } = found;
  const line = (words: string) => element("li", "", {}, words);
  const left = oldestAvailable === undefined ? 0 : head - oldestAvailable + 1;
  const lines = [
    line(left > 0 ? `${plural(left, "event")} will remain.` : "No events will remain."),
  ];
  if (keepLatest) lines.push(line("Live tables will still get the newest event of each key."));
  if (found.removesKept)
    lines.push(
      element("li", "range__warning", {}, "Events that compaction has kept will be deleted too."),
    );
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
