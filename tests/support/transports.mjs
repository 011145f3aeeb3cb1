// Reads a stream or a pattern over any transport, and turns the response into items that are the same for all of them.
//
//   for (const transport of liveTransports) {
//     const item = await firstItem(gateway, transport, { stream: "orders", after: 3 });
//     assert.equal(item.gap?.reason, "trimmed", transport);
//   }
//
// Use openReader() to act while the reader is connected, readResponse() for a whole page or range, and readEach() for
// large numbers of readers. Each makes one request or subscription, and never reconnects.

import { Connection, isTransientMessage, isTransientStatus } from "./connection.mjs";
import { at } from "./http.mjs";
import { SseParser } from "./sse.mjs";
import { Inbox, within } from "./wait.mjs";

/**
 * @typedef {keyof typeof readers} Transport
 * @typedef {Connection | {port: number, headers?: object}} Target A gateway, or a connection to one.
 *
 * @typedef {object} Request Any other property, such as `after`, `epoch`, `key` or `offset`, is sent as a read parameter.
 * @property {string | string[]} [stream]
 * @property {string} [match] A pattern, instead of `stream`.
 * @property {boolean} [signals] If false, SSE omits `safe=true` and WebSocket omits `ref`.
 * @property {boolean} [inUrl] WebSocket subscribes in the URL instead of with a message.
 * @property {string} [path] An HTTP path, such as a next link, that replaces the stream and the parameters.
 * @property {object} [headers]
 * @property {boolean} [fresh] Bypasses the connection pool.
 *
 * @typedef {object} Item
 * @property {"open" | "event" | "gap" | "end" | "position" | "signal" | "error" | "close"} type SSE and WebSocket start with "open".
 *   "end" means that the stream is closed, and "close" that the response or socket is. "signal" is any other message.
 * @property {object} [event] The envelope. Durable Streams provides only its `payload`.
 * @property {object} [gap] The GapSignal. It is empty for Durable Streams.
 * @property {number} [cursor] The sequence number of a "position" or an "end".
 * @property {string} [position] Where a pattern or a Durable Streams read resumes.
 * @property {string} [epoch]
 * @property {boolean} [caughtUp]
 * @property {object} [message] The message, line or page entry as it was received.
 * @property {{name: string, id?: string}} [sse] The SSE event that carried the message.
 * @property {object} [headers] The response headers, in the "open" item of SSE.
 * @property {number} [status] The HTTP status, if it caused the item.
 * @property {string} [detail] Describes an "error".
 * @property {Error} [cause] Set if the connection failed.
 * @property {boolean} [isTransient] A restart or an outage can cause this error.
 */

/** @type {Transport[]} The transports that wait for new events. */
export const liveTransports = ["long-poll", "SSE", "WebSocket"];
/** @type {Transport[]} Excludes Durable Streams, which must be enabled and takes an `offset` instead of `after`. */
export const transports = ["page", "NDJSON", ...liveTransports];

/**
 * Returns the first event, gap, end or error, or "close" if there is none.
 * @type {(target: Target, transport: Transport, request: Request) => Promise<Item>}
 */
export async function firstItem(target, transport, request) {
  const reader = await openReader(target, transport, request);
  return reader.next().finally(reader.close);
}

/**
 * Starts a read. For SSE and WebSocket, it waits for the connection, but the subscription may start later. `inbox` receives
 * all items, and finally "close". next() skips "open", "position" and "signal". A WebSocket stays open after a gap or an end.
 * @type {(target: Target, transport: Transport, request: Request) => Promise<{inbox: Inbox, next(): Promise<Item>, close(): void}>}
 */
export async function openReader(target, transport, request) {
  const connection = connectionTo(target);
  const isStreaming = /SSE|WebSocket/.test(transport);
  const inbox = new Inbox();
  const first = new Promise((resolve) => {
    const push = (item) => {
      inbox.push(item);
      resolve(item);
    };
    readEach(connection, transport, { fresh: !isStreaming, ...request }, push)
      .catch((error) => push(itemOfError(error)))
      .then(() => {
        push({ type: "close" });
        inbox.end(`the ${transport} read ended`);
      });
  });
  const cause = isStreaming && (await within(first, `the ${transport} connection`)).cause;
  if (cause) throw cause;
  const next = () => inbox.take(({ type }) => !["open", "position", "signal"].includes(type), `an item over ${transport}`);
  return { inbox, next, close: () => connection.close() };
}

