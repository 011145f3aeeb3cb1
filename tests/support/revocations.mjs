// Gateways with --revocations, and the credentials of their users.

import { everything } from "./closed_gateway.mjs";
import { as, bearer, jwt, operatorFile, tokenLines } from "./credentials.mjs";
import { startGateway } from "./gateway.mjs";
import { call, publish } from "./http.mjs";
import { until } from "./wait.mjs";

export const secret = "a shared secret of more than 32 bytes";
const origin = "https://app.example";

export const tokenFor = (sub, iat) => jwt("HS256", secret, { sub, iat });
export const asUser = (sub, iat) => bearer(tokenFor(sub, iat));
export const asProxyUser = (name) => ({ "x-user": name, origin });
export const asCookie = (token) => ({ cookie: `session=${token}`, origin });

export const loginArgs = (t) => [
  ...["--tokens", operatorFile(tokenLines({ operator: everything }), t)],
  ...["--jwt-keys", operatorFile(secret, t), "--jwt-grant", '{"subscribe":["app.*"],"publish":["app.*"],"consumers":["*"]}'],
  ...["--user-header", "X-User", "--trusted-proxy", "127.0.0.1", "--token-cookie", "session", "--allow-origin", origin],
];

/** The test's own requests use a static token. The gateway may not be ready yet. */
export async function startRevokingGateway(t, { args = [], ...options } = {}) {
  const gateway = await startGateway(t, { ...options, args: ["--revocations", "revocations", ...loginArgs(t), ...args] });
  return Object.assign(gateway, { headers: as("operator") });
}

/** The gateway as a client with these headers sees it. */
export const withHeaders = ({ port, base, ws }, headers = {}) => ({ port, base, ws, headers });

export const statusOf = async (gateway, headers) => (await call(withHeaders(gateway, headers), "GET", "/streams")).status;
export const rejects = (gateway, headers) => until(async () => (await statusOf(gateway, headers)) === 401, "status 401");
export const accepts = (gateway, headers) => until(async () => (await statusOf(gateway, headers)) === 200, "status 200");

export const revoke = (gateway, user, entry = {}) => publish(gateway, "revocations", entry, { query: `?key=${encodeURIComponent(user)}` });
export const lift = (gateway, user) => publish(gateway, "revocations", "", { query: `?key=${encodeURIComponent(user)}&tombstone=true` });
