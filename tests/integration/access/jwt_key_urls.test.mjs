// engines: sqlite
// builds: broad asan tsan
// load: idle
//
// JWT keys from --oidc-issuer and from a URL in --jwt-keys: rotation, outages, and providers that misbehave.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { describe, test } from "node:test";
import { makeCertificate } from "../../support/certificate.mjs";
import { as, assertRefusesToken, bearer, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, call } from "../../support/http.mjs";
import { signingKey, startKeyServer } from "../../support/key_server.mjs";
import { metric } from "../../support/metrics.mjs";
import { run } from "../../support/process.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { until, within } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const [first, second] = [signingKey("first"), signingKey("second")];
// Generating this key blocks the process, which also runs the key servers of the concurrent tests.
const rsa = signingKey("rsa", "RS256");
const streamld = { subscribe: ["*"] };
const list = (gateway, token) => call(gateway, "GET", "/streams", { headers: bearer(token) });
const statusOf = async (gateway, token) => (await list(gateway, token)).status;
const logged = (gateway, pattern) => until(() => pattern.test(gateway.stderr), `a log line like ${pattern}`);

async function startWithKeys(t, args, start = startGateway) {
  const gateway = await start(t, { args });
  await logged(gateway, /JWT keys updated/);
  return gateway;
}

