// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
// load: long
//
// The dashboard without a mouse, and as assistive technology finds it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill, publish } from "../support/http.mjs";
import { setSchema } from "../support/schemas.mjs";
import { openSse } from "../support/sse.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

describe("the dashboard by keyboard", () => {
  const open = sharedBrowser();

  test("from the list of streams to one event's payload, and back", async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["invoices", "orders", "payments"]) await fill(gateway, stream, 20);
    const page = await open(t, `${gateway.base}/#/streams`);
    const { keyboard } = page;
    const focused = (role, name) => page.locator(`[role=${role}]:focus`).and(page.getByRole(role, { name })).waitFor();
    await page.getByRole("row", { name: "payments" }).waitFor();

    await keyboard.press("/");
    await keyboard.type("o");
    await keyboard.press("ArrowDown");
    await focused("grid", "Streams");
    await keyboard.press("End");
    await keyboard.press("Enter");
    await focused("grid", "Events of orders");
    await page.getByRole("row", { name: /"n":20/ }).waitFor();
    await keyboard.press("End");
    await keyboard.press("ArrowUp");
    await keyboard.press("Enter");
    await page.getByRole("complementary", { name: "Event 19" }).waitFor();
    await keyboard.press("ArrowUp");
    await page.getByRole("complementary", { name: "Event 18" }).getByText('"n": 18').waitFor();
    await keyboard.press("Escape");
    await page.getByRole("complementary").waitFor({ state: "hidden" });
    await keyboard.press("Space");
    await page.getByText("Paused", { exact: true }).waitFor();
    await page.goBack();
    await page.getByRole("row", { name: "orders", selected: true }).waitFor();
  });

  test("an event that is read out is the one that opens, whatever comes meanwhile", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 50);
    const page = await open(t, linkTo(gateway, "orders"));
    const line = await page.getByRole("row", { name: /"n":45/ }).elementHandle();

    await fill(gateway, "orders", 10);
    await page.getByRole("row", { name: /^60/ }).waitFor();
    await line.evaluate((row) => row.click()); // As a screen reader does, whatever is under the pointer.

    await page.getByRole("complementary", { name: "Event 45" }).waitFor();
  });

  test("an event is published without a mouse", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 1);
    const page = await open(t, linkTo(gateway, "orders"));

    await page.getByRole("button", { name: "Publish" }).press("Enter");
    await page.keyboard.press("Control+a");
    await page.keyboard.type('{"price": 12345678901234567890.10}');
    await page.keyboard.press("Control+Enter");

    await page.getByText("Published as event 2 of orders").waitFor();
    const stored = await call(gateway, "GET", at("orders", "/events/2"));
    assert.match(stored.text, /"payload":\{"price": 12345678901234567890\.10\}/, "as it was typed");
  });

  // In the dark only the colours differ.
  for (const [colorScheme, rules] of [
    ["light", undefined],
    ["dark", ["color-contrast"]],
  ]) {
    test(`no view has a fault that axe knows (${colorScheme})`, async (t) => {
      const gateway = await startGateway(t);
      await fill(gateway, "orders", 100, 20);
      await publish(gateway, "orders", { total: 1 }, { query: "?snapshot=true&key=eu" });
      await call(gateway, "PUT", at("orders", "/consumers/mailer"), { body: '{"offset":50}' });
      await call(gateway, "PUT", at("orders", "/consumers/archive"), { body: '{"offset":5}' });
      await setSchema(gateway, "orders", { type: "object", maximun: 3 });
      const reader = await openSse(gateway, at("orders", "/events"));
      t.after(() => reader.close());
      const page = await open(t, gateway.base, { colorScheme, bypassCSP: true });
      const views = {
        "#/overview": "mailer",
        "#/streams/orders/schema": "Warnings",
        "#/streams/none/schema": "No schema",
        "#/streams": "orders",
        "#/streams/orders": '"total":1',
        "#/streams/orders?at=21": "Events 1 to 20: trimmed",
        "#/streams/orders/consumers": "mailer",
        "#/streams/orders/range": "Deletes the oldest events",
        "#/streams/orders?find=nothing": "No payload contains",
        "#/streams/none": "No events yet",
        "#/readers": "orders",
        "#/streams/orders/readers": "1 subscriber on this gateway",
        "#/activity": "Subscribers by transport",
      };
      for (const [hash, text] of Object.entries(views)) {
        await page.goto(`${gateway.base}/${hash}`);
        await page.getByText(text).first().waitFor();
        await assertAccessible(page, hash, rules);
      }
      await page.goto(linkTo(gateway, "orders"));
      await page.getByRole("row", { name: "snapshot" }).click();
      await page.getByRole("complementary").getByText("Stored").waitFor();
      await assertAccessible(page, "one event", rules);
      await page.getByRole("button", { name: "Publish", exact: true }).click();
      await assertAccessible(page, "the publish form", rules);
      await page.goto(linkTo(gateway, "orders", "/consumers"));
      await page.getByRole("row", { name: /mailer/ }).click();
      await assertAccessible(page, "one consumer", rules);
      await page.goto(linkTo(gateway, "orders", "/readers"));
      await page.getByRole("row", { name: /SSE/ }).click();
      await assertAccessible(page, "one reader", rules);
      await page.setViewportSize({ width: 375, height: 667 });
      await page.goto(linkTo(gateway, "orders"));
      await page.getByRole("row", { name: "snapshot" }).click();
      await assertAccessible(page, "one event on a phone", rules);
      await page.goto((await startClosedGateway(t)).base);
      await page.getByRole("heading", { name: "This gateway requires a token" }).waitFor();
      await assertAccessible(page, "the token form", rules);
    });
  }
});
