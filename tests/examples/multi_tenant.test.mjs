// engines: postgres
// builds: release
// tools: chromium example
//
// The application in web/tenants-example/, started as `./dev example` starts it, and the excerpts in its guide.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { captureTools } from "../support/capture.mjs";
import { bearer } from "../support/credentials.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { assertExcerpts, namedBlock } from "../support/named_block.mjs";
import { freshDatabase, psqlOk, withSql } from "../support/postgres.mjs";
import { until, within } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";
import { apiOf, command, guide, read, start, tokenOf } from "./support/tenants_app.mjs";

const noTenants = "You are not a member of any tenant.";

/** Runs in the page. Records every state of the first tenant's orders, and the time at which they stop being live. */
function observe() {
  const section = document.querySelector("section");
  const describeRow = (row) => `${row.cells[0].textContent} ${row.querySelector("data").value}${row.ariaBusy === "true" ? " pending" : ""}`;
  const record = () => {
    const state = [...section.querySelectorAll("[aria-label=Orders] tr")].map(describeRow).join(", ");
    if (state !== window.states.at(-1)) window.states.push(state);
    if (!section.isConnected) window.removedAt ??= Date.now();
    if (!section.isConnected || /Connecting|revoked/.test(section.textContent)) window.stoppedAt ??= Date.now();
  };
  window.states = [];
  record();
  new MutationObserver(record).observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true });
}

/** Asserts that the page goes through exactly these states after those of the previous call. */
async function goesThrough(page, ...states) {
  await until(async () => (await page.evaluate("states.length")) > states.length, states.join("; "));
  assert.deepEqual(await page.evaluate("states.splice(0, Infinity, states.at(-1)).slice(1)"), states);
}

const click = (page, row, name) => page.getByRole("row", { name: row }).getByRole("button", { name }).click();

test("the guide's excerpts are in the example's source", () => assertExcerpts(guide, "web/tenants-example"));

