// engines: sqlite
// builds: broad asan release
// http2: yes
//
// A request that takes no body refuses one instead of discarding it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { durableArgs } from "../../support/durable.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, streamInfo } from "../../support/http.mjs";
import { requestsTo } from "../../support/requests.mjs";

const chunked = { "transfer-encoding": "chunked" };

describe("input that cannot be stored", () => {
  const gateway = sharedGateway({ args: durableArgs });
  const { get } = requestsTo(gateway);

  test("PUT of a stream refuses a body and creates nothing", async () => {
    for (const headers of [{}, chunked]) {
      for (const body of ['{"a":1}\n{"a":2}\n', "{}{}", "[1]", "x".repeat(5000)]) {
        const answer = await call(gateway, "PUT", at("put"), { headers, body, fresh: true });
        assert.match(assertProblem(answer, 400, "invalid-payload").detail, /POST/);
      }
    }
    assertProblem(await get(at("put")), 404, "unknown-stream");
  });

  test("PUT of a stream accepts a body without content", async () => {
    for (const [i, body] of ["", "{}", " { }\r\n", "null"].entries()) {
      assert.equal((await call(gateway, "PUT", at(`empty${i}`), { body })).status, 201, body);
      assert.equal((await call(gateway, "PUT", at(`empty${i}`), { headers: chunked, body })).status, 200, body);
    }
  });

  test("DELETE and tickets refuse options in the body", async () => {
    await fill(gateway, "kept", 2);
    for (const [method, path] of [
      ["DELETE", at("kept")],
      ["DELETE", at("kept", "/events?through=2")],
      ["DELETE", "/ds/kept"],
      ["POST", "/tickets"],
    ]) {
      assertProblem(await call(gateway, method, path, { headers: chunked, body: '{"dry-run":true}' }), 400, "invalid-payload", path);
    }
    assert.equal((await streamInfo(gateway, "kept")).count, 2);
    assert.equal((await call(gateway, "DELETE", at("kept"), { headers: chunked, body: "{}" })).status, 204);
  });
});
