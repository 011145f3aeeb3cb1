// A subscription as one line of the list.

import type { RowView } from "../dom/drawn_rows.js";
import { element, setText } from "../dom/element.js";
import { ago, count } from "../dom/format.js";
import type { Reader } from "./reader_list.js";

export const transportNames: Readonly<Record<Reader["transport"], string>> = {
  sse: "SSE",
  websocket: "WebSocket",
  longpoll: "Long-polling",
  ndjson: "NDJSON",
};

/** Whom people know by a name, if there is one. */
export const nameOf = ({ consumer, subject, client }: Reader): string =>
  consumer ?? subject ?? client;

/** Describes the reader's filters and conflation. The result is empty if it receives every event. */
export function describeView({ key, keyPrefix, where, removals, conflate }: Reader): string {
  const parts = [
    key && `key ${[key].flat().join(" or ")}`,
    keyPrefix && `key prefix ${keyPrefix}`,
    where && [where].flat().join(" and "),
    removals && "removals",
    conflate && `conflated every ${conflate}`,
  ];
  return parts.filter(Boolean).join(", ");
}

export function readerLine(): RowView<Reader> {
  const cell = (name: string) =>
    element("span", `grid__cell readers__${name}`, { role: "gridcell" });
  const [name, stream, lag, cursor, transport, since] = [
    cell("name"),
    cell("stream"),
    cell("lag"),
    cell("cursor"),
    cell("transport"),
    cell("since"),
  ];
  const show = (reader: Reader) => {
    const view = describeView(reader);
    setText(name, view ? `${nameOf(reader)} (${view})` : nameOf(reader));
    name.title = `${nameOf(reader)}, ${reader.client}`;
    setText(stream, reader.stream);
    stream.title = reader.stream;
    setText(lag, count(reader.lag));
    lag.classList.toggle("is-quiet", reader.lag === 0);
    setText(cursor, count(reader.cursor));
    setText(transport, transportNames[reader.transport]);
    setText(since, ago(reader.since));
  };
  return { element: element("div", "", {}, name, stream, lag, cursor, transport, since), show };
}
