// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard while the gateway is away, comes back, or is hard to reach.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startCompanyProxy } from "../support/company_proxy.mjs";
import { eventNumbers, linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, fill, publish, publishBatch } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";

const exactly = (page, text) => page.getByText(text, { exact: true });

// Most of their time goes into the pauses between the page's tries.
describe("the dashboard's connection", { concurrency: 2 }, () => {
  const open = sharedBrowser();

  test("a tail is live again after an outage, whatever came meanwhile", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 300);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":300/ }).waitFor();

    for (const round of [1, 2, 3]) {
      await gateway.kill9();
      await exactly(page, "Disconnected").waitFor();
      await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
      const values = Array.from({ length: 700 }, (_, i) => ({ round, i }));
      for (let i = 0; i < 700; i += 50) await publishBatch(gateway, "orders", values.slice(i, i + 50));

      await page.getByRole("row", { name: `"round":${round},"i":699` }).waitFor();
      await exactly(page, "Connected").waitFor();
      await exactly(page, "Live").waitFor();
    }
  });

  test("a tail stays live while words about the connection come and go above it", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 300);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":300/ }).waitFor();

    // Each of them moves the list, and no reader does. Not every browser keeps the place of a list by itself.
    const words = await page.evaluate(async () => {
      const detail = document.querySelector(".connection__detail");
      for (let i = 0; i < 60; i += 1) {
        detail.textContent = i % 3 === 1 ? "" : "The live connection broke. Trying again.";
        await new Promise(requestAnimationFrame);
        await new Promise((resolve) => setTimeout(resolve)); // Behind the frame's layout, before the next one's events.
      }
      return document.querySelector(".bar__status").textContent;
    });

    assert.equal(words, "Live");
  });

  test("nothing is called live while the gateway is silent", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    const page = await open(t, linkTo(gateway, "orders"));
    await exactly(page, "Live").waitFor();

    gateway.signal("SIGSTOP");
    t.after(() => gateway.signal("SIGCONT"));
    await exactly(page, "Disconnected").waitFor();
    await exactly(page, "Live").waitFor({ state: "detached" });
    await exactly(page, "No connection").waitFor();
    gateway.signal("SIGCONT");

    await exactly(page, "Live").waitFor();
  });

  test("events of a deleted database do not stay", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 30);
    const [live, paused] = [await open(t, linkTo(gateway, "orders")), await open(t, linkTo(gateway, "orders", "?at=12"))];
    for (const page of [live, paused]) await page.getByRole("row", { name: /"n":12/ }).waitFor();

    await gateway.kill9();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`, "--store", `${gateway.store}.new`);

    for (const page of [live, paused]) {
      await page.getByRole("row", { name: /stream was deleted/ }).waitFor();
      assert.deepEqual(await eventNumbers(page), []);
    }
    await publish(gateway, "orders", { first: "again" });
    await live.getByRole("row", { name: /first.*again/ }).waitFor();
  });

  test("eight tabs stay live without SSE behind a proxy that refuses WebSockets", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    const base = await startPrefixProxy(t, gateway, "/streamld", { passesSockets: false });
    const first = await open(t, `${base}#/streams/orders`);
    const contentTypes = new Set();
    first.context().on("response", (response) => contentTypes.add(response.headers()["content-type"]?.split(";")[0]));
    const tabs = [first];
    for (let i = 1; i < 8; i += 1) {
      const tab = await first.context().newPage();
      await tab.goto(first.url());
      tabs.push(tab);
    }
    for (const tab of tabs) await exactly(tab, "Live").waitFor();

    await publish(gateway, "orders", { big: "news" });

    for (const tab of tabs) {
      await tab.getByRole("row", { name: /big.*news/ }).waitFor();
      assertDense(await eventNumbers(tab), 1, 4);
    }
    assert.ok(contentTypes.has("application/json") && !contentTypes.has("text/event-stream"), [...contentTypes].join());
  });

  test("a tail polls if a proxy swallows WebSocket frames, and shows the exact text of payloads", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    const base = await startCompanyProxy(t, gateway, { websocket: "swallow", buffers: true });
    const page = await open(t, linkTo({ base }, "orders"));
    await exactly(page, "Live").waitFor();

    const payload = '{"price":1.10,"id":12345678901234567890}';
    await publish(gateway, "orders", payload);

    await page.getByRole("row", { name: payload }).waitFor();
    await page.getByTitle(/polls the gateway/).waitFor();
    assertDense(await eventNumbers(page), 1, 4);
  });

  test("a stream's pace is told at once", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    const page = await open(t, linkTo(gateway, "orders"));
    await exactly(page, "Live").waitFor();
    const figure = page.locator(".stream__fact", { hasText: "Events/s" }).locator("dd");
    const pace = async () => Number.parseFloat((await figure.textContent()).replaceAll(",", ""));

    await until(async () => {
      await fill(gateway, "orders", 100); // Many: on a busy machine the next ones come late.
      return (await pace()) > 5;
    }, "a pace");
    const stopped = performance.now();
    await until(async () => (await pace()) === 0, "no pace");

    t.diagnostic(`${Math.round(performance.now() - stopped)} ms until it said that nothing comes`);
  });
});
