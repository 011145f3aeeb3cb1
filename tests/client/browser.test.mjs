// engines: sqlite
// builds: release
// tools: chromium
//
// The client as the gateway serves it, in a real browser.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish, subscriptionCount } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";

/** Any page of the gateway's origin will do; this one has no script of its own. */
const plain = (to) => `${to.base}/healthz`;

/** In the page: `client`, and what a subscription to `s` from its beginning was told. `tokens` are fetched in turn. */
function begin(page, options) {
  return page.evaluate(async ({ tokens, ...given }) => {
    const { createClient } = await import("/streamld/client.js");
    const token = tokens && { token: () => tokens.shift() };
    const seen = { client: createClient({ ...given, ...token }), tokens, numbers: [], states: [], statuses: [] };
    Object.assign(window, { seen });
    seen.client.onStatus((status) => seen.statuses.push(status));
    seen.subscription = seen.client.subscribe("s", {
      after: 0,
      onEvent: ({ sequence }) => seen.numbers.push(sequence),
      onState: (state) => seen.states.push(state),
    });
  }, options);
}

const numbers = (page) => page.evaluate(() => window.seen.numbers);
const reached = (page, sequence) => page.waitForFunction((last) => window.seen.numbers.at(-1) >= last, sequence);
const isLive = (page) => page.waitForFunction(() => window.seen.subscription.state === "live");
const isStatus = (page, wanted) => page.waitForFunction((state) => window.seen.client.status.state === state, wanted);

