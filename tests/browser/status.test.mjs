// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The gateway's problems in the dashboard.

import assert from "node:assert/strict";
import { rename } from "node:fs/promises";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { captureTools } from "../support/capture.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

describe("the status in the dashboard", () => {
  const open = sharedBrowser();

  test("a stale capture is listed with its remedy, and its stream is not live until it is repaired", async (t) => {
    const gateway = await startGateway(t);
    const { sql, capture } = captureTools(gateway);
    const install = async () => {
      await sql("CREATE TABLE orders (id INTEGER PRIMARY KEY); INSERT INTO orders VALUES (1)");
      await capture("orders", "--stream", "<img src=x>", "--columns", "*");
    };
    await install();
    await sql("DROP TABLE orders");
    const page = await open(t, gateway.base, { bypassCSP: true });

    const problem = page.getByRole("listitem").filter({ hasText: /'<img src=x>' is stale.*Run streamld capture again/ });
    await problem.waitFor();
    await assertAccessible(page, "the overview with a problem");
    await problem.getByRole("link").click();
    await page.getByText("Stale", { exact: true }).waitFor();
    await page
      .getByRole("region", { name: "Capture" })
      .filter({ hasText: /orders\s*Columns\s*id$/ })
      .waitFor();
    assert.equal(await page.getByText("Live", { exact: true }).count(), 0);
    await assertAccessible(page, "a stale stream");

    const proxy = await startPrefixProxy(t, gateway, "/live", { passesSockets: false });
    const polling = await open(t, proxy + new URL(page.url()).hash);
    await polling.getByText("Stale", { exact: true }).waitFor();

    await install();
    for (const each of [page, polling]) await each.getByText("Live", { exact: true }).waitFor();
    await page.getByRole("link", { name: "Overview" }).click();
    await page.getByText("No problems").waitFor();
  });

  test("an operator can sign in while the store is unavailable", async (t) => {
    const gateway = await startClosedGateway(t);
    await rename(gateway.path, `${gateway.path}.moved`);
    await until(async () => (await call(gateway, "GET", "/readyz")).status === 503, "an unavailable store");
    const page = await open(t, gateway.base);
    // SQLite can still read a file that has moved, whereas a stopped Postgres server cannot be read.
    await page.route(/\/(streams|overview)/, (route) => route.fulfill({ status: 503 }));

    await page.getByLabel("Token").fill(tokenOf("tester"));
    await page.keyboard.press("Enter");

    await page.getByText("Unavailable", { exact: true }).waitFor();
    await page.getByText(/keep failing: .*(moved|replaced)/).waitFor();
    await gateway.kill9();
    await page.getByText("Status unknown").waitFor();
  });
});
