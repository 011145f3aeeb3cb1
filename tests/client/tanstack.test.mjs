// engines: sqlite
// builds: broad release
//
// A stream as a collection of TanStack DB itself.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createCollection, createLiveQueryCollection, eq } from "@tanstack/db";
import { streamCollectionOptions } from "../../web/client/dist/collection.js";
import { connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish, subscriptionCount } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

const collectionOf = (client, stream) => createCollection(streamCollectionOptions({ client, stream, getKey: ({ id }) => id }));
const textsOf = ({ toArray }) =>
  toArray
    .map(({ text }) => text)
    .sort()
    .join(" ");
const shows = (collection, texts) => until(() => textsOf(collection) === texts, `the rows "${texts}"`);
const stored = (transaction) => within(transaction.isPersisted.promise, "the transaction");

describe("a collection of TanStack DB", () => {
  const gateway = sharedGateway();
  const put = (stream, row) => publish(gateway, stream, row, { query: `?key=${row.id}` });

  async function load(t, stream, client = connect(t, gateway)) {
    const collection = collectionOf(client, stream);
    t.after(() => collection.cleanup());
    await within(collection.preload(), "the rows");
    return collection;
  }

  it("publishes inserts, updates and deletes, which another one shows", async (t) => {
    const [own, other] = [await load(t, "todos"), await load(t, "todos")];

    const insert = own.insert([
      { id: 1, text: "a" },
      { id: 2, text: "b" },
    ]);
    assert.equal(textsOf(own), "a b");
    await stored(insert);
    await stored(own.update(1, (row) => Object.assign(row, { text: "c" })));
    await stored(own.delete(2));

    assert.equal(textsOf(own), "c");
    await shows(other, "c");
    const [update, removal] = await connect(t, gateway).read("todos", { limit: 2 });
    assert.deepEqual([update.key, update.payload, removal.key, removal.deleted], ["1", { id: 1, text: "c" }, "2", true]);
  });

  it("reports lost rows until a complete table replaces them", async (t) => {
    for (const id of [1, 2]) await put("partial", { id });
    await call(gateway, "DELETE", at("partial", "/events?through=1"));

    const { utils } = await load(t, "partial");

    assert.deepEqual(utils.incomplete(), ["rows-lost"]);
    await call(gateway, "DELETE", at("partial"));
    await until(() => utils.incomplete() === undefined, "a complete table");
  });

  it("feeds a live query with whole rows, and lets go of the stream", async (t) => {
    await put("queried", { id: 1, text: "a", isDue: true });
    const todos = await load(t, "queried");
    const due = createLiveQueryCollection((query) => query.from({ todos }).where((row) => eq(row.todos.isDue, true)));
    await due.preload();
    assert.equal(textsOf(due), "a");

    await put("queried", { id: 1, text: "a" });
    await shows(due, "");

    await due.cleanup();
    await todos.cleanup();
    await until(async () => (await subscriptionCount(gateway, "queried")) === 0, "no reader");
  });

  it("rolls back what is refused", async (t) => {
    await put("refused", { id: 1, text: "a" });
    const todos = await load(t, "refused");
    await connect(t, gateway).closeStream("refused");

    await assert.rejects(stored(todos.delete(1)), { code: "stream-closed" });

    assert.equal(textsOf(todos), "a");
  });

  it("is rebuilt behind a gap, with a change that was made meanwhile", async (t) => {
    for (const id of [1, 2]) await put("rebuilt", { id, text: "old" });
    const { client, away } = await connectWithAbsence(t, gateway);
    const todos = await load(t, "rebuilt", client);
    let insert;

    await away(async () => {
      insert = todos.insert({ id: 3, text: "own" });
      await call(gateway, "DELETE", at("rebuilt"));
      await put("rebuilt", { id: 2, text: "new" });
    });
    await stored(insert);

    assert.equal(textsOf(todos), "new own");
  });

  it("leaves out and logs what is no row of its key", async (t) => {
    const logged = t.mock.method(console, "error", () => {});
    await put("mixed", { id: 1, text: "a" });
    await publish(gateway, "mixed", "null", { query: "?key=2" });
    await publish(gateway, "mixed", { id: 1, text: "b" }, { query: "?key=3" });

    assert.equal(textsOf(await load(t, "mixed")), "a");
    assert.equal(logged.mock.callCount(), 2);
  });

  it("fails to load what the gateway refuses", async (t) => {
    await assert.rejects(load(t, ".."), { code: "invalid-name" });
  });
});
