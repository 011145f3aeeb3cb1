// Deletes a stream, for who has typed its name.

import { element, setText } from "../dom/element.js";
import { field, Outcome, onSubmit } from "../dom/form_parts.js";
import { plural } from "../dom/format.js";
import { deleteStream } from "../gateway/commands.js";
import type { StreamInfo, WatchedFacts } from "../gateway/stream_info.js";

export function deleteForm(
  stream: string,
  facts: WatchedFacts,
  signal: AbortSignal,
  deleted: () => Promise<void>,
): HTMLElement {
  const name = element("input", "field__input", { required: true, autocomplete: "off" });
  const guard = element("input", "", { type: "checkbox", checked: true });
  const outcome = new Outcome();
  const send = element("button", "button button--danger", { type: "submit" }, "Delete stream");
  const contents = element("p");
  facts.watch((known) => setText(contents, describeContents(known?.info)), signal);
  const form = element(
    "form",
    "range__form",
    {},
    element("h2", "", {}, "Delete this stream"),
    element(
      "p",
      "hint",
      {},
      "Permanently deletes the stream with its events, its consumers and its own retention rule. Subscribers are notified.",
    ),
    contents,
    field("Type the stream name to confirm", name),
    element("label", "pane__check", {}, guard, "Delete only if all consumers have caught up"),
    element("div", "actions", {}, send, outcome.element),
  );
  onSubmit(form, outcome, async () => {
    if (name.value !== stream) throw new Error("The name does not match this stream.");
    await deleteStream(stream, guard.checked);
    form.reset();
    await deleted();
    outcome.succeed("Stream deleted.");
  });
  return form;
}

function describeContents(info: StreamInfo | undefined): string {
  if (!info) return "No such stream is visible.";
  return `It has ${plural(info.count, "event")}${info.compacted ? ", and those that compaction has kept" : ""}.`;
}
