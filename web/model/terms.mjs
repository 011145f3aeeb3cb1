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
  createdAt: {
    type: "integer",
    description: "Seconds since 1970 by the clock of the store; not for ordering.",
  },
  createdAtMs: { type: "integer", description: "The same instant in milliseconds." },
  contentType: { type: "string", description: "Absent for `application/json`." },
  deleted: { const: true, description: "The stream was deleted at `head`. Else absent." },
  payload: value("Payload"),
  cursor: value("Offset"),
  event: value("Event"),
  stream: value("Name"),
  after: value("Offset"),
  last: value("Offset", "Begin so that this many events follow; with `key`, of that key."),
  since: {
    type: "string",
    description:
      "Begin at the first event that is not older: a time as in RFC 3339, or an age such as `-15m`.",
  },
  from: {
    type: "string",
    enum: ["snapshot", "latest"],
    description:
      "`snapshot`: begin at the newest snapshot, or at the oldest event if there is none. `latest`: the newest event of each key, then all that follows.",
  },
  latestThrough: value("LatestThrough"),
  consumer: value("Name"),
  oldestAvailable: value(
    "Sequence",
    "Go on with `after` one below it; where it is absent, with `head`.",
  ),
  head: value("Offset"),
  epoch: value("Epoch"),
  reason: {
    type: "string",
    enum: ["trimmed", "ahead", "epoch"],
    description:
      "Events behind your position were trimmed; it is beyond the head; the log is another one.",
  },
  events: { type: "array", items: value("Event"), maxItems: 1000 },
  next: value("Offset", "`after` of the next page."),
  signals: {
    type: "array",
    items: { type: "object", additionalProperties: true },
    description:
      "GapSignal, which comes before the events, and StreamEnded, which comes behind them; /asyncapi.json has both.",
  },
  match: value("Pattern"),
  position: value("Position"),
  caughtUp: { const: true, description: "Once for a pattern: all that was there has been sent." },
  cursors: { type: "object", additionalProperties: value("Offset") },
  heads: { type: "object", additionalProperties: value("Offset") },
  ref: value("Ref"),
  idempotencyKey: {
    type: "string",
    minLength: 1,
    maxLength: 512,
    pattern: "^[!-~]+$",
    description: "Repeat a publish with the same key, and nothing is stored twice.",
  },
  replayed: { type: "boolean", description: "True if it was stored before." },
  close: {
    type: "boolean",
    default: false,
    description: "The stream ends behind this event, or at once without a `payload`, for good.",
  },
  tombstone: { type: "boolean", default: false, description: "Deletes `key`; give no payload." },
  closed: { const: true, description: "The stream has ended with this publish. Else absent." },
  offset: value("Offset"),
  advanced: { type: "boolean", description: "False if a higher one was saved before." },
  token: { type: "string" },
  type: { type: "string" },
  detail: { type: "string", description: "What to do, for people." },
  errors: {
    type: "array",
    description:
      "With `schema-violation`: the first faults, each with a JSON pointer into its payload.",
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
  stream: {},
  cursors: { "@type": "@json" },
  heads: { "@type": "@json" },
  errors: { "@type": "@json" },
  SubscriptionRequest: { "@context": { stream: { "@id": "streamld:stream", "@type": "@id" } } },
  PatternPage: { "@context": { next: { "@id": "streamld:position", "@type": "xsd:string" } } },
};
