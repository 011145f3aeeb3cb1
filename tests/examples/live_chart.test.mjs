// engine: sqlite
// Runs docs/guides/live-chart.md, and uses its page in Chromium.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../browser/support/browser.mjs";
import { openChartGuide } from "./support/live_chart.mjs";
import { shows } from "./support/web_page.mjs";

describe("the guide to a live chart", () => {
  const open = sharedBrowser();

  it("draws every sample once after kill -9 during the load, and stays live", async (t) => {
    // A dialog holds the page in the middle of the load.
    const guide = await openChartGuide(t, {
      "loads.push(payload.load);": "if (loads.push(payload.load) === 5000) alert(); window.chart = chart;",
    });
    const page = await open(t, "about:blank");
    const paused = page.waitForEvent("dialog");
    const range = page.waitForRequest((request) => request.headers().accept === "application/x-ndjson");
    await page.goto(guide.url(3000), { waitUntil: "commit" });
    const [dialog] = await Promise.all([paused, range]);
    await guide.stop("gateway", "SIGKILL");
    await dialog.dismiss();
    await page.getByText(/^connecting, \d+/).waitFor();
    await guide.start("gateway", `streamld serve --allow-origin ${guide.url(3000)}`);
    await page.getByText(/^live/).waitFor();
    await guide.shell(`streamld publish load '{"load":9}'`);

    const stored = await fetch(`${guide.url()}/streams/load/events?format=payload`, { headers: { accept: "application/x-ndjson" } });
    const loads = (await stored.text())
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line).load);
    await shows(page, "[role=status]", `live, ${loads.length} samples`);
    assert.ok((await page.evaluate(() => `${window.chart.data[1]}`)) === `${loads}`, "the chart has the stored samples");
    assert.ok(await page.evaluate(() => window.chart.scales.y.max >= 9), "the new sample is drawn");
  });
});