/**
 * Reads a response that ends by itself. `response` is missing if the connection failed.
 * @type {(target: Target, transport: Transport, request: Request) => Promise<{items: Item[], response?: import("./http.mjs").Answer}>}
 */
export async function readResponse(target, transport, request) {
  const items = [];
  const reading = readEach(target, transport, request, (item) => items.push(item));
  return { items, response: await within(reading, `the ${transport} response to ${JSON.stringify(request)}`) };
}

/**
 * Calls `onItem` until the response or socket ends, without a queue or a deadline. Rejects on a protocol violation or if `onItem` throws.
 * @type {(target: Target, transport: Transport, request: Request, onItem: (item: Item) => void) => Promise<import("./http.mjs").Answer | void>}
 */
export function readEach(target, transport, { signals = true, inUrl, path, headers, fresh, ...options }, onItem) {
  const read = { connection: connectionTo(target), signals, inUrl, path, headers, fresh, onItem };
  return readers[transport](read, options).catch((error) => {
    if (!error.isTransient) throw error;
    onItem(itemOfError(error));
  });
}

/** @returns {[string, string][]} Options with the names that URLs and commands use. */
export function parameters(options) {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return given.flatMap(([name, value]) => [value].flat().map((one) => [name.replace("keyPrefix", "key-prefix"), `${one}`]));
}

/** @type {(options: Request) => string} */
export const eventsPath = ({ stream, ...options }) =>
  typeof stream === "string" ? at(stream, `/events${query(options)}`) : `/events${query({ stream, ...options })}`;

const durablePath = ({ stream, offset = -1, ...options }) => `/ds/${stream}${query({ offset, ...options })}`;
const query = (options) => `?${new URLSearchParams(parameters(options))}`;
const connectionTo = (target) => (target instanceof Connection ? target : new Connection(target));

const readers = {
  page: (read, options) => readHttp(read, eventsPath(options), { decode: itemsOfPage }),
  "long-poll": (read, options) => readers.page(read, { wait: 60, ...options }),
  NDJSON: (read, options) => readHttp(read, eventsPath(options), { accept: "application/x-ndjson", decode: itemsOfRange }),
  SSE: (read, options) => readSse(read, eventsPath({ safe: read.signals || undefined, ...options }), itemsOfSse, options.after),
  WebSocket: (read, options) => readWebSocket(read, { ref: read.signals ? 1 : undefined, ...options }),
  "Durable Streams": (read, options) => readHttp(read, durablePath(options), { decode: itemsOfDurablePage }),
  "Durable Streams long-poll": (read, options) => readers["Durable Streams"](read, { ...options, live: "long-poll" }),
  "Durable Streams SSE": (read, options) => readSse(read, durablePath({ ...options, live: "sse" }), itemsOfDurableSse),
};

async function readHttp(read, path, { accept, decode, onOpen }) {
  const { connection, fresh, onItem } = read;
  const headers = { ...(accept && { accept }), ...read.headers };
  const response = await connection.request({ method: "GET", path: read.path ?? path, headers, fresh, onOpen, isLongLived: Boolean(onOpen) });
  const { status, isComplete } = response;
  const isDurable = path.startsWith("/ds/");
  const allowsGapStatus = !isDurable && !/[?&](safe=true|gap=event)/.test(path);
  if (status === 200 && onOpen) return response;
  if (!isComplete) {
    if (status === 200 && decode === itemsOfRange) itemsOfLines(response).forEach(onItem);
    onItem({ type: "error", detail: "the response was aborted", isTransient: true });
  } else if (status === 200 || status === 204) decode(response).forEach(onItem);
  else if (isDurable && status === 410) onItem({ type: "gap", gap: {}, status });
  else if (allowsGapStatus && status === 409 && response.json["@type"] === "GapSignal") onItem({ ...itemOf(response.json), status });
  else onItem({ type: "error", status, detail: response.text, isTransient: isTransientStatus(status) });
  return response;
}