describe("keys from a URL", { concurrency: 4 }, () => {
  test("the first token with a new key waits for the fetch, on HTTP and in a WebSocket message", async (t) => {
    const provider = await startKeyServer(t, [first]);
    const [overHttp, overWs] = [
      await startWithKeys(t, ["--oidc-issuer", `${provider.issuer}/`]),
      await startWithKeys(t, ["--jwt-keys", provider.jwksUrl]),
    ];
    provider.keys = [first, second];
    const token = second.sign({ iss: provider.issuer, streamld });

    assert.equal(await statusOf(overHttp, token), 200);
    const answer = await withWs(overWs, "", (client) => client.ask({ "@type": "Authenticate", token }));
    assert.equal(answer["@type"], "Authenticated");
  });

  const upgrade = { connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": "13", "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" };
  for (const [method, path, headers] of [
    ["POST", "/tickets"],
    ["GET", "/replication", upgrade],
  ]) {
    test(`a drain that begins during the wait for a new key refuses ${method} ${path}`, async (t) => {
      const provider = await startKeyServer(t, [first]);
      const gateway = await startWithKeys(t, ["--jwt-keys", provider.jwksUrl, "--drain", "20s"]);
      const keyRequest = new Promise((resolve) => (provider.respond = (_, response) => resolve(response)));
      const answer = call(gateway, method, path, { headers: { ...headers, ...bearer(second.sign({ streamld })) }, fresh: true });
      const keyResponse = await within(keyRequest, "the request for the keys");

      gateway.signal("SIGTERM");
      await logged(gateway, /draining/);
      keyResponse.end(JSON.stringify({ keys: [second.jwk] }));

      assertProblem(await answer, 503, "shutting-down");
      await gateway.exited;
    });
  }

  test("a withdrawn key stops working after max-age, even for a cached token", async (t) => {
    const provider = await startKeyServer(t, [first, second]);
    provider.headers = { "cache-control": "max-age=1" };
    const gateway = await startWithKeys(t, ["--jwt-keys", provider.jwksUrl], startWithClock);
    const token = first.sign({ streamld });
    assert.equal(await statusOf(gateway, token), 200);

    provider.keys = [second];
    await gateway.advance(5); // This is the shortest interval between fetches.

    await until(async () => (await statusOf(gateway, token)) === 401, "the token is rejected", 40);
  });

  test("tokens with unknown key IDs cause one fetch in ten seconds", async (t) => {
    const provider = await startKeyServer(t, [first]);
    const gateway = await startWithKeys(t, ["--jwt-keys", provider.jwksUrl], startWithClock);

    for (const fetches of [2, 3]) {
      for (let n = 0; n < 100; n += 1) assertRefusesToken(await list(gateway, first.sign({ streamld }, { kid: `unknown-${n}` })));
      assert.equal(provider.fetches, fetches);
      await gateway.advance(10);
    }
  });

  test("the last good keys stay in use whatever the provider returns, and the log names the error", async (t) => {
    const provider = await startKeyServer(t, [first]);
    const gateway = await startWithKeys(t, ["--jwt-keys", provider.jwksUrl]);
    const body = (text) => (_, response) => response.end(text);
    const set = (...keys) => body(JSON.stringify({ keys }));
    const redirect = (location) => (_, response) => response.writeHead(302, { location }).end();
    const faults = [
      [/status 503/, (_, response) => response.writeHead(503).end()],
      [/not a JWKS/, body("<html>Please log in</html>")],
      [/larger than 1 MiB/, body(" ".repeat(2 << 20))],
      [/more than 100 keys/, set(...Array(101).fill(second.jwk))],
      [/OpenID metadata; use --oidc-issuer/, body('{"jwks_uri":"/keys"}')],
      [/redirect must use HTTPS/, redirect("http://login.invalid/keys")],
      [/more than 3 redirects/, redirect("/keys")],
      [/no complete response within 10 seconds/, (_, response) => response.write("{")],
    ];

    for (const [index, [message, respond]] of faults.entries()) {
      provider.respond = respond;
      gateway.signal("SIGHUP");
      await logged(gateway, message);
      assert.equal(await statusOf(gateway, first.sign({ streamld, jti: index })), 200, String(message));
    }

    gateway.headers = bearer(first.sign({ streamld }));
    assert.equal(await metric(gateway, "streamld_jwks_up", { source: provider.jwksUrl }), 0);
    assert.equal(await metric(gateway, "streamld_jwks_keys"), 1);
    assert.ok((await metric(gateway, "streamld_jwks_fetches_total", { result: "failure" })) >= faults.length);

    // A valid key set replaces the old keys, even if none of its own keys can be used.
    provider.respond = set({ kty: "oct", k: "A".repeat(43) });
    gateway.signal("SIGHUP");
    await logged(gateway, /must not be a shared secret/);
    await until(async () => (await statusOf(gateway, first.sign({ streamld, jti: "last" }))) === 401, "the end of the old key");
  });

  test("a gateway starts while its provider is down, serves other tokens, and recovers by itself", async (t) => {
    const provider = await startKeyServer(t, [first]);
    provider.respond = (request) => request.socket.destroy();
    const tokens = operatorFile(tokenLines({ backend: streamld }), t);
    const gateway = await startGateway(t, { args: ["--oidc-issuer", provider.issuer, "--tokens", tokens] });
    const token = first.sign({ iss: provider.issuer, streamld });

    await logged(gateway, /error auth cannot fetch the JWT keys/);
    assert.equal(await statusOf(gateway, token), 503);
    await logged(gateway, /the gateway has no keys for it yet; the last fetch failed/);
    assert.equal((await call(gateway, "GET", "/streams", { headers: as("backend") })).status, 200);

    provider.respond = null;
    await logged(gateway, /JWT keys updated/);
    assert.equal(await statusOf(gateway, token), 200);
  });

  test("a key verifies only the tokens of its own issuer", async (t) => {
    const [one, other] = [await startKeyServer(t, [first]), await startKeyServer(t, [second])];
    const secret = "a secret of 32 bytes and no less";
    const args = ["--oidc-issuer", one.issuer, "--oidc-issuer", other.issuer, "--jwt-keys", operatorFile(secret, t)];
    const gateway = await startGateway(t, { args });
    await logged(gateway, /JWT keys updated[\s\S]*JWT keys updated/);

    assert.equal(await statusOf(gateway, first.sign({ iss: one.issuer, streamld })), 200);
    assert.equal(await statusOf(gateway, second.sign({ iss: other.issuer, streamld })), 200);
    assert.equal(await statusOf(gateway, jwt("HS256", secret, { streamld })), 200);
    assertRefusesToken(await list(gateway, first.sign({ iss: other.issuer, streamld })));
    assertRefusesToken(await list(gateway, first.sign({ streamld })));
    assertRefusesToken(await list(gateway, jwt("HS256", secret, { iss: one.issuer, streamld })));
  });

  test("with several issuers, a token gets only its issuer's grants, whatever it claims", async (t) => {
    const [one, other] = [await startKeyServer(t, [first]), await startKeyServer(t, [second])];
    const settings = Object.entries({ one, other }).flatMap(([name, { issuer }]) => [
      "--oidc-issuer",
      issuer,
      "--jwt-grant",
      JSON.stringify({ issuer, subscribe: [`${name}.{sub}`] }),
    ]);
    const input = second.sign({ iss: other.issuer, aud: "events", sub: "42", streamld });

    const { stdout } = await run(program, ["token", "explain", "--json", "--jwt-audience", "events", ...settings], { input });

    assert.deepEqual(JSON.parse(stdout).grant.subscribe, ["other.42"]);
  });

  test("a reload switches to another issuer", async (t) => {
    const [one, other] = [await startKeyServer(t, [first]), await startKeyServer(t, [second])];
    const config = operatorFile(`oidc-issuer = ${one.issuer}\n`, t);
    const gateway = await startWithKeys(t, ["--config", config]);

    writeFileSync(config, `oidc-issuer = ${other.issuer}\n`);
    gateway.signal("SIGHUP");

    await logged(gateway, new RegExp(`JWT keys updated source=${other.issuer}`));
    assert.equal(await statusOf(gateway, second.sign({ iss: other.issuer, streamld })), 200);
    assertRefusesToken(await list(gateway, first.sign({ iss: one.issuer, streamld })));
  });

  test("HTTPS needs a trusted certificate, and never leads to plain HTTP", async (t) => {
    const { certificate, key, text } = await makeCertificate(dirname(operatorFile("", t)));
    const secure = await startKeyServer(t, [first], { cert: text, key: readFileSync(key) });
    const plain = await startKeyServer(t, [first]);
    const explain = async (...args) => {
      const input = first.sign({ iss: secure.issuer, streamld });
      return (await run(program, ["token", "explain", "--oidc-issuer", secure.issuer, ...args], { input })).stdout;
    };

    assert.match(await explain("--jwt-ca", certificate), /the token is valid/);
    assert.match(await explain(), /certificate.*set --jwt-ca/);
    secure.jwksUrl = plain.jwksUrl;
    assert.match(await explain("--jwt-ca", certificate), /its jwks_uri must use HTTPS/);
    secure.respond = (_, response) => response.writeHead(301, { location: plain.jwksUrl }).end();
    assert.match(await explain("--jwt-ca", certificate), /redirect must use HTTPS/);
    assert.equal(plain.fetches, 0);
  });

  test("streamld check warns about metadata of another issuer", async (t) => {
    const provider = await startKeyServer(t, [first]);
    const store = `sqlite:${operatorFile("", t)}.db`;

    const { code, stderr } = await runToEnd(["check", "--store", store, "--oidc-issuer", `${provider.issuer}/common`]);

    assert.equal(code, 0, stderr);
    assert.match(stderr, /cannot fetch the JWT keys from .*--oidc-issuer must equal the issuer in the metadata/);
  });

  test("a URL without HTTPS is an error unless its host is loopback", async () => {
    for (const url of ["http://login.invalid/keys", "http://localhost.invalid/", "http://127.0.0.1.invalid/", "http://127.0.0.1@login.invalid/"]) {
      for (const option of ["--jwt-keys", "--oidc-issuer"]) {
        const { code, stderr } = await runToEnd(["check", option, url]);
        assert.deepEqual([code, /must use HTTPS/.test(stderr)], [2, true], `${url}: ${stderr}`);
      }
    }
  });

  test("every algorithm works, but a key that names one allows no other", async (t) => {
    const curves = ["ES256", "ES384", "ES512"].map((algorithm) => signingKey(algorithm, algorithm));
    const provider = await startKeyServer(t, [rsa, { jwk: { ...rsa.jwk, kid: "any", alg: undefined } }, ...curves]);
    const gateway = await startWithKeys(t, ["--jwt-keys", provider.jwksUrl]);
    const byRsa = (algorithm, header) => statusOf(gateway, jwt(algorithm, rsa.privateKey, { streamld }, header));

    for (const key of curves) assert.equal(await statusOf(gateway, key.sign({ streamld })), 200, key.jwk.alg);
    for (const algorithm of ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]) {
      assert.equal(await byRsa(algorithm, { kid: "any" }), 200, algorithm);
      assert.equal(await byRsa(algorithm, { kid: "rsa" }), algorithm === "RS256" ? 200 : 401, algorithm);
    }
    assert.equal(await byRsa("RS256", { kid: "any", alg: "PS256" }), 401);
  });
});
