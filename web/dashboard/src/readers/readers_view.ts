// Who is connected to this gateway and reads: everything, or one stream.

import { element, setText } from "../dom/element.js";
import { count, plural } from "../dom/format.js";
import { Observable } from "../dom/observable.js";
import { atMostEvery, repeat } from "../dom/schedule.js";
import { SidePane } from "../dom/side_pane.js";
import { VirtualGrid } from "../dom/virtual_grid.js";
import { complaintOf } from "../gateway/rest.js";
import { formatRoute, type Route, replaceAddress } from "../route.js";
import { nameOf, readerLine } from "./reader_line.js";
import {
  inOrder,
  type Reader,
  type ReaderList,
  type ReaderOrder,
  readReaders,
} from "./reader_list.js";
import { readerPane } from "./reader_pane.js";

export type ReadersRoute = Route & { readonly view: "readers" };

const columns: readonly { readonly title: string; readonly order?: ReaderOrder }[] = [
  { title: "Subscriber" },
  { title: "Stream" },
  { title: "Lag", order: "lag" },
  { title: "Cursor" },
  { title: "Transport" },
  { title: "Connected", order: "since" },
];

export function showReaders(outlet: HTMLElement, route: ReadersRoute, signal: AbortSignal): void {
  const { stream } = route;
  const status = element("span", "bar__status", { role: "status" });
  const none = element("p", "split__empty hint", { hidden: true });
  const field = element("input", "field__input bar__search", {
    type: "search",
    placeholder: stream ? "Search by user" : "Search by user or stream",
    "aria-label": "Search subscribers",
    maxlength: 256,
    size: 26,
    value: route.search,
  });
  const selected = new Observable<Reader | undefined>(undefined);
  let { order } = route;
  let list: ReaderList = { gateway: "", readers: [], isCut: false };
  let opened: number | undefined;
  let took = 0;

  const show = () => {
    grid.setRows(inOrder(list.readers, order));
    const column = columns.findIndex((one) => one.order === order);
    grid.setSorted(column, order === "lag" ? "descending" : "ascending");
  };
  const look = async () => {
    const begun = performance.now();
    const search = field.value;
    const found = await readReaders(stream, search, signal);
    if (search !== field.value) return;
    list = found;
    took = performance.now() - begun;
    show();
    if (opened !== undefined) selected.set(list.readers.find(({ id }) => id === opened));
    setText(status, wordsOf(list, search ? "matching subscriber" : "subscriber"));
    setText(none, `No ${search && "matching "}subscribers are connected to this gateway.`);
    none.hidden = list.readers.length > 0 || side.isOpen;
    grid.element.hidden = !none.hidden;
  };
  const updateAddress = () => replaceAddress(formatRoute({ ...route, order, search: field.value }));
  const sortBy = (wanted: ReaderOrder) => () => {
    order = wanted;
    updateAddress();
    show();
  };
  const open = (reader: Reader) => {
    opened = reader.id;
    selected.set(reader);
    side.open(`Subscriber ${nameOf(reader)}`, (close, until) =>
      readerPane(reader, selected, close, until),
    );
  };
  const grid = new VirtualGrid<Reader>(
    {
      name: stream ? "readers readers--of-one" : "readers",
      label: stream ? `Subscribers of ${stream}` : "Subscribers",
      columns: columns.map(({ title, order: by }) => ({ title, ...(by && { sort: sortBy(by) }) })),
      makeRow: readerLine,
      keyOf: ({ id }) => id,
      open,
      activate: (reader) => side.isOpen && open(reader),
    },
    signal,
  );
  const side = new SidePane(() => grid.element, signal);
  const bar = element("div", "bar");
  if (!stream) bar.append(element("h1", "bar__title", {}, "Subscribers"));
  bar.append(field, status);
  outlet.append(bar, element("div", "split", {}, none, grid.element, side.element));

  const complain = (error: unknown) => {
    const complaint = complaintOf(error);
    if (complaint) setText(status, complaint);
  };
  const applySearch = () => {
    if (side.isOpen) {
      side.close(); // It would report a subscriber that no longer matches as disconnected.
      field.focus();
    }
    updateAddress();
    look().catch(complain);
  };
  field.addEventListener("input", atMostEvery(250, applySearch, signal));
  // A long list is asked for less often.
  void repeat(
    () => look().catch(complain),
    () => Math.max(2000, 10 * took),
    signal,
  );
}

/** Each gateway of a store knows its own. */
function wordsOf({ gateway, readers, isCut }: ReaderList, noun: string): string {
  const all = isCut ? `The first ${count(readers.length)} ${noun}s` : plural(readers.length, noun);
  return `${all} on this gateway (${gateway})`;
}
