// engines: sqlite
// builds: quick release

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish, subscriptionCount } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";

for (const transport of transports) {
  describe(`a subscription over ${transport}`, () => {
    const gateway = sharedGateway();

    it("reads what there is, then goes on live", async (t) => {
      await fill(gateway, "past", 250);
      const reader = record(connect(t, gateway, { transport }), "past", { after: 100 });

      await reader.isIn("live");
      await publish(gateway, "past", { n: 251 });
      await reader.reached(251);

      assertDense(reader.numbers, 101, 251);
      assert.deepEqual(reader.events.at(-1).payload, { n: 251 });
      assert.deepEqual(reader.states, ["catching-up", "live"]);
    });

    it("begins at a time, or so long ago", async (t) => {
      await fill(gateway, "dated", 3);
      for (const since of [new Date(Date.now() - 3_600_000), "-1h"]) {
        const reader = record(connect(t, gateway, { transport }), "dated", { since });

        await reader.reached(3);

        assertDense(reader.numbers, 1, 3);
      }
    });

    it("goes on behind the last event when its connection is cut", async (t) => {
      await fill(gateway, "cut", 10);
      const proxy = await CutProxy.open(t, gateway);
      const reader = record(connect(t, proxy, { transport }), "cut", { after: 0 });
      await reader.isIn("live");

      proxy.cut();
      await reader.wasIn("connecting");
      await publish(gateway, "cut", { n: 11 });
      await reader.reached(11);
      await reader.isIn("live");

      assertDense(reader.numbers, 1, 11);
      assert.deepEqual(reader.states, ["catching-up", "live", "connecting", "catching-up", "live"]);
    });

    it("is shared by all who read the same, and outlives each of them", async (t) => {
      await fill(gateway, "same", 500);
      const client = connect(t, gateway, { transport });
      const readers = [0, 250, 499, undefined].map((after) => record(client, "same", after === undefined ? {} : { after }));
      const count = () => subscriptionCount(gateway, "same");

      for (const reader of readers) await reader.isIn("live");
      await publish(gateway, "same", { n: 501 });
      for (const reader of readers) await reader.reached(501);
      await until(async () => (await count()) === 1, "one subscription for four readers");
      readers[0].subscription.close();
      await publish(gateway, "same", { n: 502 });
      for (const reader of readers.slice(1)) await reader.reached(502);

      assertDense(readers[0].numbers, 1, 501);
      assertDense(readers[1].numbers, 251, 502);
      assertDense(readers[2].numbers, 500, 502);
      assertDense(readers[3].numbers, 501, 502);
      await until(async () => (await count()) === 1, "one subscription for the other three");
      for (const reader of readers.slice(1)) assert.deepEqual(reader.states, ["catching-up", "live"]);
    });

    it("begins beside one whose name was cut in the middle of a character", async (t) => {
      const client = connect(t, gateway, { transport });
      client.subscribe("half an emoji \ud83d");
      const reader = record(client, "whole");

      await reader.isIn("live");
    });

    it("of one key leaves out the others", async (t) => {
      for (const key of ["a", "b", "a", "b"]) await publish(gateway, "keys", { key }, { query: `?key=${key}` });
      const client = connect(t, gateway, { transport });
      const readers = ["a", "b", "none", undefined].map((key) => record(client, "keys", { after: 0, ...(key && { key }) }));

      for (const reader of readers) await reader.isIn("live");
      await publish(gateway, "keys", { key: "a" }, { query: "?key=a" });
      await readers[0].reached(5);
      await readers[3].reached(5);

      assert.deepEqual(
        readers.map(({ numbers }) => numbers),
        [[1, 3, 5], [2, 4], [], [1, 2, 3, 4, 5]],
      );
      assert.equal(readers[0].events[0].key, "a");
    });
  });
}
