// engines: sqlite
// builds: release
// tools: chromium
//
// web/examples/table.html, job.html and room.html, each with somebody who comes late.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish, streamInfo } from "../support/http.mjs";
import { run } from "../support/process.mjs";
import { until } from "../support/wait.mjs";

const shows = (page, selector, ...texts) =>
  until(async () => `${await page.locator(selector).allTextContents()}` === `${texts}`, `${selector}: ${texts}`);

describe("the example", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  it("table.html has the newest price of each product, and takes back what is refused", async (t) => {
    for (const price of [2, 3]) await publish(gateway, "prices", { price }, { query: "?key=tea" });
    const page = await open(t, `${gateway.base}/examples/table.html`);
    const save = async (product, price) => {
      await page.getByLabel("Product").fill(product);
      await page.getByLabel("Price").fill(price);
      await page.getByLabel("Price").press("Enter");
    };

    await save("milk", "1.5");
    await shows(page, "td", "milk", 1.5, "Remove", "tea", 3, "Remove");
    await page.getByRole("row", { name: "tea" }).getByRole("button").click();
    await until(async () => (await streamInfo(gateway, "prices")).head === 4, "the tombstone");
    await page.reload();
    await shows(page, "td", "milk", 1.5, "Remove");
    await publish(gateway, "prices", { price: 2 }, { query: "?key=milk&close=true" });
    await save("milk", "9");

    await page.locator("output:not(:empty)").waitFor();
    await shows(page, "td", "milk", 2, "Remove");
  });

  it("job.html shows a job that begins later, also after a reload, until it is deleted", async (t) => {
    const page = await open(t, `${gateway.base}/examples/job.html`);
    const assertEnded = async () => {
      await shows(page, "output", "Ended");
      assert.equal(await page.locator("pre").textContent(), "Fetching\nConverting\nChecking\nUploading\n");
      assert.equal(await page.locator("progress").getAttribute("value"), "1");
    };

    const { code, stderr } = await run(process.execPath, [fileURLToPath(new URL("../../web/examples/job.mjs", import.meta.url)), gateway.base]);
    assert.equal(code, 0, stderr);
    await assertEnded();
    await page.reload();
    await assertEnded();

    const [{ stream }] = (await call(gateway, "GET", "/streams?prefix=jobs.")).json.streams;
    assert.equal((await call(gateway, "GET", at(stream, "/retention"))).json.expireAfter, 86_400);
    await call(gateway, "DELETE", at(stream));
    await shows(page, "section");
  });

  it("room.html shows who is there, where they move, and that they leave", async (t) => {
    const events = async () => (await call(gateway, "GET", at("room", "/events"))).json.events ?? [];
    const ada = await open(t, `${gateway.base}/examples/room.html#Ada`);
    await ada.mouse.move(100, 120);
    await until(async () => (await events()).length > 0, "Ada's place");

    const bob = await open(t, `${gateway.base}/examples/room.html#Bob`);
    await shows(bob, 'mark[style*="left: 100px"]', "↖ Ada");
    await ada.mouse.move(300, 200, { steps: 5 });
    await shows(bob, 'mark[style*="left: 300px"]', "↖ Ada");
    await ada.goto(`${gateway.base}/healthz`);

    await until(async () => (await events()).some(({ deleted }) => deleted), "Ada's tombstone");
    await shows(bob, "mark");
  });
});
