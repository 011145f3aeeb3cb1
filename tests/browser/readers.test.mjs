// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// Who is connected, as the dashboard shows it.

import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill, publishBatch } from "../support/http.mjs";
import { RawConnection } from "../support/raw.mjs";
import { openSse } from "../support/sse.mjs";

describe("the readers of a gateway", () => {
  const open = sharedBrowser();

  test("whoever is furthest behind comes first, and is reached by keyboard from the stream's page", async (t) => {
    const gateway = await startGateway(t);
    await call(gateway, "PUT", at("orders"));
    const reader = await openSse(gateway, at("orders", "/events"));
    const other = await openSse(gateway, at("news", "/events"));
    const stuck = await RawConnection.open(gateway.port);
    t.after(() => {
      for (const one of [reader, other]) one.close();
      stuck.destroy();
    });
    const event = { text: "x".repeat(100_000) };
    for (let batch = 0; batch < 10; batch += 1) await publishBatch(gateway, "orders", Array(20).fill(event));
    stuck.socket.pause();
    stuck.write(`GET ${at("orders", "/events")} HTTP/1.1\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n\r\n`);
    const page = await open(t, linkTo(gateway, "orders", "/consumers"));

    await page.getByRole("link", { name: "Subscribers" }).last().focus();
    await page.keyboard.press("Enter");
    await page.getByText("2 subscribers on this gateway").waitFor();
    const rows = page.getByRole("grid", { name: "Subscribers of orders" }).getByRole("row");
    await rows.nth(1).filter({ hasText: "NDJSON" }).waitFor();
    await rows.nth(2).filter({ hasText: "SSE" }).waitFor();
    await page.getByRole("button", { name: "Connected" }).press("Enter");
    await page.getByRole("columnheader", { name: "Connected" }).and(page.locator("[aria-sort=ascending]")).waitFor();
    await rows.nth(1).filter({ hasText: "SSE" }).waitFor();
    await page.getByRole("grid").press("ArrowDown");
    await page.getByRole("grid").press("Enter");
    const pane = page.getByRole("complementary", { name: "Subscriber 127.0.0.1" });
    await pane.getByText("Caught up").waitFor();
    reader.close();

    await pane.getByText("Disconnected").waitFor();
    await page.getByText("1 subscriber on this gateway").waitFor();
  });

  test("the list of all says which stream, and who it is", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    await call(gateway, "PUT", at("orders", "/consumers/billing"), { body: '{"offset":1}' });
    const page = await open(t, `${gateway.base}/#/readers`);
    await page.getByText("No subscribers are connected to this gateway.").waitFor();

    const reader = await openSse(gateway, at("orders", "/events?consumer=billing"));
    t.after(() => reader.close());

    await page.getByRole("row", { name: "billing orders 0 3 SSE" }).waitFor();
    await page.getByRole("searchbox").fill("billing news");
    await page.getByText("No matching subscribers").waitFor();
    await page.getByRole("searchbox").fill("Bill ord");
    await page.getByText("1 matching subscriber on").waitFor();
    await page.waitForURL(/search=Bill\+ord$/);
  });

  test("a token that may not see it is told so", async (t) => {
    const gateway = await startClosedGateway(t, { reader: { subscribe: ["*"] } });
    const page = await open(t, `${gateway.base}/#/readers`);

    await page.locator("input[name=token]").fill(tokenOf("reader"));
    await page.keyboard.press("Enter");

    await page.getByText("the token needs both the `admin` and the `publish` permission").waitFor();
  });
});
