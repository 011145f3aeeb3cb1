// engines: sqlite postgres
// builds: broad asan
//
// A `*` in the stream name or prefix of a retention rule or a schema.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";

describe("a mistake", () => {
  const gateway = sharedGateway();

  test("in a rule's stream: a `*` gets a warning whose advice works, unless that stream exists", async () => {
    await publish(gateway, "five*", {});
    for (const [kind, body] of Object.entries({ retention: '{"count":9}', schema: '{"type":"object"}' })) {
      const [warning] = (await call(gateway, "PUT", at("a&b.*", `/${kind}`), { body })).json.warnings;
      assert.equal((await call(gateway, "PUT", warning.split(" ").at(-1), { body })).json.prefix, "a&b.");
      assert.equal((await call(gateway, "PUT", at("five*", `/${kind}`), { body })).json.warnings, undefined);
    }
  });

  test("in a prefix: a rule with `*` inside it is refused", async () => {
    for (const [path, body] of Object.entries({ retention: '{"count":1}', schemas: "{}" }))
      assertProblem(await call(gateway, "PUT", `/${path}?prefix=user.*.response.`, { body }), 400, "invalid-parameter");
  });
});
