// Setting JSON Schemas, and publishing against them.

import assert from "node:assert/strict";
import { assertProblem, at, call } from "./http.mjs";

/** A string is sent as it is, so that large integers stay exact. */
export const putSchema = (gateway, scope, schema, mode = "enforce") =>
  call(gateway, "PUT", `${scope.endsWith("*") ? `/schemas?prefix=${scope.slice(0, -1)}&` : at(scope, "/schema?")}mode=${mode}`, {
    body: typeof schema === "string" ? schema : JSON.stringify(schema),
  });

export async function setSchema(...given) {
  const answer = await putSchema(...given);
  assert.equal(answer.status, 200, answer.text);
}

export const post = (gateway, stream, body, headers = {}) =>
  call(gateway, "POST", at(stream, "/events"), { body, headers: { "content-type": "application/json", ...headers } });

/** None where it was stored. */
export function pointersOf(answer) {
  if (answer.status === 201) return [];
  assertProblem(answer, 422, "schema-violation");
  return answer.json.errors.map(({ pointer }) => pointer);
}