function readSse(read, path, decodeEvent, after) {
  const parser = new SseParser(({ event: name = "message", id, data }) => {
    if (data !== undefined) decodeEvent(JSON.parse(data), { name, id }).forEach(read.onItem);
  });
  const onOpen = (headers) => {
    read.onItem({ type: "open", headers });
    return (bytes) => parser.feed(bytes);
  };
  // Status 204 means that the reader is already at the end of a closed stream.
  return readHttp(read, path, { accept: "text/event-stream", onOpen, decode: ({ status }) => [{ type: "end", cursor: after, status }] });
}

function readWebSocket({ connection, inUrl, headers, onItem }, subscription) {
  const onOpen = () => {
    if (!inUrl) connection.send(subscription);
    onItem({ type: "open" });
  };
  const onMessage = (message, socket) => {
    onItem(itemOf(message));
    if (isTransientMessage(message)) socket.close();
  };
  return connection.webSocket({ path: `/replication${inUrl ? query(subscription) : ""}`, headers, onOpen, onMessage });
}

function itemOf(message, epoch = message.epoch) {
  const { "@type": type = "EventEnvelope", position, cursor = message.after, caughtUp = type === "CaughtUp" } = message;
  if (type === "EventEnvelope" || type === "ReplicationFrame") return { type: "event", event: message.event ?? message, position, epoch, message };
  if (type === "GapSignal") return { type: "gap", gap: message, position, message };
  if (type === "StreamEnded") return { type: "end", cursor, position, epoch, message };
  if (type === "Error") return { type: "error", detail: message.detail, isTransient: isTransientMessage(message), message };
  return { type: ["Subscribed", "Position", "CaughtUp"].includes(type) ? "position" : "signal", cursor, position, epoch, caughtUp, message };
}

function itemsOfPage({ json: page }) {
  if (Array.isArray(page)) return page.map(itemOfCloudEvent);
  const { signals = [], events, epoch, next, caughtUp } = page;
  // A page lists its signals separately. Gaps belong before the events, and ends after them.
  const messages = [...signals.filter(({ reason }) => reason), ...events, ...signals.filter(({ reason }) => !reason)];
  const position = { type: "position", [typeof next === "number" ? "cursor" : "position"]: next, epoch, caughtUp };
  return [...messages.map((message) => itemOf(message, epoch)), position, ...(page.closed ? [{ type: "end", cursor: page.head }] : [])];
}

function itemOfCloudEvent(message) {
  const { type, data, streamldstream: streamId, streamldsequence, subject: key } = message;
  if (type === "streamld.gap") return { type: "gap", gap: data, message };
  return { type: "event", event: { streamId, sequence: Number(streamldsequence), key, payload: data }, message };
}

function itemsOfLines({ text }) {
  const completeLines = text.split("\n").slice(0, -1);
  return completeLines.map((line) => itemOf(JSON.parse(line)));
}

function itemsOfRange(response) {
  const next = new URLSearchParams(response.link("next")?.split("?")[1]);
  const isPattern = next.has("match") || next.has("prefix");
  return [...itemsOfLines(response), ...(isPattern ? [{ type: "position", position: next.get("after") }] : [])];
}

function itemsOfDurablePage(response) {
  const { "stream-next-offset": position, "stream-up-to-date": upToDate } = response.headers;
  return [...(response.status === 200 ? response.json.map(itemOfPayload) : []), { type: "position", position, caughtUp: Boolean(upToDate) }];
}

const itemsOfDurableSse = (data, { name }) =>
  name === "data" ? data.map(itemOfPayload) : [{ type: "position", position: data.streamNextOffset, caughtUp: Boolean(data.upToDate) }];
const itemsOfSse = (message, sse) => [Object.assign(itemOf(message, sse.id?.match(/^[\d~]+\.(\w+)$/)?.[1]), { sse })];
const itemOfPayload = (payload) => ({ type: "event", event: { payload } });
const itemOfError = (cause) => ({ type: "error", detail: cause.message, isTransient: cause.isTransient, cause });
