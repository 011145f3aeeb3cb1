// engines: postgres
// builds: release
// extended: postgres
// tools: chromium example
//
// The page of web/tenants-example/ in a user's hands: logouts, the Back button, quick clicks, slow saves and phones.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { assertAccessible } from "../browser/support/accessibility.mjs";
import { sharedBrowser } from "../support/browser.mjs";
import { bearer } from "../support/credentials.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { freshDatabase, psqlOk, withSql } from "../support/postgres.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";
import { apiOf, guide, read, start, tokenOf } from "./support/tenants_app.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const inRow = (page, row, name) => page.getByRole("row", { name: row }).getByRole("button", { name });
const isLive = (page, tables) => shows(page, "[role=status]", ...Array(tables).fill("Live"));
const firstQuantity = "section:first-of-type tr:first-child data";

async function logIn(page, user) {
  await button(page, user).click();
  await isLive(page, user === "manager" ? 4 : 1);
  return page;
}

async function logOut(page) {
  await button(page, "Log out").click();
  await shows(page, "h1, [role=alert]", "Log in");
}

/** Waits for `between` between the two clicks, and returns the changes that the page has requested. */
async function doubleClick(page, target, between) {
  await page.evaluate(() => {
    window.realFetch ??= window.fetch;
    window.changes = [];
    window.fetch = (url, options) => {
      if (`${url}`.startsWith("/api/tenants/")) window.changes.push(`${options.method} ${url}`);
      return window.realFetch.call(window, url, options);
    };
  });
  await target.click();
  await between();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  return page.evaluate("changes");
}

