// What one writes in Bun: its own WebSocket server and topics, under the paths of streamld. It stores events only with --redis.
//
//   bun bun_server.mjs PORT [--tls-certificate FILE --tls-key FILE] [--jwt-keys FILE] [--redis URL]

import { createHmac, timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { "tls-certificate": { type: "string" }, "tls-key": { type: "string" }, "jwt-keys": { type: "string" }, redis: { type: "string" } },
});
const secret = flags["jwt-keys"] && readFileSync(flags["jwt-keys"]);
const tls = flags["tls-key"] && { cert: readFileSync(flags["tls-certificate"]), key: readFileSync(flags["tls-key"]) };

// Like streamld, this server verifies a token's signature once, and checks its expiry and grant on every request.
const verified = new Map();
const verifiedMax = 10_000;

const decode = (part) => JSON.parse(Buffer.from(part, "base64url"));

/** Returns the claims of a correctly signed token, or null. */
function verify(authorization) {
  const [header, payload, signature = ""] = authorization.replace(/^Bearer /, "").split(".");
  const expected = createHmac("sha256", secret).update(`${header}.${payload}`).digest();
  const actual = Buffer.from(signature, "base64url");
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected) || decode(header).alg !== "HS256") return null;
  const claims = decode(payload);
  if (verified.size >= verifiedMax) verified.clear();
  verified.set(authorization, claims);
  return claims;
}

function isAllowed(request, action, stream) {
  if (!secret) return true;
  const authorization = request.headers.get("authorization") ?? "";
  const claims = verified.get(authorization) ?? verify(authorization);
  if (!claims || claims.exp * 1000 <= Date.now()) return false;
  return claims.streamld[action]?.some((pattern) => (pattern.endsWith("*") ? stream.startsWith(pattern.slice(0, -1)) : stream === pattern));
}

// The client pipelines the commands of concurrent requests on one connection, so that they share a sync.
const redis = flags.redis && new globalThis.Bun.RedisClient(flags.redis, { enableAutoPipelining: true });
await redis?.connect();

async function publishDurably(server, stream, payload) {
  try {
    JSON.parse(payload);
  } catch {
    return new Response(null, { status: 400 });
  }
  const id = await redis.send("XADD", [stream, "*", "payload", payload]);
  server.publish(stream, payload);
  return Response.json({ id }, { status: 201 });
}

globalThis.Bun.serve({
  hostname: "127.0.0.1",
  port: Number(positionals[0]),
  development: false,
  tls,
  routes: {
    "/streams/:stream/events": async (request, server) => {
      const { stream } = request.params;
      if (!isAllowed(request, "publish", stream)) return new Response(null, { status: 403 });
      const payload = await request.text();
      if (redis) return publishDurably(server, stream, payload);
      server.publish(stream, payload);
      return new Response("{}", { status: 201 });
    },
    "/replication": (request, server) => {
      const stream = new URL(request.url).searchParams.get("stream");
      if (!isAllowed(request, "subscribe", stream)) return new Response(null, { status: 403 });
      if (!server.upgrade(request, { data: { stream } })) return new Response(null, { status: 426 });
    },
  },
  websocket: { open: (socket) => socket.subscribe(socket.data.stream), message() {} },
});
