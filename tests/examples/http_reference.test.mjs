// engines: sqlite
// builds: release
// tools: jq
//
// The pages of the HTTP reference: their examples, and the responses that they describe without an example.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { responseChecker } from "./support/responses.mjs";

async function runPage(t, name) {
  const page = await openManualPage(t, `docs/reference/${name}`);
  await page.run();
  return { page, check: responseChecker(page) };
}

test("http-publish.md and http.md", async (t) => {
  const { page, check } = await runPage(t, "http-publish.md");

  await t.test("a retry with an idempotency key gets the original response", async () => {
    const request = { json: { id: 4 }, headers: { "Idempotency-Key": "order-4" }, fields: { stream: "orders", sequence: 4 } };
    await check("POST /streams/orders/events", 201, request);
    await check("POST /streams/orders/events", 201, request);
  });

  await t.test("an empty body closes a stream", async () => {
    await check("POST /streams/job.7/events?close=true", 200, { fields: { stream: "job.7", head: 0, closed: true } });
  });

  await t.test("a Publish message over HTTP", async () => {
    const response = await fetch(`${page.url()}/events/messages`, {
      method: "POST",
      headers: { "Content-Type": "application/x-ndjson" },
      body: '{"@type":"Publish","stream":"audit","payload":{"user":1},"idempotencyKey":"login-1"}\n',
    });
    assert.equal(response.status, 200);
    assert.deepEqual(await response.json(), { results: [{ "@type": "Published", stream: "audit", sequence: 1 }] });
  });

  await t.test("conditional requests", async () => {
    const publishIf = (headers, stream, status) => check(`POST /streams/${stream}/events`, status, { json: 1, headers });
    await check("PUT /streams/drafts", 201, { fields: { head: 0, count: 0 } });
    await check("DELETE /streams/drafts", 204);

    await publishIf({ "If-Match": 'W/"4"' }, "orders", 412);
    await publishIf({ "If-Match": '"3", "4-1"' }, "orders", 201);
    await publishIf({ "If-None-Match": "*" }, "orders", 412);
    await publishIf({ "If-Match": "*" }, "drafts", 412);
    await publishIf({ "If-None-Match": "*" }, "drafts", 201);
  });

  await t.test("an array is a batch", async () => {
    await check("POST /streams/load/events?each=element", 201, { json: [0.4, 0.7], fields: { first: 1, last: 2 } });
  });

  await t.test("unknown and contradictory parameters", async () => {
    await check("GET /streams/orders/events?limt=1", 400);
    await check("GET /streams/orders/events?_=1&utm_source=x", 200);
    await check("POST /streams/orders/events?key=a&ttl=5&close=true", 400, { json: 1 });
  });

  await t.test("an event can be published as an envelope, unless it is a tombstone", async () => {
    const headers = { "Content-Type": "application/x-ndjson; profile=envelope" };
    const event = async (path) => (await check(`GET ${path}`, 200)).json;
    await check("POST /streams/stock/events?key=tea&tombstone=true", 201);

    await check("POST /streams/copy/events", 201, { headers, json: await event("/streams/orders/events/1") });
    await check("POST /streams/copy/events", 400, { headers, json: await event("/streams/stock/events/1") });
  });

  await t.test("tickets and built-in files", async () => {
    await check("POST /tickets", 201, { fields: { expiresIn: 30 } });
    const [styleSheet] = (await check("GET /", 200)).text.match(/assets\/[^"]*\.css/);
    const filesByType = {
      "text/html": ["", "examples/eventsource.html"],
      "text/css": [styleSheet],
      "text/javascript": ["streamld/client.js", "streamld/collection.js", "streamld/store.js", "streamld/chart.js", "streamld/worker.js"],
      "application/gzip": ["streamld/client.tgz"],
      "application/json": ["openapi.json", "asyncapi.json"],
      "application/ld+json": ["streamld/context.jsonld"],
      "text/turtle": ["streamld/model/envelope.ttl"],
      "text/plain": ["problems/event-gone"],
    };
    for (const [type, files] of Object.entries(filesByType)) {
      for (const file of files) assert.equal((await check(`GET /${file}`, 200)).headers["content-type"].split(";")[0], type, file);
    }
  });
});

test("http-read.md", async (t) => {
  const { check } = await runPage(t, "http-read.md");
  const { etag } = (await check("GET /streams/orders/events", 200)).headers;

  await check("GET /streams/orders/events", 304, { headers: { "If-None-Match": etag } });
  const backward = await check("GET /streams/orders/events?before=4&limit=2", 200, { fields: { after: 1 } });
  assert.deepEqual(
    backward.json.events.map((event) => event.sequence),
    [2, 3],
  );
  await check("GET /streams/orders/events?since=-2h&until=-1h", 200, { fields: { events: [] } });
  await check("GET /streams/orders/events?after=4&wait=1", 200, { fields: { events: [], after: 4, next: 4, head: 4, oldestAvailable: 1 } });
  const range = await check("GET /streams/orders/events?last=1", 200, { headers: { Accept: "application/x-ndjson" } });
  assert.partialDeepStrictEqual(JSON.parse(range.text), { streamId: "orders", sequence: 4, isSnapshot: false, payload: { id: 4 } });
  await check("GET /streams/orders/events?before=4&after=1", 400);
  await check("GET /events?prefix=orders&before=4", 400);
  await check("GET /streams/orders/events/2", 200, { fields: { sequence: 2, payload: { id: 2 } } });
  const billing = { consumer: "billing", stream: "orders", offset: 3, head: 4, lag: 1, lost: 0 };
  await check("GET /streams/orders/consumers/billing", 200, { fields: billing });
  await check("GET /streams/orders/consumers", 200, { fields: { consumers: [{ consumer: "billing", offset: 3, lag: 1, lost: 0 }] } });
  await check("DELETE /streams/orders/consumers/billing", 204);
  await check("DELETE /streams/orders/events?through=3", 200);
  await check("GET /streams/orders/consumers/billing", 200, { fields: { offset: 0, lag: 4, lost: 3 } });
});

test("buckets.md", (t) => runPage(t, "buckets.md"));

test("http-admin.md", async (t) => {
  const { check } = await runPage(t, "http-admin.md");

  await check("DELETE /streams/orders/events?through=1", 200, { fields: { stream: "orders", removed: 1, oldestAvailable: 2, head: 4 } });
  await check("PUT /streams/orders/retention?dry-run=true", 200, {
    json: { count: 1 },
    fields: { streams: [{ stream: "orders", events: 2, kept: 1, held: 0, consumers: [] }], examined: 1, exempt: 0 },
  });
  const schema = { type: "object" };
  await check("PUT /schemas?prefix=job.&mode=count", 200, {
    json: schema,
    fields: { prefix: "job.", mode: "count", source: "store", misfits: 0, schema },
  });

  for (const [ofStream, ofPrefix, json] of [
    ["retention", "retention", { count: 1000, guardConsumers: true }],
    ["schema", "schemas", { required: ["id"] }],
  ]) {
    const own = await check(`PUT /streams/orders/${ofStream}`, 200, { json, fields: { stream: "orders", source: "store" } });
    const inherited = await check(`GET /streams/job.7/${ofStream}`, 200, { fields: { prefix: "job." } });
    await check(`GET /${ofPrefix}`, 200, { fields: { rules: [inherited.json, own.json] } });
    await check(`DELETE /streams/orders/${ofStream}`, 204);
    await check(`DELETE /${ofPrefix}?prefix=job.`, 204);
    assert.deepEqual((await check(`GET /streams/job.7/${ofStream}`, 200)).json, { stream: "job.7" });
  }

  await check("PUT /streams/drafts", 201);
  await check("GET /streams?limit=1", 200, { fields: { next: "drafts" } });
  await check("PUT /streams/orders/consumers/billing", 200, { json: { offset: 2 } });
  const preview = { removed: 2, consumers: [{ consumer: "billing", offset: 2 }], subscriptions: 0 };
  await check("DELETE /streams/orders/events?through=3&dry-run=true", 200, { fields: preview });
  await check("DELETE /streams/orders/events?through=2&guard=consumers", 200, { fields: { removed: 1 } });
  await check("DELETE /streams/orders", 204);
  await check("POST /streams/orders/events", 201, { json: 1, fields: { sequence: 5 } });
});

test("http-monitoring.md, and the internal paths that http.md names", async (t) => {
  const { page, check } = await runPage(t, "http-monitoring.md");
  const headers = { Host: "other.example" };
  await page.shell("streamld publish orders 1 2 3 4");

  await check("GET /streams/orders/activity?from=-3h&steps=3", 200, { fields: { after: 0, counts: [0, 0, 4], head: 4, oldestAvailable: 1 } });
  assert.equal((await check("GET /healthz", 200, { headers })).text.trim(), "ok");
  assert.match((await check("GET /metrics", 200)).text, /^streamld_connections /m);
  await check("GET /metrics", 403, { headers });
  await check("GET /overview", 200, { fields: { windowMs: 0, events: 0, streams: 1, busiestStreams: [] } });
  await check("GET /streamld/status", 200, { fields: { store: "writable", problemsTruncated: false, filtered: false } });
  await check("GET /streamld/status", 403, { headers });

  const subscriber = (await fetch(`${page.url()}/events?stream=orders&stream=refunds`)).body.getReader();
  await subscriber.read();
  const [{ transport, cursor, lag, client }] = (await check("GET /subscriptions?stream=orders", 200)).json.subscriptions;
  await subscriber.cancel();
  assert.deepEqual({ transport, cursor, lag, client }, { transport: "sse", cursor: 4, lag: 0, client: "127.0.0.1" });

  assert.equal((await check("GET /doctor/echo", 200, { headers: { "Last-Event-ID": "7" } })).json.headers["Last-Event-ID"], "7");
  await check("GET /doctor/path/a%2Fb", 200, { fields: { encodedText: "a%2Fb" } });
  assert.match((await check("GET /doctor/stream?events=1", 200)).text, /data: 1\n\nevent: end\n/);
  await check("POST /streamld/mirror", 400);
});
