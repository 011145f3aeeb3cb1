// engines: sqlite
// builds: broad release
//
// Every way in which a subscription can be interrupted or end, and what its user is told.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { assertDense, at, call, fill, publish, publishBatch } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { renewEpochs } from "../support/restore.mjs";
import { until, within } from "../support/wait.mjs";

/** 1..20 of which 1..10 are gone, with a snapshot at 15. */
async function fillBehindGap(gateway, stream) {
  await fill(gateway, stream, 14);
  await publish(gateway, stream, { sum: 14 }, { query: "?snapshot=true" });
  await publishBatch(gateway, stream, [16, 17, 18, 19, 20]);
  assert.equal((await call(gateway, "DELETE", at(stream, "/events?through=10"))).status, 200);
}

for (const transport of transports) {
  describe(`over ${transport}, a subscription`, () => {
    const gateway = sharedGateway();

    it("behind a gap goes on from the oldest event that is left", async (t) => {
      await fillBehindGap(gateway, "oldest");
      const reader = record(connect(t, gateway, { transport }), "oldest", { after: 3 });

      await reader.isIn("live");

      assertDense(reader.numbers, 11, 20);
      assert.deepEqual(reader.states, ["recovering", "live"]);
    });

    it("behind a gap waits where no event is left", async (t) => {
      await fill(gateway, "emptied", 5);
      await call(gateway, "DELETE", at("emptied", "/events?through=5"));
      const reader = record(connect(t, gateway, { transport }), "emptied", { after: 3 });

      await reader.isIn("live");
      await publish(gateway, "emptied", 6);
      await reader.reached(6);

      assert.deepEqual(reader.numbers, [6]);
      assert.equal(reader.gaps.length, 1);
    });

    it("behind a gap reads from the newest snapshot on, where its user wants that", async (t) => {
      await fillBehindGap(gateway, "recover");
      const reader = record(connect(t, gateway, { transport }), "recover", { after: 3, gap: "recover" });

      await reader.isIn("live");
      await publish(gateway, "recover", 21);
      await reader.reached(21);

      assertDense(reader.numbers, 15, 21);
      assert.equal(reader.events[0].isSnapshot, true);
      assert.deepEqual(reader.states, ["recovering", "live"]);
      const { epoch } = reader.subscription;
      assert.match(epoch, /^[0-9a-f]{16}$/);
      assert.deepEqual(reader.gaps, [{ stream: "recover", reason: "trimmed", after: 3, oldestAvailable: 11, head: 20, epoch }]);
    });

    it("of a store that was put back says so, and reads the new log from its start", async (t) => {
      await fill(gateway, "restored", 10);
      const reader = record(connect(t, gateway, { transport }), "restored", { after: 8 });
      await reader.reached(10);
      await reader.isIn("live");

      await renewEpochs(gateway);
      await publish(gateway, "restored", 11);
      await reader.reached(11);

      const { epoch } = reader.subscription;
      const [{ head }] = reader.gaps; // The gap may be told before the new event, or behind it.
      assert.ok(head === 10 || head === 11, `head ${head}`);
      assert.deepEqual(reader.gaps, [{ stream: "restored", reason: "epoch", after: 10, oldestAvailable: 1, head, epoch }]);
      assert.deepEqual(reader.numbers.slice(0, 2), [9, 10]);
      assertDense(reader.numbers.slice(2), 1, 11);
    });

    it("behind a gap ends, where its user wants that", async (t) => {
      await fillBehindGap(gateway, "stop");
      const reader = record(connect(t, gateway, { transport }), "stop", { after: 3, gap: "stop" });

      await assert.rejects(within(reader.subscription.closed, "its end"), (error) => {
        assert.equal(error.name, "GapError");
        assert.equal(error.code, "gap");
        assert.equal(error.gap.oldestAvailable, 11);
        return true;
      });
      assert.deepEqual(reader.states, ["recovering", "closed"]);
      assert.deepEqual(reader.numbers, []);
    });

    it("behind a gap goes on where its user says", async (t) => {
      await fillBehindGap(gateway, "decide");
      const client = connect(t, gateway, { transport });
      const reader = record(client, "decide", {
        after: 3,
        gap: async ({ oldestAvailable }) => ({ after: oldestAvailable - 1 }),
      });

      await reader.isIn("live");

      assertDense(reader.numbers, 11, 20);
      assert.equal(reader.gaps.length, 1);
    });

    it("overtaken by a trim while it is live is told what it missed", async (t) => {
      const proxy = await CutProxy.open(t, gateway);
      await fill(gateway, "overtaken", 3);
      const reader = record(connect(t, proxy, { transport }), "overtaken", { after: 0 });
      await reader.isIn("live");

      proxy.hold();
      const large = Array.from({ length: 200 }, () => ["x".repeat(40_000)]); // More than the system keeps for a socket.
      for (let batch = 0; batch < 5; batch += 1) await publishBatch(gateway, "overtaken", large);
      assert.equal((await call(gateway, "DELETE", at("overtaken", "/events?through=1000"))).status, 200);
      proxy.release();
      await reader.reached(1003);
      await reader.isIn("live");

      const before = reader.numbers.length - 3;
      assertDense(reader.numbers.slice(0, before), 1, before, "before the gap");
      assertDense(reader.numbers.slice(before), 1001, 1003, "behind it");
      assert.ok(before < 1000, `${before}`);
      // Held up for long, it may take the connection for dead and hear of the gap on the next one.
      const states = reader.states.filter((state) => state !== "connecting");
      assert.deepEqual(states, ["catching-up", "live", "recovering", "live"]);
      const { reason, after, oldestAvailable } = reader.gaps[0];
      assert.deepEqual({ reason, after, oldestAvailable }, { reason: "trimmed", after: before, oldestAvailable: 1001 });
    });

    it("that is past the head is told so, and starts anew", async (t) => {
      await fill(gateway, "ahead", 5);
      const reader = record(connect(t, gateway, { transport }), "ahead", { after: 99 });

      await reader.isIn("live");

      assertDense(reader.numbers, 1, 5);
      assert.deepEqual(
        reader.gaps.map(({ reason, after, head }) => ({ reason, after, head })),
        [{ reason: "ahead", after: 99, head: 5 }],
      );
    });

    it("ends without a word when it is closed, aborted or left", async (t) => {
      const client = connect(t, gateway, { transport });
      const abort = new AbortController();
      const aborted = record(client, "aborted", { signal: abort.signal });
      const closed = record(client, "closed");
      await fill(gateway, "left", 3);
      const left = client.subscribe("left", { after: 0 });

      await aborted.isIn("live");
      await closed.isIn("live");
      abort.abort();
      closed.subscription.close();
      for await (const event of left) if (event.sequence === 2) break;

      for (const { closed: end } of [aborted.subscription, closed.subscription, left]) await within(end, "its end");
      assert.deepEqual(aborted.states, ["catching-up", "live", "closed"]);
      assert.equal(left.position, 2);
      assert.equal(client.subscribe("late", { signal: abort.signal }).state, "closed");
      assert.equal(client.status.state, "open", "the connection stays for the next one");
    });

    it("that is refused ends with the gateway's reason", async (t) => {
      const client = connect(t, gateway, { transport });
      const reader = record(client, "refused", { after: 1, last: 1 });

      await assert.rejects(within(reader.subscription.closed, "its end"), { code: "invalid-parameter" });
      await assert.rejects(
        async () => {
          for await (const _ of client.subscribe("x".repeat(600))) assert.fail("an event of a stream that cannot be");
        },
        { name: "StreamldError", code: "invalid-name" },
      );
    });
  });

  describe(`over ${transport}, when the gateway`, () => {
    /** A gateway and a proxy, through which the next one is reached, too. */
    async function behindProxy(t) {
      const gateway = await startGateway(t);
      const target = { port: gateway.port };
      const proxy = await CutProxy.open(t, target);
      return { gateway, target, proxy };
    }

    it("is stopped and started again, it goes on without a miss", async (t) => {
      const { gateway, target, proxy } = await behindProxy(t);
      await fill(gateway, "s", 3);
      const client = connect(t, proxy, { transport });
      const statuses = [];
      client.onStatus(({ state }) => statuses.push(state));
      const reader = record(client, "s", { after: 0 });
      await reader.isIn("live");

      await gateway.stop();
      await reader.wasIn("connecting");
      await gateway.start();
      target.port = gateway.port;
      await publish(gateway, "s", { n: 4 });
      await reader.reached(4);
      await reader.isIn("live");

      assertDense(reader.numbers, 1, 4);
      assert.deepEqual(reader.states, ["catching-up", "live", "connecting", "catching-up", "live"]);
      assert.deepEqual(statuses.slice(0, 4), ["idle", "connecting", "open", "waiting"]);
      assert.equal(statuses.at(-1), "open");
    });

    it("is killed and comes back, it goes on without a miss", async (t) => {
      const { gateway, target, proxy } = await behindProxy(t);
      await fill(gateway, "s", 3);
      const reader = record(connect(t, proxy, { transport }), "s", { after: 0 });
      await reader.isIn("live");

      await gateway.kill9();
      await reader.wasIn("connecting");
      await gateway.start();
      target.port = gateway.port;
      await publish(gateway, "s", { n: 4 });
      await reader.reached(4);

      assertDense(reader.numbers, 1, 4);
      assert.deepEqual(reader.gaps, []);
    });

    it("comes back with another log, that is told, and read from its beginning", async (t) => {
      const { gateway, target, proxy } = await behindProxy(t);
      await fill(gateway, "s", 3);
      const other = await startGateway(t);
      await fill(other, "s", 5);
      const reader = record(connect(t, proxy, { transport }), "s", { after: 0 });
      await reader.isIn("live");
      const { epoch } = reader.subscription;

      target.port = other.port;
      proxy.cut();
      await until(() => reader.numbers.length === 8, "the other log's events");
      await reader.isIn("live");

      assert.deepEqual(reader.numbers, [1, 2, 3, 1, 2, 3, 4, 5]);
      assert.deepEqual(
        reader.gaps.map(({ reason, after }) => ({ reason, after })),
        [{ reason: "epoch", after: 3 }],
      );
      assert.notEqual(reader.subscription.epoch, epoch);
      assert.deepEqual(reader.states, ["catching-up", "live", "connecting", "recovering", "live"]);
    });

    it("learned of the stream after the reader did, another log is noticed all the same", async (t) => {
      const { gateway, target, proxy } = await behindProxy(t);
      const other = await startGateway(t);
      await fill(other, "s", 5);
      const reader = record(connect(t, proxy, { transport }), "s");
      await reader.isIn("live");
      await publish(gateway, "s", 1);
      await reader.reached(1);
      await until(() => reader.subscription.epoch, "the new stream's epoch");

      target.port = other.port;
      proxy.cut();
      await until(() => reader.gaps.length === 1, "a gap");

      assert.equal(reader.gaps[0].reason, "epoch");
    });
  });
}
