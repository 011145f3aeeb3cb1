// engines: sqlite
// builds: broad release
//
// from: "latest" and tombstones: holes in the first part, none behind it, and a way back into either.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { allTransports, connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

for (const transport of allTransports) {
  describe(`the newest event of each key, over ${transport}`, () => {
    const gateway = sharedGateway();
    /** A letter is a key, a dash an event without one. */
    async function write(stream, keys, payload = 1) {
      for (const key of keys) await publish(gateway, stream, payload, { query: key === "-" ? "" : `?key=${key}` });
    }

    it("comes with tombstones, and then every event", async (t) => {
      const client = connect(t, gateway, { transport });
      await write("s", "aba-");
      assert.deepEqual(await client.deleteKey("s", "b"), { stream: "s", sequence: 5, replayed: false });
      await write("s", "-");

      const reader = record(client, "s", { from: "latest" });
      await reader.isIn("live");
      await write("s", "-aa");
      await reader.reached(9);

      assert.deepEqual(reader.numbers, [3, 5, 7, 8, 9]);
      const { key, deleted, payload } = reader.events[1];
      assert.deepEqual([key, deleted, payload], ["b", true, null]);
      assert.deepEqual(reader.states, ["catching-up", "live"]);
    });

    it("goes on where an earlier subscription stood, also with several streams", async (t) => {
      const client = connect(t, gateway, { transport });
      const places = [];
      for (const stream of ["one", "two ~"]) {
        await write(stream, "abb-c-");
        const first = client.subscribe(stream, { from: "latest" });
        for await (const _ of first) break;
        places.push([stream, { after: first.position, latestThrough: first.latestThrough, epoch: first.epoch }]);
        await write(stream, "b");
      }

      for (const reader of places.map((place) => record(client, ...place))) {
        await reader.reached(7);
        assert.deepEqual(reader.numbers, [3, 5, 7]);
        assert.equal(reader.subscription.latestThrough, undefined);
      }
    });

    it("goes on by itself when the connection breaks in the first part", async (t) => {
      await write("cut", "aabbccddee", { text: "x".repeat(300_000) });
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const numbers = [];

      client.subscribe("cut", { from: "latest", onEvent: ({ sequence }) => numbers.push(sequence) === 1 && away(() => write("cut", "ae")) });
      await until(() => numbers.includes(12), "the last event");

      assert.deepEqual(numbers, [2, 4, 6, 8, 10, 11, 12]);
    });

    it("begins so again behind a gap", async (t) => {
      await write("trimmed", "a");
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const reader = record(client, "trimmed", { from: "latest" });
      await reader.isIn("live");

      await away(async () => {
        await write("trimmed", "abbc");
        await call(gateway, "DELETE", at("trimmed", "/events?through=2"));
      });
      await reader.reached(5);

      assert.deepEqual(reader.numbers, [1, 4, 5]);
      assert.equal(reader.gaps.length, 1);
    });
  });
}