describe("the multi-tenant example", () => {
  const open = sharedBrowser();

  async function logIn(t, url, user, tables = 1) {
    const page = await open(t, url);
    await page.getByRole("button", { name: user }).click();
    await shows(page, "[role=status]", ...Array(tables).fill("Live"));
    await page.evaluate(observe);
    return page;
  }

  test("with two gateways on one Postgres", async (t) => {
    const manual = await openManualPage(t, guide);
    const { url: store, drop } = await freshDatabase();
    t.after(drop);
    const [first, second] = [await start(manual, 3000, store), await start(manual, 8000, store)];
    const manager = await logIn(t, first, "manager", 4);
    const north = await logIn(t, second, "north-clerk");
    const south = await logIn(t, second, "south-clerk");

    await t.test("an edit appears before it commits, and never flickers", async () => {
      await withSql(store, async (session) => {
        // The stream's lock holds back the event, and the rows' locks hold back the backend.
        await session.run("BEGIN; SELECT streamld.publish('orders.north', '{}'); SAVEPOINT rows; SELECT FROM orders FOR UPDATE");
        await click(manager, "Tea", "More");
        await goesThrough(manager, "Tea 3 pending, Milk 10");
        await Promise.all([manager.waitForRequest(/sync=true/), session.run("ROLLBACK TO rows")]);
        await goesThrough(manager);
        await goesThrough(north);
      });
      for (const page of [manager, north]) await goesThrough(page, "Tea 3, Milk 10");
    });

    await t.test("a rejected edit rolls back", async () => {
      await click(north, "Milk", "More");
      await goesThrough(north, "Tea 3, Milk 11 pending", "Tea 3, Milk 10");
      await shows(north, "[role=alert]", "The change failed. The quantity must be between 1 and 10.");
    });

    await t.test("an order shows its items, on the page's existing connection", async () => {
      const sockets = [];
      north.on("websocket", (socket) => sockets.push(socket));
      await click(north, "Milk", "Items");
      await shows(north, "[aria-label^=Items] th", "Oat");
      await click(north, "Tea", "Items");
      await shows(north, "[aria-label^=Items] th", "Assam", "Sencha");
      await psqlOk(store, "DELETE FROM order_items WHERE product = 'Assam'");
      await shows(north, "[aria-label^=Items] th", "Sencha");
      assert.equal(sockets.length, 0);
      await north.evaluate("stoppedAt = undefined"); // The items were connecting.
    });

    await t.test("a moved row changes pages", async () => {
      await click(manager, "Tea", "Move to south");
      for (const page of [manager, north]) await goesThrough(page, "Milk 10");
      await goesThrough(south, "Tea 3, Coffee 5, Sugar 1");
    });

    await t.test("a removed member's page stops", async (t) => {
      const clerk = await apiOf(second, "north-clerk");
      const { gatewayUrl } = await (await clerk("GET", "account")).json();
      const token = await tokenOf(clerk, "orders.north");
      await click(manager, "north-clerk", "Remove");
      await until(async () => (await read(gatewayUrl, "orders.north", token)).status === 401, "the revocation");
      await shows(north, "main > p", noTenants);
      await click(manager, "Milk", "Less");
      await goesThrough(manager, "Milk 9 pending", "Milk 9");

      // The target is one second, which a busy machine can miss. `issuedBefore` is from just before the commit.
      const entry = await psqlOk(store, "SELECT payload_text FROM streamld.events WHERE stream = 'revocations'");
      const committedAt = Math.round(JSON.parse(entry).issuedBefore * 1000);
      const [stop, notice] = (await north.evaluate("[stoppedAt, removedAt]")).map((time) => time - committedAt);
      t.diagnostic(`the page stopped ${stop} ms after the commit, and removed the tenant after ${notice} ms`);
    });

    await t.test("an added member's open page shows the tenant, also after a removal", async () => {
      const add = (tenant) => manager.getByRole("region", { name: tenant }).getByRole("button", { name: "Add north-clerk" }).click();
      await add("south");
      await shows(north, "h2, th", "south", "Tea", "Coffee", "Sugar");
      await add("north");
      await shows(north, "h2, th", "north", "Milk", "south", "Tea", "Coffee", "Sugar");
    });

    await t.test("a page warns of stale rows", async () => {
      await psqlOk(store, "ALTER TABLE orders DISABLE TRIGGER USER");
      await shows(south, "[role=alert]", "These rows may be out of date.");
    });
  });

  test("on SQLite", async (t) => {
    const manual = await openManualPage(t, guide);
    const url = await start(manual, 3000);
    const [manager, clerk, anonymous] = [await apiOf(url, "manager"), await apiOf(url, "north-clerk"), await apiOf(url)];
    const { gatewayUrl } = await (await clerk("GET", "account")).json();

    await t.test("the backend and the gateway check the membership", async () => {
      for (const [status, api, ...request] of [
        [401, anonymous, "POST", "token"],
        [400, clerk, "POST", "token", { names: [1] }],
        [403, clerk, "PATCH", "tenants/south/orders/order-3", { quantity: 1 }],
        [404, clerk, "PATCH", "tenants/north/orders/order-3", { quantity: 1 }],
        [403, clerk, "POST", "tenants/north/orders/order-1/move", { to: "south" }],
        [403, clerk, "POST", "tenants/south/orders/order-3/move", { to: "north" }],
        [404, clerk, "POST", "tenants/north/orders/order-3/move", { to: "north" }],
        [403, clerk, "PUT", "tenants/south/members/north-clerk"],
        [403, clerk, "PUT", "tenants/north/members/south-clerk"],
        [403, clerk, "DELETE", "tenants/north/members/north-clerk"],
        [404, manager, "DELETE", "tenants/north/members/south-clerk"],
      ])
        assert.equal((await api(...request)).status, status, JSON.stringify(request));
      for (const stream of ["orders.south", "members.south", "memberships.manager"])
        assert.equal((await read(gatewayUrl, stream, await tokenOf(clerk, stream))).status, 403, stream);
    });

    await t.test("a table over a pattern shows a new tenant after renewToken()", async (t) => {
      const page = await open(t, url);
      const user = await apiOf(url, "auditor");
      await page.exposeFunction("authorize", (names) => tokenOf(user, ...names));
      await page.evaluate(async (url) => {
        const { createClient } = await import(`${url}/streamld/client.js`);
        const { createStreamCollection } = await import(`${url}/streamld/collection.js`);
        window.client = createClient({ url, authorize: window.authorize });
        createStreamCollection({ match: "orders.*" }, { client: window.client }).subscribe(({ rows, state, error }) => {
          document.querySelector("h1").textContent = error?.message ?? `${state} ${rows.size}`;
        });
      }, gatewayUrl);
      await shows(page, "h1", "live 0");
      await manager("PUT", "tenants/south/members/auditor");
      await page.evaluate("client.renewToken()");
      await shows(page, "h1", "live 2");
    });

    await t.test("a member who is removed from one tenant loses it, and continues to edit the other", async (t) => {
      await manager("PUT", "tenants/north/members/south-clerk");
      const page = await logIn(t, url, "south-clerk", 2);
      await manager("DELETE", "tenants/south/members/south-clerk");
      await shows(page, "h2, [role=status], [role=alert]", "north", "Live");
      await click(page, "Tea", "More");
      await goesThrough(page, "Tea 3 pending, Milk 10", "Tea 3, Milk 10");
    });

    await t.test("a second copy reports that the port is taken", async () => {
      assert.match(await manual.shell(command(url), { fails: true }), /address already in use.*Set PORT/);
    });

    await t.test("Ctrl-C stops the backend and the gateway", async () => {
      await within(manual.stop(url, "SIGINT"), "the end of the example");
      for (const address of [url, gatewayUrl]) await assert.rejects(fetch(address));
    });
  });
});

