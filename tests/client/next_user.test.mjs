// engines: sqlite
// builds: broad release
//
// The next user of a client inherits no data and no writes. decisions has the table of what a token means, and
// browser/chart_users covers charts.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, it } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { createCollection, createLiveQueryCollection } from "@tanstack/db";
import { rowId, streamCollectionOptions } from "../../web/client/dist/collection.js";
import { watchStreams } from "../../web/client/dist/store.js";
import { allTransports, connect, record } from "../support/client.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { as, dateIn, jwt, operatorFile, tokenLines, tokenOf } from "../support/credentials.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish, readAll, subscriptionCount } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { secret } from "../support/revocations.mjs";
import { Inbox, until, within } from "../support/wait.mjs";
import { mountList, mountTable } from "./support/views.mjs";

const grants = { tester: everything, first: everything, second: everything };
const settings = {
  "--tokens": operatorFile(tokenLines(grants)),
  "--jwt-keys": operatorFile(secret),
  "--jwt-grant": '{"subscribe":["{org}.*"],"publish":["{org}.*"]}',
};
const gateway = Object.assign(sharedGateway({ args: Object.entries(settings).flat() }), { headers: as("tester") });

const sign = (sub, org, exp = dateIn(900)) => jwt("HS256", secret, { sub, org, exp, jti: randomUUID() });
const stored = async (stream) => (await readAll(gateway, stream)).map(({ payload }) => payload);
const isRejected = (write) => assert.rejects(within(write, "the rejection"), { code: "user-changed" });
const sizesOf = (...views) => views.map(({ store }) => store.getSnapshot()).map(({ rows, events }) => rows?.size ?? events.length);

/** Creates an organization whose stream `orders` has one row, which is the organization's label. */
async function addOrganization(label) {
  const org = randomUUID();
  await publish(gateway, `${org}.orders`, JSON.stringify(label), { query: "?key=1" });
  return [org, `${org}.orders`];
}

/** `session.token` is the result of the token function, or a function that returns it. */
async function logIn(t, token, { option = "token", ...options } = {}) {
  const proxy = await CutProxy.open(t, gateway);
  const session = { token, calls: 0 };
  const getToken = () => {
    session.calls += 1;
    return typeof session.token === "function" ? session.token() : session.token;
  };
  const client = connect(t, proxy, { ...options, [option]: getToken });
  const become = (next) => {
    session.token = next;
    return client.renewToken();
  };
  const reconnect = () => {
    proxy.speakAgain();
    proxy.cut();
  };
  return { client, session, become, proxy, reconnect };
}

