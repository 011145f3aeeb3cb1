// engines: sqlite
// builds: broad release
//
// A member of many rooms: tokens are requested rarely, refusals are correct and reversible, and SSE spares connections.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createCollection } from "@tanstack/db";
import { streamCollectionOptions } from "../../web/client/dist/collection.js";
import { allTransports, connect, record } from "../support/client.mjs";
import { at, call, publish, readAll } from "../support/http.mjs";
import { Inbox, until, within } from "../support/wait.mjs";
import { Backend, startRoomGateway } from "./support/rooms.mjs";
import { mountList, mountTable } from "./support/views.mjs";

const range = (length, first = 1) => Array.from({ length }, (_, index) => first + index);
const put = (gateway, room, row, key = "a") => publish(gateway, `room.${room}`, row, { query: `?key=${key}` });

async function start(t, rooms, options) {
  const gateway = await startRoomGateway(t);
  const backend = new Backend(rooms);
  return { gateway, backend, client: connect(t, gateway, { authorize: backend.authorize, ...options }) };
}

for (const transport of allTransports) {
  describe(`over ${transport}`, { concurrency: true }, () => {
    for (const failures of [0, 2])
      for (const name of ["room.1", "room.*"])
        it(`${name} misses nothing if it opens during a call of authorize, and ${failures} calls fail`, async (t) => {
          const gateway = await startRoomGateway(t);
          const backend = new Backend([1]);
          const permitted = backend.token(); // A backend that caches tokens returns the same text again.
          const held = new Inbox();
          let calls = 0;
          const authorize = async (names) => {
            calls += 1;
            if (calls === 2) await new Promise((respond) => held.push(respond));
            else if (calls > 2 && calls <= 2 + failures) throw new Error("the backend is down");
            return names.includes(name) ? permitted : backend.authorize(names);
          };
          const client = connect(t, gateway, { transport, authorize });
          const open = async () => {
            const received = [];
            const subscription = client[name === "room.1" ? "subscribe" : "subscribeMatching"](name, {
              onEvent: ({ payload }) => received.push(payload),
            });
            await until(() => subscription.state === "live", "a live subscription");
            return { received, subscription };
          };
          (await open()).subscription.close();
          const renewal = client.renewToken();
          const respond = await held.next("the call without the name");
          const { received } = await open();

          respond();
          await renewal;
          await put(gateway, 1, 2);

          await until(() => `${received}` === "2", "the event");
        });

    it("renewToken reopens the refused views that are in use, and nothing else", async (t) => {
      const { gateway, backend, client } = await start(t, [1], { transport });
      await put(gateway, 1, 1);
      const views = [mountList, mountTable, mountTable].map((mount) => mount(t, client, "room.1"));
      const unused = mountList(t, client, "room.1");
      const plain = client.subscribe("room.1");
      const allShow = (text) => Promise.all(views.map((view) => view.shows(text)));
      await allShow("1");
      backend.rooms.clear();
      await client.renewToken();
      await Promise.all([allShow("forbidden"), unused.shows("forbidden")]);
      await assert.rejects(within(plain.closed, "the refusal"), { code: "forbidden" });
      await assert.rejects(views[1].store.set("b", 9), { code: "forbidden" });
      unused.unmount();
      await call(gateway, "DELETE", at("room.1"));
      await put(gateway, 1, 2);
      for (const { shown } of views) shown.length = 0;

      await client.renewToken();
      await allShow("forbidden");
      backend.rooms.add(1);
      await client.renewToken();
      await allShow("2");

      for (const { shown } of views) assert.deepEqual(shown, ["loading", "forbidden", "loading", "2"]);
      assert.deepEqual([plain.state, unused.store.getSnapshot().state], ["closed", "closed"]);
      assert.equal((await readAll(gateway, "room.1")).length, 1);
    });
  });
}

describe("renewToken", { concurrency: true }, () => {
  it("reopens nothing if it fails, and many views with few tokens if it succeeds", async (t) => {
    const { backend, client } = await start(t, []);
    const views = range(20).map((room) => mountTable(t, client, `room.${room}`));
    await Promise.all(views.map((view) => view.shows("forbidden")));
    backend.fault = () => "Bad Gateway";
    await assert.rejects(client.renewToken(), /did not return a token/);
    for (const { shown } of views) assert.deepEqual(shown, ["loading", "forbidden"]);
    Object.assign(backend, { fault: () => {}, rooms: new Set(range(20)), calls: [] });

    await client.renewToken();

    await Promise.all(views.map((view) => view.shows("")));
    assert.equal(backend.calls.length, 2);
  });

  it("reopens a collection of TanStack DB without its old rows", async (t) => {
    t.mock.method(console, "error", () => {});
    const { gateway, backend, client } = await start(t, [1]);
    await put(gateway, 1, { id: "a" });
    const todos = createCollection(streamCollectionOptions({ client, stream: "room.1", getKey: ({ id }) => id }));
    t.after(() => todos.cleanup());
    await within(todos.preload(), "the rows");
    backend.rooms.clear();
    await client.renewToken();
    await until(() => console.error.mock.callCount() > 0, "the refusal");
    await call(gateway, "DELETE", at("room.1"));
    await put(gateway, 1, { id: "b" }, "b");
    backend.rooms.add(1);

    await client.renewToken();

    assert.equal(todos.size, 0);
    await until(() => `${[...todos.keys()]}` === "b", "the new row");
  });
});

