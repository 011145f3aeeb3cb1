// engines: sqlite
// builds: broad asan
//
// What clients see while a login provider fails, and when it revokes its last key.

import assert from "node:assert/strict";
import { test } from "node:test";
import { bearer } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call } from "../../support/http.mjs";
import { signingKey, startKeyServer } from "../../support/key_server.mjs";
import { openSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const [oldKey, newKey] = [signingKey("old"), signingKey("new")];
const fail = (_, response) => response.writeHead(503).end();

async function startWithProvider(t, { respond = null, grants = ['{"publish":["s"],"subscribe":["s"]}'] } = {}) {
  const provider = Object.assign(await startKeyServer(t, [oldKey]), { respond });
  const args = ["--oidc-issuer", provider.issuer, "--jwt-audience", "app", ...grants.flatMap((grant) => ["--jwt-grant", grant])];
  const gateway = await startGateway(t, { args });
  const tokenOf = (key, claims) => key.sign({ iss: provider.issuer, aud: "app", ...claims });
  const send = (token, stream = "s") => call(gateway, "POST", at(stream, "/events"), { body: "1", headers: bearer(token) });
  const gets = (status, key) => until(async () => (await send(tokenOf(key))).status === status, `status ${status}`);
  return { provider, gateway, tokenOf, send, gets };
}

test("before the first keys arrive, a token fails temporarily on every transport", async (t) => {
  const { provider, gateway, tokenOf, send, gets } = await startWithProvider(t, { respond: fail });
  const token = tokenOf(oldKey);

  assertProblem(await send(token), 503, "store-unavailable");
  assertProblem(await send("not.a.token"), 401, "unauthorized");
  const sse = await openSse(gateway, at("s", "/events"), { headers: bearer(token) });
  assert.equal(await within(sse.ended, "the end of the event stream"), "cut");
  assert.deepEqual([sse.status, /^retry: \d+/.test(sse.text)], [200, true]);
  await withWs(gateway, "", async (client) => {
    client.send({ "@type": "Authenticate", token });
    assert.equal(await client.closeCode(), 1013);
  });

  provider.respond = null;
  gateway.signal("SIGHUP");
  await gets(201, oldKey);
});

for (const [name, keys] of Object.entries({ "no key": [], "only an unusable key": [{ jwk: { kty: "RSA", kid: "damaged" } }] })) {
  test(`a key set with ${name} revokes the last key`, async (t) => {
    const { provider, gateway, gets } = await startWithProvider(t);
    await gets(201, oldKey);

    provider.keys = keys;
    gateway.signal("SIGHUP");

    await gets(401, oldKey);
    await until(() => /has no key for a supported/.test(gateway.stderr), "the warning");
  });
}

test("the known key URL is still fetched while discovery fails", async (t) => {
  const { provider, gateway, gets } = await startWithProvider(t);
  await gets(201, oldKey);
  provider.respond = fail; // After a failed fetch, the gateway repeats the discovery.
  gateway.signal("SIGHUP");
  await until(() => /cannot fetch the JWT keys/.test(gateway.stderr), "the failure");

  provider.respond = (request, response) =>
    request.url === "/keys" ? response.end(JSON.stringify({ keys: [newKey.jwk] })) : fail(request, response);

  await gets(401, oldKey);
  await gets(201, newKey);
});

test("the keys of an object claim are its values, unless they are false or null", async (t) => {
  const grants = ['{"require":{"roles":"support"},"publish":["tickets"]}', '{"publish":["org.{org}.*"]}'];
  const { tokenOf, send } = await startWithProvider(t, { grants });
  const status = async (claims, stream) => (await send(tokenOf(oldKey, claims), stream)).status;
  const org = { acme: { id: "1" }, former: false, invited: null };

  assert.equal(await status({ roles: { support: { 7: "shop.example" } } }, "tickets"), 201);
  assert.equal(await status({ roles: { support: false } }, "tickets"), 403);
  assert.equal(await status({ org }, "org.acme.news"), 201);
  for (const other of ["id", "former", "invited"]) assert.equal(await status({ org }, `org.${other}.news`), 403);
});