async function assertStreamPerParent(url) {
  const [manager, clerk] = [await apiOf(url, "manager"), await apiOf(url, "north-clerk")];
  const { gatewayUrl } = await (await clerk("GET", "account")).json();
  const token = await tokenOf(clerk, "*", "items.*", "items.%", "items.missing", "items.order-2", "items.order-3");

  assert.deepEqual(JSON.parse(Buffer.from(token.split(".")[1], "base64url")).orders, ["order-2"]);
  const { events } = await (await read(gatewayUrl, "items.order-2", token)).json();
  assert.deepEqual(
    events.map(({ payload }) => payload),
    [{ id: "item-3", product: "Oat" }],
  );
  for (const stream of ["items.order-1", "items.order-3"]) assert.equal((await read(gatewayUrl, stream, token)).status, 403, stream);

  await manager("POST", "tenants/north/orders/order-2/move", { to: "south" });
  const renewed = await tokenOf(clerk, "items.order-2");
  assert.equal((await read(gatewayUrl, "items.order-2", renewed)).status, 403, "the former tenant cannot renew its access");
  await manager("POST", "tenants/south/orders/order-2/move", { to: "north" });
}

async function assertErasure(manual, url, { sql, problems }) {
  const { gatewayUrl } = await (await (await apiOf(url, "manager"))("GET", "account")).json();
  await sql(namedBlock(guide, "erase-rows"));
  await manual.shell(`STREAMLD_URL=${gatewayUrl}\n${namedBlock(guide, "erase-streams")}`);

  const headers = bearer(await manual.shell('printf %s "$STREAMLD_TOKEN"'));
  const status = async (stream) => (await fetch(`${gatewayUrl}/streams/${stream}?sync=true`, { headers })).status;
  await sql("UPDATE orders SET quantity = 7");
  for (const table of ["orders", "members"]) {
    assert.equal(await status(`${table}.south`), 200);
    assert.equal(await status(`${table}.north`), 404);
    assert.equal(await problems(`${table}.{tenant_id}`), "");
  }
  assert.deepEqual(await Promise.all([1, 2, 3].map((order) => status(`items.order-${order}`))), [404, 404, 200]);
  assert.equal(await problems("items.{order_id}"), "");
}

for (const engine of ["sqlite", "postgres"]) {
  test(`the guide's recipes on ${engine}`, async (t) => {
    const manual = await openManualPage(t, guide);
    const path = `${manual.dir}/data/tenants.db`;
    const database = engine === "postgres" ? await freshDatabase() : undefined;
    t.after(() => database?.drop());
    const store = database?.url ?? `sqlite:${path}`;
    const tools = captureTools({ engine, store, path });
    const url = await start(manual, 3000, store);

    await t.test("a token opens only the requested items of the user's orders", () => assertStreamPerParent(url));
    await t.test("an erased tenant has no streams, and the capture stays live", () => assertErasure(manual, url, tools));
  });
}
