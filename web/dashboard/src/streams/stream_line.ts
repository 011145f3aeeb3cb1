// A stream as one line of the list.

import type { RowView } from "../dom/drawn_rows.js";
import { element, setText } from "../dom/element.js";
import { ago, count, named, rate } from "../dom/format.js";
import type { StreamInfo } from "../gateway/stream_info.js";
import { linkToStream } from "../route.js";
import type { CatalogueEntry } from "./catalogue.js";

export function streamLine(): RowView<CatalogueEntry> {
  const cell = (name: string) =>
    element("span", `grid__cell streams__${name}`, { role: "gridcell" });
  const [name, pace, head, retained, last] = [
    cell("name"),
    cell("pace"),
    cell("head"),
    cell("retained"),
    cell("last"),
  ];
  const link = element("a", "streams__link", { tabindex: -1 });
  const stale = element("span", "badge", { hidden: true });
  name.append(stale, link);
  const show = ({ info, pace: { perSecond } }: CatalogueEntry) => {
    setText(link, named(info.stream));
    stale.hidden = !info.stale;
    setText(stale, info.stale ? "stale" : "");
    link.href = linkToStream(info.stream);
    link.title = info.stream;
    setText(pace, perSecond ? rate(perSecond) : info.closed ? (info.reason ?? "closed") : "–");
    pace.classList.toggle("is-quiet", !perSecond);
    setText(head, count(info.head));
    setText(retained, retainedRange(info));
    setText(last, info.lastEventAt ? ago(info.lastEventAt) : "–");
  };
  return { element: element("div", "", {}, name, pace, head, retained, last), show };
}

/** Which events can still be read. */
export function retainedRange({ head, oldestAvailable, compacted }: StreamInfo): string {
  if (oldestAvailable === undefined) return compacted ? "current rows" : "none";
  return `${count(oldestAvailable)} – ${count(head)}`;
}
