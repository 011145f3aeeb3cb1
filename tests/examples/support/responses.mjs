// Checks responses that a page of the manual describes in its text instead of showing them in an example.

import assert from "node:assert/strict";
import { call } from "../../support/http.mjs";

/**
 * Returns a function that sends a request such as "GET /streams" to the page's gateway, and asserts its status.
 * The option `json` is the request body, and `fields` are the fields that the response must have.
 */
export function responseChecker(page) {
  const gateway = { port: new URL(page.url()).port };
  return async (request, status, { json, headers, fields = {} } = {}) => {
    const type = json === undefined ? {} : { "Content-Type": "application/json" };
    const answer = await call(gateway, ...request.split(" "), { body: JSON.stringify(json), headers: { ...type, ...headers } });
    assert.equal(answer.status, status, `${request}: ${answer.text}`);
    for (const [name, value] of Object.entries(fields)) assert.deepEqual(answer.json[name], value, `${request}: ${answer.text}`);
    return answer;
  };
}
