// engines: sqlite
// builds: broad release
//
// Views with the same client, source and filters share the download of a table, but not its row objects.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import WebSocket from "ws";
import { createStreamCollection, streamCollectionOptions } from "../../web/client/dist/collection.js";
import { createStreamStore } from "../../web/client/dist/store.js";
import { allTransports, connect } from "../support/client.mjs";
import { dateIn, jwt } from "../support/credentials.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish, subscriptionCount } from "../support/http.mjs";
import { secret } from "../support/revocations.mjs";
import { until, within } from "../support/wait.mjs";
import { Backend, startRoomGateway } from "./support/rooms.mjs";
import { spiedNetwork } from "./support/spied_network.mjs";
import { mountTable } from "./support/views.mjs";

const put = (gateway, stream, key, row) => publish(gateway, stream, row, { query: `?key=${key}` });

for (const transport of allTransports) {
  describe(`over ${transport}`, { concurrency: true }, () => {
    const gateway = sharedGateway();

    for (const kind of ["stream", "pattern"])
      it(`a later view of a ${kind} has the same rows, includes what was stored before it, and outlasts the first`, async (t) => {
        const source = kind === "stream" ? kind : { match: `${kind}*` };
        const network = spiedNetwork();
        const client = connect(t, gateway, { transport, ...network.options });
        await put(gateway, kind, "a", [1]);
        const first = mountTable(t, client, source);
        await first.shows("1");
        const [row] = first.store.getSnapshot().rows.values();
        const states = new Set();
        const stopRecording = first.store.subscribe(({ state }) => states.add(state));

        await put(gateway, kind, "b", [2]);
        const second = mountTable(t, client, source);
        await Promise.all([first.shows("1,2"), second.shows("1,2")]);

        assert.deepEqual(second.shown, ["loading", "1,2"]);
        assert.equal(network.payloads.filter((text) => text === "[1]").length, 1, "the row was downloaded again");
        assert.ok([...first.store.getSnapshot().rows.values()].includes(row), "an unchanged row is another object");
        assert.deepEqual([...states], ["live"]);
        stopRecording();
        first.unmount();
        await until(() => first.store.getSnapshot().state === "closed", "the end of the first view");
        await put(gateway, kind, "a", [3]);
        await second.shows("2,3");
      });

    it("views with other filters have their own rows, and a pending change stays in its view", async (t) => {
      const client = connect(t, gateway, { transport });
      for (const [index, key] of ["a", "b"].entries()) await put(gateway, "edits", key, index);
      const [editor, viewer, filtered] = [{}, {}, { key: "b" }].map((options) => mountTable(t, client, "edits", options));
      await Promise.all([editor.shows("0,1"), viewer.shows("0,1"), filtered.shows("1")]);

      const write = async () => {
        await put(gateway, "edits", "b", 2);
        await Promise.all([editor.shows("2,9"), viewer.shows("0,2")]);
        throw new Error("refused");
      };
      await assert.rejects(editor.store.set("a", 9, { write }), /refused/);

      assert.deepEqual(viewer.shown, ["loading", "0,1", "0,2"]);
    });

    it("a view that writes as soon as it opens has its row afterwards", async (t) => {
      const client = connect(t, gateway, { transport });
      await mountTable(t, client, "early").shows("");
      const { store } = mountTable(t, client, "early");

      await within(store.set("a", 1), "the change");

      assert.deepEqual([...store.getSnapshot().rows], [["a", 1]]);
    });

    for (const [title, subjects] of [
      ["another sub", ["ann", "bob"]],
      ["no sub", []],
    ])
      it(`the next user never sees the previous user's rows, if the token has ${title}`, async (t) => {
        const rooms = await startRoomGateway(t);
        for (const room of [1, 2]) await put(rooms, `room.${room}`, "a", room);
        let user = 0;
        const token = () => jwt("HS256", secret, { sub: subjects[user], exp: dateIn(900), rooms: [user + 1] });
        const client = connect(t, rooms, { transport, token });
        const sources = ["room.1", { match: "room.*" }];
        await Promise.all(sources.map((source) => mountTable(t, client, source).shows("1")));

        user = 1;
        await client.renewToken();
        const [table, pattern] = sources.map((source) => mountTable(t, client, source));

        await Promise.all([table.shows("forbidden"), pattern.shows("2")]);
        assert.deepEqual(
          [table.shown, pattern.shown],
          [
            ["loading", "forbidden"],
            ["loading", "2"],
          ],
        );
      });
  });
}

it("a view that opens during another's refusal makes its own attempt", async (t) => {
  const gateway = await startRoomGateway(t);
  await put(gateway, "room.2", "a", 2);
  const backend = new Backend([1]);
  let second;
  const token = () => {
    const text = backend.token();
    if (backend.calls.length === 2) {
      backend.rooms.add(2);
      second = mountTable(t, client, "room.2");
    }
    return text;
  };
  const client = connect(t, gateway, { token });
  await client.publish("room.1", 1);

  await mountTable(t, client, "room.2").shows("forbidden");

  await second.shows("2");
});

