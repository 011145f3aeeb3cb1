// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard's charts of payload fields.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { assertFillsPhone, duringOutage, linkTo, phone, publishRows } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill, publish, publishBatch } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

const showsChart = (page, name, hasText) => page.getByRole("figure", { name, exact: true }).filter({ hasText }).locator("canvas").waitFor();

describe("the chart view", () => {
  const open = sharedBrowser();

  test("is one click from the first event, even with an invalid locale and a wrong clock", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, "about:blank", phone);
    await page.addInitScript(() => {
      Object.defineProperty(navigator, "language", { value: "C" });
      const { now } = Date;
      Date.now = () => now() + 86_400_000;
    });
    await page.goto(gateway.base);
    await page.getByText("No streams yet").waitFor();
    await publish(gateway, "host", { load: 0.4 });

    await page.getByRole("link", { name: "Chart" }).click();
    await showsChart(page, "load", /Value0\.4$/);
    await publish(gateway, "host", { load: -2 });
    await showsChart(page, "load", "min -2 · max 0.4");
    await assertFillsPhone(page, page.getByRole("figure"));
  });

  test("keeps the fields, the period and the key in the address", async (t) => {
    const gateway = await startGateway(t);
    await publishRows(gateway, "s", Object.entries({ web: { n: 1, "<b>/,&?": { id: 5 } }, db: { n: 2, "<b>/,&?": { id: 6 } } }));
    const page = await open(t, linkTo(gateway, "s", "/chart"), { bypassCSP: true });
    await showsChart(page, "n", "db2web1");
    await assertAccessible(page, "the chart");
    await page.emulateMedia({ colorScheme: "dark" });
    await assertAccessible(page, "the chart in dark mode", ["color-contrast"]);

    for (const name of ["n", "<b>/,&?.id"]) await page.getByRole("checkbox", { name, exact: true }).press("Space");
    await page.getByLabel("Period").selectOption("Last day");
    await page.getByLabel("Key").fill("db");
    await page.keyboard.press("Enter");
    await showsChart(page, "<b>/,&?.id", /db6$/);
    await page.reload();

    await showsChart(page, "<b>/,&?.id", /db6$/);
    assert.equal(await page.getByRole("figure").count(), 1);
    assert.equal(await page.getByLabel("Period").inputValue(), "1d");
  });

  test("reports trimmed events, a gap and a deletion", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 5000, 10);
    const page = await open(t, linkTo(gateway, "s", "/chart"));
    await showsChart(page, "n", "min 11 · max 5,000");
    await page.getByText("earlier events are no longer stored").waitFor();

    await duringOutage(t, gateway, page, (other) => fill(other, "s", 3, 5002));
    await page.getByText("The chart has a gap").waitFor();
    await page.getByText("4,991 samples").waitFor();
    await call(gateway, "DELETE", at("s"));
    await page.getByText("This stream was deleted").waitFor();
    await publish(gateway, "s", { n: 7 });
    await showsChart(page, "n", "min 7 · max 7");
  });

  test("says when its limit cuts the period short", async (t) => {
    const gateway = await startGateway(t);
    await publishRows(gateway, "s", [["a", 1]]);
    await fill(gateway, "s", 99_999);
    await publishRows(gateway, "s", [["a", 2]]);
    const page = await open(t, linkTo(gateway, "s", "/chart?key=a"));

    await showsChart(page, "Payload", "min 2 · max 2");
    await page.getByText(/The data starts at .* newest 100,000 events/).waitFor();
  });

  test("waits for a new stream behind a proxy that blocks WebSockets", async (t) => {
    const gateway = await startGateway(t);
    const proxy = await startPrefixProxy(t, gateway, "/live", { passesSockets: false });
    const page = await open(t, `${proxy}#/streams/s/chart`);
    await page.getByText("No numbers in this period").waitFor();

    await fill(gateway, "s", 2500);

    await showsChart(page, "n", "min 1 · max 2,500");
  });

  test("draws extreme values", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "s", "/chart?field=/a&field=/b&field=/c&field=/d&field=/none&period=x"));
    await page.getByText("No numbers in this period").waitFor();

    await publishBatch(gateway, "s", [
      '{"a":9007199254740993,"b":1.7e308,"c":1e-300,"d":0.3}',
      '{"a":9007199254740995,"b":-1.7e308,"c":0,"d":0.30000000000000004}',
    ]);

    for (const [name, text] of Object.entries({ a: "e+15", b: "min -1.7e+308", c: "min 0", d: "max 0.3" })) await showsChart(page, name, text);
    await page.getByText("No values in this period").waitFor();
  });
});
