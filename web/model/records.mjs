// The records on the wire, made of the terms of terms.mjs.

import { value } from "./values.mjs";

/** @type {import("./types.js").WireRecord} */
export const envelope = {
  type: "EventEnvelope",
  members: [
    "streamId",
    "sequence",
    "isSnapshot",
    "key",
    "createdAt",
    "createdAtMs",
    "contentType",
    [
      "deleted",
      {
        const: true,
        description: "A tombstone: the key is deleted, and the payload is null. Else absent.",
      },
    ],
    "payload",
  ],
  required: ["@type", "streamId", "sequence", "isSnapshot", "createdAt", "createdAtMs", "payload"],
};

// Over WebSocket and in event streams.
/** @type {Record<string, import("./types.js").WireRecord>} */
export const messages = {
  SubscriptionRequest: {
    type: "SubscriptionRequest",
    typeMayBeIri: true,
    members: [
      ["stream", value("StreamOrUrl")],
      "match",
      [
        "after",
        {
          oneOf: [value("Offset"), value("Position")],
          description:
            "Begin behind the last event you have seen: its number, or with `match` its position or 0.",
        },
      ],
      "last",
      "since",
      "from",
      "latestThrough",
      ["consumer", value("Name", "Begin behind the offset that this consumer has saved.")],
      ["epoch", value("Epoch", "The identity of the log that your position is from.")],
      ["key", value("Key", "Only events with this key.")],
      "ref",
    ],
    either: [["stream"], ["match"]],
    fromClient: true,
  },
  Unsubscribe: {
    type: "Unsubscribe",
    members: [["stream", value("StreamOrUrl")], "match", "ref"],
    required: ["@type"],
    either: [["stream"], ["match"]],
    fromClient: true,
  },
  Publish: {
    type: "Publish",
    members: [
      ["stream", value("StreamOrUrl")],
      "payload",
      "key",
      [
        "isSnapshot",
        { type: "boolean", default: false, description: "It stands for all events before it." },
      ],
      [
        "contentType",
        {
          type: "string",
          default: "application/json",
          description:
            "`application/json`, or one that ends in `+json`. Publish other types over HTTP.",
        },
      ],
      "idempotencyKey",
      "close",
      "tombstone",
      "ref",
    ],
    required: ["@type", "stream"],
    either: [["payload"], ["close"], ["tombstone", "key"]],
    fromClient: true,
  },
  SaveOffset: {
    type: "SaveOffset",
    members: [["stream", value("StreamOrUrl")], "consumer", "offset", "ref"],
    required: ["@type", "stream", "consumer", "offset"],
    fromClient: true,
  },
  Authenticate: {
    type: "Authenticate",
    members: ["token", "ref"],
    required: ["@type", "token"],
    fromClient: true,
  },
  ReplicationFrame: {
    type: "ReplicationFrame",
    members: [["cursor", value("Sequence")], "match", "position", "event"],
    required: ["@type", "cursor", "event"],
  },
  GapSignal: {
    type: "GapSignal",
    members: [
      "stream",
      "match",
      "oldestAvailable",
      "head",
      "epoch",
      "reason",
      "deleted",
      "position",
      "ref",
    ],
    required: ["@type", "reason"],
    either: [["stream", "head"], ["match"]],
  },
  StreamEnded: {
    type: "StreamEnded",
    members: [
      "stream",
      ["cursor", value("Offset", "The last event's number; 0 if there was none.")],
      "match",
      "position",
      [
        "event",
        {
          type: "object",
          description: "Empty, in event streams only: for clients that know no ends.",
        },
      ],
      "ref",
    ],
    required: ["@type", "stream", "cursor"],
  },
  Position: {
    type: "Position",
    members: ["stream", "match", "position", "cursor", "ref"],
    required: ["@type"],
    either: [
      ["stream", "cursor"],
      ["match", "position"],
    ],
  },
  StreamPosition: {
    type: "Position",
    members: [
      "cursor",
      "match",
      "position",
      "cursors",
      [
        "head",
        value(
          "Offset",
          "With `gap=event`, in the first one: who gets there has all that there was.",
        ),
      ],
      "latestThrough",
      "heads",
      "caughtUp",
    ],
    required: ["@type"],
  },
  Heartbeat: { type: "Heartbeat", members: [], required: ["@type"] },
  Subscribed: {
    type: "Subscribed",
    members: [
      "stream",
      "match",
      "position",
      ["epoch", value("Epoch", "Absent while the stream does not exist.")],
      "after",
      "head",
      "latestThrough",
      "ref",
    ],
    required: ["@type", "ref"],
    either: [
      ["stream", "after", "head"],
      ["match", "position"],
    ],
  },
  CaughtUp: {
    type: "CaughtUp",
    members: ["stream", "match", "position", "cursor", "ref"],
    required: ["@type", "ref"],
    either: [
      ["stream", "cursor"],
      ["match", "position"],
    ],
  },
  Unsubscribed: {
    type: "Unsubscribed",
    members: ["stream", "match", "ref"],
    required: ["@type", "ref"],
    either: [["stream"], ["match"]],
  },
  Published: {
    type: "Published",
    members: [
      "stream",
      [
        "sequence",
        value(
          "Offset",
          "The event's number; where the stream was only closed, that of its last one.",
        ),
      ],
      "closed",
      "replayed",
      "ref",
    ],
    required: ["@type", "stream", "sequence", "ref"],
  },
  OffsetSaved: {
    type: "OffsetSaved",
    members: ["stream", "consumer", "offset", "advanced", "ref"],
    required: ["@type", "stream", "consumer", "offset", "advanced", "ref"],
  },
  Authenticated: { type: "Authenticated", members: ["ref"], required: ["@type", "ref"] },
  Error: {
    type: "Error",
    members: ["type", "detail", "errors", "ref"],
    required: ["@type", "type", "detail"],
  },
};

