// The rows of the table in admission.test.mjs: every way to write or read events.
//
// A row has the `route` that it uses, and a client. Its cells expect the result of their column, unless `except` has another result
// for that column, or says why the column does not apply.

import { createHmac } from "node:crypto";
import { json } from "../../support/durable.mjs";
import { at } from "../../support/http.mjs";
import { sse } from "../../support/requests.mjs";
import { aborted, empty, httpClient, served, webSocketClient } from "./admission_clients.mjs";

/** The read succeeds, but omits the streams that the token may not read. */
export const filtered = "filtered";
/** The write is not refused, and succeeds when the reason for a refusal has passed. */
export const delayed = "delayed";

const notApplicable = (reason, ...columns) => Object.fromEntries(columns.map((column) => [column, { reason }]));

const ndjson = { "content-type": "application/x-ndjson" };
const line = (value) => `${JSON.stringify(value)}\n`;
const eventsOf = (cell, query = "") => at(cell.stream, `/events${query}`);

function write(name, route, describe, { method = route.split(" ")[0], ...rest } = {}) {
  return { name, isWrite: true, route: route, ...httpClient(method, describe, { isWrite: true }), ...rest };
}

const publishRoute = "POST /streams/{stream}/events";
const streamingPublish = (cell) => ({ path: eventsOf(cell, "?each=line"), headers: ndjson, body: line(cell.payload) });
// The writer of a pipe cannot repeat its input, so a streaming publish waits for a place in the queue.
const waitsForQueue = { except: { queue: delayed } };
const durableWrite = (cell) => ({ path: `/ds/${cell.stream}`, headers: json, body: line(cell.payload) });

/** The signature replaces the token. */
function signedDelivery(cell) {
  const body = line(cell.payload);
  const signature = cell.webhookSecret && { "x-hub-signature-256": `sha256=${createHmac("sha256", cell.webhookSecret).update(body).digest("hex")}` };
  return { path: eventsOf(cell), headers: { ...json, ...signature, "x-github-event": "push", "x-github-delivery": cell.user }, body };
}

export const singlePublish = write("a single publish", publishRoute, (cell) => ({ path: eventsOf(cell), headers: json, body: line(cell.payload) }));
export const durableAppend = write("Durable Streams POST", "POST {durable}", durableWrite);

const writes = [
  singlePublish,
  write("a batch", publishRoute, (cell) => ({ path: eventsOf(cell), headers: ndjson, body: line(cell.payload).repeat(2) })),
  write("a streaming publish", publishRoute, streamingPublish, waitsForQueue),
  write("a streaming publish with PUT", publishRoute, streamingPublish, { method: "PUT", ...waitsForQueue }),
  write("POST /events", "POST /events", (cell) => ({
    path: "/events",
    headers: ndjson,
    body: line({ streamId: cell.stream, payload: cell.payload }),
  })),
  write("POST /events/messages", "POST /events/messages", ({ stream, payload }) => ({
    path: "/events/messages",
    headers: ndjson,
    body: line({ "@type": "Publish", stream, payload }),
  })),
  {
    name: "WebSocket Publish",
    isWrite: true,
    route: "message Publish",
    ...webSocketClient(({ stream, payload }) => ({ message: { "@type": "Publish", stream, payload, ref: 1 } }), { isWrite: true }),
  },
  durableAppend,
  write("Durable Streams PUT", "PUT {durable}", durableWrite, { createsStream: true }),
  write("a signed webhook", publishRoute, signedDelivery, {
    isWebhook: true,
    except: {
      noPermission: "unauthorized", // It is signed with the secret of other streams.
      ...notApplicable("a signature has no user and no expiry", "expired", "revoked", "lateExpired", "lateRevoked"),
    },
  }),
];

// The exceptions that several reads share.
const doesNotWait = notApplicable("the read does not wait", "lateControl", "lateExpired", "lateRevoked", "lateDrain");
const hasNoConsumer = notApplicable("the read has no consumer option", "consumer");
const worksDuringDrain = { drain: served };
const filtersStreams = { noPermission: filtered };
// An SSE response cannot report an error once it has begun, and a temporary error would stop an EventSource.
const isAborted = { drain: aborted, lateDrain: aborted, lateExpired: aborted, lateRevoked: aborted };
const endsAsDurableStream = { drain: "shutting-down", lateExpired: empty, lateRevoked: empty };

const startOf = (cell) => new URLSearchParams(cell.start);
const ofStream = (query) => (cell) => eventsOf(cell, `?${startOf(cell)}${query}`);
const ofPattern = (query) => (cell) => `/events?match=${cell.prefix}*&${startOf(cell)}${query}`;
const ofDurable = (query) => (cell) => `/ds/${cell.stream}?offset=${cell.start.after === 0 ? "-1" : "now"}${query}`;
const asPage = { accept: "application/json" };
const asRange = { accept: "application/x-ndjson" };

function read(name, route, pathOf, headers, ...exceptions) {
  return { name, route: route, ...httpClient("GET", (cell) => ({ path: pathOf(cell), headers })), except: Object.assign({}, ...exceptions) };
}

