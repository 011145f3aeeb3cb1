// The named values that members have, as JSON Schema.

/** @type {(name: string, description?: string) => import("./types.js").Schema} */
export const value = (name, description) => ({
  $ref: `#/components/schemas/${name}`,
  ...(description && { description }),
});

/** @type {Record<string, import("./types.js").Schema>} */
export const values = {
  Context: { type: ["string", "object", "array"], description: "In JSON-LD only." },
  Ref: { type: ["string", "number"], description: "Of your choice; the answer repeats it." },
  Name: {
    type: "string",
    minLength: 1,
    maxLength: 512,
    description: "1 to 512 bytes of UTF-8 without control characters, not `.` or `..`.",
  },
  StreamOrUrl: {
    description: "A stream's name, or the gateway's URL for it, also as a node.",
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
    description: "An event's number in its stream.",
  },
  Offset: {
    type: "integer",
    minimum: 0,
    maximum: 9007199254740991,
    description: "The number of the last event seen or handled; 0 before the first.",
  },
  Epoch: {
    type: "string",
    pattern: "^[0-9a-f]{16}$",
    description: "The identity of a log, which changes when a backup is restored.",
  },
  Pattern: {
    type: "string",
    minLength: 1,
    description: "Names of streams, with `*` for any characters.",
  },
  Position: {
    type: "string",
    description:
      "A place in all streams of a pattern. Give it back as `after`; do not look into it.",
  },
  LatestThrough: {
    type: "integer",
    minimum: 0,
    description:
      "Up to this number only the newest event of each key comes. To go on below it, give it back beside `after`.",
  },
  Payload: {
    description:
      'Any JSON value, nested at most 64 deep. What was published as another type is `{"@type":"xsd:base64Binary","@value":"..."}`.',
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
  Time: {
    type: "integer",
    description: "Seconds since 1970 by the clock of the store; not for ordering.",
  },
  Moment: {
    type: "integer",
    minimum: 0,
    description: "Milliseconds since 1970 by the clock of the store; not for ordering.",
    examples: [1735693200250],
  },
  Payload: {
    ...values.Payload,
    description:
      'Any JSON value, nested at most 64 deep. Its bytes are kept as they were published. What is not JSON is `{"@type":"xsd:base64Binary","@value":"..."}`.',
  },
  ContextUrl: { type: "string", format: "uri", description: "In JSON-LD only." },
  HasEnded: {
    const: true,
    description: "The stream has ended, and `head` is its last event. Else absent.",
  },
};
