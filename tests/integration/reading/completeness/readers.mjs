// The readers that use HTTP and WebSocket directly, as the manual tells a program to.

import assert from "node:assert/strict";
import { at, call, tokens } from "../../../support/http.mjs";
import { openRequest } from "../../../support/protocol.mjs";
import { withSse } from "../../../support/sse.mjs";
import { withWs } from "../../../support/websocket.mjs";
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
 * @property {boolean} [isBackward]
 * @property {boolean} [lacksSignals]
 * @property {boolean} [lacksEpoch]
 * @property {boolean} [lacksTombstones]
 */

const limit = 7;

/** @returns {[string, string][]} Options with the names that URLs and commands use. */
export function parameters(options) {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return given.flatMap(([name, value]) => [value].flat().map((one) => [name.replace("keyPrefix", "key-prefix"), `${one}`]));
}

const query = (options) => `?${new URLSearchParams(parameters(options))}`;
const subject = ({ match, streams }) => (match ? { match } : { stream: streams.length > 1 ? streams : streams[0] });
const reasonsIn = ({ headers }) => headers["streamld-incomplete"] && tokens(headers["streamld-incomplete"]);

function pathOf(request, options) {
  return request.streams.length > 1 ? `/events${query({ ...subject(request), ...options })}` : at(request.streams[0], `/events${query(options)}`);
}

function nextLink(answer, path) {
  const url = answer.link("next") && new URL(answer.link("next"), `http://localhost${path}`);
  return url && url.pathname + url.search;
}

/** Records one page of JSON or CloudEvents. Returns nothing if the read has ended. */
async function readPage(to, path, seen) {
  const answer = await call(to, "GET", path);
  const page = answer.json;
  if (answer.status === 409) return seen.gap(page);
  assert.equal(answer.status, 200, `${path}: ${page.detail}`);
  seen.notice(reasonsIn(answer), answer.headers["streamld-search"]);
  if (Array.isArray(page)) {
    for (const { type, data, streamldstream, streamldsequence, subject: key } of page) {
      if (type === "streamld.gap") seen.gap(data);
      else seen.event({ stream: streamldstream, sequence: Number(streamldsequence), key, payload: data });
    }
  } else {
    assert.deepEqual(page.incomplete, reasonsIn(answer), "the field and the header differ");
    for (const message of [...(page.signals ?? []), ...page.events]) seen.record(message);
  }
  return seen.isDone ? undefined : { ...page, link: nextLink(answer, path) };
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

async function plainPages(to, request, seen) {
  let page = await readPage(to, pathOf(request, { ...request.options, limit }), seen);
  while (page && (request.match ? !page.caughtUp : page.next < page.head)) {
    page = await readPage(to, pathOf(request, resumeOptions(request, page, seen)), seen);
  }
}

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
  const path = pathOf(request, request.options);
  const response = await openRequest(to, { method: "GET", path, headers: { accept: "application/x-ndjson" } }).response;
  const parts = [];
  response.on("data", (part) => parts.push(part)).on("error", () => {});
  await new Promise((resolve) => response.on("close", resolve));
  const text = Buffer.concat(parts).toString();
  if (response.statusCode === 409) return seen.gap(JSON.parse(text));
  assert.equal(response.statusCode, 200, text);
  seen.notice(reasonsIn(response), response.headers["streamld-search"]);
  for (const line of text.split("\n").slice(0, -1)) seen.record(JSON.parse(line));
  if (!response.complete) seen.gap();
}

const durableStreams = (live) => async (to, request, seen) => {
  let offset = request.start === "resume" ? request.offset : "-1";
  for (;;) {
    // The last request does not wait. It reports staleness that began during the previous one.
    const isLast = seen.isDone;
    const answer = await call(to, "GET", `/ds/${request.streams[0]}${query({ offset, live: seen.hasStarted && !isLast ? live : undefined })}`);
    if ([404, 410].includes(answer.status)) return seen.gap();
    assert.ok(answer.status < 300, `status ${answer.status}`);
    seen.notice(reasonsIn(answer));
    if (answer.status === 200) for (const payload of answer.json) if (payload) seen.event({ payload });
    if (isLast || (!live && answer.headers["stream-up-to-date"])) return;
    offset = answer.headers["stream-next-offset"];
  }
};

const sse = (safe) => (to, request, seen) =>
  withSse(to, pathOf(request, { ...request.options, safe }), {}, async (response) => {
    if (response.status !== 200) {
      await response.ended;
      assert.ok(response.status === 409 && !safe, response.text);
      return seen.gap(response.json);
    }
    if (!safe) seen.notice();
    while (!seen.isDone) {
      const { event = "message", data } = await response.next();
      if (!data) continue;
      const message = JSON.parse(data);
      assert.ok(safe || ["message", "position", "gap"].includes(event), `the unrequested event ${event}`);
      if (event === "position" && !seen.hasStarted) {
        assert.deepEqual(message.incomplete, reasonsIn(response), "the field and the header differ");
        seen.notice(message.incomplete, message.search);
      }
      seen.record(message);
    }
  });

function webSocket({ ref, isInUrl, endsAt }) {
  return (to, request, seen) => {
    const subscription = { ...subject(request), ...request.options, ref };
    return withWs(to, isInUrl ? query(subscription) : "", async (socket) => {
      if (!isInUrl) socket.send(subscription);
      if (!ref) seen.notice();
      while (!seen.isDone) {
        const message = await socket.next();
        const type = message["@type"];
        assert.ok(ref || ["ReplicationFrame", "GapSignal"].includes(type), `the unrequested message ${type}`);
        if (type === endsAt) return;
        if (type === "Subscribed") seen.notice(message.incomplete, message.search);
        seen.record(message);
      }
    });
  };
}

const withoutSignals = { follows: true, lacksSignals: true, continuesSearch: false };
const durable = { lacksTombstones: true, accepts: ({ match, start, filter }) => !match && filter === "none" && ["oldest", "resume"].includes(start) };

/** @type {Reader[]} */
export const protocolReaders = [
  { name: "pages by next links", read: byLinks() },
  { name: "CloudEvents", read: byLinks("cloudevents") },
  { name: "plain pages", read: plainPages, skips: true },
  {
    name: "backward pages",
    read: backwardPages,
    skips: true,
    isBackward: true,
    accepts: (request) => !request.match && request.start === "oldest" && !keepsTable(request),
  },
  { name: "long-polls", read: longPolls, follows: true },
  { name: "range", read: range, continuesSearch: false },
  { name: "Durable Streams", read: durableStreams(), ...durable },
  { name: "Durable Streams long-polls", read: durableStreams("long-poll"), follows: true, ...durable },
  { name: "SSE", read: sse(true), follows: true },
  { name: "SSE of several streams", read: sse(true), follows: true, readsSeveral: true, continuesSearch: false },
  { name: "SSE without signals", read: sse(), ...withoutSignals },
  { name: "WebSocket", read: webSocket({ ref: "r" }), follows: true },
  { name: "WebSocket until CaughtUp", read: webSocket({ ref: "r", endsAt: "CaughtUp" }), accepts: ({ start }) => start !== "oldest" },
  { name: "WebSocket by URL", read: webSocket({ ref: "r", isInUrl: true }), follows: true },
  { name: "WebSocket without signals", read: webSocket({ isInUrl: true }), ...withoutSignals },
];
