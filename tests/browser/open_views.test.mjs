// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
// load: long
//
// A view that stays open does not present deleted or trimmed data as current.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { linkTo, press, says } from "../support/dashboard.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { deleteStream } from "../support/retention.mjs";
import { until } from "../support/wait.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

describe("an open view", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();
  const publishRow = (stream, key, query = "") => publish(gateway, stream, { value: 1 }, { query: `?key=${key}${query}` });
  const views = { Events: "/events", Rows: "/rows", Chart: "/chart?field=/value&by=key" };
  const keyIn = (page, key) => page.getByText(key).locator("visible=true");

  for (const [name, address] of Object.entries(views))
    for (const isSeenMissing of [true, false])
      test(`${name} forgets a closed stream that is ${isSeenMissing ? "deleted, and later" : "at once"} created again`, async (t) => {
        const stream = `closed-${name}-${isSeenMissing}`;
        await publishRow(stream, "old-key");
        const page = await open(t, linkTo(gateway, stream, address));
        await keyIn(page, "old-key").first().click();
        await publishRow(stream, "old-last", "&close=true");
        await says(page.locator(".stream__facts"), "closed");

        await deleteStream(gateway, stream);
        if (isSeenMissing) await until(async () => (await keyIn(page, "old-").count()) === 0, "the old events go");
        for (const key of ["new-key", "new-last"]) await publishRow(stream, key);

        await keyIn(page, "new-last").first().waitFor();
        assert.equal(await keyIn(page, "old-").count(), 0);
      });

  for (const [name, address] of Object.entries(views))
    test(`${name} ${name === "Rows" ? "drops" : "marks"} what is trimmed`, async (t) => {
      const stream = `trimmed-${name}`;
      for (const key of ["old-key", "new-key", "new-last"]) await publishRow(stream, key);
      const page = await open(t, linkTo(gateway, stream, address), { bypassCSP: true });
      await keyIn(page, "old-key").first().waitFor();
      await says(page.locator(".stream__facts"), "1 – 3");

      await call(gateway, "DELETE", at(stream, "/events?through=1"));

      await page
        .getByText(/^trimmed$|was trimmed|were trimmed/)
        .locator("visible=true")
        .waitFor();
      await assertAccessible(page, `${name} after a trim`);
      if (name === "Events") {
        await page.getByRole("row", { name: /old-key trimmed/ }).waitFor();
        assert.equal(await page.getByRole("row", { name: /trimmed/ }).count(), 1);
        await call(gateway, "DELETE", at(stream, "/events?through=2&keep-latest=true"));
        await page.getByRole("row", { name: /new-key compacted/ }).waitFor();
      } else {
        if (name === "Chart") await press(page, "Load again");
        await until(async () => (await keyIn(page, "old-key").count()) === 0, "the trimmed key goes");
        await keyIn(page, "new-key").first().waitFor();
        if (name === "Rows") await says(page, "Rows may be missing");
      }
    });

  test("of the streams gives no total while it loads many new ones", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "a", 1);
    const page = await open(t, `${gateway.base}/#/streams`);
    await page.getByText("1 stream", { exact: true }).waitFor();
    const { promise: isReleased, resolve: release } = Promise.withResolvers();
    await page.route(/streams\?limit=1000/, (route) => isReleased.then(() => route.continue()));
    await page.waitForRequest(/streams\?limit=1000/);
    for (let batch = 0; batch < 25; batch += 1) {
      const body = Array.from({ length: 100 }, (_, n) => JSON.stringify({ streamId: `s${batch}.${n}`, payload: n })).join("\n");
      assert.ok((await call(gateway, "POST", "/events", { headers: { "content-type": "application/x-ndjson" }, body })).status < 300);
    }
    await page
      .getByRole("status")
      .filter({ hasText: "1 stream" })
      .evaluate((status) => {
        window.totals = new Set();
        new MutationObserver(() => window.totals.add(status.textContent)).observe(status, { childList: true });
      });

    release();

    await page.getByText("2,501 streams", { exact: true }).waitFor();
    assert.deepEqual(await page.evaluate(() => [...window.totals]), ["1,000 streams loaded so far", "2,000 streams loaded so far", "2,501 streams"]);
  });
});
