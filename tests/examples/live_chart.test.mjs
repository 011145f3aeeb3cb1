// engines: sqlite
// builds: release
// tools: chromium proxies
//
// Runs docs/guides/live-chart.md, and uses its page in Chromium, directly and behind the documented nginx.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { makeCertificate } from "../support/certificate.mjs";
import { openChartGuide } from "../support/live_chart.mjs";
import { configuration } from "../support/manual_site.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { freePort } from "../support/port.mjs";
import { changed, runPastedBlock, startServer } from "../support/proxies.mjs";
import { shows } from "../support/web_page.mjs";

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

  it("stays live behind nginx, where visitors can only read the samples", async (t) => {
    const gatewayPort = await freePort();
    const location = namedBlock("docs/guides/live-chart.md", "chart-location");
    const proxy = await startServer(t, {}, async (server) => {
      const block = changed(configuration("nginx", "path"), [
        ["127.0.0.1:8080", `127.0.0.1:${gatewayPort}`],
        // Debian's nginx.conf includes these types.
        ["server {", `server { include /etc/nginx/mime.types; ${changed(location, [["/var/www", server.folder]])}`],
      ]);
      return runPastedBlock.nginx(server, block, await makeCertificate(server.folder));
    });
    const site = `https://localhost:${proxy.port}`;
    const guide = await openChartGuide(t, {
      "https://app.example": site,
      "/var/www": proxy.folder,
      "sudo ": "",
      "--trusted-proxy": `--listen 127.0.0.1:${gatewayPort} --trusted-proxy`,
    });
    await guide.stop("web");
    await guide.shell(`sed -i 's|${guide.url()}|http://127.0.0.1:${gatewayPort}|' sample.sh`);
    await guide.run();

    const page = await open(t, site, { ignoreHTTPSErrors: true });
    const status = await page.getByText(/^live, \d{5} samples/).textContent();
    await page.getByText(/^live/).filter({ hasNotText: status }).waitFor();

    const statusOf = (path, options) => page.evaluate(async (args) => (await fetch(...args)).status, [`/live/streams/${path}`, options ?? {}]);
    assert.equal(await statusOf("load/events", { method: "POST", body: "1" }), 401);
    assert.equal(await statusOf("load", { method: "DELETE" }), 401);
    assert.equal(await statusOf("other/events"), 401);
  });
});
