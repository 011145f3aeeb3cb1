// engines: sqlite
// builds: release
// tools: chromium
//
// The client fetches a token when it needs one: after a refusal, for a new name, and on request.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { sharedBrowser } from "../support/browser.mjs";
import { allTransports, connect, record } from "../support/client.mjs";
import { at, call, publish } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { Backend, startRoomGateway } from "./support/rooms.mjs";

const addRow = (gateway, room, value = room) => publish(gateway, `room.${room}`, value, { query: "?key=1" });
const stored = async (gateway, stream) => (await call(gateway, "GET", at(stream, "/events"))).json.events.map(({ payload }) => payload);
const range = (length, first = 1) => Array.from({ length }, (_, index) => first + index);
const failWith = (message) => () => {
  throw new Error(message);
};

/** Also runs in a page. Returns a function that describes the tables: each one's error, state or rows. */
function openTables(create, client, sources) {
  const tables = sources.map((source) => create(source, { client }));
  for (const table of tables) table.subscribe(() => {});
  const describeView = ({ error, state, rows }) => error?.code ?? (state === "live" ? [...rows.values()].sort().join("+") : state);
  return () => `${tables.map((table) => describeView(table.getSnapshot()))}`;
}

const openBrowser = sharedBrowser();

/** The same few actions for a client in Node and for a shared client in a page. */
async function openApp(t, transport, option, rooms) {
  const gateway = await startRoomGateway(t);
  const backend = new Backend(rooms);
  const waiter = (read) => (expected) => until(async () => (await read()) === `${expected}`, `the tables to show ${expected}`);
  if (transport !== "shared") {
    const client = connect(t, gateway, { transport, [option]: backend[option] });
    const open = (...sources) => waiter(openTables(createStreamCollection, client, sources));
    return { gateway, backend, client, open, run: async (action) => action(client) };
  }
  const page = await openBrowser(t, `${gateway.base}/healthz`);
  await page.exposeFunction("backend", backend[option]);
  await page.evaluate(async (name) => {
    const { createClient } = await import("/streamld/client.js");
    window.create = (await import("/streamld/collection.js")).createStreamCollection;
    window.client = createClient({ shared: true, [name]: window.backend, retry: { minimum: 20, maximum: 200 } });
  }, option);
  page.on("websocket", () => assert.fail("the page has opened a connection of its own"));
  const open = async (...sources) => {
    const read = await page.evaluateHandle(`(${openTables})(create, client, ${JSON.stringify(sources)})`);
    return waiter(() => read.evaluate((describeTables) => describeTables()));
  };
  return { gateway, backend, open, run: (action) => page.evaluate(`(${action})(client)`) };
}

for (const transport of [...allTransports, "shared"]) {
  describe(`over ${transport}`, () => {
    it("a refusal gets one new token, which many refusals share", async (t) => {
      const { gateway, backend, open } = await openApp(t, transport, "token", [1]);
      for (const room of [1, 2]) await addRow(gateway, room);
      const first = await open("room.1");
      await first(1);

      backend.rooms.add(2);
      await (await open("room.2"))(2);
      await (await open(...range(20, 100).map((room) => `room.${room}`)))(Array(20).fill("forbidden"));

      await first(1);
      assert.equal(backend.calls.length, 3);
    });

    it("refused publishes are repeated in their order", async (t) => {
      const { gateway, backend, run } = await openApp(t, transport, "token", [1]);
      await run((client) => client.publish("room.1", 0));
      backend.rooms.add(2);

      await run(async (client) => {
        const published = [];
        for (let n = 1; n <= 200; n += 1) {
          published.push(client.publish("room.2", n));
          if (n % 10 === 0) await new Promise((resume) => setTimeout(resume)); // Some calls overlap the renewal.
        }
        await Promise.all(published);
      });

      const { events } = (await call(gateway, "GET", at("room.2", "/events?limit=1000"))).json;
      assert.equal(`${events.map(({ payload }) => payload)}`, `${range(200)}`);
    });

    it("authorize gets the open names, and a revocation ends only the lost one", async (t) => {
      const rooms = range(30, 10);
      const names = rooms.map((room) => `room.${room}`);
      const { gateway, backend, open, run } = await openApp(t, transport, "authorize", [1, ...rooms]);
      for (const room of rooms) await addRow(gateway, room);
      await run((client) => client.publish("room.1", 0));

      const shows = await open(...names.toReversed());
      await shows(rooms.toReversed());
      assert.deepEqual(backend.calls, [["room.1"], ["room.1", ...names]]);

      backend.rooms.delete(10);
      await backend.revoke(gateway);
      await addRow(gateway, 39, 0);
      await shows([0, ...range(28, 11).toReversed(), "forbidden"]);
    });

    it("a table over a pattern is empty without rooms, and follows renewToken", async (t) => {
      const { gateway, backend, open, run } = await openApp(t, transport, "token", []);
      for (const room of [1, 2, 3]) await addRow(gateway, room);
      const shows = await open({ match: "room.*" });
      await shows("");

      for (const rooms of [[1, 2], [2], []]) {
        backend.rooms = new Set(rooms);
        await run((client) => client.renewToken());
        await shows(rooms.join("+"));
      }
    });

    it("while authorize fails, open tables continue, new ones wait, and reads reject", async (t) => {
      const { gateway, backend, open, run } = await openApp(t, transport, "authorize", [1, 2]);
      for (const room of [1, 2]) await addRow(gateway, room);
      const first = await open("room.1");
      await first(1);

      backend.fault = () => "<h1>Bad Gateway</h1>\n<p>Back shortly</p>";
      const second = await open("room.2");
      await assert.rejects(
        run((client) => client.read("room.2")),
        /did not return a token/,
      );
      await until(() => backend.calls.length > 4, "further attempts");
      await addRow(gateway, 1, 11);
      await first(11);
      await second("connecting");
      assert.match(await run((client) => client.status.reason), /did not return a token/);

      backend.fault = () => {};
      await second(2);
    });
  });
}

