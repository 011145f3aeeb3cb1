// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard's view of a stream's JSON Schema.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { setSchema } from "../support/schemas.mjs";

const definition = (page) => page.getByRole("region", { name: "Schema definition" });

describe("the schema view", () => {
  const open = sharedBrowser();

  test("shows the mode, origin, violations and warnings of an inherited schema", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "orders.eu"));
    await page.getByRole("link", { name: "Schema" }).click();
    await page.getByRole("heading", { name: "No schema" }).waitFor();

    await setSchema(gateway, "orders.*", { required: ["id"], maximun: 3 }, "count");
    for (const stream of ["orders.eu", "orders.us"]) await publish(gateway, stream, {});

    await page.getByText(/^2 events.*Includes all streams that inherit the schema/).waitFor();
    await page.getByText(/^Count: /).waitFor();
    await page.getByText("Inherited from orders.*").waitFor();
    await page.getByRole("listitem").filter({ hasText: "maximun" }).waitFor();
    assert.deepEqual(JSON.parse(await definition(page).textContent()), { required: ["id"], maximun: 3 });
  });

  test("shows a stream's own schema as written, with hostile names and texts", async (t) => {
    const gateway = await startGateway(t);
    const stream = '<img src=x>"schema":,"warnings":[';
    const body = '{"title":"<img src=x>","maximum":12345678901234567890}';
    assert.equal((await call(gateway, "PUT", at(stream, "/schema"), { body })).status, 200);

    const page = await open(t, linkTo(gateway, stream, "/schema"));

    await page.getByText(/^Enforce: /).waitFor();
    await page.getByText("Set for this stream").waitFor();
    assert.equal(await definition(page).textContent(), '{\n  "title": "<img src=x>",\n  "maximum": 12345678901234567890\n}');
    assert.equal(await page.locator("img").count(), 0);
  });

  test("reports a missing permission instead of a missing schema", async (t) => {
    const gateway = await startClosedGateway(t, { user: { subscribe: ["mine"] } });
    const page = await open(t, linkTo(gateway, "other", "/schema"));

    await page.getByLabel("Token").fill(tokenOf("user"));
    await page.keyboard.press("Enter");

    await page.getByText("The schema could not be loaded").waitFor();
    assert.equal(await page.getByText(/No schema|Loading/).count(), 0);
  });
});
