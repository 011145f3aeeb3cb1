// engines: sqlite postgres
// builds: broad asan
//
// A collection's `write` option, which saves a change in a captured table instead of publishing it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createCollection } from "@tanstack/db";
import { createStreamCollection, rowId, streamCollectionOptions } from "../../../web/client/dist/collection.js";
import { captureTools } from "../../support/capture.mjs";
import { connect } from "../../support/client.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { tokenOf } from "../../support/credentials.mjs";
import { streamInfo } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

test("a change through the application", async (t) => {
  const gateway = await startClosedGateway(t, { reader: { subscribe: ["t.a"] } }, ["--poll-interval", "100ms"]);
  const { sql, capture } = captureTools(gateway);
  await sql("CREATE TABLE t (id integer PRIMARY KEY, tenant text, item text)");
  await capture("t", "--stream", "t.{tenant}", "--columns", "id,item");
  const client = connect(t, gateway, { token: tokenOf("reader") });
  const save = (item) => sql(`INSERT INTO t VALUES (1, 'a', '${item}') ON CONFLICT (id) DO UPDATE SET item = excluded.item`);

  /** `shown` lists the successive items of row 1. */
  async function open(t, source = "t.a", options = {}) {
    await save("old");
    await client.sync("t.a");
    const collection = createStreamCollection(source, { client, ...options });
    const id = source === "t.a" ? "1" : rowId("t.a", 1);
    const shown = [];
    t.after(
      collection.subscribe(({ rows }) => {
        if (rows.get(id)?.item !== shown.at(-1)) shown.push(rows.get(id)?.item);
      }),
    );
    await until(() => collection.getSnapshot().isReady, "the rows");
    return { collection, id, shown, set: (item, write) => collection.set(id, { id: 1, item }, { write }) };
  }

  for (const [source, options] of [["t.a"], ["t.a", { where: { id: 1 } }], [{ match: "t.*" }]])
    await t.test(`stays pending until the stored row has arrived: ${JSON.stringify([source, options])}`, async (t) => {
      const { collection, id, shown, set } = await open(t, source, options);
      const result = await set("tea", () => save("tea"));
      assert.deepEqual(result, { stream: "t.a", sequence: (await streamInfo(gateway, "t.a")).head });
      await set("milk", () => save("MILK"));
      await set("ignored", () => sql("INSERT INTO t VALUES (2, 'a', ''); DELETE FROM t WHERE id = 2"));
      await collection.remove(id, { write: () => sql("DELETE FROM t") });

      assert.deepEqual(shown, ["old", "tea", "milk", "MILK", "ignored", "MILK", undefined]);
      assert.equal(collection.getSnapshot().pending.size, 0);
    });

  await t.test("is rolled back if `write` throws", async (t) => {
    const { shown, set } = await open(t);
    const error = new Error("not allowed");
    await assert.rejects(
      set("tea", () => {
        throw error;
      }),
      (thrown) => thrown === error,
    );
    assert.deepEqual(shown, ["old", "tea", "old"]);
  });

  await t.test("hides an earlier change whose response is slower", async (t) => {
    const { shown, set } = await open(t);
    await set("tea", () => save("tea").then(() => set("milk", () => save("milk"))));
    assert.deepEqual(shown, ["old", "tea", "milk"]);
  });

  await t.test("resolves with the sequence number 0 if the gateway cannot be asked", async (t) => {
    const failing = (url, init) => (url.includes("sync=true") ? Promise.reject(new Error("offline")) : fetch(url, init));
    const { collection, set } = await open(t, "t.a", { client: connect(t, gateway, { token: tokenOf("reader"), fetch: failing }) });
    assert.deepEqual(await set("tea", () => save("tea")), { stream: "t.a", sequence: 0 });
    assert.equal(collection.getSnapshot().pending.size, 0);
  });

  await t.test("is one call for a transaction of TanStack DB", async (t) => {
    const write = t.mock.fn(({ mutations }) => sql(`INSERT INTO t VALUES ${mutations.map(({ modified }) => `(${modified.id}, 'a', 'stored')`)}`));
    const collection = createCollection(streamCollectionOptions({ client, stream: "t.a", getKey: ({ id }) => id, write }));
    t.after(() => collection.cleanup());
    await collection.preload();

    await collection.insert([{ id: 7 }, { id: 8 }]).isPersisted.promise;
    assert.deepEqual([write.mock.callCount(), collection.get(7).item, collection.get(8).item], [1, "stored", "stored"]);
    await assert.rejects(collection.insert({ id: "no_such_column" }).isPersisted.promise, /no_such_column/);
    assert.equal(collection.has("no_such_column"), false);
  });
});
