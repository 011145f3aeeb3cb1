// engines: sqlite postgres
// builds: broad asan
//
// The cost of a pattern follows what its readers may read, and does not grow with the number of shards.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, tokenOf } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { brief, patternReaders } from "../../support/pattern_readers.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { WsClient } from "../../support/websocket.mjs";

const storeReads = (gateway) => metric(gateway, "streamld_store_reads_total");
const nextEvent = async (client) => brief(await client.typed("ReplicationFrame"));

async function subscribe(t, gateway, role, options) {
  const client = await WsClient.open(gateway, "", { headers: role ? as(role) : {} });
  t.after(() => client.terminate());
  await client.ask({ "@type": "SubscriptionRequest", match: "orders.*", ...options });
  await client.typed("CaughtUp");
  return client;
}

test("a returning tenant reads only its own part of the journal", async (t) => {
  const gateway = await startClosedGateway(t, {
    tenant: { subscribe: ["orders.1", "orders.4199*", "orders.7"] },
    stranger: { subscribe: ["users.1"] },
    reseller: { subscribe: streamNames("orders", 10).map((name) => `${name}*99`) },
  });
  const start = (await call(gateway, "GET", "/events?match=orders.*&wait=0")).json.next;
  const events = eventsFor(streamNames("orders", 4200));
  for (let from = 0; from < events.length; from += 700) await publishMany(gateway, events.slice(from, from + 700));
  await call(gateway, "DELETE", at("orders.7"));
  const readAs = async (role) => (await patternReaders["a range"]({ ...gateway, headers: as(role) }, "orders.*", start)).items.map(brief);

  const before = await storeReads(gateway);
  assert.deepEqual(await readAs("tenant"), ["orders.1:1", "orders.4199:1", "orders.7:deleted"]);
  assert.deepEqual(await readAs("stranger"), []);
  // Each reader needs the head and one page. The whole journal has nine pages.
  const reads = (await storeReads(gateway)) - before;
  assert.ok(reads <= 8, `${reads} reads of the store`);

  assert.equal((await readAs("reseller")).length, 41, "the prefixes match too many streams for a merge");
});

for (const options of [{}, { conflate: "100ms" }])
  test(`a new token changes the streams of an idle subscriber from then on: ${JSON.stringify(options)}`, async (t) => {
    const gateway = await startClosedGateway(t, { first: { subscribe: ["orders.1"] }, second: { subscribe: ["*.2"] } }, ["--shards", "1"]);
    // The witness shows that the client's shard knows of an event.
    const [client, witness] = [await subscribe(t, gateway, "first", options), await subscribe(t, gateway, "tester")];
    for (const [role, own, other] of [
      ["first", "orders.1", "orders.2"],
      ["second", "orders.2", "orders.1"],
      ["first", "orders.1", "orders.2"],
    ]) {
      await client.ask({ "@type": "Authenticate", token: tokenOf(role) });
      await publish(gateway, other, 1);
      const sequence = await publish(gateway, own, 1);
      assert.equal(await nextEvent(client), `${own}:${sequence}`);
      // With conflation, the next token arrives before the tick that follows this event. Its key keeps it from being replaced.
      await publish(gateway, other, 1, { query: "?key=late" });
      for (let n = 0; n < 3; n += 1) await nextEvent(witness);
    }
  });

test("the events of other tenants do not count as a subscriber's lag", async (t) => {
  const gateway = await startClosedGateway(t, { tenant: { subscribe: ["orders.1"] } }, ["--shards", "1"]);
  await subscribe(t, gateway, "tenant");
  const witness = await subscribe(t, gateway, "tester");
  await publish(gateway, "orders.2", 1);
  await witness.frame("orders.2");
  const { subscriptions } = (await call(gateway, "GET", "/subscriptions")).json;
  assert.deepEqual(
    subscriptions.map(({ lag }) => lag),
    [0, 0],
  );
});

test("all shards share one read of the journal", async (t) => {
  const gateway = await startGateway(t, { args: ["--shards", "8"] });
  const clients = await Promise.all(Array.from({ length: 48 }, () => subscribe(t, gateway)));
  const before = await storeReads(gateway);
  for (let n = 1; n <= 20; n += 1) {
    await publish(gateway, "orders.1", n);
    for (const client of clients) assert.equal(await nextEvent(client), `orders.1:${n}`);
  }
  // A commit can be reported again by a notification and by a poll.
  const reads = (await storeReads(gateway)) - before;
  assert.ok(reads <= 4 * 20, `${reads} reads of the store`);
});
