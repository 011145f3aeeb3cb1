// engines: sqlite
// builds: broad asan
//
// The claims and grants that `streamld token sign` puts in a token.

import assert from "node:assert/strict";
import { test } from "node:test";
import { bearer, operatorFile } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { command } from "../../support/transfer.mjs";

test("`token sign` sets the claims that --jwt-grant uses", async (t) => {
  const key = operatorFile("a shared secret of more than 32 bytes", t);
  const gateway = await startGateway(t, { args: ["--jwt-keys", key, "--jwt-grant", '{"publish":["user.{sub}","team.{teams}"]}'] });
  const sign = async (...options) => (await command(["token", "sign", "--key-file", key, ...options])).trim();
  const headers = bearer(await sign("--subject", "ann", "--claim", 'teams=["red",7]'));
  const status = async (stream) => (await call(gateway, "POST", at(stream, "/events"), { headers, body: "1" })).status;

  assert.deepEqual(await Promise.all(["user.ann", "team.red", "team.7", "user.bob"].map(status)), [201, 201, 201, 403]);
  assert.deepEqual(JSON.parse(await sign("--subscribe", "s", "--no-consumers", "--json")).grant, { subscribe: ["s"], consumers: [] });
});
