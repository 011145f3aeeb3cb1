// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// A stream that was closed, as the dashboard shows it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { eventNumbers, linkTo } from "../support/dashboard.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish, subscriptionCount } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";

const end = (gateway, stream) => publish(gateway, stream, { last: true }, { query: "?close=true" });

async function assertEnded(page, numbers) {
  const words = page.locator(".bar__status");
  await until(async () => (await words.textContent()) === "Stream closed", "the end in words", 60);
  await until(async () => (await eventNumbers(page)).length === numbers.length, "all events", 60);
  assert.deepEqual(await eventNumbers(page), numbers);
  assert.equal(await page.locator(".bar__follow").isVisible(), false, "there is nothing to pause or to try again");
  await page.locator(".stream__facts").getByText("closed").waitFor();
}

describe("in the dashboard, a stream that is closed", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  test("is marked in the list and on its page, which does not ask for more", async (t) => {
    await publish(gateway, "done", 1);
    await end(gateway, "done");
    const page = await open(t, `${gateway.base}/#/streams`);

    await page.getByRole("row", { name: "done" }).getByText("closed").waitFor();
    await page.getByRole("link", { name: "done" }).click();

    await assertEnded(page, [1, 2]);
    await until(async () => (await subscriptionCount(gateway, "done")) === 0, "no subscription is left");
  });

  test("while it is watched, ends there behind its last event", async (t) => {
    await publish(gateway, "watched", 1);
    const page = await open(t, linkTo(gateway, "watched"));
    await page.getByText("Live", { exact: true }).waitFor();

    await end(gateway, "watched");

    await assertEnded(page, [1, 2]);
  });

  test("ends also where no WebSocket gets through", async (t) => {
    await publish(gateway, "polled", 1);
    const base = await startPrefixProxy(t, gateway, "/prefix", { passesSockets: false });
    const page = await open(t, `${base}#/streams/polled`);
    await page.getByText("Live", { exact: true }).waitFor();

    await end(gateway, "polled");

    await assertEnded(page, [1, 2]);
  });

  test("is marked as abandoned if it was idle for the time in its rule", async (t) => {
    await publish(gateway, "idle", 1);
    const page = await open(t, linkTo(gateway, "idle", "/retention"));
    await page.getByLabel("Close stream if idle for").fill("1 s");
    const rule = { headers: { "Content-Type": "application/json" }, body: '{"closeAfter":1}' };
    await until(async () => (await call(gateway, "PUT", at("idle", "/retention?dry-run=true"), rule)).json.streams[0], "an idle second");
    await page.getByRole("button", { name: "Preview" }).click();
    await page.getByText("The rule closes it permanently").waitFor();
    await page.getByRole("button", { name: "Save rule" }).click();
    await page.getByText("Rule saved.").waitFor();

    await page.getByRole("link", { name: "Events" }).click();
    await page.getByText("Stream abandoned").waitFor();
    const base = await startPrefixProxy(t, gateway, "/prefix", { passesSockets: false });
    await page.goto(`${base}#/streams/idle`);
    await page.getByText("Stream abandoned").waitFor();
    await page.locator(".stream__facts").getByText("abandoned").waitFor();
    await page.getByRole("link", { name: "Streams" }).click();
    await page.getByRole("row", { name: "idle" }).getByText("abandoned").waitFor();
  });
});
