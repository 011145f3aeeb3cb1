// engines: sqlite
// builds: quick asan
//
// Uses the settings of docs/guides/login-providers.md against a loopback stand-in for each provider. The rows follow the
// providers' documented key and token formats. No test contacts a real service.

import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { as, assertRefusesToken, assertWantsMoreRights, bearer, dateIn, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";

const guide = readFileSync(new URL("../../../docs/guides/login-providers.md", import.meta.url), "utf8");
const tableRows = guide.match(/^\| .*`--.*/gm).map((line) => line.replaceAll("`", "").split(/ *\| */));
const settings = new Map(tableRows.map(([, provider, ...cells]) => [provider, cells]));

const secret = "a legacy JWT secret of more than 32 bytes";
const [rsa, otherRsa] = [1, 2].map(() => generateKeyPairSync("rsa", { modulusLength: 2048 }));
const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });
const signingKeys = { RS256: rsa.privateKey, ES256: ec.privateKey, HS256: secret };
const jwk = (pair, fields) => ({ ...pair.publicKey.export({ format: "jwk" }), kid: "current", use: "sig", ...fields });
// These are placeholders, because the gateway takes the key from `n` and `e`.
const certificate = { x5c: ["MIIC"], x5t: "current" };
const uuid = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
const grantClaim = { streamld: { subscribe: ["*"] } };

const supabase = {
  issuer: "https://PROJECT.supabase.co/auth/v1",
  claims: {
    aud: "authenticated",
    sub: uuid,
    role: "authenticated",
    is_anonymous: false,
    amr: [{ method: "password", timestamp: dateIn(-5) }],
    app_metadata: { provider: "email", teams: ["red", "green"] },
    user_metadata: { teams: ["blue"], ...grantClaim },
  },
  readable: [`user.${uuid}.inbox`, "team.red.chat", "team.green.chat"],
  forbidden: ["team.blue.chat"],
  unprivileged: { "an anonymous sign-in": { is_anonymous: true } },
  invalid: { "the anon key": { iss: "supabase", role: "anon", aud: undefined, sub: undefined }, "another audience": { aud: "anon" } },
};

const entra = {
  claims: { aud: "API_CLIENT_ID", sub: "pairwise", oid: uuid, tid: "TENANT_ID", scp: "Files.Read Events.Read", roles: ["Support"], nbf: dateIn(-5) },
  readable: [`user.${uuid}.inbox`, "tickets.1"],
  forbidden: ["user.pairwise.inbox"],
  withoutRole: { roles: undefined },
  unprivileged: { "an ID token or an application's token": { scp: undefined }, "another scope": { scp: "Events.ReadBasic" } },
};
const graphToken = { aud: "00000003-0000-0000-c000-000000000000" };

