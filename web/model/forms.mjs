// The model in each of its forms: context, shapes, JSON Schemas and TypeScript.

import { answers, envelope, messages, shapes } from "./records.mjs";
import { linked, namespace, terms, xsd } from "./terms.mjs";
import { httpValues, value, values } from "./values.mjs";

/** @import { Schema, WireRecord } from "./types.js" */

/** @type {<T>(all: Record<string, T>, name: string) => T} */
const named = (all, name) => {
  const found = all[name];
  if (!found) throw new Error(`web/model has no ${name}`);
  return found;
};

/** @type {<T, U>(all: Record<string, T>, change: (one: T, name: string) => U) => Record<string, U>} */
const mapped = (all, change) =>
  Object.fromEntries(Object.entries(all).map(([name, one]) => [name, change(one, name)]));

/** @type {Record<string, WireRecord>} */
const records = {
  EventEnvelope: envelope,
  ...messages,
  EventPage: named(answers, "EventPage"),
  PatternPage: named(answers, "PatternPage"),
};

/** @type {(record: WireRecord) => Record<string, Schema>} */
const membersOf = ({ members }) =>
  Object.fromEntries(
    members.map((member) => {
      const [name, own] = typeof member === "string" ? [member] : member;
      const usual = named(terms, name);
      return [name, own ?? usual];
    }),
  );

/** @type {(schema: Schema) => Schema} */
const resolved = (schema) => {
  const name = schema.$ref?.split("/").at(-1);
  if (name === "Event") return { type: envelope.type };
  return name ? named({ ...httpValues, ...values }, name) : schema;
};

/** @type {(schema: Schema) => string | undefined} */
const datatypeOf = (schema) => {
  const { const: only, type = typeof only } = resolved(schema);
  return ["string", "integer", "boolean"].includes(String(type)) ? `xsd:${type}` : undefined;
};

export function context() {
  const types = Object.values(records).map(({ type }) => [
    type,
    linked[type] ? { "@id": `streamld:${type}`, ...linked[type] } : `streamld:${type}`,
  ]);
  const members = mapped(terms, (schema, name) => ({
    "@id": `streamld:${name}`,
    ...(linked[name] ??
      (schema.items ? { "@container": "@list" } : { "@type": datatypeOf(schema) })),
  }));
  return {
    "@context": {
      "@version": 1.1,
      streamld: namespace,
      xsd,
      ...Object.fromEntries(types),
      ...members,
    },
  };
}

/** @type {(record: WireRecord, name: string, given: object) => string} */
const propertyShape = (record, name, given) => {
  const schema = named(membersOf(record), name);
  const constraints = {
    path: `streamld:${name}`,
    datatype: datatypeOf(schema),
    minInclusive: resolved(schema).minimum,
    ...given,
    ...(record.required?.includes(name) && { minCount: 1 }),
    maxCount: 1,
  };
  const lines = Object.entries(constraints)
    .filter(([, what]) => what !== undefined)
    .map(([key, what]) => `        sh:${key} ${what}`);
  return `sh:property [\n${lines.join(" ;\n")}\n    ]`;
};

export function turtle() {
  const prefixes = Object.entries({
    sh: "http://www.w3.org/ns/shacl#",
    xsd,
    streamld: namespace,
  }).map(([name, iri]) => `@prefix ${name}: <${iri}> .\n`);
  const nodes = Object.entries(shapes).map(([type, members]) => {
    const lines = [
      "a sh:NodeShape",
      `sh:targetClass streamld:${type}`,
      ...Object.entries(members).map(([name, given]) =>
        propertyShape(named(records, type), name, given),
      ),
    ];
    return `\nstreamld:${type}Shape\n    ${lines.join(" ;\n    ")} .\n`;
  });
  return [...prefixes, ...nodes].join("");
}

/** @type {(record: WireRecord, members: object, context?: Schema) => Schema} */
const schemaOf = ({ type, typeMayBeIri, required, either, fromClient }, members, context) => ({
  type: "object",
  required,
  anyOf: either?.map((required) => ({ required })),
  properties: {
    "@context": context,
    "@type": typeMayBeIri
      ? { enum: [type, `streamld:${type}`, namespace + type] }
      : { const: type },
    ...members,
  },
  ...(fromClient && { additionalProperties: false }),
});

/** What openapi.json has of the model, by its place below `components`. */
export function httpSchemas() {
  const schemas = mapped(answers, (record) =>
    schemaOf(record, membersOf(record), value("ContextUrl")),
  );
  return Object.entries({ ...httpValues, ...schemas }).map(([name, schema]) => ({
    path: ["schemas", name],
    schema,
  }));
}

/** The same for asyncapi.json, whose draft of JSON Schema ignores what stands beside a `$ref`. */
export function messageSchemas() {
  /** @param {WireRecord} record */
  const members = (record) =>
    mapped(membersOf(record), (schema) => {
      const { $ref, description } = schema;
      return $ref && description ? { allOf: [{ $ref }], description } : schema;
    });
  return [
    ...Object.entries({ ...values, Event: schemaOf(envelope, members(envelope)) }).map(
      ([name, schema]) => ({ path: ["schemas", name], schema }),
    ),
    ...Object.entries(messages).map(([name, record]) => ({
      path: ["messages", name, "payload"],
      schema: schemaOf(record, members(record), value("Context")),
    })),
  ];
}

/** @type {(schema: Schema) => string} */
const typeOf = (schema) => {
  const { const: only, enum: choices, oneOf, items, type = "unknown" } = resolved(schema);
  if (only !== undefined) return typeof only;
  if (choices) return choices.map((one) => `"${one}"`).join(" | ");
  if (oneOf) return oneOf.map(typeOf).join(" | ");
  if (items) return `readonly ${typeOf(items)}[]`;
  return [type].flat().join(" | ").replace("integer", "number");
};

export function typescript() {
  const types = Object.entries(records).map(([name, record]) => {
    const lines = Object.entries(membersOf(record)).map(([member, schema]) => {
      const start = `  readonly ${member}${record.required?.includes(member) ? "" : "?"}:`;
      const line = `${start} ${typeOf(schema)};\n`;
      // The formatter puts the members of a long union on separate lines.
      return line.length <= 101 ? line : line.replace(/(?<=:) | \| /g, "\n    | ");
    });
    return `\nexport interface ${name} {\n  readonly "@type": "${record.type}";\n${lines.join("")}}\n`;
  });
  return `// The records on the wire. \`./dev format\` writes this file from web/model/.\n${types.join("")}`;
}
