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
    await guide.run({ until: "Publish the chart" });
    const page = await open(t, guide.url(3000), { ignoreHTTPSErrors: true });
    await shows(page, ".streamld-state, #state", "Live", "live");
    const publish = (load, options = "") => guide.shell(`streamld publish load '{"load":${load}}' ${options || "--token-file sampler.token"}`);
    await publish(9999);
    await page.getByText("max 9,999").waitFor();
    await shows(page, "#load", 9999);

    const restart = (options) => guide.start("gateway", `streamld serve --tokens tokens ${options}`);
    await guide.stop("gateway");
    await shows(page, "#state", "connecting");
    await publish(7, "--store streamld.db");
    await restart(`--allow-origin ${guide.url(3000)}`);
    await shows(page, "#load, #state", 7, "live");

    await guide.shell('sed "s/$VIEWER/a-wrong-token-0123456789/" public/index.html > public/refused.html');
    await page.goto(`${guide.url(3000)}/refused.html`);
    await page.locator("#state", { hasText: /token/ }).waitFor();
    await page.goto("about:blank");

    await guide.stop("web");
    await guide.run();
    await guide.shell(`cp -r public ${proxy.folder}`);

    await page.goto(site);
    await shows(page, ".streamld-state, #state", "Live", "live");
    const count = page.getByText(/^\d\d,\d{3} samples/);
    const before = await count.textContent();
    await publish(8, `--token-file sampler.token --url http://127.0.0.1:${gatewayPort}`);
    await count.filter({ hasNotText: before }).waitFor();
    await shows(page, "#load", 8);
    const connect = (url) => new Promise((onopen, onerror) => Object.assign(new WebSocket(url), { onopen, onerror }));
    await page.evaluate(connect, `wss://localhost:${proxy.port}/live/replication`);

    const statusOf = (path, options) => page.evaluate(async (args) => (await fetch(...args)).status, [`/live/streams/${path}`, options ?? {}]);
    async function assertOnlyReads(headers, refusal) {
      assert.equal(await statusOf("load/events", { headers }), 200);
      assert.equal(await statusOf("load/events", { headers, method: "POST", body: "1" }), refusal);
      assert.equal(await statusOf("load", { headers, method: "DELETE" }), refusal);
      assert.equal(await statusOf("other/events", { headers }), refusal);
    }
    await assertOnlyReads({ Authorization: `Bearer ${await guide.shell('printf %s "$VIEWER"')}` }, 403);
    assert.equal(await statusOf("load/events"), 401);

    await restart(
      `--listen 127.0.0.1:${gatewayPort} --public-url ${site}/live/ --trusted-proxy 127.0.0.1 --anonymous-grant '{"subscribe":["load"]}'`,
    );
    await assertOnlyReads({}, 401);
  });
});