describe("the page of the multi-tenant example", () => {
  const open = sharedBrowser("--enable-bfcache");

  for (const engine of ["sqlite", "postgres"]) {
    test(`a logout on ${engine}`, async (t) => {
      const manual = await openManualPage(t, guide);
      const database = engine === "postgres" ? await freshDatabase() : undefined;
      t.after(() => database?.drop());
      const url = await start(manual, 3000, database?.url);
      const clerk = await apiOf(url, "north-clerk");
      const { gatewayUrl } = await (await clerk("GET", "account")).json();
      const statusOf = async (token) => (await read(gatewayUrl, "orders.north", token)).status;

      await t.test("ends the session and revokes its token, but the user's other browser continues", async (t) => {
        const other = await logIn(await open(t, url), "north-clerk");
        const page = await open(t, url);
        const response = page.waitForResponse("**/api/token");
        await logIn(page, "north-clerk");
        const token = await (await response).json();
        const headers = { ...bearer(await page.evaluate("sessionStorage.session")), "content-type": "application/json" };
        assert.equal(await statusOf(token), 200);

        const renewal = other.waitForResponse("**/api/token");
        await logOut(page);
        const edit = await fetch(`${url}/api/tenants/north/orders/order-1`, { method: "PATCH", headers, body: '{"quantity":9}' });
        assert.equal(edit.status, 401);
        await until(async () => (await statusOf(token)) === 401, "the revocation");
        await renewal;

        await logIn(page, "north-clerk");
        await button(page, "More Tea").click();
        await shows(other, firstQuantity, 3);
      });

      await t.test("does not affect a login that follows immediately", async () => {
        const previous = await apiOf(url, "manager");
        const revoked = await tokenOf(previous);
        await previous("POST", "logout");
        const token = await tokenOf(await apiOf(url, "manager"));
        await until(async () => (await statusOf(revoked)) === 401, "the revocation");
        assert.equal(await statusOf(token), 200);
      });

      if (!database) return;
      await t.test("refuses a token that the session has already requested", async () => {
        const waiting = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
        await withSql(database.url, async (session) => {
          await session.run("BEGIN; SELECT FROM members FOR UPDATE");
          const response = clerk("POST", "token", { names: [] });
          await until(async () => Number(await psqlOk(database.url, `${waiting} AND query LIKE '%FOR SHARE'`)) > 0, "the request");
          await clerk("POST", "logout");
          await session.run("ROLLBACK");
          assert.equal((await response).status, 401);
        });
      });
    });
  }

  test("with a user", async (t) => {
    const url = await start(await openManualPage(t, guide), 3000);
    const manager = await apiOf(url, "manager");

    for (const nextUser of [undefined, "south-clerk"]) {
      await t.test(`Back shows nothing of the previous user after ${nextUser ? "another login" : "a logout"}`, async (t) => {
        const page = await logIn(await open(t, url), "north-clerk");
        await page.evaluate(() => addEventListener("pageshow", () => sessionStorage.setItem("restored", document.body.textContent)));
        await page.goto(`${url}/?again`);
        await logOut(page);
        if (nextUser) await logIn(page, nextUser);
        await page.evaluate("history.back()");

        const restored = () => page.evaluate("sessionStorage.restored?.split()").catch(() => undefined);
        assert.deepEqual(await until(restored, "a restore from the back/forward cache"), [""]);
        await shows(page, "h1, h2, th", ...(nextUser ? ["Orders", "south", "Coffee", "Sugar"] : ["Log in"]));
      });
    }

    await t.test("a tab that shares the session is logged out too", async (t) => {
      const page = await logIn(await open(t, url), "north-clerk");
      const [copy] = await Promise.all([page.waitForEvent("popup"), page.evaluate("void open(location.href)")]);
      await isLive(copy, 1);
      await logOut(page);
      await shows(copy, "h1, th", "Log in");
    });

    await t.test("a logout that misses the backend still logs the tab out, and warns", async (t) => {
      const page = await logIn(await open(t, url), "north-clerk");
      await page.route("**/api/logout", (route) => route.abort());
      await button(page, "Log out").click();
      await shows(page, "[role=alert], th", "This tab is logged out, but its session may remain. The backend is unavailable.");
      await page.reload();
      await shows(page, "h1", "Log in");
    });

    await t.test("a row's buttons are disabled while it saves, and every other click counts", async (t) => {
      const page = await logIn(await open(t, url), "manager");
      const held = Promise.withResolvers();
      await page.route("**/orders/order-1", (route) => held.promise.then(() => route.continue()));
      const more = button(page, "More Tea");
      const changes = await doubleClick(page, more, () => shows(page, "[aria-disabled=true]", "−", "+", "Move to south"));
      assert.equal(changes.length, 1);
      assert.equal(await more.evaluate((element) => getComputedStyle(element).opacity), "0.4");
      held.resolve();
      await isLive(page, 4);
      await page.keyboard.press("Enter");
      await shows(page, firstQuantity, 4);
      await doubleClick(page, more, () => isLive(page, 4));
      await shows(page, firstQuantity, 6);
      await isLive(page, 4);
    });

    await t.test("a save that hangs times out, and appears if the backend completes it later", async (t) => {
      const page = await open(t, url);
      await page.clock.install();
      await logIn(page, "south-clerk");
      await page.route("**/orders/order-3", () => {});
      await button(page, "More Coffee").click();
      await shows(page, firstQuantity, 6);
      await page.clock.fastForward(10_000);
      const message = "The backend did not respond within 10 seconds. If it still saves the change, the table will show it.";
      await shows(page, `${firstQuantity}, [aria-disabled=true], [role=alert]`, 5, message);
      await manager("PATCH", "tenants/south/orders/order-3", { quantity: 6 });
      await shows(page, firstQuantity, 6);
    });

    await t.test("the page fits a phone and is accessible, in light and dark mode", async (t) => {
      const page = await open(t, url, { viewport: { width: 390, height: 800 } });
      const check = async (view) => {
        assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390, view);
        for (const colorScheme of ["light", "dark"]) {
          await page.emulateMedia({ colorScheme });
          await assertAccessible(page, `${view}, ${colorScheme}`, view === "login" ? ["color-contrast", "button-name"] : undefined);
        }
      };
      await shows(page, "h1", "Log in");
      await check("login");
      await logIn(page, "manager");
      await inRow(page, "Tea", "Items").click();
      await button(page, "More Milk").click();
      await shows(page, "[role=alert]", "The change failed. The quantity must be between 1 and 10.");
      await isLive(page, 5);
      await check("orders");
    });

    await t.test("a double click on Move does not move the next order", async (t) => {
      const page = await logIn(await open(t, url), "manager");
      const isMoved = () => shows(page, "[aria-label=north] [aria-label=Orders] th", "Milk");
      assert.deepEqual(await doubleClick(page, inRow(page, "Tea", "Move"), isMoved), ["POST /api/tenants/north/orders/order-1/move"]);
    });

    await t.test("a double click on Remove does not remove the next member", async (t) => {
      await manager("PUT", "tenants/north/members/south-clerk");
      const page = await logIn(await open(t, url), "manager");
      const isRemoved = () => shows(page, "[aria-label=north] [aria-label=Members] th", "manager", "south-clerk");
      const changes = await doubleClick(page, inRow(page, "north-clerk", "Remove"), isRemoved);
      assert.deepEqual(changes, ["DELETE /api/tenants/north/members/north-clerk"]);
    });
  });
});
