// engine: sqlite
// The examples of the reference pages print what the pages show.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "./support/manual_page.mjs";

async function runPage(t, name) {
  const page = await openManualPage(t, `docs/reference/${name}`);
  await page.run();
  return page;
}

/** The HTTP status of a request that curl makes in the reader's shell. */
async function statusOf(page, options, path) {
  return Number(await page.shell(`curl -o /dev/null -w '%{http_code}' ${options} "${page.url()}${path}"`));
}

test("http.md: the examples, conditional requests and unknown parameters", async (t) => {
  const page = await runPage(t, "http.md");
  const publishIf = (condition, stream) => statusOf(page, `-H '${condition}' --json 1`, `/streams/${stream}/events`);

  assert.equal(await publishIf('If-Match: W/"4"', "orders"), 412);
  assert.equal(await publishIf('If-Match: "3", "4-1"', "orders"), 201);
  assert.equal(await publishIf("If-None-Match: *", "orders"), 412);
  assert.equal(await publishIf("If-Match: *", "drafts"), 412);
  assert.equal(await publishIf("If-None-Match: *", "drafts"), 201);
  assert.equal(await statusOf(page, "", "/streams/orders/events?limt=1"), 400);
  assert.equal(await statusOf(page, "", "/streams/orders/events?_=1&utm_source=x"), 200);
});

test("events.md: the examples, and a page reports a gap only with `wait`", async (t) => {
  const page = await runPage(t, "events.md");

  assert.equal(await statusOf(page, "", "/streams/stock/events?after=1"), 200);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=1&wait=0"), 409);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=2&wait=0"), 200);
});

test("sse.md: the examples, and the statuses that stop EventSource", async (t) => {
  const page = await runPage(t, "sse.md");
  const resumeAfter = (id) => statusOf(page, `-H 'Accept: text/event-stream' -H 'Last-Event-ID: ${id}'`, "/streams/orders/events");

  assert.equal(await resumeAfter(0), 409);
  assert.equal(await resumeAfter(2), 204);
});

test("patterns.md: the examples, and a pattern has no snapshots", async (t) => {
  const page = await runPage(t, "patterns.md");

  assert.equal(await statusOf(page, "", "/events?prefix=orders.&from=snapshot"), 400);
});

test("live-views.md: the examples, and `before` excludes start options", async (t) => {
  const page = await runPage(t, "../guides/live-views.md");

  assert.equal(await statusOf(page, "", "/streams/orders/events?before=4&after=1"), 400);
});

test("authentication.md: the examples, and the requests that it says are rejected", async (t) => {
  const page = await runPage(t, "authentication.md");
  const saveOffset = (consumer) =>
    statusOf(page, `-X PUT -H "Authorization: Bearer $JWT" --json '{"offset":1}'`, `/streams/orders.eu/consumers/${consumer}`);

  assert.equal(await saveOffset("billing"), 200);
  assert.equal(await saveOffset("mailer"), 403);
  assert.equal(await statusOf(page, '-b "session=$JWT"', "/streams/orders.eu"), 401);
  assert.equal(await statusOf(page, `-b "session=$JWT" -H 'Origin: https://other.example'`, "/streams/orders.eu"), 403);
  assert.equal(await statusOf(page, "-H 'Accept: text/event-stream'", "/streams/orders.eu/events?ticket=$TICKET"), 401);
});

test("json-schema.md: the examples, and the schema `true` exempts a stream", async (t) => {
  const page = await runPage(t, "json-schema.md");
  const publishText = () => statusOf(page, "-H 'Content-Type: text/plain' -d hello", "/streams/orders.eu/events");

  assert.equal(await publishText(), 422);
  assert.equal(await statusOf(page, "-X PUT --json true", "/streams/orders.eu/schema"), 200);
  assert.equal(await publishText(), 201);
});

test("presence.md: the examples", async (t) => {
  const page = await runPage(t, "../guides/presence.md");

  assert.equal(await statusOf(page, "", "/streams/workers/events/2"), 200);
});