for (const transport of allTransports)
  describe(`over ${transport}`, { concurrency: true }, () => {
    for (const [title, next] of [
      ["a logout", [null, "ann"]],
      ["another sub", ["bob"]],
    ])
      it(`${title} rejects every kind of unconfirmed write, although the next user may write`, async (t) => {
        const [org, orders] = await addOrganization("tea");
        const { client, become, proxy, reconnect } = await logIn(t, sign("ann", org), { transport });
        const table = mountTable(t, client, orders);
        await table.shows("tea");
        await client.sync(orders); // The first fetch of a Node process can hang if its connection is cut.
        proxy.goSilent();
        const rejections = [
          table.store.remove("1"),
          client.publish(orders, "milk"),
          client.publish(orders, "here", { key: "ann", untilDisconnect: true }),
          client.publishMany([{ stream: orders, payload: "rice" }]),
          client.publishEach(orders, ["salt"]),
          client.saveOffset(orders, "mailer", 1),
          client.savePosition(`${org}.*`, "mailer", "0"),
          client.closeStream(orders),
          client.publish(orders, "behind the close"),
          client.deleteStream(orders),
          client.setRetention(orders, { count: 1 }),
          client.removeRetention(orders),
        ].map(isRejected);

        for (const sub of next) await become(sub && sign(sub, org));

        await Promise.all(rejections);
        reconnect();
        await client.publish(orders, "own");
        assert.deepEqual(await stored(orders), ["tea", "own"]);
        assert.equal((await call(gateway, "GET", at(orders, "/consumers/mailer"))).json.offset, 0);
      });

    for (const [title, first, second] of [
      ["another sub", "ann", "bob"],
      ["a token without a sub", undefined, undefined],
    ])
      it(`the views are empty when renewToken() has returned ${title}, and then load for the next user`, async (t) => {
        const [[north, orders], [south]] = [await addOrganization("north"), await addOrganization("south")];
        const { client, become } = await logIn(t, sign(first, north), { transport });
        const views = [mountTable(t, client, { match: "*.orders" }), mountTable(t, client, orders), mountList(t, client, orders)];
        const unmounted = [mountTable(t, client, orders), mountList(t, client, orders)];
        await Promise.all([...views, ...unmounted].map((view) => view.shows("north")));
        for (const view of unmounted) view.unmount();
        const seenByListener = [];
        views[0].store.subscribe(() => seenByListener.push(sizesOf(...views)));

        await become(sign(second, south));

        assert.deepEqual(sizesOf(...views, ...unmounted), [0, 0, 0, 0, 0]);
        assert.deepEqual(seenByListener.at(-1), [0, 0, 0]);
        await Promise.all(["south", "forbidden", "forbidden"].map((text, index) => views[index].shows(text)));
        for (const { shown } of views) assert.equal(shown.lastIndexOf("north"), shown.indexOf("north"));
        assert.deepEqual(sizesOf(...views), [1, 0, 0]);
      });

    it("a view stays empty after a logout, and loads at the next login", async (t) => {
      const [org, orders] = await addOrganization("tea");
      const { client, become } = await logIn(t, sign("ann", org), { transport });
      const table = mountTable(t, client, orders);
      await table.shows("tea");

      await become(null);
      await until(() => client.status.state === "waiting", "the refusal");
      assert.equal(table.store.getSnapshot().isReady, false);
      await become(sign("ann", org));

      await table.shows("tea");
      assert.deepEqual(table.shown, ["loading", "tea", "loading", "tea"]);
    });

    it("automatic renewals of a JWT, with or without a sub, empty no view and reject no write", async (t) => {
      const [org, orders] = await addOrganization("tea");
      const run = async (sub) => {
        const { client, session } = await logIn(t, () => sign(sub, org, dateIn(2)), { transport });
        const views = [mountTable(t, client, orders), mountTable(t, client, { match: "*.orders" }), mountList(t, client, orders)];
        await Promise.all(views.map((view) => view.shows("tea")));
        const { calls } = session;
        await until(async () => (await client.publish(`${org}.log`, 1)) && session.calls >= calls + 2, "two renewals");
        for (const { shown } of views) assert.deepEqual(shown, ["loading", "tea"]);
      };
      await Promise.all([run("ann"), run(undefined)]);
    });

    it("the automatic renewal of a revoked opaque token empties no view and rejects no write", async (t) => {
      const closed = await startClosedGateway(t, { first: everything, second: everything });
      await publish(closed, "orders", '"tea"', { query: "?key=1" });
      let calls = 0;
      const client = connect(t, closed, { transport, token: () => tokenOf(++calls === 1 ? "first" : "second") });
      const views = [mountTable(t, client, "orders"), mountTable(t, client, { match: "orders*" }), mountList(t, client, "orders")];
      await Promise.all(views.map((view) => view.shows("tea")));

      closed.revoke("first");
      await until(async () => (await within(client.publish("log", 1), "the write")) && calls > 1, "the renewal");

      await publish(closed, "orders", '"milk"', { query: "?key=2" });
      await Promise.all(views.map((view) => view.shows("milk,tea")));
      for (const { shown } of views) assert.deepEqual(shown, ["loading", "tea", "milk,tea"]);
    });

    it("an opaque token that the client renews by itself keeps views and writes, and renewToken() keeps only the writes", async (t) => {
      const [org, orders] = await addOrganization("tea");
      const { client, session, become, proxy, reconnect } = await logIn(t, tokenOf("first"), { transport, option: "authorize" });
      const table = mountTable(t, client, orders);
      await table.shows("tea");
      proxy.goSilent();
      const writes = [client.publish(orders, 1)];

      session.token = tokenOf("second");
      writes.push(client.publish(`${org}.new`, 1));
      const { calls } = session;
      await until(() => session.calls > calls, "a token for the new name");
      await become(tokenOf("second"));
      assert.deepEqual(table.shown, ["loading", "tea"]);
      await become(tokenOf("first"));
      assert.deepEqual(sizesOf(table), [0]);

      reconnect();
      await within(Promise.all(writes), "the writes");
    });
  });