describe("in a browser, the client", () => {
  const open = sharedBrowser();

  for (const transport of ["websocket", "sse"]) {
    it(`reads and publishes over ${transport}`, async (t) => {
      const gateway = await startGateway(t);
      await fill(gateway, "s", 3);
      const page = await open(t, plain(gateway));

      await begin(page, { transport });
      await isLive(page);
      const published = await page.evaluate(() => window.seen.client.publish("s", { text: "Zoë" }));
      await reached(page, 4);

      assert.deepEqual(published, { stream: "s", sequence: 4, replayed: false });
      assertDense(await numbers(page), 1, 4);
      assert.equal(await page.evaluate(() => window.seen.client.status.transport), transport);
    });
  }

  it("does what its README shows", async (t) => {
    const readme = await readFile(new URL("../../web/client/README.md", import.meta.url), "utf8");
    const [, html] = /```html\n(.*?)```/s.exec(readme);
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 12);
    const page = await open(t, plain(gateway));
    const printed = [];
    page.on("console", (message) => message.type() === "log" && printed.push(message.text()));

    await page.setContent(html);
    await until(() => printed.length === 10, "ten payloads", 60);

    assert.equal(printed[9], "{n: 12}");
  });

  // Each of these would otherwise wait for days. The first pause is any share of the minimum.
  const patient = { retry: { minimum: 1e9, maximum: 1e9 }, transport: "websocket" };

  /** A page that has read three events, on a way that can be cut. */
  async function liveBehindProxy(t) {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 3);
    const proxy = await CutProxy.open(t, gateway);
    const page = await open(t, plain(proxy));
    await begin(page, patient);
    await isLive(page);
    return { gateway, proxy, page };
  }

  it("knows when there is no network, and returns with it", async (t) => {
    const { gateway, proxy, page } = await liveBehindProxy(t);

    await page.context().setOffline(true);
    proxy.cut();
    await isStatus(page, "offline");
    await publish(gateway, "s", { n: 4 });
    await page.context().setOffline(false);
    await reached(page, 4);
    await isLive(page);

    assertDense(await numbers(page), 1, 4);
    assert.deepEqual(await page.evaluate(() => window.seen.states), ["catching-up", "live", "connecting", "catching-up", "live"]);
  });

  it("tries at once when somebody looks at the page again", async (t) => {
    const { proxy, page } = await liveBehindProxy(t);

    proxy.cut();
    await isStatus(page, "waiting");
    await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
    await isStatus(page, "open");
    await isLive(page);

    assertDense(await numbers(page), 1, 3);
  });

  it("says what Chrome wants of a page elsewhere that watches a gateway nearby", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, plain(gateway));
    const client = await readFile(new URL("../../web/client/dist/index.js", import.meta.url), "utf8");
    await page.route("https://shop.example/**", (route) => {
      const isScript = route.request().url().endsWith("client.js");
      return route.fulfill({ contentType: isScript ? "text/javascript" : "text/html", body: isScript ? client : "" });
    });
    await page.goto("https://shop.example/");

    await begin(page, { url: gateway.base });
    const reasons = () => page.evaluate(() => window.seen.statuses.flatMap(({ reason }) => reason ?? []));
    const [reason] = await until(async () => (await reasons()).length > 0 && reasons(), "a reason", 60);

    assert.match(reason, /no connection to the gateway; Chrome .*local network/);
  });

  it("shares one connection among tabs, also when the first one is closed", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 300);
    const proxy = await CutProxy.open(t, gateway);
    const first = await open(t, plain(proxy));
    const tabs = [first, await first.context().newPage(), await first.context().newPage()];
    const isOne = async () => (await subscriptionCount(gateway, "s")) === 1;

    for (const tab of tabs) {
      if (tab !== first) await tab.goto(plain(proxy));
      await begin(tab, { shared: true, retry: { minimum: 20, maximum: 200 } });
    }
    for (const tab of tabs) await isLive(tab);
    // A tab that has caught up before an earlier one joins its subscription at the next event.
    await tabs[1].evaluate(() => window.seen.client.publish("s", { n: 301 }));
    for (const tab of tabs) await reached(tab, 301);
    await until(isOne, "one subscription for all tabs", 60);
    assertDense(await numbers(first), 1, 301);

    await first.close();
    proxy.cut();
    await publish(gateway, "s", { n: 302 });
    for (const tab of tabs.slice(1)) {
      await reached(tab, 302);
      await isLive(tab);
      assertDense(await numbers(tab), 1, 302);
      assert.deepEqual(await tab.evaluate(() => window.seen.client.status), { state: "open", transport: "websocket" });
    }

    for (const tab of tabs.slice(1)) await tab.close();
    await until(async () => (await subscriptionCount(gateway, "s")) === 0, "the end of the last subscription", 60);
  });

  it("loads a long backlog through the shared worker", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 12_000);
    const proxy = await CutProxy.open(t, gateway);
    const sockets = [];
    proxy.server.on("connection", (socket) => sockets.push(socket));
    const page = await open(t, plain(proxy));

    await begin(page, { shared: true });
    await isLive(page);
    await reached(page, await publish(gateway, "s", 0));

    assertDense(await numbers(page), 1, 12_001);
    assert.ok(sockets.reduce((bytes, socket) => bytes + socket.bytesWritten, 0) < 1_000_000);
  });

  for (const options of [{ transport: "sse" }, { shared: true }]) {
    it(`keeps 300 rows with their own filters live with ${JSON.stringify(options)}`, async (t) => {
      const gateway = await startGateway(t);
      const page = await open(t, plain(gateway));
      await page.evaluate(async (given) => {
        const client = (await import("/streamld/client.js")).createClient(given);
        const { createStreamCollection } = await import("/streamld/collection.js");
        const keys = Array.from({ length: 300 }, (_, n) => `${n}`);
        window.setAll = (payload) => client.publishMany(keys.map((key) => ({ stream: "s", key, payload })));
        await window.setAll(1);
        window.rows = keys.map((key) => createStreamCollection("s", { client, key }));
        for (const row of window.rows) row.subscribe(() => {});
      }, options);
      const allShow = (value) => page.waitForFunction((v) => window.rows.every((row, n) => `${[...row.getSnapshot().rows]}` === `${n},${v}`), value);

      await allShow(1);
      await page.evaluate(() => window.setAll(2));
      await allShow(2);
    });
  }

  it("needs only client.js beside each served module, so that a site can copy just those that it uses", async (t) => {
    const gateway = await startGateway(t);

    for (const name of ["collection", "store", "chart"]) {
      const text = await (await fetch(`${gateway.base}/streamld/${name}.js`)).text();
      assert.deepEqual([...new Set(text.match(/(?<=from ?")\.[^"]+/g))], ["./client.js"], name);
    }
  });

  it("opens one WebSocket for a list and a table from the served modules", async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["list", "table"]) await publish(gateway, stream, 1, { query: "?key=k" });
    const page = await open(t, plain(gateway));
    let sockets = 0;
    page.on("websocket", () => sockets++);

    await page.evaluate(async () => {
      const { createStreamStore } = await import("/streamld/store.js");
      const { createStreamCollection } = await import("/streamld/collection.js");
      window.views = [createStreamStore("list"), createStreamCollection("table")];
      for (const view of window.views) view.subscribe(() => {});
    });
    await page.waitForFunction(() => window.views[0].getSnapshot().events.length === 1 && window.views[1].getSnapshot().rows.size === 1);

    assert.equal(sockets, 1);
  });

  it("has a connection of its own to a gateway of another origin, though it is to share", async (t) => {
    const site = await startGateway(t);
    const gateway = await startGateway(t, { args: ["--allow-origin", site.base] });
    await fill(gateway, "s", 3);
    const page = await open(t, plain(site));

    await begin(page, { url: gateway.base, shared: true });
    await isLive(page);

    assertDense(await numbers(page), 1, 3);
  });

  it("leaves a shared connection also where it is closed before it has begun", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, plain(gateway));

    await page.evaluate(async () => {
      const { createClient } = await import("/streamld/client.js");
      const client = createClient({ shared: true });
      client.subscribe("s");
      await Promise.resolve(); // It has asked for its seat, and does not have it yet.
      client.close();
    });
    await begin(page, { shared: true });
    await isLive(page);
    await page.evaluate(() => window.seen.client.close());

    const seats = () => page.evaluate(async () => (await navigator.locks.query()).held.length);
    await until(async () => (await seats()) === 0, "no seat that is held", 60);
  });

  it("fetches the token of a shared connection, and the next one", async (t) => {
    const gateway = await startClosedGateway(t, { first: everything, second: everything });
    await fill(gateway, "s", 3);
    const page = await open(t, plain(gateway));

    const tokens = ["first", "second"].map(tokenOf);
    await begin(page, { shared: true, retry: { minimum: 20, maximum: 200 }, tokens });
    await isLive(page);
    gateway.revoke("first");
    await page.waitForFunction(() => window.seen.tokens.length === 0);
    await publish(gateway, "s", { n: 4 });
    await reached(page, 4);

    assertDense(await numbers(page), 1, 4);
  });
});
