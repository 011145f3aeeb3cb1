// The readers that use HTTP and WebSocket directly, as the manual tells a program to.

import assert from "node:assert/strict";
import { call, tokens } from "../../../support/http.mjs";
import { eventsPath, openReader, readResponse } from "../../../support/transports.mjs";
import { keepsTable } from "./model.mjs";

/**
 * @typedef {import("./model.mjs").Request & {options: object, filterOptions: object, head: number, offset: string}} Request
 *
 * @typedef {object} Reader
 * @property {string} name
 * @property {(to: import("./valve.mjs").Valve, request: Request, seen: import("./observation.mjs").Observation) => Promise<void>} read
 * @property {(request: import("./model.mjs").Request) => boolean} [accepts]
 * @property {boolean} [follows] It also reads new events.
 * @property {boolean} [skips] It may report a loss during the read with a reason instead of a gap.
 * @property {boolean} [readsSeveral] It reads several named streams.
 * @property {boolean} [continuesSearch] Whether it finishes a long search. By default, the scenario chooses.
 * @property {boolean} [continuesAfterGap]
 * @property {boolean} [reloads] It starts over after a gap, and shows only the result.
 * @property {boolean} [startsSilently] Only its first event shows that it has started.
 * @property {boolean} [includesKept] Without a start option, it begins with the events that compaction has kept.
 * @property {boolean} [isBackward]
 * @property {boolean} [lacksSignals]
 * @property {boolean} [lacksEpoch]
 * @property {boolean} [lacksTombstones]
 */

const limit = 7;

const subject = ({ match, streams }) => (match ? { match } : { stream: streams.length > 1 ? streams : streams[0] });
const reasonsIn = ({ headers }) => headers["streamld-incomplete"] && tokens(headers["streamld-incomplete"]);
const pathOf = (request, options) => eventsPath({ ...subject(request), ...options });

function record(seen, { type, event, gap, message, detail }) {
  assert.notEqual(type, "error", detail);
  if (event) seen.event(event);
  else if (gap) seen.gap(gap);
  else if (message) seen.record(message);
}

function nextLink(answer, path) {
  const url = answer.link("next") && new URL(answer.link("next"), `http://localhost${path}`);
  return url && url.pathname + url.search;
}

/** Records one page of JSON or CloudEvents. Returns nothing if the read has ended. */
async function readPage(to, path, seen) {
  const { items, response } = await readResponse(to, "page", { path });
  if (response?.status !== 200) return record(seen, items[0]);
  seen.notice(reasonsIn(response), response.headers["streamld-search"]);
  for (const item of items) record(seen, item);
  const page = response.json;
  if (!Array.isArray(page)) assert.deepEqual(page.incomplete, reasonsIn(response), "the field and the header differ");
  return seen.isDone ? undefined : { ...page, link: nextLink(response, path) };
}

const byLinks = (format) => async (to, request, seen) => {
  let path = pathOf(request, { ...request.options, limit, format });
  while (path) {
    const page = await readPage(to, path, seen);
    path = page && !page.caughtUp && page.link;
  }
};

/** The options that continue after a page, without its link. */
function resumeOptions(request, page, seen) {
  const options = { ...request.filterOptions, limit, after: page.next, epoch: page.epoch };
  if (request.start !== "latest") return options;
  if (request.match) return { ...options, removals: true };
  return { ...options, latestThrough: page.latestThrough ?? page.next, allowLostRows: seen.reasons.includes("rows-lost") || undefined };
}

const plainPages = (strict) => async (to, request, seen) => {
  let page = await readPage(to, pathOf(request, { ...request.options, limit, strict }), seen);
  while (page && (request.match ? !page.caughtUp : page.next < page.head)) {
    page = await readPage(to, pathOf(request, { ...resumeOptions(request, page, seen), strict }), seen);
  }
};

async function longPolls(to, request, seen) {
  let page = await readPage(to, pathOf(request, { ...request.options, limit, wait: 0 }), seen);
  while (page) page = await readPage(to, pathOf(request, { ...resumeOptions(request, page, seen), wait: 30 }), seen);
  // Only a stream's long-poll reports staleness that begins while it waits. A pattern reports it in the next response.
  if (request.match && !seen.hasStopped) await readPage(to, pathOf(request, { wait: 0 }), seen);
}

async function backwardPages(to, request, seen) {
  let page = { after: request.head };
  do {
    const newer = seen.events.splice(0);
    page = await readPage(to, pathOf(request, { ...request.filterOptions, limit, before: page.after + 1, epoch: page.epoch }), seen);
    seen.events.push(...newer);
    // A full page is complete even if it starts at the oldest event, so only the request after it can report a loss.
  } while (page?.after > 0 && (page.events.length === limit || page.after >= page.oldestAvailable));
}

async function range(to, request, seen) {
  const { items, response } = await readResponse(to, "NDJSON", { ...subject(request), ...request.options });
  if (response?.status !== 200) return record(seen, items[0]);
  seen.notice(reasonsIn(response));
  // The gateway reports a loss during a range by aborting the response.
  for (const item of items) record(seen, item.isTransient ? { gap: {} } : item);
}

