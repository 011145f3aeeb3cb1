// engines: postgres
// builds: release
// extended: postgres
// tools: chromium
// load: long
//
// <streamld-chart> in a page on another origin. It uses Postgres, because only there can a test hold a read of buckets.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, before, describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { duringOutage, publishRows } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { startHoldingGateway } from "../support/held_read.mjs";
import { fill, publish, publishBatch, subscriptionCount } from "../support/http.mjs";
import { freshDatabase } from "../support/postgres.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

const grants = { user: { subscribe: ["s"] } };
const addScript = (page, base, suffix = "") => page.addScriptTag({ type: "module", url: `${base}/streamld/chart.js${suffix}` });
const addChart = (page, attributes) =>
  page.locator("main").evaluate((main, html) => main.insertAdjacentHTML("beforeend", html), `<streamld-chart ${attributes}></streamld-chart>`);

async function assertLive(page, gateway) {
  await shows(page, ".streamld-state", "Live");
  await publish(gateway, "s", { n: 99 });
  await shows(page, ".streamld-summary", "min 1 · max 99");
}

describe("the chart element", () => {
  const open = sharedBrowser();
  const site = createServer((_, response) => {
    response.writeHead(200, { "content-type": "text/html", "content-security-policy": "style-src 'self'" });
    response.end('<!doctype html><html lang="en"><title>Charts</title><main><h1>Charts</h1></main>');
  });
  let origin;
  before(async () => {
    await once(site.listen(0, "127.0.0.1"), "listening");
    origin = `http://127.0.0.1:${site.address().port}`;
  });
  after(() => site.close().closeAllConnections());

  async function start(t, options) {
    const gateway = await startGateway(t, { args: ["--allow-origin", origin] });
    const page = await open(t, origin, options);
    await addScript(page, gateway.base);
    return { gateway, page };
  }

  async function startClosed(t, ...args) {
    const gateway = await startClosedGateway(t, grants, args);
    await fill(gateway, "s", 3);
    return { gateway, page: await open(t, origin) };
  }

  test("reports a refusal, and loads when its attributes change", async (t) => {
    const { gateway, page } = await startClosed(t, "--allow-origin", origin);
    await addScript(page, gateway.base);
    await addChart(page, `stream="other" token="${tokenOf("user")}"`);
    await page.getByText(/^Stopped: .*subscribe/).waitFor();

    await page.locator("streamld-chart").evaluate((chart) => chart.setAttribute("stream", "s"));

    await assertLive(page, gateway);
  });

  test("loads after a refusal when its client has renewed the token", async (t) => {
    const gateway = await startClosedGateway(t, { ...grants, stranger: { subscribe: ["other"] } }, ["--allow-origin", origin]);
    await fill(gateway, "s", 3);
    const page = await open(t, origin);
    await addScript(page, gateway.base);
    const become = (name) =>
      page.evaluate((text) => {
        window.text = text;
        return window.client.renewToken();
      }, tokenOf(name));
    await page.evaluate(async (url) => {
      window.token = () => window.text;
      window.client = (await import(`${url}/streamld/client.js`)).createClient({ url, token: window.token });
    }, gateway.base);
    await become("user");
    await page.locator("main").evaluate((main) => {
      main.innerHTML = '<streamld-chart stream="s"></streamld-chart>';
      Object.assign(main.firstChild, { token: window.token, client: window.client });
    });
    await shows(page, ".streamld-state", "Live");

    await become("stranger");
    await page.getByText(/^Stopped: /).waitFor();
    await Promise.all([page.waitForResponse((response) => response.status() === 403), become("stranger")]);
    await page.getByText(/^Stopped: /).waitFor();
    await become("user");

    await assertLive(page, gateway);
  });

  test("sends a cookie", async (t) => {
    const { gateway, page } = await startClosed(t, "--allow-origin", origin, "--token-cookie", "session");
    await page.context().addCookies([{ name: "session", value: tokenOf("user"), url: gateway.base }]);
    await addScript(page, gateway.base);
    await addChart(page, 'stream="s"');

    await assertLive(page, gateway);
  });

  test("works under a path, with an anonymous grant for every origin", async (t) => {
    const { gateway, page } = await startClosed(t, "--allow-origin", "*", "--anonymous-grant", JSON.stringify(grants.user));
    await addScript(page, (await startPrefixProxy(t, gateway, "/live")).slice(0, -1));
    await addChart(page, 'stream="s"');

    await assertLive(page, gateway);
  });

  test("takes a token function before it is defined, and survives a second definition and a move", async (t) => {
    const { gateway, page } = await startClosed(t, "--allow-origin", origin);
    await addChart(page, 'stream="s"');
    const chart = page.locator("streamld-chart");
    await chart.evaluate((one, token) => Object.assign(one, { token: async () => token }), tokenOf("user"));
    for (const suffix of ["", "#again"]) await addScript(page, gateway.base, suffix);
    await page.getByText("3 samples").waitFor();

    await chart.evaluate((one) => document.body.append(one));

    await assertLive(page, gateway);
  });

  test("works in React, and unsubscribes when it is removed", async (t) => {
    const { gateway, page } = await startClosed(t, "--allow-origin", origin);
    await page.addScriptTag({ content: await bundle("chart.jsx") });

    await page.evaluate((props) => window.show(props), { url: gateway.base, stream: "s", count: false, token: tokenOf("user") });
    await assertLive(page, gateway);
    await page.evaluate(() => window.show());

    await until(async () => (await subscriptionCount(gateway, "s")) === 0, "the end of the subscription");
  });

  test("shares one connection among charts with different cursors and filters", async (t) => {
    const { gateway, page } = await start(t);
    const sockets = [];
    page.on("websocket", (socket) => sockets.push(socket));
    const publishBoth = () => publishRows(gateway, "s", Object.entries({ a: { n: 1 }, b: { n: 2 } }));
    const charts = ['stream="s" key="a"', 'stream="s" where="/n=2"', 'stream="s" count', 'match="s*"'];
    await fill(gateway, "s", 1);

    for (const [index, attributes] of charts.entries()) {
      await addChart(page, attributes);
      await publishBoth();
      await shows(page, ".streamld-state", ...Array(index + 1).fill("Live"));
    }
    await publishBoth();

    await shows(page, ".streamld-count", "5 samples", "5 samples", "11 samples", "11 samples");
    await until(() => sockets.filter((socket) => !socket.isClosed()).length === 1, "a single WebSocket");
  });

  test("distinguishes long IDs in a filter beside another chart of the stream", async (t) => {
    const { gateway, page } = await start(t);
    await publish(gateway, "s", '{"id":9007199254740993,"n":1}');
    for (const filter of ['where="/id=9007199254740993"', ""]) await addChart(page, `stream="s" field="/n" by="none" ${filter}`);
    await shows(page, ".streamld-state", "Live", "Live");
    await page.route(/\/buckets/, () => {}); // A reload would hide a wrong live event.

    await publishBatch(gateway, "s", ['{"id":9007199254740992,"n":9}', '{"id":9007199254740993,"n":2}']);

    await shows(page, ".streamld-summary", "min 1 · max 2", "min 1 · max 9");
  });

  test("loads again without an error if a gap interrupts the load", async (t) => {
    const { gateway, page } = await start(t);
    await fill(gateway, "s", 3);
    const loads = [];
    await page.route(/\/buckets/, (route) => loads.push(route));
    await addChart(page, 'stream="s"');
    await until(() => loads.length === 1, "the request for buckets");

    await loads[0].fulfill({ status: 409, json: { "@type": "GapSignal", stream: "s" } });

    await until(() => loads.length === 2, "the second request");
    await page.locator("streamld-chart").evaluate((chart) => chart.setAttribute("hide", "other")); // This redraws at once.
    await shows(page, ".streamld-state", "Loading…");
  });

  test("equals a fresh chart after kill -9 during the load, and after another while live", async (t) => {
    const database = await freshDatabase();
    // Only the request for buckets reads the first event, because the sample has the newest 500.
    const { gateway, untilHeld, release } = await startHoldingGateway(t, database.url, '"time":1600000000', { args: ["--allow-origin", origin] });
    t.after(database.drop);
    const page = await open(t, origin);
    await addScript(page, gateway.base);
    let count = 0;
    const grow = (target) =>
      publishBatch(
        target,
        "s",
        Array.from({ length: 600 }, () => ({ time: 1.6e9 + count++, n: count ** 2 % 101 })),
      );
    const assertEqualsFresh = async () => {
      await addChart(page, 'stream="s"');
      await shows(page, ".streamld-count", ...Array(2).fill(`${count.toLocaleString("en")} samples`));
      await page.waitForFunction(
        () => {
          const pictureOf = (chart) => chart.textContent + chart.querySelector("canvas").toDataURL();
          return new Set([...document.querySelectorAll("streamld-chart")].map(pictureOf)).size === 1;
        },
        undefined,
        { polling: 200 },
      );
      await page
        .locator("streamld-chart")
        .last()
        .evaluate((chart) => chart.remove());
    };
    await grow(gateway);
    await addChart(page, 'stream="s"');

    await untilHeld();
    await shows(page, ".streamld-state", "Loading…");
    await gateway.kill9();
    release();
    await page.getByText("No connection").waitFor();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    await assertEqualsFresh();

    await grow(gateway);
    await duringOutage(t, gateway, page, grow);
    await assertEqualsFresh();
  });

  for (const [field, first, second] of [
    ["date", "1955/01/01", "1960-01"],
    ["Year", 1955, "1960"],
  ])
    test(`finds the time in "${field}", and shows a value with its own date in any zone`, async (t) => {
      const { gateway, page } = await start(t, { timezoneId: "America/New_York" });
      await publishBatch(
        gateway,
        "s",
        [first, second].map((time, n) => ({ [field]: time, n })),
      );
      await addChart(page, 'stream="s"');
      await shows(page, ".streamld-dates", "1 Jan 1955 to 1 Jan 1960 (UTC)");

      await page.getByRole("slider").press("ArrowLeft");

      await shows(page, ".streamld-summary, .streamld-value", "1 Jan 1960 (UTC)", "1");
    });

  test("hides the only line of one plot, and keeps the other plot", async (t) => {
    const { gateway, page } = await start(t);
    await publish(gateway, "s", { a: 1, b: 2 });
    await addChart(page, 'stream="s"');

    await page.getByRole("button", { name: "Value" }).first().press("Space");

    await shows(page, ".streamld-summary", "The values are hidden", "min 2 · max 2");
  });

  test("does not download the events after a past period", async (t) => {
    const { gateway, page } = await start(t);
    await fill(gateway, "s", 3);

    await addChart(page, 'stream="s" since="-2h" until="-1h"');

    await shows(page, ".streamld-state", "Past period");
    assert.equal(await subscriptionCount(gateway, "s"), 0);
  });

  test("revises its defaults while the stream is young", async (t) => {
    const { gateway, page } = await start(t);
    await publish(gateway, "s", [{ n: 1 }]);
    await addChart(page, 'stream="s"');
    await page.getByRole("figure", { name: "Events per" }).waitFor();
    await page.getByText("?each=element").waitFor();

    await publishBatch(
      gateway,
      "s",
      ["a", "b"].map((sensor) => ({ sensor, n: 1 })),
    );

    await shows(page, ".streamld-title, .streamld-name", "n", "a", "b");
  });

  test("keeps 50 series distinct and accessible, shows markup as text, and says what it omits", async (t) => {
    const { gateway, page } = await start(t, { bypassCSP: true });
    const rows = Array.from({ length: 51 }, (_, n) => ({ name: `<img src=x> ${n}`, at: "2020-01-01", n }));
    await publishBatch(gateway, "s", [...rows, { n: 1 }]);

    await addChart(page, 'stream="s" by="/name" time="/at"');

    await shows(page, ".streamld-name", ...rows.slice(0, 50).map(({ name }) => name));
    await page.getByText(/Some series are omitted.* 1 event without a valid time/).waitFor();
    assert.equal(await page.locator("svg").evaluateAll((all) => new Set(all.map(({ style }) => style.cssText)).size), 50);
    await assertAccessible(page, "the element");
  });
});