describe("authorize", { concurrency: true }, () => {
  const publishTo = async (client, rooms) => {
    for (const room of rooms) await client.publish(`room.${room}`, 0);
  };

  it("is called once for each of 17 streams that take turns, beside many open rooms", async (t) => {
    const { backend, client } = await start(t, range(60));
    await Promise.all(range(40, 21).map((room) => record(client, `room.${room}`).isIn("live")));

    await publishTo(client, [...range(17), ...range(17), ...range(17)]);

    assert.equal(backend.calls.length, 1 + 17);
  });

  it("receives at most 16 names that are not in use", async (t) => {
    const { backend, client } = await start(t, range(40, 10));

    await publishTo(client, range(40, 10));

    assert.deepEqual(
      backend.calls.at(-1),
      range(17, 33).map((room) => `room.${room}`),
    );
  });

  for (const [title, act, remaining] of [
    ["a refused publish", ({ client }) => assert.rejects(client.publish("room.9", 0)), ["room.1"]],
    ["a refused read", ({ client }) => assert.rejects(client.read("room.9")), ["room.1"]],
    ["a refused subscription", ({ client }) => assert.rejects(client.subscribe("room.9").closed), ["room.1"]],
    ["any name after renewToken", ({ client }) => client.renewToken(), []],
    [
      "any name after it has failed",
      async ({ client, backend }) => {
        backend.fault = () => "Bad Gateway";
        await assert.rejects(client.read("room.3"));
        backend.fault = () => {};
      },
      [],
    ],
    [
      "any name after the user has changed",
      ({ client, backend }) => {
        backend.user = "bob";
        return client.publish("room.3", 0);
      },
      [],
    ],
  ])
    it(`does not receive ${title} again`, async (t) => {
      const app = await start(t, [1, 2, 3]);
      await publishTo(app.client, [1]);
      await act(app);

      await publishTo(app.client, [2]);

      assert.deepEqual(app.backend.calls.at(-1), [...remaining, "room.2"]);
    });
});

describe("60 rooms over SSE", () => {
  async function startCounting(t, rooms = range(60)) {
    const responses = { open: 0, most: 0, all: 0 };
    async function countingFetch(url, init) {
      let isOpen = true;
      const release = () => {
        responses.open -= Number(isOpen);
        isOpen = false;
      };
      responses.all += 1;
      responses.most = Math.max(responses.most, ++responses.open);
      init.signal.addEventListener("abort", release);
      const response = await fetch(url, init);
      if (!response.ok) release();
      return response;
    }
    const app = await start(t, rooms, { transport: "sse", fetch: countingFetch });
    await Promise.all(range(60).map((room) => put(app.gateway, room, 1)));
    return { ...app, responses };
  }

  async function assertLive(gateway, tables) {
    await Promise.all(tables.map((table) => table.shows("1")));
    await Promise.all(range(tables.length).map((room) => put(gateway, room, 2)));
    await Promise.all(tables.map((table) => table.shows("2")));
  }

  it("start in one response", async (t) => {
    const { gateway, client, responses } = await startCounting(t);

    await assertLive(
      gateway,
      range(60).map((room) => mountTable(t, client, `room.${room}`)),
    );

    assert.equal(responses.all, 1);
  });

  it("leave a connection free if they open one after the other, with a list and a table each", async (t) => {
    const { gateway, client, responses } = await startCounting(t);
    const tables = [];
    for (const room of range(60)) {
      tables.push(mountTable(t, client, `room.${room}`));
      await mountList(t, client, `room.${room}`).shows("1");
    }

    await assertLive(gateway, tables);

    assert.ok(responses.most < 6, `${responses.most} responses`);
  });

  it("leave a connection free if one is refused, and another has lost rows", async (t) => {
    const { gateway, client, responses } = await startCounting(t, range(59));
    const mountAll = (rooms) => rooms.map((room) => mountTable(t, client, `room.${room}`));
    await put(gateway, 1, 1, "b");
    await call(gateway, "DELETE", at("room.1", "/events?through=1"));
    const first = mountAll(range(30));
    await Promise.all(first.map((table) => table.shows("1")));
    const second = mountAll(range(30, 31));

    await second.pop().shows("forbidden");
    await Promise.all(second.map((table) => table.shows("1")));

    const reasons = [...first, ...second].map(({ store }) => store.getSnapshot().incomplete);
    assert.deepEqual(reasons, [["rows-lost"], ...Array(58).fill(undefined)]);
    assert.ok(responses.most < 6, `${responses.most} responses`);
    await put(gateway, 59, 2);
    await second.at(-1).shows("2");
  });

  it("that cannot be combined do not restart at once for another one", async (t) => {
    const { client, responses } = await startCounting(t);
    const open = (room) => record(client, `room.${room}`, { key: `${room}` }).isIn("live");
    const realTimeout = setTimeout;
    // This postpones the periodic restart of all responses.
    t.mock.method(globalThis, "setTimeout", (act, delay, ...rest) => realTimeout(act, delay === 1000 ? 600_000 : delay, ...rest));

    for (const room of range(6)) await open(room);

    assert.equal(responses.all, 6);
  });

  it("all stay open if their filters differ", async (t) => {
    const { gateway, client, responses } = await startCounting(t);

    await assertLive(
      gateway,
      range(60).map((room) => mountTable(t, client, `room.${room}`, { key: ["a", `${room}`] })),
    );

    await until(() => responses.open === 60, "a response for each room");
  });
});
