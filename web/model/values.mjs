// The named values that members have, as JSON Schema.

/** @type {(name: string, description?: string) => import("./types.js").Schema} */
export const value = (name, description) => ({
  $ref: `#/components/schemas/${name}`,
  ...(description && { description }),
});

/** @type {Record<string, import("./types.js").Schema>} */
export const values = {
  Context: { type: ["string", "object", "array"], description: "In JSON-LD only." },
  Ref: {
    type: ["string", "number"],
    description: "A value of your choice, which the response includes.",
  },
  Name: {
    type: "string",
    minLength: 1,
    maxLength: 512,
    description:
      "1 to 512 bytes of UTF-8 without control characters. `.` and `..` are not allowed.",
  },
  StreamOrUrl: {
    description:
      "A stream name, or the stream's URL on this gateway as a string or a JSON-LD node.",
    oneOf: [
      value("Name"),
      { type: "object", required: ["@id"], properties: { "@id": { type: "string" } } },
    ],
  },
  Key: {
    type: "string",
    minLength: 1,
    maxLength: 512,
    description: "1 to 512 bytes of UTF-8 without control characters.",
  },
  Sequence: {
    type: "integer",
    minimum: 1,
    maximum: 9007199254740991,
    description: "The sequence number of an event in its stream.",
  },
  Offset: {
    type: "integer",
    minimum: 0,
    maximum: 9007199254740991,
    description: "The sequence number of the last event received or processed, or 0 for none.",
  },
  Epoch: {
    type: "string",
    pattern: "^[0-9a-f]{16}$",
    description:
      "Identifies one history of a stream. It changes when the store is restored, or the stream is deleted and created again.",
  },
  Pattern: {
    type: "string",
    minLength: 1,
    description: "A pattern of stream names, in which `*` matches any characters.",
  },
  Position: {
    type: "string",
    description: "An opaque cursor for all streams of a pattern. Pass it as `after` to resume.",
  },
  LatestThrough: {
    type: "integer",
    minimum: 0,
    description:
      "Up to this sequence number, only the newest event of each key is sent. To resume a `from=latest` read, pass it together with `after`.",
  },
  EndReason: {
    type: "string",
    enum: ["abandoned"],
    description:
      "Present if the gateway closed the stream because its writer disconnected or fell silent.",
  },
  Payload: {
    description:
      'Any JSON value with at most 64 levels of nesting. A payload that is not JSON is delivered as `{"@type":"xsd:base64Binary","@value":"..."}`.',
  },
};

/** @type {Record<string, import("./types.js").Schema>} */
export const httpValues = {
  Name: { ...values.Name },
  Key: { ...values.Key },
  Sequence: { ...values.Sequence },
  Offset: { ...values.Offset },
  Epoch: { ...values.Epoch, examples: ["56025f6640fd8636"] },
  Pattern: { ...values.Pattern },
  Position: { ...values.Position },
  LatestThrough: { ...values.LatestThrough },
  EndReason: { ...values.EndReason },
  Time: {
    type: "integer",
    description: "Unix time in seconds, from the store's clock. Do not order events by it.",
  },
  Moment: {
    type: "integer",
    minimum: 0,
    description: "Unix time in milliseconds, from the store's clock. Do not order events by it.",
    examples: [1735693200250],
  },
  Payload: {
    ...values.Payload,
    description:
      'Any JSON value with at most 64 levels of nesting, as it was published. A payload that is not JSON is delivered as `{"@type":"xsd:base64Binary","@value":"..."}`.',
  },
  ContextUrl: { type: "string", format: "uri", description: "In JSON-LD only." },
  HasEnded: {
    const: true,
    description: "Present if the stream is closed. `head` is its last event.",
  },
};
