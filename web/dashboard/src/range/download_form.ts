// Saves events or current rows as a file, and says what the file may lack.

import { button, element } from "../dom/element.js";
import { checkbox, field, Outcome, onSubmit } from "../dom/form_parts.js";
import { bytes, count, dateAndTime, plural } from "../dom/format.js";
import { saveFile } from "../dom/save_file.js";
import { parsePlace } from "../events/place.js";
import { findLast, placeInput, timeParameter } from "../events/place_field.js";
import { describeIncomplete } from "../gateway/incomplete.js";
import type { StreamInfo, WatchedFacts } from "../gateway/stream_info.js";
import {
  type Download,
  type DownloadRequest,
  failAsInterrupted,
  readRange,
  readTable,
} from "./download.js";

interface DescribedDownload extends Download {
  /** Follows the stream's name in the file name. */
  readonly suffix: string;
  readonly contents: string;
  /** True if the file lacks only events that the user did not ask for, and that the page shows as trimmed. */
  readonly isAsExpected?: boolean;
}

export function downloadForm(
  stream: string,
  facts: WatchedFacts,
  signal: AbortSignal,
): HTMLElement {
  const first = placeInput("oldest");
  const last = placeInput("newest");
  const range = element("div", "range__fields", {}, field("From", first), field("To", last));
  const rows = rowsCheckbox(range, facts, signal);
  const key = element("input", "field__input", { placeholder: "all keys", maxlength: 512 });
  const outcome = new Outcome();
  const send = element("button", "button button--main", { type: "submit" }, "Download");
  let under = new AbortController();
  const stop = button("button", "Cancel", () => under.abort());
  stop.hidden = true;

  const download = async () => {
    under = new AbortController();
    stop.hidden = false;
    const request: DownloadRequest = {
      stream,
      key: key.value || undefined,
      signal: AbortSignal.any([signal, under.signal]),
      onProgress: (sequence) =>
        outcome.say(
          `Downloading event ${count(sequence)} of ${count(facts.value?.info.head ?? sequence)}`,
        ),
    };
    try {
      const loading = rows.input.checked
        ? loadRows(request)
        : loadEvents(request, first.value.trim(), last.value.trim(), facts.value?.info);
      save(stream, await loading, outcome);
    } catch (error) {
      if (!under.signal.aborted) throw error;
      outcome.say("Download canceled. No file was saved.");
    } finally {
      under.abort();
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
      "Saves events as an NDJSON file, one event per line. A range takes sequence numbers or times.",
    ),
    rows.label,
    range,
    field("Key", key),
    element("div", "actions", {}, send, stop, outcome.element),
  );
  onSubmit(form, outcome, download);
  return form;
}

/** Until the user chooses or enters a range, the box is checked for a compacted or captured stream. */
function rowsCheckbox(
  range: HTMLElement,
  facts: WatchedFacts,
  signal: AbortSignal,
): ReturnType<typeof checkbox> {
  const rows = checkbox("Current rows instead of a range");
  let hasChosen = false;
  const choose = (wantsRows: boolean) => {
    hasChosen = true;
    rows.input.checked = wantsRows;
    if (wantsRows) for (const input of range.querySelectorAll("input")) input.value = "";
  };
  rows.input.addEventListener("change", () => choose(rows.input.checked));
  range.addEventListener("input", () => choose(false));
  facts.watch((known) => {
    if (!hasChosen) rows.input.checked = Boolean(known?.info.compacted || known?.info.capture);
  }, signal);
  return rows;
}

async function loadRows(request: DownloadRequest): Promise<DescribedDownload> {
  const table = await readTable(request);
  return { ...table, suffix: "rows", contents: plural(table.rows, "row") };
}

async function loadEvents(
  request: DownloadRequest,
  from: string,
  to: string,
  info: StreamInfo | undefined,
): Promise<DescribedDownload> {
  const { head = 0, oldestAvailable } = info ?? {};
  const end = await endOf(request, to);
  const range = await readRange(request, startOf(from), end);
  const { first, last, incomplete } = range;
  if (last === 0 && (from || to))
    throw new Error(
      `There is nothing to download from ${describePlace(from, "oldest")} to ${describePlace(to, "newest")}. ${describeIncomplete(incomplete)}`,
    );
  // A proxy can turn an aborted response into one that ends normally.
  if (!request.key && last > 0 && last < Math.min(end, head)) failAsInterrupted();
  return {
    ...range,
    suffix: `${first}-${last}`,
    contents: `events ${count(first)} to ${count(last)}`,
    isAsExpected: !from && first === oldestAvailable && incomplete?.join() === "trimmed",
  };
}

/** Shows how the text was read. */
function describePlace(text: string, whenEmpty: string): string {
  if (!text) return `the ${whenEmpty} event`;
  const place = parsePlace(text);
  return "number" in place ? `event ${count(place.number)}` : dateAndTime(place.start / 1000);
}

/** The gateway gets the start as it was entered, so that it can report what is missing from there. */
function startOf(from: string): object {
  const place = parsePlace(from || "0");
  if ("start" in place) return { since: timeParameter(place.start) };
  // Without `after`, the range would begin with the rows that compaction has kept.
  return { after: Math.max(place.number - 1, 0), strict: false };
}

async function endOf({ stream, signal }: DownloadRequest, to: string): Promise<number> {
  if (!to) return Infinity;
  const place = parsePlace(to);
  return "number" in place ? place.number : (await findLast(stream, place, signal)).head;
}

function save(stream: string, download: DescribedDownload, outcome: Outcome): void {
  const { file, suffix, contents, incomplete, isAsExpected } = download;
  const reasons = describeIncomplete(incomplete);
  if (file.size === 0) throw new Error(`There is nothing to download. ${reasons}`);
  saveFile(`${stream}-${suffix}.ndjson`, file);
  const summary = `Downloaded ${contents} (${bytes(file.size)})`;
  if (!reasons) outcome.succeed(`${summary}.`);
  else if (isAsExpected) outcome.say(`${summary}. ${reasons}`);
  else outcome.fail(`${summary}, but the file may be incomplete. ${reasons}`);
}
