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
import { freePort } from "../support/port.mjs";
import { changed, runPastedBlock, startServer } from "../support/proxies.mjs";
import { shows } from "../support/web_page.mjs";

describe("the guide to a live chart", () => {
  const open = sharedBrowser();

  it("draws the samples from another origin, and then behind nginx, where visitors can only read them", async (t) => {
    const gatewayPort = await freePort();
    const proxy = await startServer(t, {}, async (server) => {
      const block = changed(configuration("nginx", "path"), [
        ["127.0.0.1:8080", `127.0.0.1:${gatewayPort}`],
        ["server {", `server { root ${server.folder}/public;`],
      ]);
      return runPastedBlock.nginx(server, block, await makeCertificate(server.folder));
    });
    const site = `https://localhost:${proxy.port}`;
    const guide = await openChartGuide(t, {
      "https://app.example": site,
      "--trusted-proxy": `--listen 127.0.0.1:${gatewayPort} --trusted-proxy`,
    });
    const page = await open(t, guide.url(3000), { ignoreHTTPSErrors: true });
    await shows(page, ".streamld-state", "Live");
    await guide.shell(`streamld publish load '{"load":9999}'`);
    await page.getByText("max 9,999").waitFor();
    await page.goto("about:blank");

    await guide.stop("web");
    await guide.shell(`sed -i 's|${guide.url()}|http://127.0.0.1:${gatewayPort}|' sample.sh`);
    await guide.run();
    await guide.shell(`cp -r public ${proxy.folder}`);

    await page.goto(site);
    await shows(page, ".streamld-state", "Live");
    const count = page.getByText(/^\d\d,\d{3} samples/);
    await count.filter({ hasNotText: await count.textContent() }).waitFor();
    const connect = (url) => new Promise((onopen, onerror) => Object.assign(new WebSocket(url), { onopen, onerror }));
    await page.evaluate(connect, `wss://localhost:${proxy.port}/live/replication`);

    const statusOf = (path, options) => page.evaluate(async (args) => (await fetch(...args)).status, [`/live/streams/${path}`, options ?? {}]);
    assert.equal(await statusOf("load/events", { method: "POST", body: "1" }), 401);
    assert.equal(await statusOf("load", { method: "DELETE" }), 401);
    assert.equal(await statusOf("other/events"), 401);
  });
});
