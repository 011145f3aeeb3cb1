// What the address says is shown, so that each view can be linked to: `#/streams/orders?key=eu`.

import { queryOf } from "../../client/src/protocol/http.js";
import { type ReaderOrder, readerOrders } from "./readers/reader_list.js";
import type { RowOrder } from "./rows/row_table.js";
import { type Order, orders } from "./streams/order.js";

export interface RowsRoute extends RowOrder {
  readonly view: "rows";
  readonly stream: string;
  readonly find?: string | undefined;
  readonly keyPrefix?: string | undefined;
}

export interface ChartRoute {
  readonly view: "chart";
  readonly stream: string;
  /** JSON Pointers, or none to count events. If this or one of the next five is undefined, the chart chooses. */
  readonly fields?: readonly string[] | undefined;
  readonly by?: readonly string[] | undefined;
  readonly time?: string | undefined;
  readonly aggregate?: string | undefined;
  readonly step?: string | undefined;
  readonly period?: string | undefined;
  readonly zoom?: string | undefined;
  readonly hide?: readonly string[] | undefined;
  readonly key?: string | undefined;
  readonly keyPrefix?: string | undefined;
  readonly where?: readonly string[] | undefined;
}

export type Route =
  | RowsRoute
  | ChartRoute
  | { readonly view: "overview" }
  | { readonly view: "streams"; readonly search: string; readonly order: Order }
  | {
      readonly view: "events";
      readonly stream: string;
      /** The path ends in `/events`. The bare address of a captured stream shows its rows instead. */
      readonly isExplicit?: boolean;
      readonly key: string;
      readonly keyPrefix?: string | undefined;
      readonly where?: readonly string[] | undefined;
      readonly conflate?: string;
      /** Text in payloads. */
      readonly find: string;
      readonly at: number | undefined;
    }
  | { readonly view: "consumers"; readonly stream: string }
  | { readonly view: "pattern-consumers"; readonly match: string }
  | { readonly view: "range"; readonly stream: string }
  | { readonly view: "retention"; readonly stream: string }
  | { readonly view: "schema"; readonly stream: string }
  /** An empty stream: those of all. */
  | {
      readonly view: "readers";
      readonly stream: string;
      readonly order: ReaderOrder;
      readonly search?: string;
    }
  | { readonly view: "activity" };

/** The chart view treats such a name as a pattern. */
export const isPattern = (name: string): boolean => name.includes("*");

