// engines: sqlite
// builds: broad release
//
// Subscriptions, lists and collections report that a captured stream is stale.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { createStreamStore } from "../../web/client/dist/store.js";
import { captureTools } from "../support/capture.mjs";
import { connect, record, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { capturedTable } from "../support/staleness.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

describe("staleness", () => {
  const gateway = sharedGateway({ args: ["--poll-interval", "50ms"] });

  it("is reported once, before a long backlog has caught up", async (t) => {
    const table = await capturedTable(gateway, "backlog");
    const { sql, drained } = captureTools(gateway);
    await sql(`INSERT INTO backlog (id) VALUES ${Array.from({ length: 3000 }, (_, n) => `(${n + 2})`)}`);
    await drained("backlog");
    await table.drop();
    const changes = [];
    const seen = record(connect(t, gateway), "backlog", { since: "-1h", onStale: (stale) => changes.push([stale, seen.subscription.state]) });
    await seen.isIn("live");
    assert.deepEqual(changes, [[true, "catching-up"]]);
  });

  for (const transport of transports) {
    it(`${transport}: collections and lists show it`, async (t) => {
      const name = `views_${transport}`;
      const table = await capturedTable(gateway, name);
      const client = connect(t, gateway, { transport });
      const stores = [
        createStreamCollection(name, { client }),
        createStreamCollection({ match: `${name}*` }, { client }),
        createStreamStore(name, { client }),
      ];
      const all = (check) => until(() => stores.every((store) => check(store.getSnapshot())), `${check}`);
      for (const store of stores) t.after(store.subscribe(() => {}));
      await all(({ state }) => state === "live");
      assert.equal(stores[0].getSnapshot().stale, false);

      await table.drop();
      await all(({ stale, incomplete }) => stale && `${incomplete}` === "stale");
      assert.deepEqual((await client.read(name)).incomplete, ["stale"]);
      await table.repair(2);
      await all(({ stale, incomplete }) => !stale && !incomplete);

      assert.equal(stores[0].getSnapshot().rows.get("1").price, 2);
    });

    it(`${transport}: it lasts across a reconnect, and can end during one`, async (t) => {
      const name = `cut_${transport}`;
      const table = await capturedTable(gateway, name);
      await table.drop();
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const changes = [];
      const seen = record(client, name, { onStale: (stale) => changes.push([stale, seen.subscription.state, seen.events.length]) });
      await seen.isIn("live");

      for (const action of [() => {}, () => table.repair(2)]) {
        seen.states.length = 0;
        await away(action);
        await seen.wasIn("live");
      }

      assert.deepEqual(changes, [
        [true, "catching-up", 0],
        [false, "catching-up", 1],
      ]);
    });
  }

  it("it can end while the client merges two SSE responses", async (t) => {
    const table = await capturedTable(gateway, "merged");
    await table.drop();
    let repair;
    const client = connect(t, gateway, {
      transport: "sse",
      async fetch(url, options) {
        if (new URL(url).searchParams.getAll("stream").length > 1) repair ??= table.repair(2);
        await repair;
        return fetch(url, options);
      },
    });
    const changes = [];
    const seen = record(client, "merged", { onStale: (stale) => changes.push(`${stale} ${seen.events.length}`) });
    record(client, "other", { after: 0 }); // Streams with equal starts would share their first response.

    await until(() => changes.length === 2, "both changes");
    assert.deepEqual(changes, ["true 0", "false 1"]);
  });

  it("an iterator stays stale until it has yielded the repair's events", async (t) => {
    const table = await capturedTable(gateway, "iterated");
    await table.drop();
    const client = connect(t, gateway);
    const slow = client.subscribe("iterated", { after: 1 });
    const events = slow[Symbol.asyncIterator]();
    const { subscription: fast } = record(client, "iterated", { after: 1 });
    await until(() => slow.stale && fast.stale, "both are stale");

    await table.repair(2);
    await until(() => !fast.stale, "the end of staleness");

    assert.equal(slow.stale, true);
    assert.equal((await events.next()).value.payload.price, 2);
    void events.next();
    await until(() => !slow.stale, "the iterator has reached the signal");
  });
});
