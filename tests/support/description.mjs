// Holds answers and messages against /openapi.json and /asyncapi.json: what is not described there is a failure.

import assert from "node:assert/strict";
import Ajv from "ajv/dist/2020.js";

/** Those of HTTP itself, which no description repeats, and those that keep pages and proxies in order. */
const headersOfHttp = new Set([
  ...["cache-control", "connection", "content-encoding", "content-length", "content-type", "date", "keep-alive"],
  ...["sec-websocket-version", "transfer-encoding", "upgrade", "vary", "x-accel-buffering", "x-content-type-options"],
]);

/** A copy in which objects have no members beside those that are listed. */
function closed(schema) {
  if (Array.isArray(schema)) return schema.map(closed);
  if (schema === null || typeof schema !== "object") return schema;
  const copy = Object.fromEntries(Object.entries(schema).map(([name, value]) => [name, closed(value)]));
  return typeof schema.properties === "object" && schema.type === "object" ? { additionalProperties: false, ...copy } : copy;
}

const segment = (text) => encodeURIComponent(text.replaceAll("~", "~0").replaceAll("/", "~1"));

export class Description {
  #ajv = new Ajv({ strict: false, validateFormats: false });

  constructor(document) {
    this.document = document;
    this.#ajv.addSchema({ ...closed(document), $id: "described:all" });
  }

  /** What stands there, also if it is a reference to another place. */
  resolved(value) {
    if (!value?.$ref) return value;
    const path = value.$ref.slice(2).split("/");
    return this.resolved(path.reduce((place, name) => place[name.replaceAll("~1", "/").replaceAll("~0", "~")], this.document));
  }

  /** `place`: the names that lead to the schema, from the top. */
  assertFits(place, value, what) {
    const fits = this.#ajv.compile({ $ref: `described:all#/${place.map(segment).join("/")}` });
    assert.ok(fits(value), `${what} is not as described: ${this.#ajv.errorsText(fits.errors)}\n${JSON.stringify(value)}`);
  }

  /** Status, headers, media type and body of an answer to `method` at the described `path`. */
  assertDescribes(method, path, answer) {
    const what = `${method} ${path} with ${answer.status}`;
    const responses = this.document.paths[path][method.toLowerCase()].responses;
    const status = responses[answer.status] ? `${answer.status}` : "default";
    const response = this.resolved(responses[status]);
    if (status === "default") assert.match(response.description, new RegExp(`\\b${answer.status}\\b`), `${what} is not described`);
    const known = new Set([...headersOfHttp, ...Object.keys(response.headers ?? {}).map((name) => name.toLowerCase())]);
    assert.deepEqual(
      Object.keys(answer.headers).filter((name) => !known.has(name)),
      [],
      `headers of ${what} that are not described`,
    );
    const type = answer.headers["content-type"]?.split(";")[0];
    if (type === undefined) return assert.equal(response.content, undefined, `${what} has a body`);
    assert.ok(response.content?.[type], `${what}: ${type} is not described`);
    if (!/[/+]json$/.test(type)) return;
    const place = responses[status].$ref ? responses[status].$ref.slice(2).split("/") : ["paths", path, method.toLowerCase(), "responses", status];
    this.assertFits([...place, "content", type, "schema"], answer.json, what);
  }
}