// The keys are the names in the guide's table. `withoutRole` changes the claims so that only the first readable stream remains.
// The changes in `unprivileged` must result in 403, and those in `invalid` in 401.
const providers = {
  Keycloak: {
    issuer: "https://login.example/realms/shop",
    jwksUrl: "https://login.example/realms/shop/protocol/openid-connect/certs",
    cacheControl: "no-cache",
    keys: [jwk(otherRsa, { kid: "encryption", use: "enc", alg: "RSA-OAEP", ...certificate }), jwk(rsa, { alg: "RS256", ...certificate })],
    claims: { aud: ["streamld", "account"], sub: uuid, typ: "Bearer", azp: "web", realm_access: { roles: ["offline_access", "support"] } },
    readable: [`user.${uuid}.inbox`, "tickets.1"],
    withoutRole: { realm_access: { roles: ["offline_access"] }, resource_access: { wiki: { roles: ["support"] } } },
    invalid: { "a client without the mapper": { aud: "account" }, "no audience": { aud: undefined }, "an ID token": { aud: "web", typ: "ID" } },
  },
  Auth0: {
    issuer: "https://shop.eu.auth0.com/",
    jwksUrl: "https://shop.eu.auth0.com/.well-known/jwks.json",
    cacheControl: "public, max-age=15, stale-while-revalidate=15, stale-if-error=86400",
    keys: [jwk(rsa, { alg: "RS256", ...certificate }), jwk(otherRsa, { kid: "next", alg: "RS256", ...certificate })],
    claims: {
      aud: ["https://events.example", "https://shop.eu.auth0.com/userinfo"],
      sub: "samlp|acme|ann@acme.example",
      scope: "openid profile",
      org_id: "org_acme",
      permissions: ["read:tickets"],
    },
    readable: ["user.samlp|acme|ann@acme%2Eexample.inbox", "org.org_acme.news", "tickets.1"],
    forbidden: ["user.samlp|acme|ann@acme.example.inbox", "org.org_other.news"],
    withoutRole: { org_id: undefined, permissions: [] },
    invalid: { "another API": { aud: ["https://billing.example", "https://shop.eu.auth0.com/userinfo"] } },
  },
  Supabase: {
    ...supabase,
    jwksUrl: "https://PROJECT.supabase.co/auth/v1/.well-known/jwks.json",
    cacheControl: "public, max-age=600",
    keys: [jwk(ec, { alg: "ES256", key_ops: ["verify"], ext: true })],
    algorithm: "ES256",
    withoutRole: { app_metadata: { provider: "email" } },
  },
  "Supabase, legacy secret": { ...supabase, algorithm: "HS256", withoutRole: { app_metadata: { teams: [] } } },
  Clerk: {
    issuer: "https://clerk.app.example",
    jwksUrl: "https://clerk.app.example/.well-known/jwks.json",
    keys: [jwk(rsa, { alg: "RS256" })],
    claims: { azp: "https://app.example", sub: "user_2a", sts: "active", v: 2, fva: [7, -1], o: { id: "org_2b", rol: "admin" }, nbf: dateIn(-5) },
    readable: ["user.user_2a.inbox", "org.org_2b.news"],
    forbidden: ["org.org_other.news"],
    withoutRole: { o: undefined },
    unprivileged: {
      "another origin": { azp: "https://blog.app.example", ...grantClaim },
      "no origin": { azp: undefined },
      "a pending session": { sts: "pending" },
    },
  },
  Firebase: {
    issuer: "https://securetoken.google.com/PROJECT_ID",
    jwksUrl: "https://www.googleapis.com/service_accounts/v1/jwk/securetoken@system.gserviceaccount.com",
    cacheControl: "public, max-age=21600, must-revalidate, no-transform",
    keys: [jwk(otherRsa, { kid: "previous", alg: "RS256" }), jwk(rsa, { alg: "RS256" })],
    claims: { aud: "PROJECT_ID", sub: "Xk3u9", user_id: "Xk3u9", support: true, firebase: { identities: {}, sign_in_provider: "google.com" } },
    readable: ["user.Xk3u9.inbox", "tickets.1"],
    withoutRole: { support: false },
    unprivileged: { "an anonymous sign-in": { support: undefined, firebase: { identities: {}, sign_in_provider: "anonymous" } } },
    // Google signs the tokens of all projects with the same keys.
    invalid: { "another project": { iss: "https://securetoken.google.com/other", aud: "other" }, "another audience": { aud: "other" } },
  },
  "Microsoft Entra ID": {
    ...entra,
    issuer: "https://login.microsoftonline.com/TENANT_ID/v2.0",
    jwksUrl: "https://login.microsoftonline.com/TENANT_ID/discovery/v2.0/keys",
    cacheControl: "max-age=86400, private",
    keys: [jwk(rsa, { ...certificate, issuer: "https://login.microsoftonline.com/TENANT_ID/v2.0" })],
    invalid: {
      "another tenant": { iss: "https://login.microsoftonline.com/other/v2.0", tid: "other" },
      "a version 1 token": { iss: "https://sts.windows.net/TENANT_ID/" },
      "a Graph token": graphToken,
    },
  },
  "Entra, version 1": {
    ...entra,
    issuer: "https://sts.windows.net/TENANT_ID/",
    jwksUrl: "https://login.microsoftonline.com/TENANT_ID/discovery/keys",
    keys: [jwk(rsa, certificate)],
    header: { x5t: "current" },
    claims: { ...entra.claims, aud: "api://API_CLIENT_ID" },
    invalid: { "another tenant": { iss: "https://sts.windows.net/other/", tid: "other" }, "a Graph token": graphToken },
  },
  "Amazon Cognito": {
    issuer: "https://cognito-idp.REGION.amazonaws.com/USER_POOL_ID",
    jwksUrl: "https://cognito-idp.REGION.amazonaws.com/USER_POOL_ID/.well-known/jwks.json",
    keys: [jwk(otherRsa, { kid: "id/token+key=", alg: "RS256" }), jwk(rsa, { kid: "access/token+key=", alg: "RS256" })],
    header: { kid: "access/token+key=", typ: undefined },
    claims: { sub: uuid, client_id: "APP_CLIENT_ID", token_use: "access", scope: "openid email", "cognito:groups": ["staff", "support"] },
    readable: [`user.${uuid}.inbox`, "group.staff.news", "group.support.news"],
    forbidden: ["group.admin.news"],
    withoutRole: { "cognito:groups": undefined },
    unprivileged: {
      "another app client": { client_id: "other", ...grantClaim },
      "an ID token": { aud: "APP_CLIENT_ID", token_use: "id", client_id: undefined },
    },
  },
};

