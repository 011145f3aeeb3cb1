// engines: sqlite
// builds: broad release
//
// Reads, subscriptions and views are complete, or they say why they are not.

import assert from "node:assert/strict";
import { before, describe, it } from "node:test";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { createStreamStore } from "../../web/client/dist/store.js";
import { connect, record, transports } from "../support/client.mjs";
import { publishRows } from "../support/dashboard.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertSequences, at, call, fill, publish, subscriptionCount } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

/** @typedef {import("node:test").TestContext} TestContext */

describe("incomplete reads", () => {
  const gateway = sharedGateway();

  /** @param {string} stream @param {number} through */
  const trim = (stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));

  /** Creates a table that has lost its first row. @param {string} stream @param {number} rows */
  async function createPartialTable(stream, rows) {
    for (let first = 0; first < rows; first += 1000)
      await publishRows(
        gateway,
        stream,
        Array.from({ length: Math.min(1000, rows - first) }, (_, n) => [first + n, { ok: true }]),
      );
    await trim(stream, 1);
  }

  /** @param {TestContext} t @param {() => Promise<unknown>} change Runs before the client's second request. */
  function connectWithChange(t, change) {
    let requests = 0;
    /** @type {typeof fetch} */
    const changingFetch = async (url, request) => {
      if (++requests === 2) await change();
      return fetch(url, request);
    };
    return connect(t, gateway, { fetch: changingFetch });
  }

  it("a read and a list report a trim only if they reach it", async (t) => {
    await fill(gateway, "read", 1005, 5);
    const client = connect(t, gateway);

    for (const start of [{}, { before: 1006 }]) {
      assert.equal((await client.read("read", { ...start, limit: 1000 })).incomplete, undefined);
      const events = await client.read("read", { ...start, limit: 1001 });
      assert.deepEqual(events.incomplete, ["trimmed"]);
      assert.deepEqual(events, [...events]);
    }
    assert.deepEqual((await client.readMatching("read*", { since: "-1h" })).incomplete, ["trimmed"]);
    const list = createStreamStore("read", { client, last: 1000 });
    t.after(list.subscribe(() => {}));
    await until(() => list.getSnapshot().state === "live", "the list");
    assert.equal(list.getSnapshot().incomplete, undefined);
    await list.loadOlder();
    await until(() => `${list.getSnapshot().incomplete}` === "trimmed", "the reason");
  });

  it("a read reports a trim between its pages", async (t) => {
    await fill(gateway, "overtaken", 2000);
    const client = connectWithChange(t, () => trim("overtaken", 1500));

    const events = await client.read("overtaken", { limit: 2000 });

    assertSequences(events, 1501, 2000);
    assert.deepEqual(events.incomplete, ["trimmed"]);
  });

  it("a read starts over if the stream is replaced between its pages", async (t) => {
    await fill(gateway, "replaced", 2000);
    const client = connectWithChange(t, () => call(gateway, "DELETE", at("replaced")).then(() => publish(gateway, "replaced", 1)));

    const events = await client.read("replaced", { limit: 2000 });

    assertSequences(events, 2001, 2001);
    assert.equal(events.incomplete, undefined);
  });

  for (const transport of transports) {
    it(`${transport}: each subscription keeps its own reasons until a gap`, async (t) => {
      const stream = `own-${transport}`;
      await fill(gateway, stream, 3000, 10);
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      /** @type {unknown[]} */
      const changes = [];
      const first = record(client, stream, { last: 3000, onIncomplete: (reasons) => changes.push([reasons, first.events.length]) });
      const all = [first, ...[{ since: "-1h" }, { last: 2990 }].map((start) => record(client, stream, start))];
      for (const seen of all) await seen.isIn("live");

      await away(() => publish(gateway, stream, 1));
      for (const seen of all) await seen.reached(3001);

      assert.deepEqual(
        all.map(({ subscription }) => subscription.incomplete),
        [["trimmed"], ["trimmed"], undefined],
      );
      await call(gateway, "DELETE", at(stream));
      await until(() => changes.length === 2, "the restart");
      assert.deepEqual(changes, [
        [["trimmed"], 0],
        [undefined, 2991],
      ]);
    });

    it(`${transport}: a list reports a trimmed snapshot`, async (t) => {
      const stream = `board-${transport}`;
      for (const query of ["?snapshot=true", ""]) await publish(gateway, stream, 1, { query });
      await trim(stream, 1);
      const list = createStreamStore(stream, { client: connect(t, gateway, { transport }), from: "snapshot" });
      t.after(list.subscribe(() => {}));

      await until(() => list.getSnapshot().events.length > 0, "the list");

      assert.ok(list.getSnapshot().incomplete.includes("snapshot-trimmed"));
    });

    it(`${transport}: a collection still reports lost rows after a write has renewed its subscription`, async (t) => {
      const stream = `rows-${transport}`;
      await createPartialTable(stream, 3);
      const client = connect(t, gateway, { transport });
      const tables = [stream, { match: `${stream}*` }].map((source) => createStreamCollection(source, { client, keyPrefix: "2" }));
      for (const table of tables) t.after(table.subscribe(() => {}));
      await until(() => tables.every((table) => table.getSnapshot().isReady), "the rows");

      await tables[0].set("elsewhere", {});

      for (const table of tables) assert.deepEqual(table.getSnapshot().incomplete, ["rows-lost"]);
    });

    it(`${transport}: a table that has lost rows finishes loading although a trim overtakes its pause`, async (t) => {
      const stream = `paused-${transport}`;
      await createPartialTable(stream, 12_000);
      const table = connect(t, gateway, { transport }).subscribe(stream, { from: "latest", gap: "stop" });
      await until(async () => table.cursor > 10_000 && (await subscriptionCount(gateway, stream)) === 0, "the pause");

      await trim(stream, 11_000);

      const finish = async () => {
        for await (const { sequence } of table) if (sequence === 12_000) return;
      };
      await within(finish(), "the last row");
      assert.deepEqual(table.incomplete, ["rows-lost"]);
    });

    it(`${transport}: only the tables that allow lost rows resume without a gap`, async (t) => {
      const streams = [0, 1, 2].map((n) => `resumed-${transport}-${n}`);
      for (const stream of streams) await createPartialTable(stream, 3);
      const client = connect(t, gateway, { transport });

      const all = streams.map((stream, n) => record(client, stream, { after: 0, latestThrough: 3, allowLostRows: n > 0 }));

      for (const seen of all) await seen.reached(3);
      assert.deepEqual(
        all.map(({ gaps }) => gaps.length),
        [1, 0, 0],
      );
    });
  }

  describe("a search beyond the limit of one request", () => {
    const where = { rare: true };
    /** @type {number[]} */
    const matches = [];
    before(async () => {
      matches.push(await publish(gateway, "long", where));
      await fill(gateway, "long", 130_000);
      matches.push(await publish(gateway, "long", where));
    });

    it("is finished by reads", async (t) => {
      const client = connect(t, gateway);
      const page = await client.readMatching("long*", { where, last: 2 });
      const results = [await client.read("long", { where }), await client.read("long", { where, before: 200_000 })];

      for (const events of [page.events, ...results])
        assert.deepEqual(
          events.map(({ sequence }) => sequence),
          matches,
        );
      for (const result of [page, ...results]) assert.equal(result.incomplete, undefined);
    });

    for (const transport of transports)
      it(`is finished by subscriptions over ${transport}`, async (t) => {
        const client = connect(t, gateway, { transport });
        const patterns = { subscribe: client.subscribeMatching.bind(client) };

        for (const seen of [record(client, "long", { where, last: 2 }), record(patterns, "long*", { where, last: 2 })]) {
          await seen.isIn("live");
          assert.deepEqual([seen.numbers, seen.subscription.incomplete], [matches, undefined]);
        }
      });
  });
});
