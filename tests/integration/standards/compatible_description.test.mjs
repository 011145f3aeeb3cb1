// engines: sqlite
// builds: broad release
//
// The OpenAPI description keeps the types of version 0.4.0, so a program compiles with a regenerated client.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { baseline, readSample } from "../../support/releases.mjs";

const current = JSON.parse(readFileSync(new URL("../../../gateway/api/site/documents/openapi.json", import.meta.url), "utf8"));
const combinators = ["oneOf", "anyOf", "allOf"];
// The lines of listTypes() that have changed on purpose. Each needs an upgrade step in CHANGELOG.md.
const intendedChanges = [];

/** Lists the types as lines. A compatible addition only adds lines, and any other change alters an existing line. */
function* listTypes(description) {
  function resolve(node) {
    if (!node.$ref) return node;
    const [section, name] = node.$ref.split("/").slice(-2);
    return description.components[section][name];
  }

  function* ofSchema(place, node, isRequest) {
    const schema = resolve(node);
    const keywords = ["enum", ...combinators].filter((keyword) => schema[keyword]);
    yield `${place} is ${[node.$ref, schema.type, schema.format, JSON.stringify(schema.const), ...keywords].filter(Boolean).join(" ")}`;
    for (const value of schema.enum ?? []) yield `${place} can be ${value}`;
    // Only a response may gain a required field.
    const required = [...(schema.required ?? [])].sort();
    for (const names of isRequest ? [required] : required) yield `${place} requires [${names}]`;
    for (const keyword of ["items", "additionalProperties"]) if (schema[keyword]) yield* ofSchema(`${place}.${keyword}`, schema[keyword], isRequest);
    for (const keyword of ["properties", ...combinators]) {
      for (const [name, child] of Object.entries(schema[keyword] ?? {})) yield* ofSchema(`${place}.${name}`, child, isRequest);
    }
  }

  /** A part is a parameter, a body, a response, or one of their headers or media types. */
  function* ofPart(place, node, isRequest) {
    const { schema, headers, content, required } = resolve(node);
    yield `${place} is ${required ? "required" : "optional"}`;
    if (schema) yield* ofSchema(place, schema, isRequest);
    for (const [name, child] of Object.entries({ ...headers, ...content })) yield* ofPart(`${place} ${name}`, child, isRequest);
  }

  for (const [path, { parameters: common = [], ...operations }] of Object.entries(description.paths)) {
    for (const [method, { operationId, parameters: own = [], requestBody = {}, responses }] of Object.entries(operations)) {
      const place = `${method.toUpperCase()} ${path}`;
      const parameters = [...common, ...own].map(resolve);
      yield `${place} is ${operationId}(${parameters.filter(({ required }) => required).map(({ name }) => name)})`;
      for (const parameter of parameters) yield* ofPart(`${place} ${parameter.in} ${parameter.name}`, parameter, true);
      yield* ofPart(`${place} body`, requestBody, true);
      for (const [status, response] of Object.entries(responses)) yield* ofPart(`${place} ${status}`, response, false);
    }
  }
}

function lostTypes(before, after) {
  const kept = new Set(listTypes(after));
  return [...listTypes(before)].filter((line) => !kept.has(line));
}

test("the parameters, bodies and responses of version 0.4.0 keep their types", () => {
  const before = JSON.parse(readSample(baseline, "openapi.json"));

  assert.deepEqual(lostTypes(before, current), intendedChanges);
});

test("a response that became a oneOf and an enum that became an anyOf are detected", () => {
  const changed = structuredClone(current);
  const page = changed.paths["/events"].get.responses[200].content["application/ld+json"];
  page.schema = { oneOf: [page.schema, { type: "array" }] };
  changed.components.parameters.SuccessStatus.schema = { type: "integer", anyOf: [{ enum: [200] }, { minimum: 201 }] };

  const lost = lostTypes(current, changed);

  assert.ok(lost.includes("GET /events 200 application/ld+json is #/components/schemas/PatternPage object"));
  assert.ok(lost.includes("POST /streams/{stream}/events query status is integer enum"));
});

test("an addition is allowed unless a request must include it", () => {
  const changed = structuredClone(current);
  const parameter = { name: "added", in: "query", schema: { type: "string" } };
  changed.paths["/events"].get.parameters.push(parameter);
  changed.components.schemas.PatternPage.properties.added = { type: "string" };
  changed.components.schemas.PatternPage.required.push("added");
  assert.deepEqual(lostTypes(current, changed), []);

  parameter.required = true;
  assert.equal(lostTypes(current, changed).length, 1);
});