describe("a write", { concurrency: true }, () => {
  it("that follows an unfinished renewToken() waits, and belongs to the user whom it returns", async (t) => {
    const [[north], [south, orders]] = [await addOrganization(1), await addOrganization("tea")];
    const { client, become } = await logIn(t, sign("ann", north));
    await client.publish(`${north}.log`, 1);
    const responses = new Inbox();

    const renewal = become(() => new Promise((resolve) => responses.push(resolve)));
    const writes = [client.publish(orders, "milk"), client.publishMany([{ stream: orders, payload: "rice" }])];
    (await responses.next())(sign("bob", south));

    await within(Promise.all([renewal, ...writes]), "the writes");
    assert.deepEqual((await stored(orders)).sort(), ["milk", "rice", "tea"]);
  });

  it("that must ask for a token belongs to the user whom that returns", async (t) => {
    const [org, orders] = await addOrganization("tea");
    const { client, session } = await logIn(t, sign("ann", org), { option: "authorize" });
    await client.publish(`${org}.log`, 1);

    session.token = sign("bob", org);
    await client.publish(orders, "milk");
    session.token = sign("eve", org);
    await client.publishEach(orders, ["rice"]);
  });

  for (const [title, respond] of [
    ["fails", () => Promise.reject(new Error("offline"))],
    ["is overtaken by renewToken()", (later) => later],
  ])
    it(`whose request for a token ${title} belongs to the previous user`, async (t) => {
      const [org, orders] = await addOrganization("tea");
      const { client, session, become } = await logIn(t, sign("ann", org), { option: "authorize" });
      await client.publish(`${org}.log`, 1);
      let logInBob;
      const later = new Promise((resolve) => (logInBob = () => resolve(sign("bob", org))));
      session.token = () => respond(later);
      const { calls } = session;
      const rejection = isRejected(client.publish(orders, "milk"));
      await until(() => session.calls > calls, "the request for a token");

      const renewal = become(sign("bob", org));
      logInBob();

      await Promise.all([renewal, rejection]);
    });

  it("is not repeated with the token of another user, who appears without renewToken()", async (t) => {
    const [org, orders] = await addOrganization("tea");
    for (const write of [(client) => client.deleteKey(orders, "1"), (client) => client.publishMany([{ stream: orders, payload: 1 }])]) {
      const { client, session } = await logIn(t, sign("ann", "other"));
      await client.renewToken();
      session.token = sign("bob", org);
      await isRejected(write(client));
    }
    const requests = [];
    const spy = (url, init) => requests.push(url) && fetch(url, init);
    const { client, session } = await logIn(t, sign("ann", org), { fetch: spy });
    await client.renewToken();
    session.token = sign("bob", org);

    await isRejected(client.deleteStream(orders));

    await nextTask();
    assert.equal(requests.length, 1);
    assert.deepEqual(await stored(orders), ["tea"]);
  });

  it("of a visitor continues after the first login", async (t) => {
    const [org, orders] = await addOrganization("tea");
    const { client, become } = await logIn(t, null);
    const write = client.publish(orders, "milk");
    await until(() => client.status.state === "waiting", "the refusal");

    await become(sign("ann", org));

    await within(write, "the write");
  });

  for (const [title, option, token] of [
    ["fails", "token", () => Promise.reject(new Error("offline"))],
    ["returns tokens that the gateway refuses", "token", randomUUID],
    ["lacks the new name during an outage", "authorize", () => tokenOf("first")],
  ])
    it(`does not bypass the delay between attempts if the function ${title}`, async (t) => {
      const retry = { minimum: 1e9, maximum: 1e9 };
      const { client, session, proxy } = await logIn(t, token, { option, retry, transport: "websocket" });
      if (option === "authorize") proxy.close();
      client.publish("first", 0).catch(() => {});
      await until(() => client.status.state === "waiting", "the failure");
      const { calls } = session;

      for (let count = 0; count < 20; count += 1) {
        client.publish(`s${count}`, count).catch(() => {});
        await nextTask();
      }

      assert.equal(session.calls, calls);
    });
});

describe("while the token function fails", () => {
  it("writes ask it only every two seconds, even if each earlier write was aborted", async (t) => {
    let now = Date.now();
    t.mock.method(Date, "now", () => now);
    const retry = { minimum: 1e9, maximum: 1e9 };
    const { client, session } = await logIn(t, () => Promise.reject(new Error("offline")), { retry, transport: "websocket" });
    async function writeAndAbort() {
      const controller = new AbortController();
      const write = client.publish("first", 0, { signal: controller.signal });
      await until(() => client.status.state === "waiting", "the failure");
      await nextTask();
      controller.abort();
      await assert.rejects(write, { name: "AbortError" });
    }
    await writeAndAbort();
    const { calls } = session;

    for (let count = 0; count < 20; count += 1) await writeAndAbort();
    assert.equal(session.calls, calls);

    now += 2000;
    await writeAndAbort();
    await until(() => session.calls === calls + 1, "another attempt");
  });
});

