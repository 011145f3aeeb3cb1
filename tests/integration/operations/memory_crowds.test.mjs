// engines: sqlite
// builds: release
// extended: sqlite
// load: long
//
// The memory that the budget does not count is a constant for each connection, whatever the size of the events. By default, this runs a
// sample of the combinations, and `./dev crowds` runs all. docs/operations/scaling.md states the constants.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { dirname } from "node:path";
import { env } from "node:process";
import { describe, test } from "node:test";
import { makeCertificate } from "../../support/certificate.mjs";
import { assertPeak, heldBytes, inContainer, mebibyte } from "../../support/container.mjs";
import { operatorFile } from "../../support/credentials.mjs";
import { sendCrowd, unfinishedFrame, upgradeHeaders } from "../../support/crowd_clients.mjs";
import { at, call, publish, publishBatch } from "../../support/http.mjs";
import { metric, readMetrics, sum } from "../../support/metrics.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { needsMount } from "../../support/tools.mjs";
import { until, workloadSeconds } from "../../support/wait.mjs";

const limit = 192 * mebibyte;
const count = 1000;
const history = at("history", "/events");

const transports = {
  "HTTP/1.1": { kibibytesMax: 40 },
  TLS: { isSecure: true, kibibytesMax: 64 },
  "HTTP/2": { isHttp2: true, kibibytesMax: 64 },
  "HTTP/2 with TLS": { isHttp2: true, isSecure: true, kibibytesMax: 96 },
};

const upload = (body, query = "", length = {}) => ({
  method: "POST",
  path: at("uploads", `/events${query}`),
  headers: { "content-type": "application/x-ndjson", ...length },
  body,
});
const sizedUpload = (body) => upload(body, "", { "content-length": body.length + 1 });
const message = (text) => ({ path: "/replication", headers: upgradeHeaders, body: unfinishedFrame(text) });
const gzip = { "accept-encoding": "gzip" };

// `request` gets an event, and a cursor that differs between clients. With `isLive`, the events follow the requests.
const kinds = {
  "small uploads": { request: (event) => sizedUpload(event) },
  "batch uploads": { request: (event) => sizedUpload(`${event}\n${event}\n${event}`) },
  "uploads without a length": { request: (event) => upload(`${event}\n${event}\n${event}`) },
  "streaming publishes": { request: (event) => upload("\n".repeat(event.length) + event, "?each=line") },
  "small WebSocket messages": { request: (event) => message(event) },
  "large WebSocket messages": { request: (event) => message(event.repeat(3)) },
  "long-polls": { isLive: true, isPoll: true, compression: gzip, request: () => ({ path: at("live", "/events?after=1&wait=60") }) },
  "long-polls of a pattern": { isLive: true, isPoll: true, compression: gzip, request: () => ({ path: "/events?match=liv*&wait=60" }) },
  pages: { compression: gzip, request: (_, after) => ({ path: `${history}?after=${after}&limit=1`, repeats: 6 }) },
  downloads: { compression: gzip, request: (_, after) => ({ path: `${history}?after=${after}`, headers: { accept: "application/x-ndjson" } }) },
  SSE: { request: (_, after) => ({ path: `${history}?after=${after}`, headers: { accept: "text/event-stream" } }) },
  "live SSE": { isLive: true, request: () => ({ path: at("live", "/events"), headers: { accept: "text/event-stream" } }) },
  "WebSocket subscribers": {
    compression: { "sec-websocket-extensions": "permessage-deflate" },
    request: (_, after) => ({ path: `/replication?stream=history&after=${after}`, headers: upgradeHeaders }),
  },
};

const sample = [
  "batch uploads, HTTP/1.1",
  "uploads without a length, HTTP/2",
  "small WebSocket messages, HTTP/1.1",
  "long-polls, HTTP/2, compressed",
  "live SSE, TLS",
];

async function start(t, { isSecure }) {
  const { certificate, key } = await makeCertificate(dirname(operatorFile("", t)));
  const args = ["--websocket-compression", "on", ...(isSecure ? ["--tls-certificate", certificate, "--tls-key", key] : [])];
  const gateway = await startWithClock(t, { ...inContainer(limit, ...args), unixSocket: true });
  return Object.assign(gateway, { prefersSocket: true });
}

