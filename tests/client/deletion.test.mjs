// engines: sqlite
// builds: broad release
//
// Streams that are deleted, as their readers see it, and the calls that delete and set rules.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamStore } from "../../web/client/dist/store.js";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, fill, publish, streamInfo } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

const gapsOf = ({ gaps }) => gaps.map(({ reason, deleted }) => (deleted ? "deleted" : reason));

for (const transport of transports) {
  describe(`over ${transport}, a reader of a deleted stream`, () => {
    const gateway = sharedGateway();

    for (const gap of ["oldest", "recover", "latest"]) {
      it(`is told once, and goes on in its next life (${gap})`, async (t) => {
        await fill(gateway, gap, 2);
        const client = connect(t, gateway, { transport });
        const reader = record(client, gap, { after: 0, gap });
        await reader.isIn("live");

        await client.deleteStream(gap);
        await reader.wasIn("recovering");
        await reader.isIn("live");
        await client.publish(gap, 3);
        await reader.reached(3);

        const { epoch } = await streamInfo(gateway, gap);
        await until(() => reader.subscription.epoch === epoch, "the new epoch");
        assert.deepEqual([reader.numbers, gapsOf(reader)], [[1, 2, 3], ["deleted"]]);
      });
    }

    it("is told where it was made again in its absence", async (t) => {
      await fill(gateway, "again", 1);
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const reader = record(client, "again", { after: 0 });
      await reader.isIn("live");

      await away(async () => {
        await call(gateway, "DELETE", at("again"));
        await publish(gateway, "again", 2);
      });
      await reader.reached(2);

      assert.deepEqual([reader.numbers, gapsOf(reader)], [[1, 2], ["epoch"]]);
    });

    it("is told though it never learned the epoch", async (t) => {
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const onEvent = () => away(() => call(gateway, "DELETE", at("brief")));
      const subscription = client.subscribe("brief", { gap: "stop", onEvent });
      await until(() => subscription.state === "live", "it waits for the stream");
      const told = assert.rejects(within(subscription.closed, "the gap"), ({ gap }) => gap?.deleted && gap.head === 1);

      await publish(gateway, "brief", 1);

      await told;
    });
  });
}

describe("the client", () => {
  const gateway = sharedGateway();

  it("deletes a stream on conditions, and says whether there was one", async (t) => {
    const client = connect(t, gateway);
    await fill(gateway, "a/b", 2);
    await client.saveOffset("a/b", "slow", 1);

    await assert.rejects(client.deleteStream("a/b", { head: 1 }), { code: "precondition-failed" });
    await assert.rejects(client.deleteStream("a/b", { guardConsumers: true }), { code: "consumers-behind" });
    await assert.rejects(client.deleteStream(".."), TypeError);
    assert.equal(await client.deleteStream("a/b", { head: 2 }), true);
    assert.equal(await client.deleteStream("a/b"), false);
  });

  it("empties the list of a deleted stream", async (t) => {
    const client = connect(t, gateway);
    await fill(gateway, "listed", 2);
    const { subscribe, getSnapshot, loadOlder } = createStreamStore("listed", { client });
    t.after(subscribe(() => {}));
    await until(() => getSnapshot().events.length === 2, "the list");

    await client.deleteStream("listed");
    await until(() => getSnapshot().events.length === 0, "an empty list");
    await loadOlder();

    await until(() => !getSnapshot().hasOlder, "nothing older");
    assert.equal(getSnapshot().error, undefined);
  });

  it("sets, finds and removes rules, which wait for consumers unless they opt out", async (t) => {
    const client = connect(t, gateway);
    await fill(gateway, "log/1", 1);
    const rest = { source: "store", removed: { events: 0, streams: 0 } };

    await client.setRetention({ prefix: "log/" }, { age: 3600 });
    await client.setRetention("log/1", { count: 5, guardConsumers: false });
    assert.deepEqual(await client.getRetention("log/1"), { stream: "log/1", count: 5, guardConsumers: false, ...rest });
    await client.removeRetention("log/1");
    assert.deepEqual(await client.listRetention(), [{ prefix: "log/", age: 3600, guardConsumers: true, ...rest }]);
    await client.removeRetention({ prefix: "log/" });
    assert.equal(await client.getRetention("log/1"), undefined);
    await assert.rejects(client.setRetention("log/1", { count: -1 }), { name: "StreamldError" });
  });

  it("lists more rules than a page has", async (t) => {
    const client = connect(t, await startGateway(t));
    const prefixes = Array.from({ length: 101 }, (_, n) => `p${100 + n}`);
    await Promise.all(prefixes.map((prefix) => client.setRetention({ prefix }, { count: 1 })));

    assert.deepEqual(
      (await client.listRetention()).map(({ prefix }) => prefix),
      prefixes,
    );
  });
});
