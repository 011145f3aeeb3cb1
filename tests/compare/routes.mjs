// Two builds receive the same sequence of requests for every path and method, and must give the same responses. The
// order of the gateway's checks decides which error a client gets, so the requests combine their faults.

import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { as, bearer, jwt, operatorFile, tokenLines, tokenOf } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { call, publish } from "../support/http.mjs";
import { logs, ready } from "../support/mirrors.mjs";
import { PostgresServer } from "../support/postgres.mjs";
import { RawConnection } from "../support/raw.mjs";

const listedOrigin = "https://app.example";
const webhookSecret = "0123456789abcdef".repeat(2);
const { publicKey, privateKey } = generateKeyPairSync("ed25519");
const grants = {
  admin: { publish: ["*"], subscribe: ["*"], admin: true },
  reader: { subscribe: ["a"], consumers: ["c"] },
  writer: { publish: ["a"] },
  other: { publish: ["b"], subscribe: ["b"], admin: true },
};

// DELETE is last, so that the other methods find the stream.
const methods = ["GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", "DELETE"];
const undescribedPaths = [
  ...["/", "/assets/a", "/examples/a", "/problems/gap", "/doctor/echo", "/doctor/path/a", "/doctor/stream", "/streamld/mirror"],
  ...["client.js", "collection.js", "store.js", "chart.js", "worker.js", "client.tgz"].map((name) => `/streamld/${name}`),
  ...["/ds/a", "/ds/a/b", "/ds/%00", "/nowhere", "/streams/%00/events", "/%73treams/a/events", "/streams/missing", "/streams/public/events"],
];

const userToken = (kid) => jwt("EdDSA", privateKey, { sub: "ann", aud: "gateway" }, { kid });
const credentials = {
  none: {},
  admin: { headers: as("admin") },
  reader: { headers: as("reader") },
  writer: { headers: as("writer") },
  "other stream": { headers: as("other") },
  "wrong token": { headers: bearer("wrong") },
  basic: { headers: { authorization: "Basic YTpi" } },
  "token in the URL": { query: `access_token=${tokenOf("reader")}` },
  "two credentials": { headers: as("admin"), query: "ticket=a" },
  "wrong ticket": { query: "ticket=a" },
  JWT: { headers: bearer(userToken("known")) },
  "JWT of an unknown key": { headers: bearer(userToken("unknown")) },
  cookie: { headers: { cookie: `session=${tokenOf("admin")}` } },
  "wrong cookie": { headers: { cookie: "session=wrong" } },
  "proxy user": { headers: { "x-user": "ann" } },
  signature: { headers: { "x-hub-signature-256": `sha256=${createHmac("sha256", webhookSecret).update("{}").digest("hex")}` } },
};
const fewCredentials = { none: {}, admin: credentials.admin, "other stream": credentials["other stream"] };

const senders = {
  program: {},
  "own page": { headers: { origin: "http://localhost" } },
  "listed page": { headers: { origin: listedOrigin, "access-control-request-method": "PUT" } },
  "foreign page": { headers: { origin: "https://other.example" } },
  "foreign host": { headers: { host: "other.example" } },
  proxy: { headers: { "x-forwarded-for": "192.0.2.1" } },
};