export function parseRoute(hash: string): Route {
  const [path = "", query = ""] = hash.replace(/^#/, "").split("?", 2);
  const [, view, name, part] = path.split("/");
  const options = new URLSearchParams(query);
  const stream = decode(name ?? "");
  if (view === "overview" || (!view && !query)) return { view: "overview" };
  if (view === "activity") return { view: "activity" };
  if (view === "consumers") return { view: "pattern-consumers", match: options.get("match") ?? "" };
  if (view === "readers") return readersOf("", options);
  // A request for the stream "." or ".." would go to another path.
  if (/^\.{0,2}$/.test(stream)) return streamsOf(options);
  return streamViewOf(stream, part, options);
}

function streamViewOf(stream: string, part: string | undefined, options: URLSearchParams): Route {
  const get = (name: string) => options.get(name) ?? undefined;
  if (part === "rows") {
    const order = { sort: get("sort"), descending: get("order") === "desc" };
    return { view: part, stream, find: get("find"), keyPrefix: get("key-prefix"), ...order };
  }
  if (part === "chart") return chartOf(stream, options);
  if (part === "readers") return readersOf(stream, options);
  if (part === "consumers" || part === "range" || part === "retention" || part === "schema")
    return { view: part, stream };
  return { ...eventsOf(stream, options), ...(part === "events" && { isExplicit: true }) };
}

function chartOf(stream: string, options: URLSearchParams): ChartRoute {
  const get = (name: string) => options.get(name) || undefined;
  const list = (name: string) =>
    options.has(name) ? [...new Set(options.getAll(name))] : undefined;
  const selectors = (name: string) => (get(name) === "none" ? [] : list(name));
  return {
    view: "chart",
    stream,
    fields: selectors("field"),
    by: selectors("by"),
    time: get("time"),
    aggregate: get("aggregate"),
    step: get("step"),
    period: get("period"),
    zoom: get("zoom"),
    hide: list("hide"),
    key: get("key"),
    keyPrefix: get("key-prefix"),
    where: list("where"),
  };
}

function streamsOf(options: URLSearchParams): Route {
  const order = orders.find((known) => known === options.get("order")) ?? "name";
  return { view: "streams", search: options.get("search") ?? "", order };
}

function readersOf(stream: string, options: URLSearchParams): Route {
  const order = readerOrders.find((known) => known === options.get("order")) ?? "lag";
  const search = options.get("search");
  return { view: "readers", stream, order, ...(search && { search }) };
}

function eventsOf(stream: string, options: URLSearchParams): Route {
  const keyPrefix = options.get("key-prefix");
  const where = options.getAll("where");
  const conflate = options.get("conflate");
  const at = options.get("at") ?? "";
  return {
    view: "events",
    stream,
    key: options.get("key") ?? "",
    ...(keyPrefix && { keyPrefix }),
    ...(where.length > 0 && { where }),
    ...(conflate && { conflate }),
    find: options.get("find") ?? "",
    at: /^[1-9]\d{0,15}$/.test(at) ? Number(at) : undefined,
  };
}

export function formatRoute(route: Route): string {
  switch (route.view) {
    case "streams":
      return `#/streams${query({ search: route.search, order: route.order === "name" ? "" : route.order })}`;
    case "events":
      return `#/streams/${encodeURIComponent(route.stream)}${route.isExplicit ? "/events" : ""}${query({ key: route.key, keyPrefix: route.keyPrefix, where: route.where, conflate: route.conflate, find: route.find, at: route.at })}`;
    case "rows":
      // The array keeps an empty `sort`, which names the payload's column.
      return `#/streams/${encodeURIComponent(route.stream)}/rows${query({ keyPrefix: route.keyPrefix, find: route.find, sort: [route.sort], order: route.descending && "desc" })}`;
    case "chart": {
      const { view, stream, fields, by, ...rest } = route;
      const orNone = (selectors?: readonly string[]) =>
        selectors?.length === 0 ? "none" : selectors;
      const options = query({ field: orNone(fields), by: orNone(by), ...rest });
      return `#/streams/${encodeURIComponent(stream)}/${view}${options}`;
    }
    case "consumers":
    case "range":
    case "retention":
    case "schema":
      return `#/streams/${encodeURIComponent(route.stream)}/${route.view}`;
    case "pattern-consumers":
      return `#/consumers${query({ match: route.match })}`;
    case "readers": {
      const place = route.stream ? `#/streams/${encodeURIComponent(route.stream)}` : "#";
      return `${place}/readers${query({ search: route.search, order: route.order === "lag" ? "" : route.order })}`;
    }
    case "overview":
    case "activity":
      return `#/${route.view}`;
  }
}

/** Shows a view; one that is shown already begins anew. */
export function navigate(route: Route): void {
  const target = formatRoute(route);
  if (location.hash !== target) location.hash = target;
  else {
    replaceAddress(target);
    window.dispatchEvent(new HashChangeEvent("hashchange"));
  }
}

/** Updates the address of the view that is shown, unless the browser is already on its way to another view. */
export function replaceRoute(route: Route): void {
  if (parseRoute(location.hash).view === route.view) replaceAddress(formatRoute(route));
}

/** Replaces the current entry of the browser's history, but keeps its user; see session.ts. */
export function replaceAddress(address: string, state: object = {}): void {
  history.replaceState({ ...state, user: history.state?.user }, "", address);
}

export const linkToEvents = (stream: string): string => `${linkToStream(stream)}/events`;

/** Links to a stream's default view, to the events of a key, or to those around a sequence number. */
export function linkToStream(
  stream: string,
  { key = "", at }: { readonly key?: string; readonly at?: number } = {},
): string {
  return formatRoute({ view: "events", stream, key, find: "", at });
}

function query(options: object): string {
  const given = Object.entries(options).filter(([, value]) => value);
  const text = `${queryOf(Object.fromEntries(given))}`;
  return text && `?${text}`;
}

// A link typed by hand may hold a percent sign that is none.
function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
