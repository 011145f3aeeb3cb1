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
        description:
          "Present on a tombstone, which marks its key as deleted and has a null payload.",
      },
    ],
    "payload",
  ],
  required: ["@type", "streamId", "sequence", "isSnapshot", "createdAt", "createdAtMs", "payload"],
};

/** @type {import("./types.js").Schema} */
const emptyEvent = {
  type: "object",
  description:
    "An empty object, in SSE only. It protects clients that read `event` from every message.",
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
            "Start after this sequence number or, with `match`, after this position. Use 0 to start at the first event.",
        },
      ],
      "last",
      "since",
      "from",
      "latestThrough",
      ["consumer", value("Name", "Start after this consumer's saved offset.")],
      ["epoch", value("Epoch", "The epoch that your cursor belongs to.")],
      [
        "key",
        {
          oneOf: [value("Key"), { type: "array", items: value("Key") }],
          description: "Only events with this key, or with any of these keys.",
        },
      ],
      "keyPrefix",
      "where",
      "removals",
      "conflate",
      "search",
      "allowLostRows",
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
        {
          type: "boolean",
          default: false,
          description: "Mark the event as a snapshot, which summarizes all earlier events.",
        },
      ],
      [
        "contentType",
        {
          type: "string",
          default: "application/json",
          description:
            "`application/json`, or a type that ends in `+json`. Publish other types over HTTP.",
        },
      ],
      "idempotencyKey",
      "close",
      "tombstone",
      "ttl",
      "onExpiry",
      "untilDisconnect",
      "ref",
    ],
    required: ["@type", "stream"],
    either: [["payload"], ["close"], ["tombstone", "key"]],
    fromClient: true,
  },
  SaveOffset: {
    type: "SaveOffset",
    members: [
      ["stream", value("StreamOrUrl")],
      "match",
      "consumer",
      "offset",
      "epoch",
      "position",
      "ref",
    ],
    required: ["@type", "consumer"],
    either: [
      ["stream", "offset"],
      ["match", "position"],
    ],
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
      [
        "cursor",
        value("Offset", "The sequence number of the last event, or 0 if the stream had none."),
      ],
      ["reason", value("EndReason")],
      "match",
      "position",
      ["event", emptyEvent],
      "ref",
    ],
    required: ["@type", "stream", "cursor"],
  },
  Staleness: {
    type: "Staleness",
    members: ["stream", "match", "position", "stale", ["event", emptyEvent], "ref"],
    required: ["@type", "stale"],
    either: [["stream"], ["match", "position"]],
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
          "In the first `position` event, and again if compaction overtakes a `from=latest` reader. A client that reaches this sequence number has caught up.",
        ),
      ],
      "latestThrough",
      "incomplete",
      "search",
      "snapshotTrimmed",
      "heads",
      "caughtUp",
    ],
    required: ["@type"],
  },
  Heartbeat: { type: "Heartbeat", members: [], required: ["@type"] },
  Disconnect: {
    type: "Disconnect",
    members: [
      [
        "reason",
        {
          type: "string",
          enum: [
            "token-expired",
            "ticket-reused",
            "grants-changed",
            "too-slow",
            "shutdown",
            "store-unavailable",
          ],
          description: "Why the gateway ends the SSE response.",
        },
      ],
    ],
    required: ["@type", "reason"],
  },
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
      "incomplete",
      "search",
      "snapshotTrimmed",
      "access",
      "ref",
    ],
    required: ["@type"],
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
          "The event's sequence number. For a close without a payload, the stream's head.",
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
    members: ["stream", "match", "consumer", "offset", "position", "advanced", "ref"],
    required: ["@type", "consumer", "advanced", "ref"],
    either: [
      ["stream", "offset"],
      ["match", "position"],
    ],
  },
  Authenticated: { type: "Authenticated", members: ["ref"], required: ["@type", "ref"] },
  Error: {
    type: "Error",
    members: ["type", "detail", "anonymous", "errors", "ref"],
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
      ["after", value("Offset", "The cursor after which the page starts.")],
      "next",
      "head",
      "latestThrough",
      "incomplete",
      "search",
      "snapshotTrimmed",
      "stale",
      ["oldestAvailable", value("Sequence")],
      ["closed", value("HasEnded", "Present if the page reaches the end of a closed stream.")],
      ["reason", value("EndReason")],
    ],
    required: ["stream", "events", "after", "next", "head"],
  },
  PatternPage: {
    type: "PatternPage",
    members: [
      "match",
      "events",
      "signals",
      "incomplete",
      "search",
      ["next", value("Position")],
      [
        "caughtUp",
        {
          type: "boolean",
          description: "If false, more events are already available after `next`.",
        },
      ],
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