/** Waits until the gateway has done all that the crowd lets it do. */
function untilQuiet(gateway) {
  let before = "";
  let repeats = 0;
  return until(
    async () => {
      const metrics = await readMetrics(gateway);
      const progress = ["memory_reserved_bytes", "events_delivered_total", "refused_total"].map((name) => sum(metrics, `streamld_${name}`));
      const now = `${progress} ${Math.round((await gateway.rss()) / mebibyte)}`;
      repeats = now === before ? repeats + 1 : 0;
      before = now;
      return repeats === 10;
    },
    "the gateway to become quiet",
    workloadSeconds,
  );
}

async function measure(t, kind, transport, headers, eventBytes) {
  const gateway = await start(t, transport);
  const makeEvent = () => JSON.stringify(randomBytes(0.75 * eventBytes).toString("base64"));
  const events = (bytes) => Array.from({ length: bytes / eventBytes }, makeEvent);
  await publishBatch(gateway, "history", events(3_000_000));
  await publish(gateway, "live", 1);
  // The gateway returns freed memory every 15 seconds. The next time comes before any request has waited too long.
  await gateway.advance(15);
  await gateway.advance(12);
  const [idleBytes, idleTotal] = [await gateway.rss("RssAnon"), await gateway.rss()];
  const event = makeEvent();

  await sendCrowd(t, gateway, transport, count, (index) => {
    const request = kind.request(event, index % Math.floor(2_400_000 / eventBytes));
    return { ...request, headers: { ...request.headers, ...headers } };
  });
  if (kind.isLive) {
    await until(async () => (await metric(gateway, "streamld_readers")) === count, "all readers");
    for (const bytes of [eventBytes, 480_000]) await publishBatch(gateway, "live", events(bytes));
  }
  if (kind.isPoll)
    await until(async () => (await metric(gateway, "streamld_readers")) === 0 && (await heldBytes(gateway)) < 10 * mebibyte, "the shared pages");
  await untilQuiet(gateway);

  await publish(gateway, "healthy", 1);
  assert.equal((await call(gateway, "GET", at("healthy", "/events"))).json.events.length, 1);
  // Growth also returns memory, and restarts that interval. Polls and compression free their buffers after that.
  await gateway.advance(kind.isPoll || headers ? 16 : 3);
  await untilQuiet(gateway);
  const budget = await metric(gateway, "streamld_memory_budget_bytes", { pool: "responses" });
  // Beyond the budget, paused uploads over HTTP/1.1 count socket buffers, which are not part of the process.
  // Each counts at most 128 KiB for them. The rest is the start of its body, which is in the process.
  const pausedBytes = (await heldBytes(gateway)) - (await heldBytes(gateway, "responses")) - 1.125 * budget;
  const pausedMax = count - (await metric(gateway, "streamld_refused_total")) - budget / (3 * eventBytes);
  const inKernel = transport.isHttp2 ? 0 : Math.max(0, Math.min(pausedBytes, pausedMax * 128 * 1024));
  const kibibytes = ((await gateway.rss("RssAnon")) - idleBytes - (await heldBytes(gateway)) + inKernel) / count / 1024;
  t.diagnostic(`${Math.round(kibibytes)} KiB per connection are not counted`);
  assert.ok(kibibytes < transport.kibibytesMax, `${kibibytes} KiB per connection`);
  // Overdrafts, paused input and the shares of all uses stay below three times the budget.
  await assertPeak(t, gateway, idleTotal + 3 * budget + count * 1024 * transport.kibibytesMax);
}

describe("a crowd", { skip: needsMount() }, () => {
  for (const [kindName, kind] of Object.entries(kinds))
    for (const [transportName, transport] of Object.entries(transports))
      for (const headers of kind.compression ? [undefined, kind.compression] : [undefined]) {
        const name = `${kindName}, ${transportName}${headers ? ", compressed" : ""}`;
        if (transport.isHttp2 && name.includes("WebSocket")) continue;
        if (env.STREAMLD_TEST_CROWDS !== "all" && !sample.includes(name)) continue;
        for (const bytes of [1000, 60_000]) test(`${name}: events of ${bytes} bytes`, (t) => measure(t, kind, transport, headers, bytes));
      }
});
