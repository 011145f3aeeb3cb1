// Takes a part of a stream home.

import { button, element } from "../dom/element.js";
import { field, Outcome, onSubmit } from "../dom/form_parts.js";
import { bytes, count } from "../dom/format.js";
import { saveFile } from "../dom/save_file.js";
import { placeField } from "../events/place_field.js";
import type { StreamInfo } from "../gateway/stream_info.js";
import { firstSequence, readRange } from "./download.js";

export function downloadForm(
  stream: string,
  info: () => StreamInfo | undefined,
  signal: AbortSignal,
): HTMLElement {
  const first = placeField(stream, "oldest", signal);
  const last = placeField(stream, "newest", signal);
  const key = element("input", "field__input", { placeholder: "all keys", maxlength: 512 });
  const outcome = new Outcome();
  const send = element("button", "button button--main", { type: "submit" }, "Download");
  let under = new AbortController();
  const stop = button("button", "Cancel", () => under.abort());
  stop.hidden = true;

  const download = async () => {
    const { head = 0, oldestAvailable = 1 } = info() ?? {};
    const from = Math.max(await first.read(oldestAvailable), oldestAvailable);
    const to = Math.min(await last.read(head), head);
    if (from > to) throw new Error("There are no events in this range.");
    under = new AbortController();
    stop.hidden = false;
    const told = (at: number) => outcome.say(`Downloading event ${count(at)} of ${count(to)}`);
    const ending = AbortSignal.any([signal, under.signal]);
    try {
      const file = await readRange({ stream, from, to, key: key.value }, told, ending);
      // The range starts later than requested if the stream was trimmed since the last refresh.
      const start = key.value ? from : await firstSequence(file);
      saveFile(`${stream}-${start}-${to}.ndjson`, file);
      outcome.succeed(`Downloaded events ${count(start)} to ${count(to)} (${bytes(file.size)}).`);
    } catch (error) {
      if (!under.signal.aborted) throw error;
      outcome.say("Download canceled. No file was saved.");
    } finally {
      stop.hidden = true;
    }
  };

  const form = element(
    "form",
    "range__form",
    {},
    element("h2", "", {}, "Download"),
    element(
      "p",
      "hint",
      {},
      "Saves events as an NDJSON file, one event per line. Enter sequence numbers or times.",
    ),
    element("div", "range__fields", {}, field("From", first.input), field("To", last.input)),
    field("Key", key),
    element("div", "actions", {}, send, stop, outcome.element),
  );
  onSubmit(form, outcome, download);
  return form;
}