/** Each event gets a series of its own, whose labels identify it. */
async function buckets(to, request, seen) {
  const path = pathOf(request, { ...request.options, by: ["stream", "key", "/sequence", "/id"], limit: 200 });
  const response = await call(to, "GET", path.replace("/events?", request.match ? "/events/buckets?" : "/buckets?"));
  assert.equal(response.status, 200, response.text);
  assert.deepEqual(response.json.incomplete, reasonsIn(response), "the field and the header differ");
  seen.notice(reasonsIn(response));
  // A pattern has one gap for a trim and a later compaction of a stream, and buckets report that gap as `compacted`.
  if (request.match && seen.reasons.includes("compacted")) seen.gaps.push({ reason: "trimmed" });
  const events = response.json.series.map(({ labels }) => ({ ...labels, sequence: labels["/sequence"], payload: { id: labels["/id"] } }));
  for (const event of events.sort((a, b) => a.sequence - b.sequence)) seen.event(event);
}

/** @type {Reader} The gateway finishes this read before it responds, so a valve cannot hold it. */
export const bucketReader = {
  name: "buckets",
  read: buckets,
  lacksTombstones: true,
  accepts: (request) => ["oldest", "since"].includes(request.start) && !keepsTable(request),
};

const durableStreams = (live) => async (to, request, seen) => {
  let offset = request.start === "resume" ? request.offset : "-1";
  for (;;) {
    // The last request does not wait. It reports staleness that began during the previous one.
    const isLast = seen.isDone;
    const options = { stream: request.streams[0], offset, live: seen.hasStarted && !isLast ? live : undefined };
    const { items, response } = await readResponse(to, "Durable Streams", options);
    const last = items.pop();
    if (last.gap || last.status === 404) return seen.gap();
    assert.equal(last.type, "position", last.detail);
    seen.notice(reasonsIn(response));
    for (const { event } of items) if (event.payload) seen.event(event);
    if (isLast || (!live && last.caughtUp)) return;
    offset = last.position;
  }
};

/** `inspect(item, seen, openItem)` sees each message before it is recorded, and returns true to end the read. */
const subscriber = (transport, options, inspect) => async (to, request, seen) => {
  const { inbox, close } = await openReader(to, transport, { ...subject(request), ...request.options, ...options });
  try {
    const first = await inbox.next();
    if (first.gap) return seen.gap(first.gap);
    assert.equal(first.type, "open", first.detail);
    if (transport === "WebSocket" && !options.ref) seen.notice();
    while (!seen.isDone) {
      const item = await inbox.next();
      if (item.message && inspect(item, seen, first)) return;
      record(seen, item);
    }
  } finally {
    close();
  }
};

const sse = (gap) =>
  subscriber("SSE", { signals: false, gap }, ({ message, sse: { name, id } }, seen, openItem) => {
    assert.ok(["message", "position", "gap", "staleness"].includes(name), `the unrequested event ${name}`);
    if (name === "gap" && id?.startsWith("gap.")) {
      seen.gap(message);
      seen.hasStopped = true;
    }
    if (name !== "position" || seen.hasStarted) return;
    assert.deepEqual(message.incomplete, reasonsIn(openItem), "the field and the header differ");
    seen.notice(message.incomplete);
  });

const webSocket = ({ ref, isInUrl, endsAt }) =>
  subscriber("WebSocket", { signals: Boolean(ref), ref, inUrl: isInUrl }, ({ message }, seen) => {
    const type = message["@type"];
    assert.ok(ref || ["ReplicationFrame", "GapSignal", "Staleness", "Subscribed"].includes(type), `the unrequested message ${type}`);
    if (type === "Subscribed") seen.notice(message.incomplete);
    return type === endsAt;
  });

const subscription = { follows: true, continuesSearch: true };
const durable = { lacksTombstones: true, accepts: ({ match, start, filter }) => !match && filter === "none" && ["oldest", "resume"].includes(start) };

/** @type {Reader[]} */
export const protocolReaders = [
  { name: "pages by next links", read: byLinks() },
  { name: "CloudEvents", read: byLinks("cloudevents") },
  { name: "plain pages", read: plainPages() },
  { name: "pages with strict=false", read: plainPages(false), skips: true },
  {
    name: "backward pages",
    read: backwardPages,
    skips: true,
    isBackward: true,
    accepts: (request) => !request.match && request.start === "oldest" && !keepsTable(request),
  },
  { name: "long-polls", read: longPolls, follows: true, continuesSearch: true },
  { name: "range", read: range, continuesSearch: true, includesKept: true },
  { name: "Durable Streams", read: durableStreams(), ...durable },
  { name: "Durable Streams long-polls", read: durableStreams("long-poll"), follows: true, ...durable },
  { name: "SSE", read: sse("event"), ...subscription },
  { name: "SSE of several streams", read: sse("event"), ...subscription, readsSeveral: true },
  { name: "SSE without options", read: sse(), ...subscription },
  { name: "WebSocket", read: webSocket({ ref: "r" }), ...subscription },
  {
    name: "WebSocket until CaughtUp",
    read: webSocket({ ref: "r", endsAt: "CaughtUp" }),
    continuesSearch: true,
    accepts: ({ start }) => start !== "oldest",
  },
  { name: "WebSocket by URL", read: webSocket({ ref: "r", isInUrl: true }), ...subscription },
  { name: "WebSocket without a ref", read: webSocket({ isInUrl: true }), ...subscription, lacksSignals: true },
];
