// engines: sqlite postgres
// builds: broad release
// extended: postgres
//
// A program without `gap` or `onGap` gets the right events, or an error.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { GapError } from "../../web/client/dist/index.js";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { deleteStream, setRule } from "../support/retention.mjs";
import { until, within } from "../support/wait.mjs";
import { connectOver, everyTransport } from "./support/every_transport.mjs";

const trim = (gateway, stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));

/** Loops over a subscription in the background. `outcome` resolves to the loop's error, if it has one. */
function loopOver(subscription) {
  const seen = [];
  const loop = async () => {
    for await (const { stream, sequence } of subscription) seen.push(subscription.match ? `${stream}:${sequence}` : sequence);
  };
  const error = loop().catch((thrown) => thrown);
  return { seen, outcome: () => within(error, "the end of the loop"), has: (count) => until(() => seen.length >= count, `${count} events`) };
}

function assertGap(error, expected) {
  assert.ok(error instanceof GapError, `${error}`);
  assert.deepEqual({ ...error.gap, ...expected }, error.gap);
}

for (const transport of everyTransport)
  describe(`over ${transport}`, () => {
    const gateway = sharedGateway();

    async function connectWithAbsence(t) {
      const proxy = await CutProxy.open(t, gateway);
      const away = async (work) => {
        proxy.goSilent();
        await work();
        proxy.speakAgain();
        proxy.cut();
      };
      return { client: connectOver(t, proxy, transport), away };
    }

    it("a loop and a callback fail at a trim, unless they have gap or onGap", async (t) => {
      await fill(gateway, "payments", 5, 3);
      const client = connectOver(t, gateway, transport);
      await client.closeStream("payments");

      const plain = loopOver(client.subscribe("payments", { after: 1 }));
      assertGap(await plain.outcome(), { reason: "trimmed", after: 1 });
      assert.deepEqual(plain.seen, []);
      await assert.rejects(client.subscribe("payments", { after: 1, onEvent: assert.fail }).closed, GapError);
      for (const options of [{ onGap() {} }, { gap: "oldest" }]) {
        const tolerant = loopOver(client.subscribe("payments", { after: 1, ...options }));
        assert.deepEqual([await tolerant.outcome(), tolerant.seen], [undefined, [4, 5]]);
      }
    });

    it("a table fails when its stream is deleted", async (t) => {
      await publish(gateway, "table", 1, { query: "?key=a" });
      const table = loopOver(connectOver(t, gateway, transport).subscribe("table", { from: "latest" }));
      await table.has(1);

      await deleteStream(gateway, "table");

      assertGap(await table.outcome(), { reason: "epoch" });
    });

    it("a trimmed snapshot is a gap, and only a notice with gap or onGap", async (t) => {
      for (const query of ["?snapshot=true", "", "?close=true"]) await publish(gateway, "board", 1, { query });
      await trim(gateway, "board", 1);
      const client = connectOver(t, gateway, transport);

      const plain = loopOver(client.subscribe("board", { from: "snapshot" }));
      assertGap(await plain.outcome(), { reason: "trimmed", oldestAvailable: 2, head: 3 });
      assert.deepEqual(plain.seen, []);
      for (const options of [
        { from: "snapshot", onGap: assert.fail },
        { from: "snapshot", gap: "stop" },
        { after: 0, gap: "recover" },
      ]) {
        const subscription = client.subscribe("board", options);
        const { outcome, seen } = loopOver(subscription);
        assert.deepEqual([await outcome(), seen, subscription.snapshotTrimmed], [undefined, [2, 3], true]);
      }
    });

    it("a new reader of a pattern passes old trims and deletions, but not a later trim", async (t) => {
      await fill(gateway, "jobs.1", 3, 2);
      await fill(gateway, "jobs.2", 1);
      await fill(gateway, "jobs.3", 3, 2);
      const { client, away } = await connectWithAbsence(t);
      const subscriptions = [{ after: 0 }, { consumer: "new" }].map((start) => client.subscribeMatching("jobs.*", start));
      const loops = subscriptions.map((subscription) => loopOver(subscription));
      for (const loop of loops) await loop.has(3);
      for (const { incomplete } of subscriptions) assert.deepEqual(incomplete, ["trimmed"]);
      await deleteStream(gateway, "jobs.2");
      await publish(gateway, "jobs.1", 4);
      for (const loop of loops) await loop.has(4);

      await away(() => fill(gateway, "jobs.4", 3, 2));

      for (const loop of loops) {
        assertGap(await loop.outcome(), { stream: "jobs.4", reason: "trimmed" });
        assert.deepEqual(loop.seen, ["jobs.1:3", "jobs.2:1", "jobs.3:3", "jobs.1:4"]);
      }
    });

    it("a pattern that resumes in its history passes old trims, but not the loss of events in the middle of a stream", async (t) => {
      await fill(gateway, "long.1", 1);
      await fill(gateway, "long.2", 10_500);
      await fill(gateway, "long.3", 3, 2);
      await fill(gateway, "long.1", 2);
      // The subscription pauses when 10,000 events wait for the loop, and later resumes from its position.
      let received = 0;
      const subscription = connectOver(t, gateway, transport).subscribeMatching("long.*", { after: 0, onEvent: () => received++ });
      await subscription[Symbol.asyncIterator]().next();
      // The queue also holds the position of each poll.
      await until(() => received >= (transport === "polling" ? 9_900 : 10_000), "the pause");

      await trim(gateway, "long.1", 2);
      const loop = loopOver(subscription);

      assertGap(await loop.outcome(), { stream: "long.1", reason: "trimmed" });
      assert.deepEqual([loop.seen.length, loop.seen.at(-1)], [10_501, "long.3:3"]);
    });

    it("a pattern that resumes from a saved position fails at a trim", async (t) => {
      await fill(gateway, "saved.1", 1);
      const client = connectOver(t, gateway, transport);
      const { next } = await client.readMatching("saved.*");
      await fill(gateway, "saved.1", 2, 2);

      assertGap(await loopOver(client.subscribeMatching("saved.*", { after: next })).outcome(), { reason: "trimmed" });
    });

    it("a pattern fails on another store", async (t) => {
      const other = await startGateway(t);
      await fill(other, "moved.1", 1);
      const after = (await call(other, "GET", "/events?match=moved.*&limit=1")).json.next;

      const loop = loopOver(connectOver(t, gateway, transport).subscribeMatching("moved.*", { after }));

      assertGap(await loop.outcome(), { stream: "", reason: "epoch" });
    });

    it("a loop over an abandoned stream throws after its events, and closed resolves", async (t) => {
      await fill(gateway, "build", 2);
      await setRule(gateway, "build", { closeAfter: 1 });
      const client = connectOver(t, gateway, transport);
      const subscription = client.subscribe("build", { after: 0 });
      const loop = loopOver(subscription);

      assert.deepEqual([(await loop.outcome())?.code, loop.seen], ["abandoned", [1, 2]]);
      await subscription.closed;
      assert.deepEqual([subscription.hasEnded, subscription.endReason], [true, "abandoned"]);

      const left = client.subscribe("build", { after: 0 });
      await left.closed;
      for await (const { sequence } of left) if (sequence === 2) left.close();
    });
  });