function subscribe(name, route, describe, ...exceptions) {
  return { name, route: route, ...webSocketClient(describe), except: Object.assign({ lateDrain: "shutting-down" }, ...exceptions) };
}

const readRoute = "GET /streams/{stream}/events";
const ofSeveralStreams = (cell) => `/events?stream=${cell.stream}&stream=${cell.prefix}unused&${startOf(cell)}`;
const backward = (cell) => eventsOf(cell, "?before=9");
const oneEvent = (cell) => eventsOf(cell, "/1");
const streamBuckets = (cell) => at(cell.stream, "/buckets?by=/text");
const patternBuckets = (cell) => `/events/buckets?match=${cell.prefix}*&by=/text`;
const streamByMessage = ({ stream, start }) => ({ message: { "@type": "SubscriptionRequest", stream, ...start } });
const patternByMessage = ({ prefix, start }) => ({
  message: { "@type": "SubscriptionRequest", match: `${prefix}*`, ...start, after: start.after?.toString() },
});
const mirrorRequest = (cell) => ({
  path: "/streamld/mirror",
  body: JSON.stringify({ match: [`${cell.prefix}*`], cursors: { [cell.stream]: 0, [cell.permittedStream]: 0 } }),
});

const reads = [
  read("a page", readRoute, ofStream(""), asPage, doesNotWait, worksDuringDrain),
  read("a backward page", readRoute, backward, asPage, doesNotWait, hasNoConsumer, worksDuringDrain),
  read("a long-poll", readRoute, ofStream("&wait=50"), asPage),
  read("a range", readRoute, ofStream(""), asRange, doesNotWait),
  read("SSE of one stream", readRoute, ofStream(""), sse, isAborted),
  read("SSE of several streams", "GET /events", ofSeveralStreams, sse, isAborted),
  read("SSE of a pattern", "GET /events", ofPattern(""), sse, isAborted, filtersStreams),
  read("a page of a pattern", "GET /events", ofPattern("&limit=10"), asPage, doesNotWait, filtersStreams),
  read("a long-poll of a pattern", "GET /events", ofPattern("&wait=50"), asPage, filtersStreams),
  read("a range of a pattern", "GET /events", ofPattern(""), asRange, doesNotWait, filtersStreams),
  read("one event", "GET /streams/{stream}/events/{sequence}", oneEvent, asPage, doesNotWait, hasNoConsumer, worksDuringDrain),
  read("buckets of a stream", "GET /streams/{stream}/buckets", streamBuckets, asPage, doesNotWait, hasNoConsumer),
  read("buckets of a pattern", "GET /events/buckets", patternBuckets, asPage, doesNotWait, hasNoConsumer, filtersStreams),
  subscribe("a stream in a WebSocket's URL", "GET /replication", (cell) => ({ query: `?stream=${cell.stream}&${startOf(cell)}` })),
  subscribe("a pattern in a WebSocket's URL", "GET /replication", (cell) => ({ query: `?match=${cell.prefix}*&${startOf(cell)}` }), filtersStreams),
  subscribe("SubscriptionRequest for a stream", "message SubscriptionRequest", streamByMessage),
  subscribe("SubscriptionRequest for a pattern", "message SubscriptionRequest", patternByMessage, filtersStreams),
  read("a stored read of Durable Streams", "GET {durable}", ofDurable(""), {}, doesNotWait, hasNoConsumer, worksDuringDrain),
  read("a long-poll of Durable Streams", "GET {durable}", ofDurable("&live=long-poll"), {}, hasNoConsumer),
  read("SSE of Durable Streams", "GET {durable}", ofDurable("&live=sse"), {}, hasNoConsumer, endsAsDurableStream),
  {
    name: "a mirror's request",
    route: "POST /streamld/mirror",
    ...httpClient("POST", mirrorRequest),
    except: { ...hasNoConsumer, ...filtersStreams },
  },
];

export const ways = [...writes, ...reads];

/** The routes and messages that neither accept the payload of an event nor return one. */
export const routesWithoutEvents = [
  ...["GET /streams", "GET /streams/{stream}", "PUT /streams/{stream}", "DELETE /streams/{stream}", "DELETE /streams/{stream}/events"],
  ...["PUT /streams/{stream}/lease", "GET /streams/{stream}/activity", "GET /streams/{stream}/consumers", "GET /consumers", "POST /tickets"],
  ...[
    "/streams/{stream}/retention",
    "/retention",
    "/streams/{stream}/schema",
    "/schemas",
    "/streams/{stream}/consumers/{consumer}",
    "/consumers/{consumer}",
  ].flatMap((path) => [`GET ${path}`, `PUT ${path}`, `DELETE ${path}`]),
  ...["GET /overview", "GET /subscriptions", "GET /healthz", "GET /readyz", "GET /metrics", "GET /streamld/status", "GET /problems/{slug}"],
  ...["GET /openapi.json", "GET /asyncapi.json", "GET /streamld/context.jsonld", "GET /streamld/model/envelope.ttl"],
  ...["HEAD {durable}", "DELETE {durable}", "OPTIONS {durable}", "message Authenticate", "message SaveOffset", "message Unsubscribe"],
];
