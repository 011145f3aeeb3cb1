// engines: sqlite
// builds: release
// tools: chromium
//
// Streams that are closed: who closes them, and what their readers are told.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamStore } from "../../web/client/dist/store.js";
import { sharedBrowser } from "../support/browser.mjs";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";

const end = (gateway, stream) => publish(gateway, stream, { last: true }, { query: "?close=true" });

for (const transport of transports) {
  describe(`over ${transport}, a stream that is closed`, () => {
    const gateway = sharedGateway();

    it("ends its readers behind the last event, and a loop is done", async (t) => {
      const client = connect(t, gateway, { transport });
      const called = record(client, "ends", { after: 0 });
      const iterated = client.subscribe("ends", { after: 0 });
      const numbers = [];
      const loop = (async () => {
        for await (const { sequence } of iterated) numbers.push(sequence);
      })();
      await client.publish("ends", 1);

      const { sequence } = await client.publish("ends", 2, { close: true });
      await within(loop, "the end of the loop");
      await within(called.subscription.closed, "the end of the other");

      assert.equal(sequence, 2);
      for (const read of [numbers, called.numbers]) assertDense(read, 1, 2);
      for (const { hasEnded, state } of [iterated, called.subscription]) assert.deepEqual([hasEnded, state], [true, "closed"]);
    });

    it("takes no more events, and may be closed again", async (t) => {
      const client = connect(t, gateway, { transport });
      await client.publish("full", 1);

      assert.deepEqual(await client.closeStream("full"), { stream: "full", head: 1 });
      assert.deepEqual(await client.closeStream("full"), { stream: "full", head: 1 });
      assert.deepEqual(await client.closeStream("never begun"), { stream: "never begun", head: 0 });

      await assert.rejects(client.publish("full", 2), { name: "StreamldError", code: "stream-closed" });
    });

    it("keeps the order of publishing, though nobody waits for the answers", async (t) => {
      const client = connect(t, gateway, { transport });

      const [first, last, behind] = await Promise.allSettled([
        client.publish("order", 1),
        client.publish("order", 2, { close: true }),
        client.publish("order", 3),
      ]);

      assert.deepEqual([first.value.sequence, last.value.sequence], [1, 2]);
      assert.equal(behind.reason.code, "stream-closed");
    });

    it("tells who comes later, from wherever they read", async (t) => {
      await fill(gateway, "past", 9);
      await end(gateway, "past");
      const client = connect(t, gateway, { transport });
      const starts = [
        [{ after: 7 }, [8, 9, 10]],
        [{ last: 2 }, [9, 10]],
        [{ after: 10 }, []],
        [{}, []],
        [{ after: 0, key: "k" }, []],
      ];

      for (const [start, expected] of starts) {
        const reader = record(client, "past", start);
        await within(reader.subscription.closed, `the end for ${JSON.stringify(start)}`);
        assert.deepEqual([reader.numbers, reader.subscription.hasEnded], [expected, true]);
      }
    });

    it("leaves the others of its connection alone", async (t) => {
      const client = connect(t, gateway, { transport });
      const [first, second, third] = ["a", "b", "c"].map((stream) => record(client, stream, { after: 0 }));
      const statuses = [];
      for (const reader of [first, second, third]) await reader.isIn("live");
      client.onStatus(({ state }) => statuses.push(state));

      for (const reader of [first, second]) {
        await end(gateway, reader.subscription.stream);
        await within(reader.subscription.closed, "its end");
      }
      await publish(gateway, "c", 1);
      await third.reached(1);

      assert.deepEqual(third.states, ["catching-up", "live"]);
      assert.deepEqual(statuses, ["open"]);
    });

    it("while a reader is away ends for it when it is back", async (t) => {
      const proxy = await CutProxy.open(t, gateway);
      await fill(gateway, "away", 3);
      const client = connect(t, proxy, { transport });
      const reader = record(client, "away", { after: 0 });
      await reader.isIn("live");

      let _ending; // Once: its first try may meet another connection that was cut.
      client.onStatus(({ state }) => {
        if (state === "waiting") _ending ??= end(gateway, "away");
      });
      proxy.cut();
      await within(reader.subscription.closed, "its end");

      assertDense(reader.numbers, 1, 4);
      assert.equal(reader.subscription.hasEnded, true);
    });

    it("has not ended for who leaves before the last event", async (t) => {
      await fill(gateway, "left", 3);
      await end(gateway, "left");
      const client = connect(t, gateway, { transport });
      const left = client.subscribe("left", { after: 0 });
      const closed = client.subscribe("open");

      for await (const { sequence } of left) if (sequence === 2) break;
      closed.close();

      for (const subscription of [left, closed]) {
        await within(subscription.closed, "its end");
        assert.equal(subscription.hasEnded, false);
      }
    });

    it("is a store's list that stays as it is", async (t) => {
      await fill(gateway, "list", 2);
      await end(gateway, "list");
      const store = createStreamStore("list", { client: connect(t, gateway, { transport }) });
      const views = [];
      t.after(store.subscribe((view) => views.push(view)));
      await until(() => views.at(-1).hasEnded, "the end in a view");
      const [complete] = views.slice(-1);

      t.after(store.subscribe((view) => views.push(view)));

      assert.equal(views.at(-1), complete, "nobody reads it again");
      assert.deepEqual([complete.events.length, complete.state, complete.error], [3, "closed", undefined]);
    });
  });
}

describe("a stream that is closed", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  it("has the events that were published before, also those that had to be tried again", async (t) => {
    let isBusy = true;
    const busy = { type: "/problems/store-unavailable", detail: "try again" };
    const request = (url, init) => {
      if (init.method !== "POST" || !isBusy) return fetch(url, init);
      isBusy = false;
      return Promise.resolve(Response.json(busy, { status: 503, headers: { "Content-Type": "application/problem+json" } }));
    };
    const client = connect(t, gateway, { transport: "sse", fetch: request });

    const first = client.publish("busy", "first");
    const last = client.publish("busy", "last", { close: true });

    assert.equal((await within(first, "the first event")).sequence, 1);
    assert.equal((await within(last, "the last event")).sequence, 2);
  });

  it("ends in all tabs that share a connection, each of which can close it", async (t) => {
    const first = await open(t, `${gateway.base}/healthz`);
    const second = await first.context().newPage();
    await second.goto(first.url());
    const read = async (tab) => {
      await tab.evaluate(async () => {
        const { createClient } = await import("/streamld/client.js");
        const seen = { client: createClient({ shared: true }), numbers: [] };
        window.seen = seen;
        seen.subscription = seen.client.subscribe("shared", { after: 0, onEvent: ({ sequence }) => seen.numbers.push(sequence) });
      });
      await tab.waitForFunction(() => window.seen.subscription.state === "live");
    };
    for (const tab of [first, second]) await read(tab);

    const closed = await first.evaluate(async () => {
      const { client } = window.seen;
      await client.publish("shared", 1);
      const { sequence } = await client.publish("shared", 2, { close: true });
      const refusal = await client.publish("shared", 3).catch(({ code }) => code);
      return [sequence, refusal, await client.closeStream("shared")];
    });

    assert.deepEqual(closed, [2, "stream-closed", { stream: "shared", head: 2 }]);
    for (const tab of [first, second]) {
      await tab.waitForFunction(() => window.seen.subscription.state === "closed");
      assert.deepEqual(await tab.evaluate(() => [window.seen.numbers, window.seen.subscription.hasEnded]), [[1, 2], true]);
    }
  });
});
