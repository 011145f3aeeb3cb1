// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// Events as people read them: their own text, on any screen, and where they left off.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { eventNumbers, linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

const picture = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";

/** In the page: between a movement of the mouse and its click a busy machine may need more than the 700 ms of a person. */
function aimForLong() {
  const { setTimeout } = window;
  window.aims = 0;
  window.setTimeout = (act, delay, ...given) => {
    const isAim = delay === 700;
    if (isAim) window.aims += 1;
    return setTimeout(act, isAim ? 600_000 : delay, ...given);
  };
}

describe("reading events", () => {
  const open = sharedBrowser();

  test("numbers stay as published, live, from the past and in full", async (t) => {
    const gateway = await startGateway(t);
    const payload = '{"price":1.10,"id":12345678901234567890,"n":1e3}';
    await publish(gateway, "orders", payload);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: payload }).waitFor();

    await page.goto(linkTo(gateway, "orders", "?at=1"));

    await page.getByRole("row", { name: payload }).waitFor();
    const full = page.getByRole("region", { name: "Payload" });
    for (const number of ["1.10", "12345678901234567890", "1e3"]) await full.getByText(number, { exact: true }).waitFor();
  });

  test("what is no JSON is readable, too", async (t) => {
    const gateway = await startGateway(t);
    const as = (type) => ({ headers: { "content-type": type } });
    await publish(gateway, "files", "<order id='7'/>", as("application/xml"));
    await publish(gateway, "files", Buffer.from([8, 1, 0, 255, ...Buffer.from("warehouse")]), as("application/x-protobuf"));
    await publish(gateway, "files", Buffer.from(picture, "base64"), as("image/png"));
    const page = await open(t, linkTo(gateway, "files"));
    const full = page.getByRole("region", { name: "Payload" });

    await page.getByRole("row", { name: "<order id='7'/>" }).waitFor();
    await page.getByRole("row", { name: /warehouse/ }).click();
    await full.getByText("08 01 00 ff 77 61 72 65").waitFor();
    await page.getByRole("button", { name: "Next event" }).click();
    const image = full.getByRole("img", { name: "Image preview of the payload" });
    await until(() => image.evaluate((shown) => shown.naturalWidth === 1), "the picture");
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).click();
    assert.equal((await download).suggestedFilename(), "files-3.png");
  });

  test("a payload is reached with the page at 200 %", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "orders", { lines: Array.from({ length: 40 }, (_, i) => `line ${i}`) }, { query: "?key=eu" });
    const page = await open(t, linkTo(gateway, "orders"), { viewport: { width: 640, height: 360 }, deviceScaleFactor: 2 });

    await page.getByRole("row", { name: /line 0/ }).click();
    await page.getByRole("button", { name: "Close" }).hover({ trial: true });
    const last = page.getByRole("region", { name: "Payload" }).getByText('"line 39"');
    await page.mouse.move(300, 250);
    await until(
      async () => {
        await page.mouse.wheel(0, 400);
        const box = await last.boundingBox();
        return box.y > 0 && box.y + box.height <= 360;
      },
      "the last line in sight",
      60,
    );
  });

  for (const width of [320, 1024, 1280]) {
    test(`a name of 512 letters leaves every control in its place (${width} px)`, async (t) => {
      const gateway = await startGateway(t);
      const name = "warehouse.".repeat(52).slice(0, 512);
      await fill(gateway, name, 3);
      const page = await open(t, linkTo(gateway, name), { viewport: { width, height: 800 } });
      await page.getByText("Live", { exact: true }).waitFor();
      await page.getByRole("button", { name: "Publish" }).click();
      await page.keyboard.press("Control+Enter");
      await page.getByText(/Published as event 4/).waitFor();

      const outside = await page.evaluate(() => {
        const controls = [...document.querySelectorAll("a, button, input, textarea")];
        const isOutside = (control) => {
          if (control.closest(".tabs")) control.scrollIntoView({ inline: "center" }); // The tabs scroll on a phone.
          const { left, right } = control.getBoundingClientRect();
          return left < 0 || right > innerWidth;
        };
        return controls
          .filter((one) => one.checkVisibility() && !one.closest("[role=grid]") && isOutside(one))
          .map((one) => one.textContent.slice(0, 30) || one.placeholder);
      });

      assert.deepEqual(outside, []);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
    });
  }

  test("a busy tail stands still for whoever is about to click", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "clicks", 500);
    const page = await open(t, "about:blank");
    await page.addInitScript(aimForLong);
    await page.goto(linkTo(gateway, "clicks"));
    await page.getByRole("row", { name: /"n":500/ }).waitFor(); // "Live" appears before the rows are drawn.
    let isOver = false;
    const busy = (async () => {
      while (!isOver) await fill(gateway, "clicks", 20);
    })();

    const number = page.locator(".grid__row:hover .event__number");
    for (const y of [400, 450, 500]) {
      await page.mouse.move(300, y);
      const aimedAt = await number.textContent();
      await page.mouse.down();
      await page.mouse.up();
      await page.getByRole("heading", { name: `Event ${aimedAt}`, exact: true }).waitFor();
      await page.keyboard.press("Escape");
    }
    isOver = true;
    await busy;
    await page.getByText("Live", { exact: true }).waitFor();
    assert.ok((await page.evaluate(() => window.aims)) >= 3, "dom/aim.ts waits for as long as aimForLong() says");
  });

  test("a tail draws the rows that are missing under the pointer", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "clicks", 500);
    // The first 50 events do not fill this window, so the tail loads older ones, which push them down.
    const page = await open(t, "about:blank", { viewport: { width: 1280, height: 2400 } });
    await page.addInitScript(aimForLong);
    const held = [];
    await page.route(/\/streams\/clicks\/events/, (route) => held.push(route));
    await page.goto(linkTo(gateway, "clicks"));
    await page.getByRole("row", { name: /"n":500/ }).waitFor();
    await until(() => held.length > 0, "the request for older events");
    await page.mouse.move(300, 400);

    await held[0].continue();

    await page.getByRole("row", { name: /"n":450/ }).waitFor();
    await page.locator(".grid__row:hover").waitFor();
  });

  test("the way back, and a reload, lead to where one was", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3000);
    const page = await open(t, linkTo(gateway, "orders", "?at=1500"));
    await page.getByRole("button", { name: "Close" }).click();
    await page.getByRole("row", { name: /"n":1500/ }).hover();
    await page.mouse.wheel(0, -3000);
    await page.getByRole("row", { name: /"n":1410/ }).click();
    await page.getByRole("complementary", { name: "Event 1410" }).waitFor();
    const isThere = async () => {
      await page.getByRole("complementary", { name: "Event 1410" }).waitFor();
      await page.getByRole("row", { name: /"n":1410/ }).waitFor();
      assert.ok(!(await eventNumbers(page)).includes(1500));
    };
    await until(() => page.evaluate(() => history.state?.open === 1410), "the place");

    await page.getByLabel("Go to").fill("20");
    await page.keyboard.press("Enter");
    await page.getByRole("complementary", { name: "Event 20" }).waitFor();
    await page.goBack();
    await isThere();
    await page.getByRole("link", { name: "Consumers" }).click();
    await page.getByText("No visible consumers").waitFor();
    await page.goBack();
    await isThere();
    await page.reload();
    await isThere();
  });
});