describe("a client", () => {
  it("repeats a refused read, and waits for the token route in publishMany", async (t) => {
    const { gateway, backend, client } = await openApp(t, "websocket", "token", []);
    await addRow(gateway, 1);
    backend.fault = () => (backend.calls.length < 3 ? "Bad Gateway" : undefined);
    await assert.rejects(client.publishMany([{ stream: "room.1", payload: 2 }]), { code: "forbidden" });
    backend.rooms.add(1);

    assert.equal((await client.read("room.1")).length, 1);
    assert.deepEqual(await stored(gateway, "room.1"), [1]);
    assert.equal(backend.calls.length, 4);
  });

  it("keeps its token and reports the refusal if the renewal fails", async (t) => {
    const { backend, client } = await openApp(t, "websocket", "token", [1]);
    await client.publish("room.1", 1);
    backend.fault = failWith("the backend is down");

    await assert.rejects(client.renewToken(), /the backend is down/);
    await assert.rejects(client.publish("room.2", 1), { code: "forbidden" });
    await assert.rejects(client.read("room.2"), { code: "forbidden" });
    await assert.rejects(within(client.subscribe("room.2").closed, "the refusal"), { code: "forbidden" });
    await client.publish("room.1", 2);
  });

  it("runs one call at a time, and none after it is closed", async () => {
    const { createClient } = await import("../../web/client/dist/index.js");
    const finishers = [];
    const client = createClient({ url: "http://127.0.0.1:1", token: () => new Promise((finish) => finishers.push(finish)) });
    const first = [client.renewToken(), client.renewToken()];
    await until(() => finishers.length === 1, "the first call");
    const second = [client.renewToken(), client.renewToken()];

    finishers[0]("a");
    await Promise.all(first);
    await until(() => finishers.length === 2, "the second call");
    finishers[1]("b");
    await Promise.all(second);
    client.close();

    await assert.rejects(client.renewToken(), { code: "closed" });
    assert.equal(finishers.length, 2);
    await createClient({ token: "constant" }).renewToken();
  });

  it("names its presence keys, and does not reload a table for an unrelated permission", async (t) => {
    const { gateway, backend, client } = await openApp(t, "websocket", "authorize", [1, 2, 30]);
    await addRow(gateway, 30);
    await client.publish("room.1", true, { key: "ann", untilDisconnect: true });
    const seen = [];
    const onEvent = ({ payload }) => seen.push(payload);
    client.subscribeMatching("room.3*", { from: "latest", onEvent, onGap: () => seen.push("gap") });
    await record(client, "room.30").isIn("live");
    await until(() => seen.includes(30), "the row");
    seen.length = 0;

    await record(client, "room.2").isIn("live");
    await addRow(gateway, 30, 31);

    await until(() => seen.includes(31), "the change");
    assert.deepEqual(seen, [31]);
    assert.deepEqual(backend.calls.at(-1), ["room.1", "room.2", "room.3*", "room.30"]);
  });
});
