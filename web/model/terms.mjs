// Every member's name, with the value that it has where a record says nothing else.

import { value } from "./values.mjs";

export const namespace = "https://openfaster.org/streamld#";
export const xsd = "http://www.w3.org/2001/XMLSchema#";

/** @type {Record<string, import("./types.js").Schema>} */
export const terms = {
  streamId: value("Name"),
  sequence: value("Sequence"),
  isSnapshot: { type: "boolean" },
  key: value("Key"),
  keyPrefix: value("Key", "Only events whose key starts with this text."),
  where: {
    oneOf: [{ type: "string" }, { type: "array", items: { type: "string" } }],
    description:
      "Only events whose payload meets all of these conditions. A condition is a JSON Pointer, `=` and a value, such as `/status=paid`.",
  },
  removals: {
    type: "boolean",
    description: "Send a tombstone when a key stops matching `where`. `from=latest` implies this.",
  },
  conflate: {
    type: "string",
    description:
      "Send only the newest event of each key in each interval of this length, such as `1s`.",
  },
  createdAt: {
    type: "integer",
    description: "Unix time in seconds, from the store's clock. Do not order events by it.",
  },
  createdAtMs: { type: "integer", description: "The same time as `createdAt`, in milliseconds." },
  contentType: { type: "string", description: "Absent for `application/json`." },
  deleted: {
    const: true,
    description: "Present if the stream was deleted. `head` is its last event.",
  },
  payload: value("Payload"),
  cursor: value("Offset"),
  event: value("Event"),
  stream: value("Name"),
  after: value("Offset"),
  last: value(
    "Offset",
    "Start with the newest N events. With `key`, only events with that key count.",
  ),
  since: {
    type: "string",
    description:
      "Start at the first event published at or after this time: an RFC 3339 timestamp, or an age such as `-15m`.",
  },
  from: {
    type: "string",
    enum: ["snapshot", "latest"],
    description:
      "`snapshot` starts at the newest snapshot, or at the oldest event if there is none. `latest` sends the newest event of each key, and then all later events.",
  },
  latestThrough: value("LatestThrough"),
  allowLostRows: {
    type: "boolean",
    description:
      "With `latestThrough`: the reader knows that the table has lost rows, and needs no gap if it loses more.",
  },
  incomplete: {
    type: "array",
    items: { type: "string" },
    description:
      "Why the read may omit something: `trimmed`, `compacted`, `rows-lost`, `snapshot-trimmed`, `search-stopped`, `series-omitted`, `untimed` or `stale`. Absent if the read is complete.",
  },
  search: {
    type: "string",
    description:
      "An opaque value that accompanies `search-stopped`. Repeat the request with it to continue the search for `last`.",
  },
  snapshotTrimmed: {
    const: true,
    description: "Present if `from=snapshot` found no snapshot because it was trimmed.",
  },
  stale: {
    type: "boolean",
    description:
      "True if the stream may differ from its captured table, or from a mirror's upstream.",
  },
  access: {
    type: "string",
    description:
      "Present if the token may read only some streams of the pattern. It changes with the token's permissions, and a table must then be loaded again.",
  },
  consumer: value("Name"),
  oldestAvailable: value(
    "Sequence",
    "The oldest stored event. To resume after a gap, set `after` to this value minus 1, or to `head` if this field is absent.",
  ),
  head: value("Offset"),
  epoch: value("Epoch"),
  reason: {
    type: "string",
    enum: ["trimmed", "ahead", "epoch"],
    description:
      "`trimmed`: events after your cursor were deleted. `ahead`: your cursor is greater than the head. `epoch`: the stream was restored or deleted.",
  },
  events: { type: "array", items: value("Event"), maxItems: 1000 },
  next: value("Offset", "The `after` value for the next page."),
  signals: {
    type: "array",
    items: { type: "object", additionalProperties: true },
    description:
      "GapSignal and StreamEnded messages (see `/asyncapi.json`). Process gaps before the page's events, and ends after them.",
  },
  match: value("Pattern"),
  position: value("Position"),
  caughtUp: {
    const: true,
    description: "Sent once for a pattern, when all stored events have been delivered.",
  },
  cursors: { type: "object", additionalProperties: value("Offset") },
  heads: { type: "object", additionalProperties: value("Offset") },
  ref: value("Ref"),
  idempotencyKey: {
    type: "string",
    minLength: 1,
    maxLength: 512,
    pattern: "^[!-~]+$",
    description: "Makes retries safe: a publish with a key that was already used stores nothing.",
  },
  replayed: {
    type: "boolean",
    description: "True if an earlier publish with this idempotency key stored the event.",
  },
  close: {
    type: "boolean",
    default: false,
    description:
      "Close the stream permanently after this event. Without a `payload`, close it without publishing.",
  },
  tombstone: {
    type: "boolean",
    default: false,
    description: "Mark `key` as deleted. Omit `payload`.",
  },
  ttl: {
    type: "integer",
    minimum: 1,
    maximum: 31_536_000,
    description: "Delete `key` after this many seconds, unless it is published again.",
  },
  onExpiry: value("Payload", "With `ttl`, publish this payload for `key` instead of deleting it."),
  untilDisconnect: {
    type: "boolean",
    default: false,
    description:
      "Delete `key` when this connection ends, unless it is published again. Cannot be combined with `ttl`. A connection can hold 1,000 such keys.",
  },
  closed: { const: true, description: "Present if this publish closed the stream." },
  offset: value("Offset"),
  advanced: { type: "boolean", description: "False if the saved offset did not increase." },
  token: { type: "string" },
  type: { type: "string" },
  detail: { type: "string", description: "A human-readable explanation. Do not parse it." },
  anonymous: {
    const: true,
    description:
      "With `unauthorized`: the client may continue without a token, but this request needs one.",
  },
  errors: {
    type: "array",
    description:
      "With `schema-violation`: the first validation errors, each with a JSON Pointer into the payload.",
    items: {
      type: "object",
      required: ["pointer", "detail"],
      properties: {
        line: { type: "integer" },
        pointer: { type: "string" },
        detail: { type: "string" },
      },
    },
  },
};

/**
 * What JSON-LD is told of a term or a type where that does not follow from its value.
 * @type {Record<string, object>}
 */
export const linked = {
  payload: { "@context": [null, { xsd }] },
  onExpiry: { "@type": "@json" },
  stream: {},
  cursors: { "@type": "@json" },
  heads: { "@type": "@json" },
  errors: { "@type": "@json" },
  SubscriptionRequest: { "@context": { stream: { "@id": "streamld:stream", "@type": "@id" } } },
  PatternPage: { "@context": { next: { "@id": "streamld:position", "@type": "xsd:string" } } },
};
