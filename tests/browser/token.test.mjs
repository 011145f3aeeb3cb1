// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard of a gateway that asks for tokens.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { jwt, operatorFile, tokenOf } from "../support/credentials.mjs";
import { eventNumbers, linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, call, fill, publish } from "../support/http.mjs";

const question = "This gateway requires a token";
const isAsked = (page) => page.getByRole("heading", { name: question }).waitFor();
const isLive = (page) => page.getByText("Live", { exact: true }).waitFor();

/** By keyboard: the field has the focus, and what is in it is replaced. */
async function answer(page, token) {
  await isAsked(page);
  await page.locator("input[name=token]:focus").waitFor();
  await page.keyboard.type(token);
  await page.keyboard.press("Enter");
}

describe("the dashboard, asked for a token", () => {
  const open = sharedBrowser();

  test("shows its form until the gateway takes one, and then what was wanted", async (t) => {
    const gateway = await startClosedGateway(t, { user: everything });
    await fill(gateway, "orders", 3);
    const page = await open(t, linkTo(gateway, "orders"));

    await answer(page, "not-a-token-of-this-gateway");
    await page.getByText("The gateway rejected this token.").waitFor();
    await answer(page, tokenOf("user"));

    await isLive(page);
    await page.getByText("Connected", { exact: true }).waitFor();
    await page.getByRole("heading", { name: question }).waitFor({ state: "detached" });
    await page.getByRole("row", { name: /"n":3/ }).waitFor();
    assertDense(await eventNumbers(page), 1, 3);
  });

  test("is told it once for all tabs, which forget it together", async (t) => {
    const gateway = await startClosedGateway(t, { user: everything });
    await fill(gateway, "orders", 3);
    const page = await open(t, linkTo(gateway, "orders"));
    await answer(page, tokenOf("user"));
    await isLive(page);

    await page.reload();
    await isLive(page);
    const other = await page.context().newPage();
    await other.goto(linkTo(gateway, "orders"));
    await isLive(other);
    assert.deepEqual(await page.context().storageState(), { cookies: [], origins: [] }, "nothing is on disk");
    await page.getByRole("button", { name: "Sign out" }).click();

    for (const tab of [page, other]) {
      await isAsked(tab);
      assert.equal(await tab.evaluate(() => sessionStorage.length), 0);
    }
    await answer(other, tokenOf("user"));
    for (const tab of [page, other]) await isLive(tab);
  });

  test("says in its place what the token does not grant, and shows the rest", async (t) => {
    const gateway = await startClosedGateway(t, { user: { subscribe: ["mine"] } });
    for (const stream of ["mine", "other"]) await fill(gateway, stream, 3);
    const refusal = /the token needs .* permission/;
    const page = await open(t, linkTo(gateway, "other"));
    await answer(page, tokenOf("user"));

    await page.getByText(/^Stopped: the token needs .* permission/).waitFor();
    await page.goto(linkTo(gateway, "other", "/consumers"));
    await page.getByText(refusal).waitFor();
    await page.goto(linkTo(gateway, "other", "?at=2"));
    await page.getByText(/^Stopped: the token needs .* permission/).waitFor();
    await page.getByRole("link", { name: "Streams" }).click();
    await page.getByText("1 stream", { exact: true }).waitFor();
    await page.getByRole("row", { name: "mine" }).click();
    await isLive(page);
    await page.getByRole("button", { name: "Publish" }).click();
    await page.keyboard.press("Control+Enter");

    await page.getByText(refusal).waitFor();
    await page.getByRole("row", { name: /"n":3/ }).waitFor();
    assertDense(await eventNumbers(page), 1, 3);
  });

  test("omits the totals for a user who may not read them, until another token is given", async (t) => {
    const secret = "a-secret-of-more-than-thirty-two-bytes";
    const gateway = await startClosedGateway(t, {}, ["--jwt-keys", operatorFile(secret, t), "--revocations", "revoked"]);
    await fill(gateway, "mine", 3);
    const page = await open(t, gateway.base);
    let refusals = 0;
    page.on("response", (response) => {
      if (response.url().endsWith("/metrics") && response.status() === 403) refusals += 1;
    });
    const size = page.locator(".overview__figure", { hasText: "Store size" });
    await answer(page, jwt("HS256", secret, { sub: "ann", streamld: { subscribe: ["mine"] } }));

    await page.getByText("Visible to your token", { exact: true }).waitFor();
    await size.waitFor({ state: "hidden" });
    // The overview polls as often as the metrics would.
    for (let polls = 0; polls < 4; polls += 1) await page.waitForResponse(/\/overview$/);
    await page.goto(linkTo(gateway, "mine"));
    await isLive(page);
    await page.getByRole("link", { name: "Activity" }).click();
    await page.getByText("These totals cover all streams").waitFor();
    assert.doesNotMatch(await page.locator("main").innerText(), /could not be loaded|Connections/);
    assert.ok(refusals <= 2, "only the request that awaited the token is repeated");

    await page.getByRole("link", { name: "Overview" }).click();
    await publish(gateway, "revoked", {}, { query: "?key=ann" });
    await answer(page, tokenOf("tester"));
    await size.getByText(/\d/).waitFor();
  });

  test("does not deny the consumers that the token may not see", async (t) => {
    const gateway = await startClosedGateway(t, { reader: { subscribe: ["*"] } });
    await fill(gateway, "orders", 3);
    const saved = await call(gateway, "PUT", "/streams/orders/consumers/billing", { body: '{"offset":1}' });
    assert.equal(saved.status, 200);
    const page = await open(t, gateway.base);
    await answer(page, tokenOf("reader"));

    for (const view of ["overview", "streams/orders/consumers", "consumers?match=orders*"]) {
      await page.goto(`${gateway.base}/#/${view}`);
      await page.getByText("A token shows only the consumers that its grant allows.").waitFor();
      assert.doesNotMatch(await page.locator("main").innerText(), /No consumers|billing/);
    }
  });

  test("of an open gateway never shows the form", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    const page = await open(t, `${gateway.base}/healthz`);
    await page.addInitScript((text) => {
      const look = () => {
        window.wasAsked ||= document.body?.textContent.includes(text) ?? false;
      };
      new MutationObserver(look).observe(document, { childList: true, subtree: true });
    }, question);

    await page.goto(linkTo(gateway, "orders"));
    await isLive(page);
    await page.getByText("Connected", { exact: true }).waitFor();

    assert.equal(await page.evaluate(() => window.wasAsked), false);
    assert.equal(await page.getByRole("button", { name: "Sign out" }).count(), 0);
  });
});
