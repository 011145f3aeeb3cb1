// engines: sqlite
// builds: broad release
//
// Filters, conflation, and the tables and consumers of patterns.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamCollection, rowId } from "../../web/client/dist/collection.js";
import { allTransports, connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertSequences, at, call, fill, publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

function watch(t, source, options) {
  const table = createStreamCollection(source, options);
  t.after(table.subscribe(() => {}));
  const has = (...keys) =>
    until(() => {
      const { rows, isReady, error } = table.getSnapshot();
      assert.ifError(error);
      return isReady && `${[...rows.keys()].sort()}` === `${keys}`;
    }, `the rows ${keys}`);
  return { table, has };
}

describe("live views", () => {
  const gateway = sharedGateway();
  const put = (stream, key, status) => publish(gateway, stream, { status }, { query: `?key=${key}` });

  for (const transport of allTransports) {
    it(`two filters of one stream keep their removals after a reconnect (${transport})`, async (t) => {
      const stream = `two-${transport}`;
      await put(stream, "a", "open");
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const [open, paid] = ["open", "paid"].map((status) => watch(t, stream, { client, where: { status } }));
      await Promise.all([open.has("a"), paid.has()]);
      await away(() => put(stream, "a", "paid"));
      await Promise.all([open.has(), paid.has("a")]);
    });

    it(`a write that the filter omits does not stay pending (${transport})`, async (t) => {
      const { table, has } = watch(t, `own-${transport}`, { client: connect(t, gateway, { transport }), key: "a" });
      await has();
      await table.set("a", 1);
      await table.set("b", 2);
      assert.deepEqual([...table.getSnapshot().rows], [["a", 1]]);
      await table.remove("a");
      await has();
    });

    it(`conflation skips sequence numbers (${transport})`, async (t) => {
      const stream = `conflated-${transport}`;
      for (const key of "abab") await put(stream, key, "open");
      const seen = record(connect(t, gateway, { transport }), stream, { after: 0, conflate: "100ms" });
      await Promise.race([seen.reached(4), seen.subscription.closed]);
      assert.deepEqual(seen.numbers, [3, 4]);
    });

    it(`a pattern table reloads after a trim, and drops a deleted stream (${transport})`, async (t) => {
      const [eu, us] = [`${transport}.eu`, `${transport}.us`];
      await put(eu, "a", "open");
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const { table, has } = watch(t, { match: `${transport}.*` }, { client });
      await has(rowId(eu, "a"));
      await table.set(rowId(us, "a"), {});
      await away(async () => {
        for (const key of "bc") await put(eu, key, "open");
        await call(gateway, "DELETE", at(eu, "/events?through=2"));
      });
      await has(rowId(eu, "c"), rowId(us, "a"));
      await call(gateway, "DELETE", at(us));
      await has(rowId(eu, "c"));
    });

    it(`a pattern consumer resumes at its saved position (${transport})`, async (t) => {
      const client = connect(t, gateway, { transport });
      const match = `job-${transport}.*`;
      for (const n of [1, 2]) await client.publish(match.replace("*", n), n);
      const { next } = await client.readMatching(match, { limit: 1 });
      assert.equal((await client.savePosition(match, "mailer", next)).advanced, true);
      const { value } = await client.subscribeMatching(match, { consumer: "mailer" })[Symbol.asyncIterator]().next();
      assert.equal(value.payload, 2);
    });
  }

  it("read applies filters to the events before a sequence number", async (t) => {
    for (const key of "abcabc") await put("past", key, "open");
    const events = await connect(t, gateway).read("past", { before: 5, limit: 2, key: ["a", "b"] });
    assert.deepEqual(
      events.map(({ sequence }) => sequence),
      [2, 4],
    );
  });

  it("read goes back through several pages, and stops at the oldest event", async (t) => {
    await fill(gateway, "long", 1500, 100);
    const client = connect(t, gateway);
    assertSequences(await client.read("long", { before: 1401, limit: 1200 }), 201, 1400);
    assertSequences(await client.read("long", { before: 9999, limit: 5000 }), 101, 1500);
    assert.deepEqual(await client.read("long", { before: 50 }), []);
  });
});
