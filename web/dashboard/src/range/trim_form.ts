// Deletes the oldest events of a stream, after a preview.

import { button, element } from "../dom/element.js";
import { checkbox, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { count, dateAndTime, plural } from "../dom/format.js";
import { parsePlace } from "../events/place.js";
import { findLast, type LastEvent, placeInput, refuseBeyondHead } from "../events/place_field.js";
import { type Trimmed, trim } from "../gateway/commands.js";
import { readStreamInfo, trimmedThrough } from "../gateway/stream_info.js";
import { describeLosses, keptEventsWarning, warning } from "../retention/losses.js";

const keepLatestLabel = "Keep the newest event of each key";

export function trimForm(stream: string, signal: AbortSignal): HTMLElement {
  const input = placeInput("sequence number or time");
  input.required = true;
  const keep = checkbox(keepLatestLabel);
  const outcome = new Outcome();
  const check = element("button", "button", { type: "submit" }, "Preview");
  const effects = element("div", "range__effects", { hidden: true });
  let edits = 0;

  const remove = async (through: number, keepLatest: boolean, epoch: string) => {
    effects.hidden = true;
    try {
      if ((await readStreamInfo(stream, signal))?.epoch !== epoch)
        throw new Error(
          "The stream was deleted or replaced after the preview. Nothing was trimmed.",
        );
      const { removed } = await trim(stream, through, { keepLatest });
      const events = removed > 0 ? plural(removed, "event") : "Events";
      outcome.succeed(`${events} ${keepLatest ? "compacted" : "deleted"}.`);
    } catch (error) {
      outcome.fail(error);
    }
  };
  const preview = async () => {
    outcome.say("");
    effects.hidden = true;
    const [place, keepLatest, editsBefore] = [parsePlace(input.value), keep.input.checked, edits];
    const { event, epoch, head } = await findLast(stream, place, signal);
    refuseBeyondHead(place, head);
    // Events that compaction has kept may be newer than a time that precedes all others.
    const through = "number" in place ? place.number : (event?.sequence ?? 0);
    const found = await trim(stream, through, { keepLatest, isTrial: true });
    const table = (await readStreamInfo(stream, signal))?.capture?.table;
    if (edits !== editsBefore) return;
    if (found.removed === 0 && !found.removesKept) {
      outcome.say("There are no events to delete in this range.");
      return;
    }
    const confirm = () => void remove(through, keepLatest, epoch);
    effects.replaceChildren(
      summaryOf(found, event, keepLatest),
      ...warningsOf(found, through, keepLatest ? undefined : table),
      button("button button--danger", labelOf(found, keepLatest), confirm),
    );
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
    field("Delete through event", input),
    keep.label,
    element("div", "actions", {}, check, outcome.element),
    effects,
  );
  form.addEventListener("input", () => {
    edits += 1;
    effects.hidden = true;
  });
  onSubmit(form, outcome, preview);
  return form;
}

function summaryOf(found: Trimmed, last: LastEvent["event"], keepLatest: boolean): HTMLElement {
  const { head, subscriptions = 0 } = found;
  const left = head - trimmedThrough(found);
  const lines = [
    last &&
      `The last event to go is ${count(last.sequence)}, stored on ${dateAndTime(last.createdAt)}.`,
    left > 0 ? `${plural(left, "event")} will remain.` : "No events will remain.",
    keepLatest && "Live tables will still get the newest event of each key.",
    subscriptions > 0 && `The stream has ${plural(subscriptions, "subscriber")} on this gateway.`,
  ];
  return element(
    "ul",
    "",
    {},
    ...lines.flatMap((line) => (line ? element("li", "", {}, line) : [])),
  );
}

/** `table` is the captured table whose rows the trim would remove from the stream. */
function warningsOf(found: Trimmed, through: number, table: string | undefined): HTMLElement[] {
  const rows = `This stream follows the table ${table}. The trim removes rows from the stream, and its readers will lack them. To prevent that, select “${keepLatestLabel}”.`;
  return [
    ...(found.removesKept ? [keptEventsWarning()] : []),
    ...(table ? [warning(rows)] : []),
    ...describeLosses(found.consumers ?? [], through - found.removed, found.removed),
  ];
}

function labelOf({ removed }: Trimmed, keepLatest: boolean): string {
  const events = removed > 0 ? plural(removed, "event") : "kept events";
  return `${keepLatest ? "Compact" : "Delete"} ${events} permanently`;
}
