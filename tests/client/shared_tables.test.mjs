// engines: sqlite
// builds: release
// tools: chromium
//
// Tables, tombstones, patterns and deletions through the worker that tabs share.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, fill, publish } from "../support/http.mjs";
import { capturedTable } from "../support/staleness.mjs";
import { until } from "../support/wait.mjs";
import { connectWithAbsence } from "./support/absence.mjs";

describe("through the shared worker", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  it("React's hook has a table, and removes a row without closing the stream", async (t) => {
    for (const [left, query] of ["?key=tea", "?key=tea", "?key=milk", ""].entries()) await publish(gateway, "stock", left, { query });
    const page = await open(t, `${gateway.base}/healthz`);
    const sockets = [];
    page.on("websocket", (socket) => sockets.push(socket.url()));
    await page.addScriptTag({ content: await bundle("table.jsx") });
    const shows = (rows) => until(async () => `${await page.locator("[aria-busy=false] button").allTextContents()}` === rows, rows);
    await shows("tea: 1,milk: 2");

    await page.getByText("milk").click();
    await shows("tea: 1");
    assert.equal(await publish(gateway, "stock", 0), 6);
    await call(gateway, "DELETE", at("stock"));
    await publish(gateway, "stock", 7, { query: "?key=rice" });

    await shows("rice: 7");
    assert.deepEqual(sockets, [], "the page has none of its own");
  });

  it("the example page, a stream and a pattern show that a captured table is stale, until it is repaired", async (t) => {
    const prices = await capturedTable(gateway, "prices");
    await prices.drop();
    const page = await open(t, `${gateway.base}/examples/table.html`);
    await page.evaluate(async () => {
      const { createStreamCollection } = await import("/streamld/collection.js");
      const client = (await import("/streamld/client.js")).createClient({ shared: true });
      window.views = [];
      for (const [index, source] of ["prices", { match: "price*" }].entries())
        createStreamCollection(source, { client }).subscribe((view) => (window.views[index] = view));
    });
    await page.getByRole("alert").waitFor();
    await page.waitForFunction(() => window.views.every(({ stale }) => stale));

    await prices.repair(2);

    await page.getByRole("alert").waitFor({ state: "hidden" });
    assert.deepEqual(await page.locator("td").allTextContents(), ["1", "2", "Remove"]);
    await page.waitForFunction(() => window.views.every(({ stale }) => !stale));
  });

  it("a stream and a pattern report lost rows", async (t) => {
    for (const key of "ab") await publish(gateway, "partial", 1, { query: `?key=${key}` });
    await call(gateway, "DELETE", at("partial", "/events?through=1"));
    const page = await open(t, `${gateway.base}/healthz`);

    await page.evaluate(async () => {
      const client = (await import("/streamld/client.js")).createClient({ shared: true });
      window.tables = [client.subscribe("partial", { from: "latest" }), client.subscribeMatching("partial*", { from: "latest" })];
    });

    await page.waitForFunction(() => window.tables.every(({ incomplete }) => `${incomplete}` === "rows-lost"));
  });

  it("a pattern has its events, ends and gaps, across a cut", async (t) => {
    await fill(gateway, "job.1", 1);
    const { proxy, away } = await connectWithAbsence(t, gateway);
    const page = await open(t, `${proxy.base}/healthz`);
    await page.evaluate(async () => {
      const { createClient } = await import("/streamld/client.js");
      window.told = [];
      window.jobs = createClient({ shared: true, retry: { minimum: 20 } }).subscribeMatching("job.*", {
        after: 0,
        onEvent: ({ stream, sequence }) => window.told.push(`${stream} ${sequence}`),
        onEnd: ({ stream }) => window.told.push(`${stream} ended`),
        onGap: ({ stream, deleted }) => window.told.push(`${stream} deleted: ${deleted}`),
      });
    });
    const heard = (count) => page.waitForFunction((least) => window.told.length >= least && window.jobs.state === "live", count);
    await heard(1);

    await away(() => publish(gateway, "job.2", 1, { query: "?close=true" }));
    await heard(3);
    await call(gateway, "DELETE", at("job.1"));
    await heard(4);

    assert.deepEqual(await page.evaluate(() => window.told), ["job.1 1", "job.2 1", "job.2 ended", "job.1 deleted: true"]);
    const rest = await connect(t, gateway).readMatching("job.*", { after: await page.evaluate(() => window.jobs.position) });
    assert.deepEqual([rest.events, rest.gaps], [[], []]);
  });

  it("a key with untilDisconnect leaves with its tab, although another tab keeps the worker", async (t) => {
    const ada = await open(t, `${gateway.base}/healthz`);
    const bob = await ada.context().newPage();
    await bob.goto(ada.url());
    const shows = (page, keys) => page.waitForFunction((expected) => window.keys === expected, keys, { polling: 20 });
    for (const page of [ada, bob]) {
      await page.evaluate(async () => {
        const { createStreamCollection } = await import("/streamld/collection.js");
        const client = (await import("/streamld/client.js")).createClient({ shared: true });
        window.room = createStreamCollection("room", { client });
        window.room.subscribe(({ rows, isReady }) => (window.keys = isReady && `${[...rows.keys()]}`));
      });
      await shows(page, "");
    }

    await bob.evaluate(() => window.room.set("bob", {}, { untilDisconnect: true }));
    await shows(ada, "bob");
    await bob.close();
    await shows(ada, "");
  });
});
