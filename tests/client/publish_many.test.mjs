// engines: sqlite
// builds: broad release
//
// Publishing to many streams with `client.publishMany`.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { until } from "../support/wait.mjs";

const eventsFor = (...streams) => streams.map((stream) => ({ stream, key: "k", payload: 1 }));
const stored = (stream, first = 1) => ({ stream, first, last: first });

describe("publishMany", () => {
  const gateway = sharedGateway();

  it("stores each call once, although responses are lost", async (t) => {
    const faults = [() => Promise.reject(new TypeError("fetch failed")), () => new Response("", { status: 502 })];
    const client = connect(t, gateway, { fetch: (...request) => fetch(...request).then(faults.shift()) });

    assert.deepEqual(await client.publishMany(eventsFor("a", "b").values()), [stored("a"), stored("b")]);
    assert.deepEqual(await client.publishMany(eventsFor("a")), [stored("a", 2)]);
    assert.deepEqual(await client.publishMany([]), []);
    assert.equal((await client.read("b"))[0].key, "k");
  });

  it("does not retry a permanent failure", async (t) => {
    const client = connect(t, gateway);
    await client.closeStream("closed");
    const results = [{ stream: "closed", type: "/problems/stream-closed" }, stored("open")];

    await assert.rejects(client.publishMany(eventsFor("closed", "open")), { code: "stream-closed", results });
    await assert.rejects(client.publishMany(eventsFor("a"), { idempotencyKey: "a\nb" }), TypeError);
    await assert.rejects(client.publishMany([{ streamId: "a", payload: 1 }]), /no `stream`/);
    await assert.rejects(client.publishMany([{ stream: "a", payload: 1, ttl: 1 }]), /line 1: .*ttl/);
  });

  it("retries until it is aborted or the client is closed", async (t) => {
    let attempts = 0;
    const client = connect(t, gateway, { fetch: () => Promise.reject(new TypeError(`failure ${++attempts}`)) });
    const stop = new AbortController();
    const [aborted, closed] = [stop.signal, undefined].map((signal) => client.publishMany(eventsFor("a"), { signal }));
    await until(() => attempts > 3, "retries");

    stop.abort();
    await assert.rejects(aborted, { name: "AbortError" });
    client.close();
    await assert.rejects(closed, { code: "closed" });
  });
});
