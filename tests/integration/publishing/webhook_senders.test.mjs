// engines: sqlite
// builds: broad asan release
// http2: yes
//
// Deliveries of Stripe, Shopify, Slack and Svix, and of the CloudEvents brokers Azure Event Grid and Knative.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { describe, test } from "node:test";
import { as, assertAsksForToken, assertWantsMoreRights, dateIn, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call } from "../../support/http.mjs";

const secret = "whsec_c2VjcmV0";
const hmac = (text, encoding, key = secret) => createHmac("sha256", key).update(text).digest(encoding);

/** For each sender: its scheme, and the body and headers of a delivery. */
const senders = {
  stripe: {
    body: ({ id, type, attempt }) => ({ data: { object: { id: "ch_1", type: "card" } }, id, pending_webhooks: attempt, type }),
    headers: ({ time }, body) => ({ "stripe-signature": `t=${time},v1=${"0".repeat(64)},v1=${hmac(`${time}.${body}`, "hex")},v0=00` }),
  },
  shopify: {
    hasTime: false,
    body: ({ attempt }) => ({ id: 7, attempt }),
    // One action in a shop causes deliveries for several subscriptions, all with the same event ID.
    headers: ({ id, type }, body) => ({
      "x-shopify-hmac-sha256": hmac(body, "base64"),
      "x-shopify-topic": type,
      "x-shopify-event-id": "e-1",
      "x-shopify-webhook-id": `w-${id}`,
    }),
  },
  slack: {
    body: ({ id, type, attempt }) => ({ type: "event_callback", event: { type }, event_id: id, attempt }),
    headers: ({ time }, body) => ({ "x-slack-request-timestamp": time, "x-slack-signature": `v0=${hmac(`v0:${time}:${body}`, "hex")}` }),
  },
  svix: {
    scheme: "standard",
    body: ({ type }) => ({ type }),
    headers: ({ id, time }, body) => ({
      "svix-id": id,
      "svix-timestamp": time,
      "svix-signature": `v1,${hmac(`${id}.${time}.${body}`, "base64", "secret")}`,
    }),
  },
};

describe("webhook senders", () => {
  const lines = Object.entries(senders).map(([name, { scheme = name }]) => `${name}* ${scheme} ${secret}\n`);
  const tokens = operatorFile(tokenLines({ reader: { subscribe: ["*"] }, broker: { publish: ["cloud.*"] } }));
  const gateway = sharedGateway({ args: ["--webhooks", operatorFile(lines.join("")), "--tokens", tokens] });
  const read = async (stream, query = "") => (await call(gateway, "GET", at(stream, `/events${query}`), { headers: as("reader") })).json;

  for (const [name, sender] of Object.entries(senders)) {
    test(`${name}: a retry is stored once, the type is the key, and a forged or old delivery is refused`, async () => {
      const send = (changes, tampering = "") => {
        const delivery = { id: "evt_1", type: "order.created", attempt: 1, time: dateIn(0), ...changes };
        const body = JSON.stringify(sender.body(delivery), null, 2);
        return call(gateway, "POST", at(name, "/events"), { headers: sender.headers(delivery, body), body: body + tampering });
      };

      assert.equal((await send()).status, 201);
      for (const retry of [await send(), await send({ attempt: 2 })]) {
        assert.deepEqual([retry.status < 300, retry.headers["idempotency-replayed"]], [true, "true"], retry.text);
      }
      assert.equal((await send({ id: "evt_2", type: "order.paid" })).status, 201);
      assert.match(assertProblem(await send({ id: "evt_3" }, " "), 401, "unauthorized").detail, /signature/);
      if (sender.hasTime !== false) {
        assert.match(assertProblem(await send({ id: "evt_3", time: dateIn(-600) }), 401, "unauthorized").detail, /timestamp/);
      }

      const keys = (await read(name)).events.map((event) => event.key);
      assert.deepEqual(keys, ["order.created", "order.paid"]);
    });
  }

  test("Shopify's deliveries of one action to two subscriptions of one topic are both stored", async () => {
    for (const id of ["1", "2", "1"]) {
      const body = JSON.stringify({ fields: id });
      await call(gateway, "POST", at("shopify.twice", "/events"), { headers: senders.shopify.headers({ id, type: "products/update" }, body), body });
    }

    assert.equal((await read("shopify.twice")).head, 2);
  });

  test("Slack gets its signed challenge back, and nothing is stored", async () => {
    const body = JSON.stringify({ type: "url_verification", challenge: 'say "this"' });
    const send = (signed) => call(gateway, "POST", at("slack.new", "/events"), { headers: senders.slack.headers({ time: dateIn(0) }, signed), body });

    const answer = await send(body);

    assert.deepEqual([answer.status, answer.json], [200, { challenge: 'say "this"' }]);
    assertProblem(await send("{}"), 401, "unauthorized");
    assertProblem(await call(gateway, "GET", at("slack.new"), { headers: as("reader") }), 404, "unknown-stream");
  });

  const brokerUrl = (stream) => at(stream, `/events?cloudevents=true&access_token=${tokenOf("broker")}`);

  test("Event Grid passes validation if its token may publish, and its events are valid CloudEvents", async () => {
    const origin = "eventgrid.azure.net";
    const validate = (path) => call(gateway, "OPTIONS", path, { headers: { origin, "webhook-request-origin": origin } });
    const event = { specversion: "1.0", id: "1", source: "/storage", type: "BlobCreated", dataschema: "#", data: {} };
    const headers = { origin, "content-type": "application/cloudevents+json; charset=utf-8" };

    const allowed = await validate(brokerUrl("cloud.grid"));
    for (const _ of [1, 2])
      assert.equal((await call(gateway, "POST", brokerUrl("cloud.grid"), { headers, body: JSON.stringify(event) })).status, 201);

    assert.deepEqual([allowed.status, allowed.headers["webhook-allowed-origin"]], [200, origin]);
    assertWantsMoreRights(await validate(brokerUrl("other")));
    assertAsksForToken(await validate(at("cloud.grid", "/events")));
    const stored = (await read("cloud.grid", "?format=cloudevents")).map(({ type, dataschema }) => [type, dataschema]);
    assert.deepEqual(stored, [["BlobCreated", undefined]]);
  });

  test("Knative gets an empty response, and a retry is recognized by source and ID", async () => {
    const send = (source, prefer) => {
      const headers = { ...(prefer && { prefer }), "ce-specversion": "1.0", "ce-id": "7", "ce-source": source, "ce-type": "order" };
      return call(gateway, "POST", brokerUrl("cloud.knative"), { headers, body: "{}" });
    };

    for (const source of ["/a", "/a", "/b"]) {
      const { status, text, headers } = await send(source, "wait=5, reply");
      assert.deepEqual([status, text, headers["content-type"]], [202, "", undefined]);
    }

    assert.equal((await send("/a")).json.sequence, 3, "other publishers are not deduplicated");
  });
});
