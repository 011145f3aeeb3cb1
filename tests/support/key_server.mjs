// A login provider's metadata and key set on loopback, with the means to sign its tokens and to make it misbehave.

import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { dateIn, jwt } from "./credentials.mjs";

const curves = { ES256: "P-256", ES384: "P-384", ES512: "P-521" };

/** A key pair: `jwk` is the public half, and `sign(claims)` makes a token that is valid for ten minutes. */
export function signingKey(kid, algorithm = "ES256") {
  const namedCurve = curves[algorithm];
  const pair = namedCurve ? generateKeyPairSync("ec", { namedCurve }) : generateKeyPairSync("rsa", { modulusLength: 2048 });
  return {
    ...pair,
    jwk: { ...pair.publicKey.export({ format: "jwk" }), kid, alg: algorithm },
    sign: (claims, header) => jwt(algorithm, pair.privateKey, { exp: dateIn(600), ...claims }, { kid, ...header }),
  };
}

/**
 * Change `keys` or `headers` to alter the key set's response, or set `respond(request, response)` to replace all responses.
 * `fetches` counts the requests for the key set. With `tls`, which has `cert` and `key`, it serves HTTPS.
 */
export async function startKeyServer(t, keys, tls) {
  const provider = { keys, headers: {}, respond: null, fetches: 0 };
  const handle = (request, response) => {
    if (request.url === "/keys") provider.fetches += 1;
    if (provider.respond) return provider.respond(request, response);
    const metadata = { issuer: provider.issuer, jwks_uri: provider.jwksUrl };
    const document = request.url === "/keys" ? { keys: provider.keys.map((key) => key.jwk) } : metadata;
    response.writeHead(200, { "content-type": "application/json", ...provider.headers }).end(JSON.stringify(document));
  };
  const server = tls ? https.createServer(tls, handle) : http.createServer(handle);
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  provider.issuer = `${tls ? "https" : "http"}://127.0.0.1:${server.address().port}`;
  provider.jwksUrl = `${provider.issuer}/keys`;
  return provider;
}