describe("a shared table", () => {
  const gateway = sharedGateway();

  it("serves filters that differ only in their order", async (t) => {
    const network = spiedNetwork();
    const client = connect(t, gateway, network.options);
    await put(gateway, "ordered", "a", { x: 1, y: 2 });
    const filters = [
      { key: "a", where: { x: 1, y: 2 } },
      { where: { y: 2, x: 1 }, key: ["a"] },
    ];
    const views = filters.map((options) => mountTable(t, client, "ordered", options).store.getSnapshot);

    await until(() => views.every((view) => view().rows.size === 1), "the row");

    assert.equal(network.payloads.length, 1);
  });

  it("gives each view its own rows, which the page can change", async (t) => {
    const client = connect(t, gateway);
    const text = '{"price":3,"sizes":[{"grams":100}],"__proto__":{"own":true}}';
    await put(gateway, "copied", "loaded", text);
    const rowsOf = async (count, { store } = mountTable(t, client, "copied")) => {
      await until(() => store.getSnapshot().rows.size === count, "the rows");
      return [...store.getSnapshot().rows.values()];
    };
    const [table, dialog] = [mountTable(t, client, "copied"), mountTable(t, client, "copied")];
    const synced = [];
    const to = { begin() {}, write: ({ value }) => synced.push(value), commit() {}, markReady() {} };
    t.after(streamCollectionOptions({ client, stream: "copied", getKey: () => (synced.length ? "live" : "loaded") }).sync.sync(to));
    await rowsOf(1, dialog);
    await put(gateway, "copied", "live", text);

    for (const row of [...(await rowsOf(2, dialog)), ...synced]) {
      row.price = 300;
      row.sizes[0].grams = 0;
      Object.values(row).at(-1).own = false;
    }

    assert.equal(synced.length, 2);
    assert.deepEqual([...(await rowsOf(2, table)), ...(await rowsOf(2))], Array(4).fill(JSON.parse(text)));
  });

  it("is not changed through a list that shares its subscription", async (t) => {
    const client = connect(t, gateway);
    await put(gateway, "listed", "a", { price: 3 });
    const list = createStreamStore("listed", { client, from: "latest" });
    t.after(list.subscribe(() => {}));
    mountTable(t, client, "listed");
    await until(() => list.getSnapshot().events.length === 1, "the event");

    list.getSnapshot().events[0].payload.price = 300;

    const { store } = mountTable(t, client, "listed");
    await until(() => store.getSnapshot().isReady, "the rows");
    assert.equal(store.getSnapshot().rows.get("a").price, 3);
  });

  it("updates the other views if one of them throws", async (t) => {
    const client = connect(t, gateway);
    const fail = () => {
      throw new Error("a listener has failed");
    };
    t.after(streamCollectionOptions({ client, stream: "thrown", getKey: () => "a" }).sync.sync({ begin: fail }));
    const table = mountTable(t, client, "thrown");
    const reported = [];
    const realMicrotask = queueMicrotask;
    t.mock.method(globalThis, "queueMicrotask", (act) => realMicrotask(() => (async () => act())().catch((error) => reported.push(error.message))));

    await put(gateway, "thrown", "a", 1);

    await table.shows("1");
    assert.equal(reported[0], "a listener has failed");
  });

  it("gives a view that opens during the load everything that was stored before", async (t) => {
    const held = [];
    let isHolding = true;
    class SlowSocket extends WebSocket {
      emit(name, data, ...rest) {
        const deliver = () => super.emit(name, data, ...rest);
        return isHolding && (held.length > 0 || `${data}`.includes("CaughtUp")) ? held.push(deliver) : deliver();
      }
    }
    const client = connect(t, gateway, { WebSocket: SlowSocket, transport: "websocket" });
    await put(gateway, "loading", "a", 1);
    mountTable(t, client, "loading");
    await until(() => held.length > 0, "the end of the load");
    await put(gateway, "loading", "b", 2);
    const second = mountTable(t, client, "loading");
    await nextTask();

    held[0]();
    await until(() => second.store.getSnapshot().isReady || held.length > 2, "the response to the next request");
    assert.deepEqual(second.shown, ["loading"]);
    isHolding = false;
    for (const deliver of held.slice(1)) deliver();

    await second.shows("1,2");
  });

  it("frees its subscription and its rows after its last view has closed", async (t) => {
    setFlagsFromString("--expose-gc");
    const collectGarbage = runInNewContext("gc");
    const client = connect(t, gateway);
    await put(gateway, "freed", "a", {});
    const showRow = async () => {
      const table = createStreamCollection("freed", { client });
      const unmount = table.subscribe(() => {});
      await until(() => table.getSnapshot().isReady, "the rows");
      return [new WeakRef(table.getSnapshot().rows.get("a")), unmount];
    };
    const views = [await showRow(), await showRow()];

    for (const view of views) view.pop()();

    await until(async () => (await subscriptionCount(gateway, "freed")) === 0, "the end of the subscription");
    await until(() => {
      collectGarbage();
      return views.every(([row]) => !row.deref());
    }, "the release of the row");
  });
});
