// engines: sqlite
// builds: broad release
//
// A publisher that does not stop, and connections that are cut at random all the while.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, publishBatch } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { generator, seed } from "../support/random.mjs";
import { within } from "../support/wait.mjs";

const count = 30_000;
const burst = 50;

for (const transport of transports) {
  describe(`over ${transport}, while connections are cut`, () => {
    const gateway = sharedGateway();

    it("every reader gets 1, 2, 3, ... to the last", async (t) => {
      t.diagnostic(`STREAMLD_SEED=${seed}`);
      const random = generator();
      const proxy = await CutProxy.open(t, gateway);
      const client = connect(t, proxy, { transport, retry: { minimum: 1, maximum: 20 } });
      let cuts = 0;
      let nextCut = 100;

      const iterate = async () => {
        const numbers = [];
        for await (const { sequence, payload } of client.subscribe("s", { after: 0 })) {
          numbers.push(sequence);
          assert.equal(payload, sequence);
          if (sequence >= nextCut) {
            proxy.cut();
            cuts += 1;
            nextCut = sequence + random.between(1, 1000);
          }
          if (sequence === count) return numbers;
        }
        throw new Error("the subscription ended");
      };
      const iterated = iterate();
      const second = record(client, "s", { after: 0 });
      const third = record(client, "s", { after: 0 });
      for (let from = 1; from <= count; from += burst)
        await publishBatch(
          gateway,
          "s",
          Array.from({ length: burst }, (_, i) => from + i),
        );
      const numbers = await within(iterated, "the last event", 120);
      await second.reached(count, 60);
      await third.reached(count, 60);

      assertDense(numbers, 1, count, "iterated");
      assertDense(second.numbers, 1, count, "called back");
      assertDense(third.numbers, 1, count, "called back, too");
      assert.ok(cuts >= 20, `${cuts} cuts`);
      t.diagnostic(`${cuts} cuts`);
    });
  });
}
