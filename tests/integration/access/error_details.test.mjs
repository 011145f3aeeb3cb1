// engines: sqlite postgres
// builds: broad asan
//
// An error's detail gives the specific cause, without revealing what the client may not know.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { as, assertRefusesToken, bearer, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { within } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const secret = "a shared secret of more than 32 bytes";
const admin = { publish: ["*"], subscribe: ["*"], admin: true };
const grants = {
  admin,
  "admin-of-billing": { ...admin, consumers: ["billing"] },
  reader: { subscribe: ["*"] },
  writer: { publish: ["*"] },
};

describe("the detail of an error", () => {
  const gateway = sharedGateway({ args: ["--tokens", operatorFile(tokenLines(grants)), "--jwt-keys", operatorFile(secret)] });

  test("says that a token has expired only if its signature and claims are valid", async () => {
    const sign = (claims, key = secret) => jwt("HS256", key, { streamld: grants.reader, ...claims });
    for (const [token, reason] of [
      [sign({ exp: 1_000_000_000 }), "the token has expired"],
      [sign({ nbf: 4_000_000_000 }), "the token is not valid yet"],
      [sign({ exp: 1_000_000_000 }, `${secret}, but a different one`), "the token is invalid"],
      [sign({ aud: "another service" }), "the token is invalid"],
      ["not-a-known-token", "the token is invalid"],
    ]) {
      const response = await call(gateway, "GET", "/streams", { headers: bearer(token) });
      assertRefusesToken(response);
      assert.equal(response.json.detail, reason);

      const socket = await WsClient.open(gateway);
      socket.send({ "@type": "Authenticate", token });
      assert.deepEqual(await within(socket.closed, "the close"), { code: 4401, reason });
    }
  });

  test("names the missing permission", async () => {
    for (const [token, method, path, detail] of [
      ["writer", "GET", at("s", "/events"), /the `subscribe` permission for `s`/],
      ["reader", "PUT", at("s"), /the `publish` permission for `s`/],
      ["writer", "DELETE", at("s"), /the `admin` and the `publish` permission for `s`/],
    ]) {
      const response = await call(gateway, method, path, { headers: as(token) });
      assertProblem(response, 403, "forbidden");
      assert.match(response.json.detail, detail);
    }
  });

  test("names a lagging consumer only if the token may use it", async () => {
    for (const payload of [1, 2, 3]) await publish(gateway, "guarded", payload, { headers: as("admin") });
    for (const [consumer, offset] of [
      ["billing", 3],
      ["mailer", 1],
    ])
      await call(gateway, "PUT", at("guarded", `/consumers/${consumer}`), { headers: as("admin"), body: JSON.stringify({ offset }) });

    for (const path of [at("guarded", "/events?through=2&guard=consumers"), at("guarded", "?guard=consumers")]) {
      const named = await call(gateway, "DELETE", path, { headers: as("admin") });
      const unnamed = await call(gateway, "DELETE", path, { headers: as("admin-of-billing") });

      assertProblem(named, 409, "consumers-behind");
      assert.match(named.json.detail, /^consumer `mailer` .*offset is 1/);
      assertProblem(unnamed, 409, "consumers-behind");
      assert.doesNotMatch(unnamed.text, /mailer|billing/);
    }
    assert.equal((await call(gateway, "GET", at("guarded"), { headers: as("admin") })).json.count, 3);
  });
});
