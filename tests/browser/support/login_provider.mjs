// A real OpenID provider (oidc-provider) on loopback, and a static page that logs in through it.

import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import Provider from "oidc-provider";
import { createMemoryAdapter } from "oidc-provider/lib/adapters/memory_adapter.js";
import { freePort } from "../../support/port.mjs";

const html = { "content-type": "text/html; charset=utf-8" };
const loginForm = '<!doctype html><title>Provider</title><form method="post"><input name="user" aria-label="User"><button>Continue</button></form>';
const hour = 3600;

/** A server that runs until the test ends. While it is stopped, its port refuses connections. */
async function serve(t, handle) {
  const port = await freePort();
  const server = createServer(handle);
  const start = () => once(server.listen(port, "127.0.0.1"), "listening");
  const stop = () =>
    new Promise((resolve) => {
      server.close(resolve);
      server.closeAllConnections();
    });
  t.after(stop);
  await start();
  return { url: `http://127.0.0.1:${port}`, start, stop };
}

/** Serves login_page.html, and returns its origin. */
export async function serveLoginPage(t) {
  const page = readFileSync(new URL("login_page.html", import.meta.url));
  return (await serve(t, (_, response) => response.writeHead(200, html).end(page))).url;
}

function signingKey(kid) {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  return { ...privateKey.export({ format: "jwk" }), kid };
}

/** Replaces the provider's development pages, which load a web font. Any user name is accepted, and consent is implied. */
async function interact(provider, request, response, audience) {
  if (request.method === "GET") return response.writeHead(200, html).end(loginForm);
  const accountId = new URLSearchParams(await text(request)).get("user");
  const grant = new provider.Grant({ accountId, clientId: "page" });
  grant.addOIDCScope("openid");
  grant.addResourceScope(audience, "");
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

/** The provider issues JWT access tokens for `audience` to the page at `origin`. Its first key has the ID "first". */
export async function startProvider(t, { origin, audience, tokenSeconds }) {
  const resourceServer = { audience, scope: "", accessTokenFormat: "jwt" };
  const settings = {
    adapter: createMemoryAdapter(),
    clients: [
      { client_id: "page", token_endpoint_auth_method: "none", redirect_uris: [`${origin}/`], grant_types: ["authorization_code", "refresh_token"] },
    ],
    clientBasedCORS: (_, from) => from === origin,
    cookies: { keys: ["a cookie key for tests"] },
    features: {
      devInteractions: { enabled: false },
      resourceIndicators: { defaultResource: () => audience, useGrantedResource: () => true, getResourceServerInfo: () => resourceServer },
    },
    findAccount: (_, accountId) => ({ accountId, claims: () => ({ sub: accountId }) }),
    issueRefreshToken: () => true,
    pkce: { required: () => true },
    renderError: (context, error) => Object.assign(context, { body: error }), // The default page also loads a web font.
    rotateRefreshToken: false, // An outage could drop the response that contains the next refresh token.
    ttl: { AccessToken: tokenSeconds, Grant: hour, IdToken: hour, Interaction: hour, RefreshToken: hour, Session: hour },
  };

  let provider;
  const { url, start, stop } = await serve(t, (request, response) => {
    // With this lifetime, no scheduled refresh can discover a new key during a test.
    if (request.url === "/jwks") response.setHeader("cache-control", `max-age=${hour}`);
    if (request.url.startsWith("/interaction/")) interact(provider, request, response, audience);
    else provider.callback()(request, response);
  });

  /** Signs with a new key from now on, and still publishes the earlier keys. All instances share one session store. */
  const keys = [];
  function rotateKey(kid) {
    keys.unshift(signingKey(kid));
    provider = new Provider(url, { ...settings, jwks: { keys } });
  }
  rotateKey("first");

  /** An access token that outlasts the test. */
  async function longLivedToken(accountId) {
    const client = await provider.Client.find("page");
    return new provider.AccessToken({ accountId, client, resourceServer, expiresIn: hour }).save();
  }

  return { issuer: url, start, stop, rotateKey, longLivedToken };
}
