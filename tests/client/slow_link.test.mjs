// engines: sqlite
// builds: broad release
// load: light
//
// A transfer that takes longer than the client's timeouts still completes.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { allTransports, connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { Clock } from "./support/clock.mjs";
import { SlowLink } from "./support/slow_link.mjs";

/** It takes 150 seconds on the link. */
const large = { text: "x".repeat(600_000) };

describe("on a slow link", () => {
  const gateway = sharedGateway();

  function connectSlowly(t, { transport, buffers } = {}) {
    const clock = new Clock(t);
    const link = new SlowLink();
    const client = connect(t, gateway, { transport, ...link.options({ buffers }) });
    const transferUntil = (condition) => clock.advanceUntil(condition, "the end of the transfer", () => link.isBusy);
    const complete = async (promise) => {
      let isSettled = false;
      Promise.allSettled([promise]).then(() => (isSettled = true));
      await transferUntil(() => isSettled);
      return promise;
    };
    return { clock, client, transferUntil, complete };
  }

  /** The connection seems dead because the loop lets no response in. A stall of the machine cannot break either bound. */
  async function assertNoticesSilence(clock, client, reader) {
    await reader.isIn("live");
    const beforeLastMessage = Date.now();
    await reader.reached(await publish(gateway, reader.subscription.stream, 0));
    const losses = [];
    client.onStatus(({ reason }) => reason && losses.push({ reason, afterMs: Date.now() - beforeLastMessage }));

    for (let elapsedMs = 0; elapsedMs <= 41_000 && losses.length === 0; elapsedMs += 250) clock.advance(250);

    assert.equal(losses[0]?.reason, "the gateway stopped responding");
    assert.ok(losses[0].afterMs >= 35_900, `${losses[0].afterMs} ms`);
  }

  for (const options of [...allTransports.map((transport) => ({ transport })), { transport: "polling", buffers: true }]) {
    const name = `${options.buffers ? "buffered " : ""}${options.transport}`;
    it(`a large event arrives over ${name}, and a dead connection is then noticed in 36 to 41 seconds`, async (t) => {
      const { clock, client, transferUntil } = connectSlowly(t, options);
      const reader = record(client, name);
      await reader.isIn("live");

      await publish(gateway, name, large);
      await transferUntil(() => reader.events.length > 0);

      assert.deepEqual(reader.events[0].payload, large);
      await assertNoticesSilence(clock, client, reader);
      assert.deepEqual(reader.numbers, [1, 2]);
    });
  }

  for (const transport of allTransports) {
    it(`a large publish is stored once over ${transport}, and a dead connection is then noticed in 36 to 41 seconds`, async (t) => {
      const { clock, client, complete } = connectSlowly(t, { transport });
      const stream = `upload-${transport}`;

      await complete(client.publish(stream, large));

      const reader = record(client, stream);
      await assertNoticesSilence(clock, client, reader);
      assert.deepEqual(reader.numbers, [2]);
    });
  }

  it("read() returns a large event", async (t) => {
    await publish(gateway, "read", large);
    const { client, complete } = connectSlowly(t);

    const [event] = await complete(client.read("read"));

    assert.deepEqual(event.payload, large);
  });

  it("publishMany() stores a large event once", async (t) => {
    const { client, complete } = connectSlowly(t);

    await complete(client.publishMany([{ stream: "many", payload: large }]));

    assert.equal(await publish(gateway, "many", 0), 2);
  });
});
