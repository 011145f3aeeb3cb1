// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard's overview.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill } from "../support/http.mjs";
import { publishBySql } from "../support/sql_publisher.mjs";
import { openSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";
import { assertAccessible } from "./support/accessibility.mjs";
import { load } from "./support/sources.mjs";

const { addRate } = await load("overview/overview.ts");
const { parseRoute } = await load("route.ts");

const saveOffset = (gateway, stream, consumer, offset) =>
  call(gateway, "PUT", at(stream, `/consumers/${encodeURIComponent(consumer)}`), { body: JSON.stringify({ offset }) });
const figure = (page, name, value) => page.locator(".overview__figure", { hasText: name }).getByText(value, { exact: true });
const busiest = (page) => page.getByRole("table", { name: "Busiest streams" });
const lagging = (page) => page.getByRole("table", { name: "Consumers with the most lag" });

async function signIn(page, role) {
  await page.getByLabel("Token").fill(tokenOf(role));
  await page.getByRole("button", { name: "Sign in" }).click();
}

describe("the overview", () => {
  const open = sharedBrowser();

  test("is the start view, shows the figures, and links to streams and consumers", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 100, 20);
    await saveOffset(gateway, "orders", "mailer", 5);
    const subscriber = await openSse(gateway, at("orders", "/events"));
    t.after(() => subscriber.close());
    const page = await open(t, gateway.base);
    await page.getByText("No events were published in the last").waitFor();
    for (const name of ["Subscribers", "Streams", "Consumers"]) await figure(page, name, "1").waitFor();
    await figure(page, "Store size", /^[\d.,]+ [KM]iB$/).waitFor();

    await publishBySql(gateway, "payments", "{}");

    await page.locator(".chart__value", { hasText: /0\.\d/ }).waitFor();
    await busiest(page).getByRole("link", { name: "payments" }).click();
    await page.getByRole("grid", { name: "Events of payments" }).waitFor();
    await page.goBack();
    await lagging(page).getByRole("row", { name: "mailer 15 lost orders 95" }).getByRole("link").click();
    await page.getByRole("grid", { name: "Consumers of orders" }).waitFor();
  });

  test("shows hostile names as text, within the width of a phone", async (t) => {
    const gateway = await startGateway(t);
    const names = ['<img src=x onerror="alert(1)">', "a/b?c#d%", "\u202eevil", "w".repeat(512)];
    for (const name of names) {
      await fill(gateway, name, 3);
      await saveOffset(gateway, name, name, 1);
    }

    const page = await open(t, gateway.base, { viewport: { width: 320, height: 640 }, bypassCSP: true });
    const expected = (rest) => names.map((name) => `${name.replace("\u202e", "\\u202e")} #/streams/${encodeURIComponent(name)}${rest}`).sort();
    const linksOf = (table) => table.locator("a").evaluateAll((links) => links.map((a) => `${a.textContent} ${a.getAttribute("href")}`).sort());
    let links;
    await until(async () => {
      // A stream leaves the ranking after ten idle seconds.
      for (const name of names) await fill(gateway, name, 1);
      links = [await linksOf(busiest(page)), await linksOf(lagging(page))];
      return links.every(({ length }) => length === names.length);
    }, "all names in both rankings");

    assert.deepEqual(links, [expected(""), expected("/consumers")]);
    assert.equal(await page.locator("img").count(), 0);
    assert.equal(await page.locator(".overview").evaluate((view) => view.scrollWidth - view.clientWidth), 0);
    await assertAccessible(page, "the overview on a phone");
  });

  test("keeps the keyboard focus on a link whose rank changes", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 100);
    await saveOffset(gateway, "orders", "first", 10);
    await saveOffset(gateway, "orders", "second", 20);
    const page = await open(t, gateway.base);
    await lagging(page).getByRole("link", { name: "first" }).focus();

    await saveOffset(gateway, "orders", "first", 30);

    await lagging(page).locator("tbody tr:last-child", { hasText: "first" }).waitFor();
    assert.equal(await page.locator(":focus").textContent(), "first");
  });

  test("shows only what the token may read, or the permission that it lacks", async (t) => {
    const gateway = await startClosedGateway(t, { publisher: { publish: ["*"] }, user: { subscribe: ["mine"], consumers: ["app"] } });
    for (const stream of ["mine", "secret"]) {
      await fill(gateway, stream, 3);
      for (const consumer of ["app", "secret-worker"]) await saveOffset(gateway, stream, consumer, 1);
    }
    const [refused, page] = [await open(t, gateway.base), await open(t, gateway.base)];

    await signIn(refused, "publisher");
    await signIn(page, "user");

    await refused.getByText("The overview requires a token with the subscribe permission.").waitFor();
    assert.equal(await refused.getByText("Busiest streams").isVisible(), false);
    await lagging(page).getByRole("row", { name: "app mine 2" }).waitFor();
    await figure(page, "Streams", "Visible to your token").waitFor();
    assert.doesNotMatch(await page.content(), /secret/);
  });

  test("says that it is loading, and since when its figures are out of date", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 1);
    const page = await open(t, `${gateway.base}/#/activity`);
    let release;
    const released = new Promise((resolve) => {
      release = resolve;
    });
    await page.route("**/overview", (route) => released.then(() => route.continue()));
    await page.getByRole("link", { name: "Overview" }).click();
    await page.getByText("Loading…").first().waitFor();
    await figure(page, "Streams", "–").waitFor();
    release();
    await figure(page, "Streams", "1").waitFor();

    await gateway.kill9();
    await page.getByText("Not updated since").waitFor();
    await figure(page, "Subscribers", "Unknown").waitFor();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    await page.getByText("Updated at").waitFor();

    const json = { type: "/problems/store-unavailable", detail: "the store is busy" };
    await page.route("**/overview", (route) => route.fulfill({ status: 503, contentType: "application/problem+json", json }));
    await page.getByText("The overview could not be loaded: the store is busy").waitFor();
  });

  test("draws each sample once, and no line across a period without samples", () => {
    const sample = (seconds) => ({ sampledAtMs: seconds * 1000, windowMs: 10_000, events: 50 });

    const points = [100, 102, 102, 200].map(sample).reduce(addRate, []);

    assert.deepEqual(
      points.map(({ at: seconds, perSecond }) => [seconds, perSecond]),
      [
        [100, 5],
        [102, 5],
        [190, undefined],
        [200, 5],
      ],
    );
  });

  test("does not take over addresses of the stream list", () => {
    for (const hash of ["", "#", "#/", "#/overview"]) assert.equal(parseRoute(hash).view, "overview", hash);
    for (const hash of ["#/streams", "#/streams?order=rate", "#/?search=a"]) assert.equal(parseRoute(hash).view, "streams", hash);
  });
});
