// engines: sqlite
// builds: quick release

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, assertSequences, at, call, fill, readAll, streamInfo } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";

for (const transport of transports) {
  describe(`publishing over ${transport}`, () => {
    const gateway = sharedGateway();

    it("keeps everything that it was given, and the order", async (t) => {
      const client = connect(t, gateway, { transport });
      const payloads = [{ text: "Zoë ✓\n" }, [1, 2], "text", 0, null, false];

      const published = await Promise.all(payloads.map((payload) => client.publish("a/b c", payload)));
      const marked = await client.publish("a/b c", { "@id": "x" }, { key: "k é", isSnapshot: true, contentType: "application/ld+json" });

      assert.deepEqual(
        published.map(({ sequence }) => sequence),
        [1, 2, 3, 4, 5, 6],
      );
      assert.deepEqual(marked, { stream: "a/b c", sequence: 7, replayed: false });
      const stored = await readAll(gateway, "a/b c", { after: 0 });
      assert.deepEqual(
        stored.slice(0, 6).map(({ payload }) => payload),
        payloads,
      );
      const { key, isSnapshot, contentType } = stored[6];
      assert.deepEqual({ key, isSnapshot, contentType }, { key: "k é", isSnapshot: true, contentType: "application/ld+json" });
    });

    it("stores once and in order what is tried again after a cut", async (t) => {
      const proxy = await CutProxy.open(t, gateway);
      const client = connect(t, proxy, { transport });
      const count = transport === "sse" ? 120 : 400; // Over HTTP each waits for the one before it.

      const answers = Array.from({ length: count }, (_, i) => client.publish("cut", { n: i + 1 }));
      for (let cut = 1; cut <= 5; cut += 1) {
        await until(async () => (await call(gateway, "GET", at("cut"))).json.head >= (cut * count) / 8, "progress");
        proxy.cut();
      }
      const published = await within(Promise.all(answers), "all answers", 60);

      const stored = await readAll(gateway, "cut", { after: 0 });
      assertDense(
        stored.map(({ payload }) => payload.n),
        1,
        count,
        "payloads",
      );
      assertSequences(published, 1, count, "answers");
    });

    it("says when an earlier try was stored", async (t) => {
      const client = connect(t, gateway, { transport });

      const first = await client.publish("once", { n: 1 }, { idempotencyKey: "order-1" });
      const second = await client.publish("once", { n: 1 }, { idempotencyKey: "order-1" });

      assert.deepEqual(first, { stream: "once", sequence: 1, replayed: false });
      assert.deepEqual(second, { stream: "once", sequence: 1, replayed: true });
      await assert.rejects(client.publish("once", { n: 2 }, { idempotencyKey: "order-1" }), { code: "idempotency-conflict" });
    });

    it("rejects with what does not fit the stream's schema", async (t) => {
      await call(gateway, "PUT", at("checked", "/schema"), { body: '{"required":["id"]}' });

      await assert.rejects(connect(t, gateway, { transport }).publish("checked", {}), {
        code: "schema-violation",
        errors: [{ pointer: "/id", detail: "is required" }],
      });
    });

    it("rejects with the gateway's reason, and what has no JSON form at once", async (t) => {
      const client = connect(t, gateway, { transport });

      await assert.rejects(client.publish("bad", 1, { key: "" }), { name: "StreamldError", code: "invalid-name" });
      await assert.rejects(client.publish("bad", "x".repeat(1024 * 1024)), { code: "payload-too-large" });
      await assert.rejects(client.publish("bad", undefined), TypeError);
      assert.equal((await call(gateway, "GET", at("bad"))).status, 404);
    });

    it("is not held up by an event that is far too large", async (t) => {
      const client = connect(t, gateway, { transport });

      const [small, large, next] = await Promise.allSettled([
        client.publish("large", 1),
        client.publish("large", "x".repeat(5 * 1024 * 1024)),
        client.publish("large", 2),
      ]);

      assert.equal(small.value.sequence, 1);
      assert.equal(large.reason.code, "payload-too-large");
      assert.equal(next.value.sequence, 2);
    });

    it("is not held up by one that cannot even be asked for", async (t) => {
      const client = connect(t, gateway, { transport });
      const refused = [
        client.publish("odd", 1, { idempotencyKey: "order €1" }),
        client.publish("odd", 1, { contentType: "application/json\n+json" }),
        client.publish("half an emoji \ud83d", 1),
        client.saveOffset("half an emoji \ud83d", "c", 0),
      ];

      const last = client.publish("odd", { n: 1 });

      for (const one of refused) await assert.rejects(within(one, "a refusal"), { name: "StreamldError" });
      assert.equal((await within(last, "the one behind them")).sequence, 1);
    });

    it("refuses the event that is too large, and no longer text of smaller characters", async (t) => {
      const client = connect(t, gateway, { transport });

      const large = client.publish("sizes", "€".repeat(600_000)); // 1.8 MB.
      const long = client.publish("sizes", "e".repeat(1_000_000));

      await assert.rejects(within(large, "a refusal"), { code: "payload-too-large" });
      assert.equal((await within(long, "the other's answer")).sequence, 1);
    });

    it("gives up when it is aborted, or its client closed", async (t) => {
      const nowhere = { base: "http://127.0.0.1:1" };
      const client = connect(t, nowhere, { transport });
      const abort = new AbortController();

      const aborted = client.publish("s", 1, { signal: abort.signal });
      const left = client.publish("s", 2);
      abort.abort(new Error("too late"));

      await assert.rejects(aborted, { message: "too late" });
      client.close();
      await assert.rejects(left, { code: "closed" });
      await assert.rejects(client.publish("s", 3), { code: "closed" });
      assert.throws(() => client.subscribe("s"), { code: "closed" });
    });

    it("saves a consumer's place, from which it reads on", async (t) => {
      await fill(gateway, "queue", 10);
      const client = connect(t, gateway, { transport });

      assert.deepEqual(await client.saveOffset("queue", "worker/1", 7), { offset: 7, advanced: true });
      assert.deepEqual(await client.saveOffset("queue", "worker/1", 5), { offset: 7, advanced: false });
      await assert.rejects(client.saveOffset("queue", "worker/1", 11), { code: "invalid-cursor" });

      const numbers = [];
      for await (const { sequence } of client.subscribe("queue", { consumer: "worker/1" })) {
        numbers.push(sequence);
        if (sequence === 10) break;
      }
      assertDense(numbers, 8, 10);
      assert.equal((await streamInfo(gateway, "queue")).head, 10);
    });
  });
}