const upgrade = { connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": "13", "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" };
const forms = {
  plain: {},
  SSE: { headers: { accept: "text/event-stream" } },
  "unknown type": { headers: { accept: "image/png" } },
  "unknown parameter": { query: "colour=red" },
  "repeated prefix": { query: "prefix=a&prefix=b" },
  prefix: { query: "prefix=a" },
  pattern: { query: "match=a*" },
  "page of a pattern": { query: "match=a*&limit=1" },
  stream: { query: "stream=a" },
  payloads: { query: "format=payload" },
  lines: { query: "each=line", headers: { "content-type": "text/plain" } },
  offset: { body: '{"offset":1}' },
  broker: { headers: { "webhook-request-origin": "broker.example" } },
  WebSocket: { headers: upgrade },
};

/** Every combination of one variant from each list. */
function combine(...lists) {
  const merge = (a, [name, b]) => ({
    name: `${a.name}, ${name}`,
    headers: { ...a.headers, ...b.headers },
    query: [a.query, b.query].filter(Boolean).join("&"),
    body: b.body ?? a.body,
  });
  return lists.reduce((all, list) => all.flatMap((a) => Object.entries(list).map((b) => merge(a, b))), [{ name: "" }]);
}

function requestText(method, path, variant) {
  const body = variant.body ?? (["POST", "PUT"].includes(method) ? "{}" : "");
  // Without this parameter, the doctor's stream would run for seconds.
  const query = [variant.query, path === "/doctor/stream" && "events=0"].filter(Boolean).join("&");
  const headers = { host: "localhost", "content-type": "application/json", "content-length": body.length, ...variant.headers };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  return `${method} ${path}${query && `?${query}`} HTTP/1.1\r\n${lines.join("")}\r\n${body}`;
}

/** These bodies depend on the time, on the process or on the build of web/. */
const hasVolatileBody = (path) => /^\/($|metrics|overview|subscriptions|streamld\/(status|\w+\.(js|tgz)))/.test(path);

function withoutVolatileParts({ status, headers, body }, path) {
  const { date, "content-length": length, "x-request-id": id, ...rest } = headers;
  const text = status < 300 && hasVolatileBody(path) ? JSON.stringify({ ...rest, etag: "" }) : `${JSON.stringify(rest)}\n${body}`;
  return `${status} ${Boolean(length)} ${Boolean(id)} ${text}`
    .replace(/[0-9a-f]{16,}/g, "EPOCH")
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z|\w{3}, \d\d \w{3} \d{4} [\d:]+ GMT|\d{10,}/g, "TIME")
    .replace(/("ticket":|"lagMs":|"counts":\[|retry: )[^}\n\]]+/g, "$1");
}

/** Reads a response. The body of a subscription is left to the random reads. */
async function readResponse(connection, method) {
  const head = await connection.readHead();
  const { status, headers } = head;
  const isEndless = status === 101 || (method !== "HEAD" && /event-stream/.test(headers["content-type"]) && !headers["content-length"]);
  const isChunked = "transfer-encoding" in headers;
  const parts = [];
  if (isChunked && !isEndless) await new Promise((resolve) => connection.consumeBody(head, (part) => parts.push(part), resolve));
  else if (method !== "HEAD" && headers["content-length"]) parts.push(await connection.take(Number(headers["content-length"])));
  return { status, headers, body: Buffer.concat(parts).toString(), endsConnection: isEndless || isChunked || headers.connection === "close" };
}

async function pathsOf(gateway) {
  const { json } = await call(gateway, "GET", "/openapi.json");
  const fill = (path) => path.replace(/\{(\w+)\}/g, (_, name) => ({ stream: "a", consumer: "c" })[name] ?? "1");
  return [...new Set([...Object.keys(json.paths).map(fill), ...undescribedPaths])];
}

/** Sends the requests one at a time, and returns the responses by their descriptions. */
async function record(gateway, paths, variants, prepare) {
  const responses = new Map();
  let connection;
  for (const path of paths) {
    await prepare?.(gateway);
    for (const [method, variant] of methods.flatMap((method) => variants.map((variant) => [method, variant]))) {
      connection ??= await RawConnection.open(gateway.port);
      connection.write(requestText(method, path, variant));
      const response = await readResponse(connection, method);
      responses.set(`${method} ${path}${variant.name}`, withoutVolatileParts(response, path));
      if (response.endsConnection) connection = connection.destroy();
    }
  }
  connection?.destroy();
  return responses;
}

/** A draining gateway accepts no connection, so each request begins before the drain and ends during it. */
async function recordDrain(gateway, paths, variants) {
  const requests = [];
  for (const path of paths)
    for (const [method, variant] of methods.flatMap((method) => variants.map((variant) => [method, variant]))) {
      const [connection, text] = [await RawConnection.open(gateway.port), requestText(method, path, variant)];
      connection.write(text.slice(0, 3));
      requests.push({ connection, rest: text.slice(3), method, path, variant });
    }
  await call(gateway, "GET", "/healthz", { fresh: true });
  gateway.signal("SIGTERM");
  await logs(gateway, /drain/);
  const responses = new Map();
  for (const { connection, rest, method, path, variant } of requests) {
    connection.write(rest);
    responses.set(`${method} ${path}${variant.name}`, withoutVolatileParts(await readResponse(connection, method), path));
    connection.destroy();
  }
  await gateway.exited;
  return responses;
}

