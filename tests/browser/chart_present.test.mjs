// engines: sqlite
// builds: release
// tools: chromium
//
// The interval that <streamld-chart> draws: up to the present while it is live, and up to the loss of its connection.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publishBatch } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

describe("the chart element", () => {
  const open = sharedBrowser();

  async function start(t, attributes, prepare, options) {
    const gateway = await startGateway(t);
    await prepare(gateway);
    const proxy = await CutProxy.open(t, gateway);
    const page = await open(t, "about:blank", options);
    await page.clock.install();
    const body = `<!doctype html><script type="module" src="/streamld/chart.js"></script><streamld-chart stream="s" ${attributes}></streamld-chart>`;
    await page.route("**/page", (route) => route.fulfill({ contentType: "text/html", body }));
    await page.goto(`${proxy.base}/page`);
    await shows(page, ".streamld-state", "Live");
    return { gateway, proxy, page };
  }

  /** The end of the period, as the chart shows it without a connection. The browser's zone must be UTC. */
  async function endOfPeriod(page) {
    const dates = page.locator(".streamld-dates", { hasText: " to " });
    return Date.parse(`${(await dates.textContent()).split(" to ")[1]} UTC`);
  }

  test("shows a burst in the unfinished step at once", async (t) => {
    const { gateway, page } = await start(t, 'count step="3000d" since="all"', (target) => fill(target, "s", 600));

    await publishBatch(gateway, "s", Array(500).fill({}));

    await shows(page, ".streamld-value, .streamld-summary", "min 1,100 · max 1,100", "1,100 so far");
  });

  test("counts zeros until it loses its connection, and then keeps its line", async (t) => {
    const { proxy, page } = await start(t, 'count step="1s" since="-1m"', (target) => fill(target, "s", 600), { timezoneId: "UTC" });
    await shows(page, ".streamld-value, .streamld-summary", "min 0 · max 600", "0 so far");

    const before = Date.now();
    proxy.close();
    await shows(page, ".streamld-state, .streamld-value", "No connection", "–");
    await page.clock.runFor(90_000);

    await shows(page, ".streamld-summary", "min 0 · max 600");
    const end = await endOfPeriod(page);
    assert.ok(end > before - 30_000 && end <= Date.now(), `${end - before} ms after the loss`);
  });

  test("removes the zeros of the time in which its connection was silently dead", async (t) => {
    const { gateway, proxy, page } = await start(t, 'count step="1s" since="-2m"', (target) => fill(target, "s", 600), { timezoneId: "UTC" });
    await fill(gateway, "s", 1);
    await shows(page, ".streamld-count", "601 samples");

    proxy.goSilent();
    const lostAt = Date.now();
    await until(async () => {
      await page.clock.runFor(5000);
      return (await page.locator(".streamld-state").textContent()) === "No connection";
    }, "the chart notices the loss");

    assert.ok((await endOfPeriod(page)) <= lostAt);
    await shows(page, ".streamld-count", "601 samples");
  });

  test("labels days as UTC, and puts them on the axis in UTC", async (t) => {
    const rows = [1, 2, 3, 4].map((day) => ({ at: `2020-01-0${day}T12:00:00Z`, usd: day }));
    const attributes = 'field="/usd" time="/at" aggregate="sum" step="1d" since="2020-01-01" until="2020-01-05"';
    const { page } = await start(t, "count", (target) => publishBatch(target, "s", rows), { timezoneId: "America/Los_Angeles" });
    await page.evaluate((text) => {
      const { fillText } = CanvasRenderingContext2D.prototype;
      CanvasRenderingContext2D.prototype.fillText = function (label, x, y) {
        window.ticks = { ...window.ticks, [label]: x };
        fillText.call(this, label, x, y);
      };
      document.body.innerHTML = `<streamld-chart stream="s" ${text}></streamld-chart>`;
    }, attributes);

    await shows(page, ".streamld-title", "usd, sum per day (UTC)");
    const { x } = await page.getByRole("slider").boundingBox();
    const { x: left } = await page.locator("canvas").boundingBox();
    await page.waitForFunction((start) => Math.abs(window.ticks["1 Jan"] - start) < 2, x - left);
  });
});
