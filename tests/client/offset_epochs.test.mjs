// engines: sqlite postgres
// builds: broad release
// extended: postgres
//
// saveOffset names the epoch in which the client has delivered the event, so a restore cannot make a worker skip events.

import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { GapError } from "../../web/client/dist/index.js";
import { record } from "../support/client.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publishBatch } from "../support/http.mjs";
import { backUpStore, keepCopy, renewEpochs } from "../support/restore.mjs";
import { deleteStream } from "../support/retention.mjs";
import { until } from "../support/wait.mjs";
import { connectOver, everyTransport } from "./support/every_transport.mjs";
import { importSource } from "./support/sources.mjs";

/** The stream has 1 to 5. After `restore`, it has 1, 2, 3, 104, 105 and 106. */
async function prepare(t, transport) {
  const gateway = await startGateway(t);
  await publishBatch(gateway, "orders", [1, 2, 3]);
  const putBack = await keepCopy(gateway);
  await publishBatch(gateway, "orders", [4, 5]);
  const restore = async () => {
    const { port } = gateway;
    await gateway.stop();
    await putBack();
    await renewEpochs(gateway);
    await gateway.start("--listen", `127.0.0.1:${port}`);
    await publishBatch(gateway, "orders", [104, 105, 106]);
  };
  return { gateway, client: connectOver(t, gateway, transport), restore };
}

const isOutdated = (error) => error instanceof GapError && error.gap.reason === "epoch" && error.gap.stream === "orders";

for (const transport of everyTransport)
  describe(`over ${transport}`, () => {
    it("a worker processes the events that have replaced those of the old history", async (t) => {
      const { client, restore } = await prepare(t, transport);
      const processed = [];
      const work = async () => {
        for await (const { sequence, payload } of client.subscribe("orders", { consumer: "mailer" })) {
          processed.push(payload);
          if (payload === 5) await restore();
          if (payload >= 5) await client.saveOffset("orders", "mailer", sequence);
          if (payload === 106) return;
        }
      };

      await assert.rejects(work(), isOutdated);
      await work();

      assert.deepEqual(processed, [1, 2, 3, 4, 5, 1, 2, 3, 104, 105, 106]);
    });

    it("restarted workers of a stream and of a pattern continue from where they were in the backup", async (t) => {
      const gateway = await startGateway(t);
      /** Runs each worker with a new client until it has processed `last`, and returns the payloads. */
      const work = async (last) => {
        const client = connectOver(t, gateway, transport);
        const run = async (events, save) => {
          const processed = [];
          for await (const event of events) {
            await save(event, events);
            processed.push(event.payload);
            if (event.payload === last) return processed;
          }
        };
        const results = await Promise.all([
          run(client.subscribe("orders", { consumer: "mailer" }), ({ sequence }) => client.saveOffset("orders", "mailer", sequence)),
          run(client.subscribeMatching("ord*", { consumer: "audit" }), (_, { position }) => client.savePosition("ord*", "audit", position)),
        ]);
        client.close();
        return results.map(String);
      };
      await publishBatch(gateway, "orders", [1, 2, 3]);
      await work(2);
      const restore = await backUpStore(gateway, "earlier");
      await publishBatch(gateway, "orders", [4, 5]);
      assert.deepEqual(await work(5), ["3,4,5", "3,4,5"]);

      await gateway.stop();
      await restore();
      await gateway.start();
      await publishBatch(gateway, "orders", [104, 105]);

      assert.deepEqual(await work(104), ["3,104", "3,104"]);
      assert.deepEqual(await work(105), ["105", "105"]);
    });

    it("a loop saves in its event's epoch, although it and another subscription have continued in the next one", async (t) => {
      const { client, restore } = await prepare(t, transport);
      const view = record(client, "orders", { after: 0 });
      const subscription = client.subscribe("orders", { after: 0, gap: "oldest" });
      await view.reached(5);

      for await (const { sequence, payload } of subscription) {
        if (payload === 5) {
          const { epoch } = subscription;
          await restore();
          await until(() => view.numbers.at(-1) === 6 && subscription.epoch !== epoch && subscription.state === "live", "the new epoch");
          await assert.rejects(client.saveOffset("orders", "mailer", sequence), isOutdated);
        }
        if (payload !== 105) continue;
        assert.deepEqual(await client.saveOffset("orders", "mailer", sequence), { offset: 5, advanced: true });
        break;
      }
    });

    it("a callback's consumer and a read keep their epoch, and a client that has read nothing sends none", async (t) => {
      const { gateway, client, restore } = await prepare(t, transport);
      const worker = record(client, "orders", { consumer: "mailer", gap: "stop" });
      const view = record(client, "orders", { after: 0 });
      const [reader, stranger] = [1, 2].map(() => connectOver(t, gateway, "websocket"));
      await Promise.all([worker.reached(5), view.reached(5), reader.read("orders")]);

      await restore();
      await view.reached(6);

      await assert.rejects(client.saveOffset("orders", "mailer", 4), isOutdated);
      await assert.rejects(reader.saveOffset("orders", "mailer", 4), isOutdated);
      assert.deepEqual(await stranger.saveOffset("orders", "mailer", 4), { offset: 4, advanced: true });
    });

    it("the first event of a stream that is created later gets its epoch", async (t) => {
      const gateway = await startGateway(t);
      const client = connectOver(t, gateway, transport);
      const worker = record(client, "orders", { consumer: "mailer", gap: "stop" });
      await worker.isIn("live");
      await fill(gateway, "orders", 1);
      await until(() => worker.numbers.length > 0 && worker.subscription.epoch, "the event and its epoch");

      await deleteStream(gateway, "orders");
      await fill(gateway, "orders", 1);

      await assert.rejects(client.saveOffset("orders", "mailer", 1), isOutdated);
    });
  });

test("the client remembers the open subscriptions, and the last 1,000 finished ones", async () => {
  const deliveries = new (await importSource("readers/deliveries.ts")).Deliveries();
  for (let n = 0; n <= 1001; n++) {
    const delivery = { stream: `s${n}`, epoch: "e", first: 1, last: 1 };
    deliveries.add(delivery);
    if (n > 0) deliveries.finish(delivery);
  }

  assert.deepEqual(
    ["s0", "s1", "s2"].map((stream) => deliveries.epochOf(stream, "mailer", 1)),
    ["e", undefined, "e"],
  );
});
