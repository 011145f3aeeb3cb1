// One event in full, and what can be done with it.

import { copyButton } from "../dom/copy_button.js";
import { button, element } from "../dom/element.js";
import { bytes, count, dateAndTime } from "../dom/format.js";
import { saveFile } from "../dom/save_file.js";
import { linkToStream } from "../route.js";
import { bytesOf, sizeOf } from "./content.js";
import type { EventRow } from "./event_row.js";
import { payloadView } from "./payload_view.js";

export interface InspectorActions {
  readonly close: () => void;
  /** The button that publishes the event again. */
  readonly again?: HTMLElement;
  /** The event is shown as the current row of its key. It may be compacted, and then has no address. */
  readonly isRow?: boolean;
  /** To the event before or behind it in the list. */
  readonly step: (way: -1 | 1) => void;
}

export function inspector(
  stream: string,
  event: EventRow,
  { close, again, step, isRow }: InspectorActions,
): HTMLElement {
  const itself = linkToStream(stream, { at: event.sequence });
  const number = element("a", "", { href: itself }, `Event ${count(event.sequence)}`);
  const title = element("h2", "pane__title", {}, isRow ? `Row ${event.key}` : number);
  const closing = button("button button--quiet", "Close", close);
  const bar = element(
    "header",
    "pane__bar",
    {},
    title,
    ...steps(step, isRow ? "row" : "event"),
    closing,
  );
  const actions = element("div", "inspector__actions", {}, takeButton(stream, event), again ?? "");
  const payload = payloadView(event, event.contentType);
  const body = element("div", "pane__body", {}, facts(stream, event));
  if (!event.isTombstone) body.append(actions, payload);
  return element("div", "inspector", {}, bar, body);
}

function steps(step: InspectorActions["step"], noun: string): readonly HTMLElement[] {
  const make = (way: -1 | 1, sign: string, label: string) => {
    const made = button("button button--quiet button--sign", sign, () => step(way));
    for (const name of ["aria-label", "title"]) made.setAttribute(name, label);
    return made;
  };
  return [make(-1, "↑", `Previous ${noun}`), make(1, "↓", `Next ${noun}`)];
}

function takeButton(stream: string, event: EventRow): HTMLElement {
  if (event.form !== "bytes") return copyButton("button", () => event.text);
  const name = `${stream}-${event.sequence}.${/[a-z0-9]+$/.exec(event.contentType ?? "")?.[0] ?? "bin"}`;
  return button("button", "Download", () => saveFile(name, new Blob([bytesOf(event.text)])));
}

function facts(stream: string, event: EventRow): HTMLElement {
  const { key, contentType = "application/json" } = event;
  const list = element("dl", "inspector__facts");
  const add = (name: string, value: Node | string) =>
    list.append(element("dt", "", {}, name), element("dd", "", {}, value));
  add("Stored at", dateAndTime(event.createdAt));
  if (key !== undefined) {
    const title = "Show only events with this key";
    add("Key", element("a", "", { href: linkToStream(stream, { key }), title }, key));
  }
  if (event.isTombstone) {
    add("Kind", "Tombstone (marks the key as deleted)");
    return list;
  }
  if (event.isSnapshot) add("Kind", "Snapshot");
  add("Content type", contentType);
  add("Size", bytes(sizeOf(event)));
  return list;
}
