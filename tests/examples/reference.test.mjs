// engines: sqlite
// builds: release
// tools: jq
//
// The examples of the pages about events and subscriptions print what the pages show.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

async function runPage(t, name) {
  const page = await openManualPage(t, `docs/reference/${name}`);
  await page.run();
  return page;
}

/** The HTTP status of a request that curl makes in the reader's shell. */
async function statusOf(page, options, path) {
  return Number(await page.shell(`curl -o /dev/null -w '%{http_code}' ${options} "${page.url()}${path}"`));
}

test("events.md: the examples, the diagram of compaction, and when a page reports a gap", async (t) => {
  const page = await runPage(t, "events.md");

  assert.equal(await statusOf(page, "", "/streams/stock/events?after=0"), 200);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=0&strict=true"), 409);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=1"), 409);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=1&strict=false"), 200);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=1&wait=0"), 409);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=2&wait=0"), 200);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=99"), 409);
  assert.equal(await statusOf(page, "", "/streams/stock/events?after=99&strict=false"), 200);

  const events = `${page.url()}/streams/compacted/events`;
  for (const key of ["tea", "milk", "tea", "tea", "rice", "rice", "salt"]) await fetch(`${events}?key=${key}`, { method: "POST", body: "{}" });
  await fetch(`${events}?through=4&keep-latest=true`, { method: "DELETE" });
  async function sequences(query) {
    const response = await fetch(`${events}?${query}`, { headers: { Accept: "application/x-ndjson" } });
    const lines = (await response.text()).trim().split("\n");
    return lines.map((line) => JSON.parse(line).sequence);
  }
  assert.deepEqual(await sequences("from=latest"), [2, 4, 6, 7]);
  assert.deepEqual(await sequences("after=2&latestThrough=2"), [4, 5, 6, 7]);
  assert.equal(await statusOf(page, "", "/streams/compacted/events?after=2&wait=0"), 409);
});

test("sse.md: the examples, the statuses that stop EventSource, event names, and the data of a tombstone", async (t) => {
  const page = await runPage(t, "sse.md");
  const resumeAfter = (id) => statusOf(page, `-H 'Accept: text/event-stream' -H 'Last-Event-ID: ${id}'`, "/streams/orders/events");

  await fetch(`${page.url()}/streams/orders/events?through=1`, { method: "DELETE" });
  const gap = await page.shell(`curl -H 'Accept: text/event-stream' '${page.url()}/streams/orders/events?after=0&gap=event'`);
  assert.match(gap, /^event: gap\nid: gap\.trimmed\.0\ndata: {"@type":"GapSignal",.*"reason":"trimmed"}$/m);
  assert.equal(await resumeAfter(0), 409);
  assert.equal(await resumeAfter("gap.trimmed.0"), 409);
  assert.equal(await resumeAfter(2), 204);

  const named = await page.shell(`curl '${page.url()}/streams/orders/events?last=1&event=key&format=payload&gap=event'`);
  assert.match(named, /^event: eu\ndata: {"id":2}$/m);

  const events = `${page.url()}/streams/rows/events`;
  await page.shell(`curl -X POST '${events}?key=tea&tombstone=true' '${events}?close=true'`);
  assert.match(await page.shell(`curl '${events}?after=0&format=payload'`), /^data: null$/m);
});

test("patterns.md: the examples, a range, and a pattern has no snapshots", async (t) => {
  const page = await runPage(t, "patterns.md");

  const range = `curl -H 'Accept: application/x-ndjson' '${page.url()}/events?match=orders.*'`;
  const events = await page.shell(`${range} | jq -c 'select(has("@type") | not) | [.streamId, .sequence, .payload.id]'`);
  assert.equal(events, '["orders.eu",1,1]\n["orders.us",1,2]\n');
  assert.match(await page.shell("streamld read --match 'orders.*' --consumer billing --format payload"), /^{"id":2}\n/);
  assert.equal(await statusOf(page, "", "/events?prefix=orders.&from=snapshot"), 400);

  await page.shell("streamld close orders.us");
  const end = /^event: end\nid: (.+)\ndata: {"@type":"StreamEnded","stream":"orders.us",.*"position":"\1"}$/m;
  await until(() => end.test(page.output("subscriber")), "the end of one stream");
});

test("payloads.md: the examples", async (t) => {
  await runPage(t, "payloads.md");
});

test("filters.md: the examples, and `where` tests only equality", async (t) => {
  const page = await runPage(t, "filters.md");

  assert.equal(await statusOf(page, "", "/streams/orders/events?where=/status!=open"), 400);
  assert.equal(await statusOf(page, "", "/streams/orders/events?where=/total=%22%3E5%22"), 200);
});

test("presence.md: the examples", async (t) => {
  const page = await runPage(t, "../guides/presence.md");

  assert.equal(await statusOf(page, "", "/streams/workers/events/2"), 200);
});
