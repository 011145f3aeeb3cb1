// Deletes a stream, for who has typed its name.

import { element } from "../dom/element.js";
import { field, Outcome, onSubmit } from "../dom/form_parts.js";
import { deleteStream } from "../gateway/commands.js";

export function deleteForm(stream: string, deleted: () => Promise<void>): HTMLElement {
  const name = element("input", "field__input", { required: true, autocomplete: "off" });
  const guard = element("input", "", { type: "checkbox", checked: true });
  const outcome = new Outcome();
  const send = element("button", "button button--danger", { type: "submit" }, "Delete for good");
  const form = element(
    "form",
    "range__form",
    {},
    element("h2", "", {}, "Delete the stream"),
    element(
      "p",
      "hint",
      {},
      "Its events, its consumers and its own rule go with it. Readers are told.",
    ),
    field("Its name, to be sure", name),
    element("label", "pane__check", {}, guard, "Only if no consumer is behind"),
    element("div", "actions", {}, send, outcome.element),
  );
  onSubmit(form, outcome, async () => {
    if (name.value !== stream) throw new Error("That is not the name of this stream.");
    await deleteStream(stream, guard.checked);
    form.reset();
    await deleted();
    outcome.succeed("The stream is deleted.");
  });
  return form;
}
