// All that is known of one subscription.

import { button, element, setText } from "../dom/element.js";
import { count, dateAndTime, named, plural } from "../dom/format.js";
import type { Observable } from "../dom/observable.js";
import { formatRoute, linkToStream } from "../route.js";
import { describeView, nameOf, transportNames } from "./reader_line.js";
import type { Reader } from "./reader_list.js";

/** `shown`: as it was seen last; undefined once it has left. */
export function readerPane(
  reader: Reader,
  shown: Observable<Reader | undefined>,
  close: () => void,
  signal: AbortSignal,
): HTMLElement {
  const facts = element("dl", "inspector__facts");
  const add = (name: string, value: Node | string = "") => {
    const place = element("dd", "", {}, value);
    facts.append(element("dt", "", {}, name), place);
    return place;
  };
  const { stream, consumer, subject, key } = reader;
  const state = add("Status");
  const cursor = element("a", "", { title: "Show this event" });
  if (reader.match === undefined) {
    add("Stream", element("a", "", { href: linkToStream(stream) }, named(stream)));
    add("Cursor", cursor);
    if (typeof key === "string")
      add("Key filter", element("a", "", { href: linkToStream(stream, { key }) }, named(key)));
  } else {
    const href = formatRoute({ view: "pattern-consumers", match: reader.match });
    add("Pattern", element("a", "", { href, title: "Show its consumers" }, named(reader.match)));
    if (typeof key === "string") add("Key filter", named(key));
  }
  if (Array.isArray(key) || reader.keyPrefix || reader.where || reader.conflate)
    add("Filters", named(describeView(reader)));
  if (consumer !== undefined) add("Consumer", named(consumer));
  if (subject !== undefined) add("Token subject", subject);
  add("Client address", reader.client);
  add("Transport", transportNames[reader.transport]);
  add("Connected at", dateAndTime(reader.since));
  shown.watch((now) => {
    setText(state, stateOf(now));
    const at = now?.cursor ?? reader.cursor;
    setText(cursor, count(at));
    cursor.href = linkToStream(stream, { at: Math.max(1, at) });
  }, signal);

  const bar = element("header", "pane__bar", {}, element("h2", "pane__title", {}, nameOf(reader)));
  bar.append(button("button button--quiet", "Close", close));
  return element("div", "inspector", {}, bar, element("div", "pane__body", {}, facts));
}

function stateOf(reader: Reader | undefined): string {
  if (!reader) return "Disconnected";
  return reader.lag === 0 ? "Caught up" : `Lag of ${plural(reader.lag, "event")}`;
}
