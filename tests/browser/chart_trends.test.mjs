// engines: sqlite
// builds: release
// tools: chromium
//
// The aggregates and the appearance of <streamld-chart>, and its behavior in a page that changes around it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { duringOutage } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publish, publishBatch } from "../support/http.mjs";
import { generator } from "../support/random.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const hourMs = 3_600_000;
const total = (values) => values.reduce((sum, value) => sum + value, 0);
const aggregates = {
  mean: (values) => total(values) / values.length,
  sum: total,
  min: (values) => Math.min(...values),
  max: (values) => Math.max(...values),
};

/** Runs in the page. Returns each value that the keyboard reaches in a chart, from right to left. */
function readValues(chart) {
  const slider = chart.querySelector("[role=slider]");
  const values = ["End", ...Array(50).fill("ArrowLeft")].map((key) => {
    slider.dispatchEvent(new KeyboardEvent("keydown", { key }));
    return chart.querySelector(".streamld-value").textContent;
  });
  return values.filter((value, index) => value !== "–" && value !== values[index - 1]);
}

describe("the chart element", () => {
  const open = sharedBrowser();

  async function start(t, html, prepare = () => {}) {
    const gateway = await startGateway(t);
    await prepare(gateway);
    const page = await open(t, "about:blank");
    const body = `<!doctype html><script type="module" src="/streamld/chart.js"></script><main>${html}</main>`;
    await page.route("**/page", (route) => route.fulfill({ contentType: "text/html; charset=utf-8", body }));
    await page.goto(`${gateway.base}/page`);
    return { gateway, page };
  }

  test("each aggregate equals a plain computation after live events and a reconnect", async (t) => {
    const random = generator();
    const hours = Array.from({ length: 12 }, () => []);
    const grow = (gateway) =>
      publishBatch(
        gateway,
        "s",
        Array.from({ length: 200 }, (_, index) => {
          const [hour, n] = [index % hours.length, random.chance(0.1) ? null : 2000 * random.real() - 1000];
          if (n !== null) hours[hour].push(n);
          return { at: Date.UTC(2020, 0, 1, hour) + random.between(0, hourMs - 1), n };
        }),
      );
    const charts = Object.keys(aggregates).map(
      (name) =>
        `<streamld-chart id="${name}" stream="s" field="/n" by="none" time="/at" since="all" aggregate="${name}" step="1h" decimals="4"></streamld-chart>`,
    );
    const { gateway, page } = await start(t, charts.join(""), async (target) => {
      for (let round = 0; round < 3; round += 1) await grow(target); // The defaults of a younger stream would reload it.
    });
    await shows(page, ".streamld-state", ...Array(4).fill("Live"));
    await page.route(/\/buckets/, () => {}); // A reload would hide a wrong live result.

    await grow(gateway);
    await duringOutage(t, gateway, page, grow);
    await grow(gateway);

    await shows(page, ".streamld-count", ...Array(4).fill(`${hours.flat().length.toLocaleString("en")} samples`));
    await shows(page, ".streamld-title", ...Object.keys(aggregates).map((name) => `n, ${name} per hour`));
    for (const [name, compute] of Object.entries(aggregates)) {
      const expected = hours.map((values) => compute(values).toLocaleString("en", { minimumFractionDigits: 4, maximumFractionDigits: 4 }));
      assert.deepEqual(await page.locator(`#${name}`).evaluate(readValues), expected.toReversed(), name);
    }
  });

  test("shows a label and a unit as text, and changes them without a load", async (t) => {
    const html = '<streamld-chart stream="s" label="<b>Time</b>" unit="<i>ms"></streamld-chart>';
    const { page } = await start(t, html, (gateway) => publish(gateway, "s", { n: 153.718708811284 }));
    await shows(page, ".streamld-title, .streamld-value", "<b>Time</b>", "153.72 <i>ms");
    await page.route(/\/buckets/, () => {});

    await page.locator("streamld-chart").evaluate((chart) => chart.setAttribute("decimals", "0"));

    await shows(page, ".streamld-state, .streamld-value", "Live", "154 <i>ms");
    await page.locator("streamld-chart").evaluate((chart) => chart.setAttribute("aggregate", "median"));
    await page.getByText("Stopped: the attribute aggregate must be").waitFor();
  });

  test("shows its guesses, and keeps the color of a series in another period", async (t) => {
    const rows = ["a", "b"].map((host, n) => ({ host, date: `202${n}-01-01`, n }));
    const { page } = await start(t, '<streamld-chart stream="s"></streamld-chart>', (gateway) => publishBatch(gateway, "s", rows));
    const colors = () => page.locator("svg").evaluateAll((all) => all.map(({ style }) => style.stroke));
    await shows(page, ".streamld-guesses, .streamld-name", "Automatic: series by host; time from date", "a", "b");
    const [, ofB] = await colors();

    await page.locator("streamld-chart").evaluate((chart) => chart.setAttribute("since", "2020-06-01T00:00:00Z"));

    await shows(page, ".streamld-name", "b");
    assert.deepEqual(await colors(), [ofB]);
  });

  test("omits a stray date, stored or live, but draws a forecast", async (t) => {
    const rows = (leadMs) => Array.from({ length: 20 }, (_, n) => ({ at: Date.now() + leadMs - 60_000 * n, n }));
    const html = ["stray", "live", "forecast"].map((stream) => `<streamld-chart stream="${stream}" time="/at" since="-1h"></streamld-chart>`);
    const stray = { at: Date.now() + 100_000 * hourMs, n: 99 };
    const { gateway, page } = await start(t, html.join(""), async (target) => {
      await publishBatch(target, "stray", [stray, ...rows(0)]);
      await publishBatch(target, "live", rows(0));
      await publishBatch(target, "forecast", rows(48 * hourMs));
    });
    await shows(page, ".streamld-state", "Live", "Live", "Live");

    await publish(gateway, "live", stray);

    await until(async () => (await page.getByText("far in the future").count()) === 2, "two notices");
    await shows(page, ".streamld-summary", ...Array(3).fill("min 0 · max 19"));
  });

  test("keeps its samples when the browser's clock is corrected", async (t) => {
    const { gateway, page } = await start(t, '<streamld-chart stream="s" since="-1h"></streamld-chart>', (target) => fill(target, "s", 3));
    await shows(page, ".streamld-state, .streamld-count", "Live", "3 samples");

    await page.evaluate(() => {
      const { now } = Date;
      Date.now = () => now() + 14 * 3_600_000;
    });
    await page.waitForRequest(/\/buckets/);
    await publish(gateway, "s", { n: 9 });

    await shows(page, ".streamld-summary", "min 1 · max 9");
  });

  test("survives morphing and hydration, and obeys a layered class that hides it", async (t) => {
    const style = "<style>@layer base, utilities; @layer utilities { .gone { display: none } }</style>";
    const { page } = await start(t, `<div><streamld-chart stream="s"></streamld-chart></div>${style}`, (gateway) => fill(gateway, "s", 3));
    const chart = page.locator("streamld-chart");
    const isWhole = () => shows(page, ".streamld-state, .streamld-summary", "Live", "min 1 · max 3");
    await isWhole();

    await chart.evaluate((one) => one.replaceChildren());
    await isWhole();

    await page.evaluate(() => document.body.prepend(document.createElement("main")));
    await page.addScriptTag({ content: await bundle("chart.jsx") });
    const original = await chart.elementHandle();
    assert.equal(await original.evaluate((one) => window.hydrate(one.parentNode, { stream: "s" })), undefined);
    assert.ok(await original.evaluate((one) => one.isConnected));
    await isWhole();

    for (const name of ["gone", "hidden"]) {
      await page.addStyleTag({ content: "@layer own { .hidden { display: none } }" });
      await chart.evaluate((one, className) => Object.assign(one, { className }), name);
      assert.equal(await chart.isVisible(), false, name);
    }
  });
});
