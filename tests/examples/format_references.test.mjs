// engines: sqlite
// builds: release
// tools: jq
//
// Runs the reference pages for JSON-LD, Durable Streams, CloudEvents and JSON Schema.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openManualPage } from "../support/manual_page.mjs";
import { responseChecker } from "./support/responses.mjs";

async function runPage(t, name) {
  const page = await openManualPage(t, `docs/reference/${name}`);
  await page.run();
  return responseChecker(page);
}

test("json-ld.md: the examples, and a linked-data payload keeps its context", async (t) => {
  const check = await runPage(t, "json-ld.md");
  const payload = { "@context": { name: "https://schema.org/name" }, name: "Ada" };

  await check("POST /streams/people/events", 201, { json: payload, headers: { "Content-Type": "application/ld+json" } });
  await check("GET /streams/people/events/1", 200, { headers: { Accept: "application/ld+json" }, fields: { payload } });
});

test("durable-streams.md: the examples, streams of the HTTP API, and producers", async (t) => {
  const check = await runPage(t, "durable-streams.md");
  const append = { json: { id: 2 }, headers: { "Producer-Id": "shop", "Producer-Epoch": "0", "Producer-Seq": "0" } };

  assert.equal((await check("HEAD /ds/chat/7", 200)).headers["content-type"], "application/json");
  await check("DELETE /ds/chat/7", 204);
  await check("POST /streams/orders/events?key=eu", 201, { json: { id: 1 } });
  assert.deepEqual((await check("GET /ds/orders?offset=-1", 200)).json, [{ id: 1 }]);
  await check("POST /ds/orders", 200, append);
  await check("POST /ds/orders", 204, append);
});

test("cloudevents.md: the examples, the other modes, and generated attributes", async (t) => {
  const check = await runPage(t, "cloudevents.md");
  const event = (id) => ({ specversion: "1.0", id, source: "/shop", type: "order.paid" });
  const publish = (type, json, fields) =>
    check("POST /streams/orders/events?cloudevents=true", 201, { json, fields, headers: { "Content-Type": type } });

  await publish("application/cloudevents+json", event("c"), { sequence: 2 });
  await publish("application/cloudevents-batch+json", [event("d"), event("e")], { first: 3, last: 4 });
  await check("POST /streams/prices/events?key=tea", 201, { json: { cents: 350 } });
  const { epoch } = (await check("GET /streams/prices", 200)).json;
  await check("GET /streams/prices/events/1?format=cloudevents", 200, {
    fields: {
      id: `1.${epoch}`,
      source: "/streams/prices",
      type: "streamld.event",
      sequence: "0000000000000001",
      subject: "tea",
      partitionkey: "tea",
      data: { cents: 350 },
    },
  });
});

test("json-schema.md: the examples, and the schema `true` exempts a stream", async (t) => {
  const check = await runPage(t, "json-schema.md");
  const text = { json: "hello", headers: { "Content-Type": "text/plain" } };

  await check("POST /streams/orders.eu/events", 422, text);
  await check("PUT /streams/orders.eu/schema", 200, { json: true });
  await check("POST /streams/orders.eu/events", 201, text);
});