describe("after a change of user", { concurrency: true }, () => {
  it("a list does not share a request that has the previous token", async (t) => {
    const [[north, orders], [south]] = [await addOrganization("north"), await addOrganization("south")];
    const { client, become, proxy } = await logIn(t, sign(undefined, north), { transport: "websocket" });
    await client.publish(`${north}.log`, 1);
    proxy.hold();
    record(client, orders, { last: 100 }).subscription.closed.catch(() => {});
    const list = mountList(t, client, orders);
    await until(async () => (await subscriptionCount(gateway, orders)) === 1, "the request with the previous token");

    await become(sign(undefined, south));
    proxy.release();

    await list.shows("forbidden");
    assert.deepEqual([list.shown, sizesOf(list)], [["loading", "forbidden"], [0]]);
  });

  it("a TanStack DB collection is empty, even while a transaction is pending", async (t) => {
    const [org] = await addOrganization(1);
    const stream = `${org}.todos`;
    for (const id of [1, 2]) await publish(gateway, stream, { id }, { query: `?key=${id}` });
    const { client, become, proxy, reconnect } = await logIn(t, tokenOf("first"));
    const todos = createCollection(streamCollectionOptions({ client, stream, getKey: ({ id }) => id }));
    await todos.preload();
    proxy.goSilent();
    todos.delete(1);

    await become(tokenOf("second"));

    assert.equal(todos.size, 0);
    reconnect();
    await until(() => `${[...todos.keys()]}` === "2", "the remaining row");
    await todos.cleanup();
  });

  it("a TanStack DB collection is not ready until it has the next user's rows, and its live queries continue", async (t) => {
    const shop = randomUUID();
    for (const org of ["north", "south"]) await publish(gateway, `${org}.${shop}`, { org }, { query: "?key=1" });
    const { client, become } = await logIn(t, sign("ann", "north"));
    const getKey = ({ org }) => rowId(`${org}.${shop}`, "1");
    const rows = createCollection(streamCollectionOptions({ client, stream: { match: `*.${shop}` }, getKey }));
    const query = createLiveQueryCollection((builder) => builder.from({ rows }));
    const orgsOf = async (collection) => (await within(collection.toArrayWhenReady(), "the rows")).map(({ org }) => org);
    assert.deepEqual([await orgsOf(rows), await orgsOf(query)], [["north"], ["north"]]);
    const statuses = [];
    rows.on("status:change", ({ status }) => statuses.push(status));

    await become(null);
    assert.deepEqual([rows.isReady(), query.size], [false, 0]);
    const loaded = orgsOf(rows);
    await become(sign("bob", "south"));

    assert.deepEqual([await loaded, await orgsOf(query)], [["south"], ["south"]]);
    assert.deepEqual(statuses, ["loading", "ready"]);
    await query.cleanup();
    await rows.cleanup();
  });

  it("a TanStack DB collection reports that the next user is refused, and loads for the one after", async (t) => {
    const [org, stream] = await addOrganization("tea");
    await publish(gateway, stream, { id: 1 }, { query: "?key=1" });
    const { client, become } = await logIn(t, sign("ann", org));
    const rows = createCollection(streamCollectionOptions({ client, stream, getKey: ({ id }) => id }));
    await rows.preload();

    await become(sign("bob", "other"));
    await assert.rejects(within(rows.toArrayWhenReady(), "the refusal"), { code: "forbidden" });
    await become(sign("eve", org));

    assert.equal((await within(rows.toArrayWhenReady(), "the rows")).length, 1);
    await rows.cleanup();
  });

  it("a TanStack DB transaction that the application is still saving fails, and its row disappears", async (t) => {
    const [org] = await addOrganization(1);
    const { client, become } = await logIn(t, sign("ann", org));
    const write = () => new Promise(() => {});
    const todos = createCollection(streamCollectionOptions({ client, stream: `${org}.todos`, getKey: ({ id }) => id, write }));
    await todos.preload();
    const rejection = isRejected(todos.insert({ id: 1 }).isPersisted.promise);

    await become(sign("bob", org));

    assert.equal(todos.size, 0);
    await rejection;
    await todos.cleanup();
  });

  for (const [title, first] of [
    ["the previous user", "ann"],
    ["a visitor", null],
  ])
    it(`a watch aborts the call of ${title}, waits for its end, and refreshes soon`, async (t) => {
      const [org, orders] = await addOrganization("tea");
      const { client, become } = await logIn(t, first && sign(first, org));
      await client.renewToken();
      const calls = new Inbox();
      const errors = [];
      let count = 0;
      const refresh = ({ signal }) =>
        new Promise((finish) => {
          count += 1;
          calls.push({ signal, finish });
        });
      t.after(watchStreams(orders, refresh, { client, interval: 1e9, onStatus: ({ error }) => error && errors.push(error) }));
      const { signal, finish } = await calls.next();

      await become(sign("bob", org));
      assert.deepEqual([signal.aborted, count], [true, 1]);
      finish();
      const second = await calls.next("the call for Bob");
      await become(sign("bob", org));
      assert.ok(!second.signal.aborted);
      second.finish();
      await become(sign("eve", org));

      await calls.next("the call for Eve");
      assert.deepEqual(errors, []);
    });
});
