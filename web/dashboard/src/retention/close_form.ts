// Closes a stream, after a confirmation.

import { element } from "../dom/element.js";
import { confirmButton, Outcome } from "../dom/form_parts.js";
import { closeStream } from "../gateway/commands.js";
import { readStreamInfo, type WatchedFacts } from "../gateway/stream_info.js";

export function closeForm(stream: string, facts: WatchedFacts, signal: AbortSignal): HTMLElement {
  const outcome = new Outcome();
  const close = confirmButton("Close stream", "Confirm closing", async () => {
    try {
      if (!(await readStreamInfo(stream, signal))) throw new Error("The stream was deleted.");
      await closeStream(stream);
      showState(true);
    } catch (error) {
      outcome.fail(error);
    }
  });
  const showState = (isClosed: boolean) => {
    if (close.hidden === isClosed) return;
    close.hidden = isClosed;
    outcome.say(isClosed ? "This stream is closed." : "");
  };
  const hint =
    "A closed stream keeps its events, but accepts no more, and its subscriptions end. You cannot reopen it.";
  const form = element(
    "section",
    "range__form",
    { "aria-label": "Close this stream" },
    element("h2", "", {}, "Close this stream"),
    element("p", "hint", {}, hint),
    element("div", "actions", {}, close, outcome.element),
  );
  facts.watch((known) => {
    // Closing would create a missing stream, and would cut a captured one off from its table.
    form.hidden = !known || known.info.capture !== undefined;
    showState(known?.info.closed ?? false);
  }, signal);
  return form;
}
