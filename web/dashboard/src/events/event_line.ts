// An event as one line of the tail, or a mark between events.

import type { RowView } from "../dom/drawn_rows.js";
import { element, setText } from "../dom/element.js";
import { count, moment } from "../dom/format.js";
import { wordsOf } from "./content.js";
import type { TailRow } from "./event_row.js";

export const eventColumns = ["Sequence", "Time", "Key", "Payload"].map((title) => ({ title }));

const previewLength = 400; // Characters; more do not fit on any screen.

export function eventLine(): RowView<TailRow> {
  const cell = (name: string) => element("span", `grid__cell event__${name}`, { role: "gridcell" });
  const [number, at, key, payload] = [cell("number"), cell("time"), cell("key"), cell("payload")];
  const badge = element("span", "badge", { hidden: true }, "snapshot");
  const type = element("span", "badge badge--quiet", { hidden: true });
  const preview = element("span", "event__preview");
  payload.append(badge, type, preview);
  const line = element("div", "event", {}, number, at, key, payload);
  let shown: TailRow | undefined;

  const show = (row: TailRow) => {
    if (row === shown) return;
    shown = row;
    const event = row.kind === "event" ? row : undefined;
    line.classList.toggle("event--mark", event === undefined);
    line.classList.toggle("event--trimmed", event?.removal !== undefined);
    setText(number, event ? count(event.sequence) : "");
    setText(at, event ? moment(event.createdAt) : "");
    at.title = at.textContent ?? "";
    setText(key, event?.key ?? "");
    key.title = event?.key ?? "";
    badge.hidden = !event?.isSnapshot;
    type.hidden = kindOf(row) === "";
    setText(type, kindOf(row));
    setText(preview, previewOf(row));
  };
  return { element: line, show };
}

/** What the preview does not tell. */
function kindOf(row: TailRow): string {
  if (row.kind === "mark") return "";
  const type = row.form === "bytes" && (row.contentType ?? "bytes");
  return [row.removal, row.isTombstone ? "tombstone" : type].filter(Boolean).join(" ");
}

function previewOf(row: TailRow): string {
  const text = row.text.slice(0, previewLength);
  return row.kind === "event" ? wordsOf({ form: row.form, text }) : text;
}