/** Starts a loopback server for each origin of the provider. Returns a function that replaces these origins in a text. */
async function startStandIn(t, { issuer, jwksUrl, keys, cacheControl }) {
  const origins = new Map();
  const localize = (text) => text.replace(/https:\/\/[\w.-]+/g, (origin) => origins.get(origin) ?? origin);
  const documents = {
    [`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`]: { issuer, jwks_uri: jwksUrl },
    [jwksUrl]: { keys },
  };
  for (const origin of new Set([issuer, jwksUrl ?? issuer].map((url) => url.split("/", 3).join("/")))) {
    const server = createServer((request, response) => {
      const document = documents[origin + request.url];
      response.writeHead(document ? 200 : 404, { "content-type": "application/json", ...(cacheControl && { "cache-control": cacheControl }) });
      response.end(localize(JSON.stringify(document ?? {})));
    });
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    origins.set(origin, `http://127.0.0.1:${server.address().port}`);
  }
  return localize;
}

/** The options of `streamld serve` for a row of the guide's table. A role's condition grants `tickets.*`. */
function optionsOf(t, [flags, required, userId, roles]) {
  const grant = (pattern, condition) => {
    const claims = [required, condition].filter(Boolean).join();
    return ["--jwt-grant", JSON.stringify({ ...(claims && { require: JSON.parse(`{${claims}}`) }), subscribe: [pattern] })];
  };
  const roleGrants = roles.split(", ").flatMap((role) => (role.startsWith('"') ? grant("tickets.*", role) : grant(role)));
  const options = [...flags.split(" "), ...grant(`user.${userId}.*`), ...roleGrants];
  for (const [index, option] of options.entries()) {
    if (option === "--oidc-issuer" || option === "--jwt-keys") assert.doesNotMatch(options[index + 1], /^https:/, "a host has no stand-in");
  }
  return options.map((word) => (word === "supabase.key" ? operatorFile(`${secret}\n`, t) : word));
}

test("every provider in the guide is tested", () => {
  assert.deepEqual([...settings.keys()], Object.keys(providers));
});

for (const [title, provider] of Object.entries(providers)) {
  test(`${title}: a user can read only the granted streams, and foreign tokens are refused`, async (t) => {
    const { issuer, algorithm = "RS256", header, claims, readable, forbidden = [], withoutRole, unprivileged = {}, invalid = {} } = provider;
    const localize = await startStandIn(t, provider);
    const tokens = operatorFile(tokenLines({ backend: { publish: ["*"] } }), t);
    const gateway = await startGateway(t, { args: [...optionsOf(t, settings.get(title).map(localize)), "--tokens", tokens] });

    const asUser = (changes) => {
      const all = { iss: issuer, iat: dateIn(-5), exp: dateIn(600), ...claims, ...changes };
      return bearer(jwt(algorithm, signingKeys[algorithm], localize(JSON.stringify(all)), { kid: "current", ...header }));
    };
    const read = (stream, changes) => call(gateway, "GET", at(stream, "/events"), { headers: asUser(changes) });
    const [inbox, ...shared] = readable;

    for (const stream of readable) {
      await publish(gateway, stream, {}, { headers: as("backend") });
      const answer = await read(stream);
      assert.equal(answer.status, 200, `${stream}: ${answer.text}`);
      assertWantsMoreRights(await call(gateway, "POST", at(stream, "/events"), { headers: asUser(), body: "{}" }), stream);
    }
    for (const stream of ["user.other.inbox", ...forbidden]) assertWantsMoreRights(await read(stream), stream);

    assert.equal((await read(inbox, withoutRole)).status, 200);
    for (const stream of shared) assertWantsMoreRights(await read(stream, withoutRole), stream);

    for (const [name, changes] of Object.entries(unprivileged)) {
      for (const stream of readable) assertWantsMoreRights(await read(stream, changes), `${name}: ${stream}`);
    }
    for (const [name, changes] of Object.entries({ ...invalid, "another issuer": { iss: `${issuer}x` } })) {
      assertRefusesToken(await read(inbox, changes), name);
    }
  });
}
