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

const selectSecondHalf = {
  async mouse({ mouse }, from, to) {
    await mouse.move(from.x, from.y);
    await mouse.down();
    await mouse.move(to.x, to.y);
    await mouse.up();
  },
  async touch(page, from, to) {
    const session = await page.context().newCDPSession(page);
    const steps = Object.entries({ touchStart: [from], touchMove: [to], touchEnd: [] });
    // Sent together, so that a stall cannot turn the drag into a long press.
    await Promise.all(steps.map(([type, touchPoints]) => session.send("Input.dispatchTouchEvent", { type, touchPoints })));
  },
  async keyboard(page) {
    await page.getByRole("slider").focus();
    for (const key of [...Array(25).fill("Shift+ArrowLeft"), "Enter"]) await page.keyboard.press(key);
  },
};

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
    await showsChart(page, "load", "max 0.4");
    await publish(gateway, "host", { load: -2 });
    await showsChart(page, "load", "min -2 · max 0.4");
    await assertFillsPhone(page, page.locator("streamld-chart"));
  });

  test("keeps the fields, the period and the key in the address", async (t) => {
    const gateway = await startGateway(t);
    await publishRows(gateway, "s", Object.entries({ web: { n: 1, "<b>/,&?": { id: 5 } }, db: { n: 2, "<b>/,&?": { id: 6 } } }));
    const page = await open(t, linkTo(gateway, "s", "/chart"), { bypassCSP: true });
    await showsChart(page, "n", /db.*web/);
    await assertAccessible(page, "the chart");
    await page.emulateMedia({ colorScheme: "dark" });

    for (const name of ["<b>/,&?.id", "n"])
      await page.getByRole("group", { name: "Fields" }).getByRole("checkbox", { name, exact: true }).press("Space");
    await page.getByLabel("Period").selectOption("Last day");
    await page.getByRole("button", { name: "Filters" }).click();
    await page.getByLabel("Key", { exact: true }).fill("db");
    await page.keyboard.press("Enter");
    await showsChart(page, "<b>/,&?.id", "min 6 · max 6");
    await page.reload();

    await showsChart(page, "<b>/,&?.id", "min 6 · max 6");
    assert.equal(await page.getByRole("figure").count(), 1);
    assert.equal(await page.getByLabel("Period").inputValue(), "1d");
    await assertAccessible(page, "the chart in dark mode");
  });

  test("reports trimmed events, a gap and a deletion", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 5000, 10);
    const page = await open(t, linkTo(gateway, "s", "/chart"));
    await showsChart(page, "n", "min 11 · max 5,000");
    await page.getByText("earlier events are no longer stored").waitFor();

    await duringOutage(t, gateway, page, (other) => fill(other, "s", 3, 5002));
    await showsChart(page, "n", /min (\S+) · max \1/);
    await page.getByText("1 sample", { exact: true }).waitFor();
    await call(gateway, "DELETE", at("s"));
    await page.getByText("Waiting for the stream").waitFor();
    await publish(gateway, "s", { n: 7 });
    await showsChart(page, "n", "min 7 · max 7");
  });

  test("draws a line per stream of a pattern, and offers the chart on screen as HTML", async (t) => {
    const gateway = await startGateway(t);
    for (const [n, stream] of ["host.a", "host.b", "other"].entries()) await publish(gateway, stream, { n });
    const page = await open(t, `${gateway.base}/#/streams`);
    await page.getByLabel("Search streams").fill("host.*");
    await page.getByText("2 of 3 streams").waitFor();
    await page.keyboard.press("Enter");
    await showsChart(page, "n", "min 0 · max 1");
    await publish(gateway, "host.c", { n: 5 });
    await showsChart(page, "n", /max 5host.a.*host.b.*host.c/);

    await page.getByRole("button", { name: "host.a", pressed: true }).press("Space");
    await page.reload();

    await showsChart(page, "n", "min 1 · max 5");
    await page.getByRole("button", { name: "Embed" }).click();
    assert.deepEqual((await page.locator(".plots code").innerText()).split("\n"), [
      `<script type="module" src="${gateway.base}/streamld/chart.js"></script>`,
      '<streamld-chart match="host.*" field="/n" by="stream" time="stored" since="-1h" hide="host.a"></streamld-chart>',
    ]);
  });

  test("offers an aggregate and a step, and writes them into the HTML", async (t) => {
    const gateway = await startGateway(t);
    await publishBatch(
      gateway,
      "s",
      [1, 2, 6, 8].map((n) => ({ date: `2020-01-0${n < 5 ? 1 : 2}T0${n}:00`, n })),
    );
    const page = await open(t, linkTo(gateway, "s", "/chart"));

    await page.getByLabel("Aggregate").selectOption("Mean");
    await page.getByLabel("Step").selectOption("1d");
    await page.reload();

    await showsChart(page, "n, mean per day (UTC)", "min 1.5 · max 7");
    await page.getByRole("button", { name: "Embed" }).click();
    assert.match(await page.locator(".plots code").innerText(), / time="\/date" aggregate="mean" step="1d" since="all">/);
  });

  for (const [device, select] of Object.entries(selectSecondHalf))
    test(`zooms by ${device}, keeps the zoom in the address, and resets it`, async (t) => {
      const gateway = await startGateway(t);
      await publishBatch(
        gateway,
        "s",
        [1, 2, 3, 4].map((n) => ({ date: `2020-01-0${n}`, n })),
      );
      const page = await open(t, linkTo(gateway, "s", "/chart"), device === "touch" ? phone : {});
      await showsChart(page, "n", "min 1 · max 4");
      await page.waitForFunction(() => document.querySelector("canvas").clientWidth > 300);
      const { x, y, width } = await page.getByRole("slider").boundingBox();

      await select(page, { x: x + width / 2, y: y + 50 }, { x: x + width + 5, y: y + 50 });

      await page.getByText("2 samples").waitFor();
      await page.reload();
      await page.getByText("2 samples").waitFor();
      if (device === "keyboard") await page.getByRole("slider").press("Escape");
      else await page.getByRole("button", { name: "Reset zoom" }).click();
      await page.getByText("4 samples").waitFor();
      assert.equal(await page.getByLabel("Period").inputValue(), "all");
    });

  test("keeps the series and the time in the address", async (t) => {
    const gateway = await startGateway(t);
    await publishBatch(
      gateway,
      "s",
      [1, 2].map((n) => ({ date: `2020-01-0${n}`, sky: `sky${n}`, n })),
    );
    const page = await open(t, linkTo(gateway, "s", "/chart?period=1d"));
    await page.getByText("No numbers in this period").waitFor();

    await page.getByLabel("Time field").selectOption("Time of storage");
    await page.getByRole("checkbox", { name: "sky" }).check();
    await page.reload();

    await showsChart(page, "n", /sky1.*sky2/);
  });

  test("waits for a new stream behind a proxy that blocks WebSockets", async (t) => {
    const gateway = await startGateway(t);
    const proxy = await startPrefixProxy(t, gateway, "/live", { passesSockets: false });
    const page = await open(t, `${proxy}#/streams/s/chart`);
    await page.getByText("Waiting for the stream").waitFor();

    await fill(gateway, "s", 2500);

    await showsChart(page, "n", "min 1 · max 2,500");
    await publish(gateway, "s", { n: -1 });
    await showsChart(page, "n", "min -1");
  });

  test("follows a pattern behind a proxy that blocks WebSockets", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "host.a", 600);
    const proxy = await startPrefixProxy(t, gateway, "/live", { passesSockets: false });
    const page = await open(t, `${proxy}#/streams/host.*/chart`);
    await showsChart(page, "n", "min 1 · max 600");

    await publish(gateway, "host.b", { n: -1 });

    await showsChart(page, "n", "min -1");
  });

  test("draws extreme values", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "s", "/chart?field=/a&field=/b&field=/c&field=/d&field=/none&period=x"));
    await page.getByText("Waiting for the stream").waitFor();

    await publishBatch(gateway, "s", [
      '{"a":9007199254740993,"b":1.7e308,"c":1e-300,"d":0.3}',
      '{"a":9007199254740995,"b":-1.7e308,"c":0,"d":0.30000000000000004}',
    ]);

    for (const [name, text] of Object.entries({ a: "e+15", b: "min -1.7e+308", c: "min 0", d: "max 0.3" })) await showsChart(page, name, text);
    await page.getByText("No values in this period").waitFor();
  });
});
