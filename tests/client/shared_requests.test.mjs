// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// Without a WebSocket, concurrent publishes share requests. Each call keeps its order, its idempotency key and its result.

import assert from "node:assert/strict";
import { it } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { readAll } from "../support/http.mjs";
import { setSchema } from "../support/schemas.mjs";
import { within } from "../support/wait.mjs";
import { connectOver } from "./support/every_transport.mjs";

const numbers = (count) => Array.from({ length: count }, (_, n) => n + 1);
const payloadsOf = async (gateway, stream) => (await readAll(gateway, stream)).map(({ payload }) => payload);

/** `onShared(send, count)` handles the requests that publishes share. */
async function start(t, onShared = (send) => send()) {
  const gateway = await startGateway(t);
  const requests = { alone: 0, shared: 0, longest: 0 };
  function countingFetch(url, init) {
    if (init.method !== "POST") return fetch(url, init);
    if (!url.endsWith("/events/messages")) {
      requests.alone += 1;
      return fetch(url, init);
    }
    requests.longest = Math.max(requests.longest, init.body.length);
    return onShared(() => fetch(url, init), ++requests.shared);
  }
  return { gateway, requests, client: connectOver(t, gateway, "sse", { fetch: countingFetch }) };
}

async function assertPublishedOnce({ gateway, client }, count) {
  const results = await within(Promise.all(numbers(count).map((n) => client.publish("s", n))), "the publishes");
  assert.deepEqual(
    results.map(({ sequence }) => sequence),
    numbers(count),
  );
  assert.deepEqual(await payloadsOf(gateway, "s"), numbers(count));
}

it("a thousand calls need a few requests", async (t) => {
  const site = await start(t);

  await assertPublishedOnce(site, 1000);

  assert.ok(site.requests.alone + site.requests.shared <= 8, JSON.stringify(site.requests));
});

it("large payloads keep the shared requests small", async (t) => {
  const { gateway, client, requests } = await start(t);
  const payloads = numbers(40).map((n) => `${n}`.padEnd(n % 10 === 0 ? 100_000 : 5000));

  await within(Promise.all(payloads.map((payload) => client.publish("s", payload))), "the publishes");

  assert.deepEqual(await payloadsOf(gateway, "s"), payloads);
  assert.ok(requests.shared > 0 && requests.longest < 34_000, JSON.stringify(requests));
});

it("each call gets its own result or error", async (t) => {
  const { gateway, client, requests } = await start(t);
  await setSchema(gateway, "s", { type: "number" });
  await client.publish("closed", 0, { close: true });
  await client.publish("s", 1, { idempotencyKey: "first" });

  const outcomes = await Promise.allSettled([
    client.publish("other", 1),
    client.publish("s", "no number"),
    client.publish("s", 1, { idempotencyKey: "first" }),
    client.publish("closed", 1),
    client.publish("s", 2, { key: "k", ttl: 3600 }),
    client.publish("other", 2),
  ]);

  assert.deepEqual(
    outcomes.map(({ value, reason }) => value ?? reason.code),
    [
      { stream: "other", sequence: 1, replayed: false },
      "schema-violation",
      { stream: "s", sequence: 1, replayed: true },
      "stream-closed",
      { stream: "s", sequence: 2, replayed: false },
      { stream: "other", sequence: 2, replayed: false },
    ],
  );
  assert.equal(outcomes[1].reason.errors.length, 1);
  assert.equal(requests.shared, 1);
});

it("a call with options that only a plain publish accepts keeps its place", async (t) => {
  const { gateway, client } = await start(t);
  const options = (n) => ({ 3: { key: 7 }, 6: { contentType: "application/vnd.order+json" } })[n];

  await Promise.all(numbers(9).map((n) => client.publish("s", n, options(n))));

  assert.deepEqual(await payloadsOf(gateway, "s"), numbers(9));
});

it("a key that is no valid string is rejected, alone and among others", async (t) => {
  const { gateway, client } = await start(t);
  const invalid = [{ key: null }, { key: { id: 1 } }, { key: "\ud83d" }, { idempotencyKey: null }];

  for (const options of invalid) await assert.rejects(client.publish("s", 0, options), { code: "invalid-parameter" });
  const outcomes = await Promise.allSettled([{}, {}, ...invalid, {}].map((options) => client.publish("s", 1, options)));

  assert.equal(outcomes.filter(({ reason }) => reason).length, invalid.length);
  assert.deepEqual(await payloadsOf(gateway, "s"), [1, 1, 1]);
});

const lostResponses = {
  "a broken connection": () => Promise.reject(new TypeError("fetch failed")),
  "a proxy's timeout": () => new Response("", { status: 504 }),
  "a login page": () => new Response("<html>"),
};

for (const [cause, respond] of Object.entries(lostResponses))
  it(`no event is repeated if ${cause} replaces the response`, async (t) => {
    const site = await start(t, async (send, count) => {
      const response = await send();
      return count === 1 ? response.text().then(respond) : response;
    });

    await assertPublishedOnce(site, 600);

    assert.ok(site.requests.alone < 10, JSON.stringify(site.requests));
  });

it("the calls succeed, with few wasted requests, if the gateway or a proxy lacks the endpoint", async (t) => {
  const site = await start(t, async () => new Response("", { status: 404 }));

  await assertPublishedOnce(site, 200);

  assert.ok(site.requests.shared <= 5, JSON.stringify(site.requests));
});
