// engines: sqlite postgres
// builds: broad asan tsan
//
// The gateway skips most of a bulk load when it reads the journal for all subscribers. Each of them still gets exactly its events.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { brief } from "../../support/pattern_readers.mjs";
import { psqlOk } from "../../support/postgres.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { streamNames } from "../../support/publish_many.mjs";
import { WsClient } from "../../support/websocket.mjs";

const grants = { importer: { subscribe: ["orders.importer.*"] }, neighbor: { subscribe: ["orders.neighbor"] } };
const start = (t) => startClosedGateway(t, grants, ["--shards", "3"]);
const storeReads = (gateway) => metric(gateway, "streamld_store_reads_total");

/** Each subscriber has its own connection, so that the subscribers spread over the shards. */
async function subscribe(t, gateway, role) {
  const client = await WsClient.open(gateway, "", { headers: as(role) });
  t.after(() => client.terminate());
  await client.ask({ "@type": "SubscriptionRequest", match: "orders.*" });
  await client.typed("CaughtUp");
  return client;
}

/** Publishes one event for each element of `streams`. One transaction makes the gateway find the whole backlog at once. */
function load(gateway, streams, payload) {
  const rows = `(VALUES ${streams.map((stream) => `('${stream}')`).join(",")}) AS streams`;
  if (gateway.engine === "postgres") return psqlOk(gateway.store, `SELECT count(streamld.publish(column1, '"${payload}"')) FROM ${rows};`);
  return sqliteOk(gateway.path, `INSERT INTO streamld_publish (stream, payload) SELECT column1, '"${payload}"' FROM ${rows};`);
}

/** The events before the one whose payload is "end". */
async function receive(client, payload) {
  for (const events = []; ;) {
    const { event } = await client.typed("ReplicationFrame");
    if (event.payload === "end") return events;
    assert.ok(event.payload === payload, `the payload of ${brief(event)}`);
    events.push(brief(event));
  }
}

const loads = {
  "4 MB in one stream": { streams: ["orders.importer.0"], eventsEach: 200, payload: "x".repeat(20_000) },
  "5,000 journal entries": { streams: streamNames("orders.importer", 5000).sort(), eventsEach: 1, payload: "x" },
};

for (const [name, { streams, eventsEach, payload }] of Object.entries(loads))
  test(`each tenant gets exactly its events through a bulk load of ${name}`, async (t) => {
    const gateway = await start(t);
    const [importer, ...neighbors] = await Promise.all(["importer", "neighbor", "neighbor"].map((role) => subscribe(t, gateway, role)));

    await publish(gateway, "orders.neighbor", JSON.stringify(payload));
    await load(gateway, [...streams.flatMap((stream) => Array(eventsEach).fill(stream)), "orders.neighbor"], payload);
    await publish(gateway, "orders.neighbor", JSON.stringify(payload));
    await load(gateway, [streams[0], "orders.neighbor"], "end");

    for (const neighbor of neighbors)
      assert.deepEqual(await receive(neighbor, payload), ["orders.neighbor:1", "orders.neighbor:2", "orders.neighbor:3"]);
    const imported = streams.flatMap((stream) => Array.from({ length: eventsEach }, (_, n) => `${stream}:${n + 1}`));
    assert.deepEqual(await receive(importer, payload), imported);
  });

test("payloads that no subscriber may read cost few reads of the store", async (t) => {
  const gateway = await start(t);
  const neighbor = await subscribe(t, gateway, "neighbor");
  const before = await storeReads(gateway);

  await load(gateway, Array(100).fill("orders.importer.0"), "x".repeat(100_000));
  await publish(gateway, "orders.neighbor", '"end"');

  assert.deepEqual(await receive(neighbor), []);
  // The payloads alone would take about 50 reads.
  const reads = (await storeReads(gateway)) - before;
  assert.ok(reads <= 10, `${reads} reads of the store`);
});
