// engines: sqlite
// builds: release
// tools: chromium
//
// web/examples/status.html in Chromium, fed by the script of docs/guides/live-chart.md or by a month of checks.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { assertAccessible } from "../browser/support/accessibility.mjs";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { seedChecks } from "../support/status_page.mjs";
import { shows } from "../support/web_page.mjs";

const path = "/examples/status.html";
const states = "#services td:nth-child(-n + 2)";
const failures = "#failures td:nth-child(-n + 2)";
const check = (gateway, name, payload = { ok: true, ms: 20 }) =>
  publish(gateway, "status.checks", payload, { query: `?key=${encodeURIComponent(name)}` });

describe("the status page", () => {
  const open = sharedBrowser();

  it("shows the results of the guide's script", async (t) => {
    const guide = await openManualPage(t, "docs/guides/live-chart.md");
    await guide.run({ until: "Add a status page" });
    await guide.listening(3000);
    const page = await open(t, guide.url() + path);
    await shows(page, "#summary", "0 of 0 services up");

    await guide.run({ until: "Put it behind nginx" });
    await shows(page, states, "website", "Up");
    assert.match(await page.locator("#services td:nth-child(3)").textContent(), /^\d+ ms$/);
    await shows(page, ".streamld-name", "website");
    await guide.start("missing", `sh check.sh 'the docs' ${guide.url(3000)}/missing`);
    await shows(page, failures, "the docs", "HTTP 404");
    await shows(await open(t, `${guide.url(3000)}/status.html`), "#summary", "1 of 2 services up");
    await guide.stop("web");
    await guide.start("checker", `sh check.sh website ${guide.url(3000)}`);

    await shows(page, failures, "website", "No response", "the docs", "HTTP 404");
    await shows(page, states, "the docs", "Down", "website", "Down");
  });

  it("shows a month over one WebSocket, and is accessible at both widths and in both color schemes", async (t) => {
    const gateway = await startGateway(t);
    await seedChecks(gateway);
    await check(gateway, "api");
    const page = await open(t, "about:blank", { bypassCSP: true });
    let sockets = 0;
    page.on("websocket", () => (sockets += 1));

    await page.goto(gateway.base + path);

    await shows(page, ".streamld-state", "Live");
    await shows(page, ".streamld-name", "api", "checkout", "search", "website");
    await shows(page, "#services .Silent td:first-child", "search");
    await page.locator("#failures tr").nth(4).waitFor();
    await check(gateway, "website", { ok: false });
    await shows(page, "#services .Down td:first-child", "website");
    for (const width of [1280, 320])
      for (const colorScheme of ["light", "dark"]) {
        await page.setViewportSize({ width, height: 800 });
        await page.emulateMedia({ colorScheme });
        await assertAccessible(page, `${width} px, ${colorScheme}`);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
      }
    assert.equal(sockets, 1);
  });

  for (const hours of [-5, 5])
    it(`notices a silent service without any event, with a clock that is wrong by ${hours} hours`, async (t) => {
      const gateway = await startGateway(t);
      await check(gateway, "api");
      const page = await open(t, "about:blank");
      await page.clock.install({ time: Date.now() + hours * 3_600_000 });
      await page.goto(gateway.base + path);
      await shows(page, "#summary", "1 of 1 services up");

      // Unlike fastForward(), this does not expire the client's timer for a silent connection.
      await page.clock.setSystemTime((await page.evaluate(() => Date.now())) + 180_000);
      await page.clock.runFor(10_000);

      await shows(page, states, "api", "Silent");
      await shows(page, "#summary", "0 of 1 services up");
    });

  it("shows a lost connection, and recovers", async (t) => {
    const gateway = await startGateway(t);
    await check(gateway, "api");
    const page = await open(t, gateway.base + path);
    await shows(page, states, "api", "Up");

    await gateway.stop();
    await shows(page, "#summary", "Not connected");
    await shows(page, states, "api", "Unknown");

    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    await shows(page, states, "api", "Up");
  });

  it("shows markup as text, and tolerates payloads of another shape", async (t) => {
    const gateway = await startGateway(t);
    const name = "<b>api</b>";
    await check(gateway, name, null);
    await publish(gateway, "status.failures", null, { query: `?key=${encodeURIComponent(name)}` });

    const page = await open(t, gateway.base + path);

    await shows(page, states, name, "Down");
    await shows(page, failures, name, "No response");
  });
});