// Over HTTP.
/** @type {Record<string, import("./types.js").WireRecord>} */
export const answers = {
  Event: {
    ...envelope,
    members: [...envelope.members, ["createdAt", value("Time")], ["createdAtMs", value("Moment")]],
    required: (envelope.required ?? []).filter((name) => name !== "@type"),
  },
  EventPage: {
    type: "EventPage",
    members: [
      "stream",
      "epoch",
      "events",
      ["after", value("Offset", "The position that the page begins behind.")],
      "next",
      "head",
      "latestThrough",
      ["oldestAvailable", value("Sequence")],
      ["closed", value("HasEnded", "The page reaches the stream's end.")],
    ],
    required: ["stream", "events", "after", "next", "head"],
  },
  PatternPage: {
    type: "PatternPage",
    members: [
      "match",
      "events",
      "signals",
      ["next", value("Position")],
      ["caughtUp", { type: "boolean", description: "False: there is more behind `next` already." }],
    ],
    required: ["@type", "match", "events", "signals", "next", "caughtUp"],
  },
  PatternGap: {
    type: "GapSignal",
    members: ["match", ["reason", { type: "string", enum: ["ahead", "epoch"] }]],
    required: ["@type", "match", "reason"],
  },
  GapSignal: {
    type: "GapSignal",
    members: ["stream", "oldestAvailable", "head", "epoch", "reason", "deleted"],
    required: ["@type", "stream", "head", "reason"],
  },
};

/**
 * The members that SHACL constrains. The constraints follow from the record, but for those here, which are StreamLD's.
 * @type {Record<string, Record<string, Record<string, string | number>>>}
 */
export const shapes = {
  EventEnvelope: { sequence: {}, streamId: {}, isSnapshot: {}, payload: {} },
  ReplicationFrame: { cursor: { minInclusive: 0 }, event: { node: "streamld:EventEnvelopeShape" } },
  SubscriptionRequest: {
    stream: { nodeKind: "sh:IRI", minCount: 1 },
    after: { datatype: "xsd:integer", minInclusive: 0 },
  },
  GapSignal: { oldestAvailable: {} },
  StreamEnded: { cursor: {} },
};
