// What stands in the place of a list without events: why it is empty, and what to do about it.

import { element } from "../dom/element.js";
import type { WatchedFacts } from "../gateway/stream_info.js";
import { formatRoute, isPattern, linkToEvents } from "../route.js";
import type { EventList } from "./event_list.js";
import { firstSteps } from "./first_steps.js";
import type { EventsRoute } from "./tail_bar.js";

/** Call `show` when the list or the stream's newest number has changed. */
export function emptiness(
  list: EventList,
  route: EventsRoute,
  facts: WatchedFacts,
): { readonly element: HTMLElement; readonly show: () => void } {
  const place = element("div", "split__empty", { hidden: true });
  const { stream, keyPrefix, where, find } = route;
  const isSearch = Boolean(find || keyPrefix || where);
  let said = "";
  let table = "";
  const explain = (words: string, isCompacted = false, isClosed = false) => {
    if (isSearch) return nothingFound(words, stream);
    if (table || isCompacted) return noChanges(stream, table);
    return isClosed ? closedStream(words) : noEvents(words, route);
  };
  const show = () => {
    const { head = 0, capture, compacted, closed } = facts.value?.info ?? {};
    table = capture?.table ?? table;
    const words = list.isEmpty ? whyEmpty(route, head) : "";
    const state = JSON.stringify([words, table, compacted, closed]);
    if (state === said) return;
    said = state;
    place.hidden = !words;
    list.grid.element.hidden = !place.hidden;
    place.replaceChildren(explain(words, compacted, closed));
  };
  return { element: place, show };
}

function whyEmpty({ key, keyPrefix, where, find }: EventsRoute, head: number): string {
  if (keyPrefix || where) return "No events match the filters";
  if (find) return `No payload contains “${find}”${key && ` among events with the key “${key}”`}`;
  if (key) return `No events with the key “${key}” yet`;
  return head > 0 ? "All events have been trimmed" : "No events yet";
}

function noEvents(words: string, { stream, key }: EventsRoute): HTMLElement {
  if (!isPattern(stream)) return firstSteps(words, stream, key);
  const chart = element(
    "a",
    "",
    { href: formatRoute({ view: "chart", stream }) },
    "Chart the matching streams",
  );
  const hint = element("p", "", {}, "This name looks like a pattern. ", chart);
  return element("section", "first", {}, element("h2", "first__title", {}, words), hint);
}

function closedStream(words: string): HTMLElement {
  const title = element("h2", "first__title", {}, words.replace(/ yet$/, ""));
  const hint = element("p", "", {}, "This stream is closed, so it accepts no more events.");
  return element("section", "first", {}, title, hint);
}

function noChanges(stream: string, table: string): HTMLElement {
  const title = element("h2", "first__title", {}, "No recent changes");
  const rows = element(
    "a",
    "",
    { href: formatRoute({ view: "rows", stream }) },
    "Show the current rows",
  );
  const subject = table ? `Changes to the table ${table}` : "New events";
  const hint = element("p", "", {}, `${subject} will appear here. `, rows);
  return element("section", "first", {}, title, hint);
}

function nothingFound(words: string, stream: string): HTMLElement {
  const title = element("h2", "first__title", {}, words);
  const all = element("a", "", { href: linkToEvents(stream) }, "Show all events");
  const hint = element("p", "", {}, "New events that match will appear here. ", all);
  return element("section", "first", {}, title, hint);
}