function assertSameResponses(t, [ours, theirs]) {
  const differences = [...ours].filter(([request, response]) => theirs.get(request) !== response);
  for (const [request, response] of differences.slice(0, 5))
    console.log(`${request}\n  this build: ${response}\n  the other:  ${theirs.get(request)}`);
  const statuses = Object.entries(Object.groupBy(ours.values(), (response) => response.slice(0, 3)));
  t.diagnostic(`${ours.size} responses: ${statuses.map(([status, all]) => `${all.length} of ${status}`).join(", ")}`);
  assert.equal(differences.length, 0, "the number of different responses");
}

async function loginSettings(t) {
  const keys = JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "known" }] });
  const provider = createServer((_, response) => response.end(keys)).listen(0, "127.0.0.1");
  t.after(() => provider.close().closeAllConnections());
  await once(provider, "listening");
  return [
    ...["--tokens", operatorFile(tokenLines(grants), t), "--webhooks", operatorFile(`a github ${webhookSecret}\n`, t)],
    ...["--jwt-keys", `http://127.0.0.1:${provider.address().port}/keys`, "--jwt-audience", "gateway"],
    ...["--jwt-grant", '{"subscribe":["a"],"publish":["a"]}', "--anonymous-grant", '{"subscribe":["public"]}'],
    ...["--user-header", "X-User", "--trusted-proxy", "127.0.0.1", "--token-cookie", "session"],
  ];
}

/** Removes the rules that earlier requests have set, and gives the stream `a` an event. */
async function resetStream(gateway) {
  for (const path of ["/streams/a", "/streams/a/schema", "/schemas?prefix=a", "/streams/a/retention", "/retention?prefix=a"])
    await call(gateway, "DELETE", path);
  await publish(gateway, "a", 1);
}

export function compareRoutes(program) {
  async function start(t, args, options) {
    const common = ["--allow-origin", listedOrigin, "--durable-streams", "/ds", "--shards", "1", "--apply-retention", "off"];
    return Object.assign(await startGateway(t, { ...options, args: [...common, ...args] }), { headers: as("admin") });
  }

  /** `run` receives the options of one build, and returns its responses. */
  const compare = (title, run) => test(title, async (t) => assertSameResponses(t, await Promise.all([run(t, {}), run(t, { program })])));

  compare("an open gateway", async (t, build) => {
    const gateway = await start(t, [], build);
    return record(gateway, await pathsOf(gateway), combine(senders, forms), resetStream);
  });

  compare("each credential", async (t, build) => {
    const gateway = await start(t, await loginSettings(t), build);
    return record(gateway, await pathsOf(gateway), [...combine(credentials, senders), ...combine(credentials, forms)], resetStream);
  });

  compare("during a drain", async (t, build) => {
    const gateway = await start(t, [...(await loginSettings(t)), "--drain", "60s", "--max-connections", "5000"], build);
    await resetStream(gateway);
    const { plain, SSE } = forms;
    return recordDrain(gateway, await pathsOf(gateway), combine({ none: {}, admin: credentials.admin }, { plain, SSE }));
  });

  compare("at a mirror", async (t, build) => {
    const upstream = await start(t, [], build);
    await publish(upstream, "a", 1);
    const gateway = await start(t, [...(await loginSettings(t)), "--mirror", upstream.base, "--mirror-stream", "a"], build);
    await ready(gateway);
    return record(gateway, await pathsOf(gateway), combine(fewCredentials, forms));
  });

  compare("at a replica", async (t, build) => {
    const store = (await PostgresServer.create(t, { fsync: false })).url();
    await publish(await start(t, [], { ...build, store }), "a", 1);
    const gateway = await start(t, [...(await loginSettings(t)), "--read-only"], { ...build, store });
    await ready(gateway);
    return record(gateway, await pathsOf(gateway), combine(fewCredentials, forms));
  });
}
