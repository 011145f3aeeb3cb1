// engines: sqlite
// builds: quick release
//
// A stream as a table: own changes show at once, and each view is one that could be true.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamCollection, rowId } from "../../web/client/dist/collection.js";
import { connect, transports } from "../support/client.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish, readAll } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

/** `shown`: each different table since it was ready, with a question mark at what is pending. */
function watch(t, client, stream) {
  const table = createStreamCollection(stream, { client });
  const shown = [];
  const note = ({ rows, pending, isReady }) => {
    const text = [...rows].map(([key, row]) => `${key}=${row}${pending.has(key) ? "?" : ""}`).join(" ");
    if (isReady && text !== shown.at(-1)) shown.push(text);
  };
  t.after(table.subscribe(note));
  return { table, shown, shows: (text) => until(() => shown.at(-1) === text, `the table "${text}"`) };
}

for (const transport of transports) {
  describe(`a collection, over ${transport},`, () => {
    const gateway = sharedGateway();
    const put = (stream, key, row) => publish(gateway, stream, row, { query: `?key=${key}` });

    it("shows own changes at once, and never an older one again", async (t) => {
      const { table, shown, shows } = watch(t, connect(t, gateway, { transport }), "own");
      await shows("");

      const changes = [table.set("a", 1), table.set("a", 2)];
      assert.equal(shown.at(-1), "a=2?");
      await Promise.all(changes);
      await table.remove("a");

      assert.deepEqual(shown, ["", "a=1?", "a=2?", "a=2", ""]);
      assert.equal(table.getSnapshot().pending.size, 0);
    });

    it("keeps a change pending until its number has come back, and then lets a later one win", async (t) => {
      await put("late", "a", 1);
      const { client: reader, away } = await connectWithAbsence(t, gateway, { transport });
      const writer = connect(t, gateway, { transport });
      let stored;
      const client = { subscribe: (...asked) => reader.subscribe(...asked), publish: (...asked) => (stored = writer.publish(...asked)) };
      const { table, shown, shows } = watch(t, client, "late");
      await shows("a=1");

      await away(async () => {
        table.set("a", 2);
        await stored;
        await put("late", "a", 3);
        assert.deepEqual(shown, ["a=1", "a=2?"]);
      });

      await shows("a=3");
    });

    it("has the rows of a closed stream, and takes back what is refused", async (t) => {
      const client = connect(t, gateway, { transport });
      await put("closed", "a", 1);
      await client.publish("closed", "no row", { close: true });
      const { table, shown } = watch(t, client, "closed");
      await until(() => table.getSnapshot().hasEnded, "the end");

      await assert.rejects(table.set("a", 2), { code: "stream-closed" });
      await assert.rejects(table.remove("a"), { code: "stream-closed" });

      assert.deepEqual(shown, ["a=1", "a=2?", "a=1", "", "a=1"]);
    });

    it("is rebuilt in one step behind a gap, and is empty when its stream is deleted", async (t) => {
      await put("rebuilt", "a", 1);
      const { client, away } = await connectWithAbsence(t, gateway, { transport });
      const { table, shown, shows } = watch(t, client, "rebuilt");
      await shows("a=1");

      await away(async () => {
        for (const key of "abc") await put("rebuilt", key, 2);
        await call(gateway, "DELETE", at("rebuilt", "/events?through=2"));
      });
      await shows("b=2 c=2");
      await call(gateway, "DELETE", at("rebuilt"));
      await shows("");
      await table.set("d", 3);

      assert.deepEqual(shown, ["a=1", "b=2 c=2", "", "d=3?", "d=3"]);
    });

    for (const kind of ["stream", "pattern"])
      it(`tells when each row of a ${kind} was stored, after a load, a change, a gap and a deletion`, async (t) => {
        const stream = `timed.${kind}`;
        const idOf = (key) => (kind === "stream" ? key : rowId(stream, key));
        for (const key of "ab") await put(stream, key, 1);
        const { client, away } = await connectWithAbsence(t, gateway, { transport });
        const { table, shows } = watch(t, client, kind === "stream" ? stream : { match: `${stream}*` });
        const assertTimes = async (keys, row) => {
          await shows(keys.map((key) => `${idOf(key)}=${row[key]}`).join(" "));
          const events = await readAll(gateway, stream);
          const expected = keys.map((key) => [idOf(key), events.findLast((event) => event.key === key).createdAtMs]);
          assert.deepEqual(table.getSnapshot().updatedAtMs, new Map(expected));
        };
        await assertTimes(["a", "b"], { a: 1, b: 1 });

        const change = table.set(idOf("a"), 2);
        assert.deepEqual([...table.getSnapshot().updatedAtMs.keys()], [idOf("b")]);
        await change;
        await table.remove(idOf("b"));
        await assertTimes(["a"], { a: 2 });

        await away(async () => {
          await call(gateway, "DELETE", at(stream));
          await put(stream, "c", 3);
        });
        await assertTimes(["c"], { c: 3 });

        await call(gateway, "DELETE", at(stream));
        await shows("");
        assert.equal(table.getSnapshot().updatedAtMs.size, 0);
      });
  });
}

it("a collection that may not read says so, and its changes do not wait", async (t) => {
  const gateway = await startClosedGateway(t, { writer: { publish: ["*"] } });
  const { table } = watch(t, connect(t, gateway, { token: tokenOf("writer") }), "s");

  assert.equal((await within(table.set("a", 1), "the change")).sequence, 1);

  assert.equal((await until(() => table.getSnapshot().error, "an error")).code, "forbidden");
  assert.equal(table.getSnapshot().isReady, false);
});
