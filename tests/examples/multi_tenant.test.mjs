// engines: postgres
// builds: release
// tools: chromium example
//
// The application in web/tenants-example/, started as `./dev example` starts it, and the excerpts in its guide.

import assert from "node:assert/strict";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { captureTools } from "../support/capture.mjs";
import { bearer } from "../support/credentials.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { freshDatabase, psqlOk, withSql } from "../support/postgres.mjs";
import { until, within } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const guide = "docs/guides/multi-tenant.md";
const root = fileURLToPath(new URL("../../", import.meta.url));
const example = `${root}web/tenants-example`;
const revoked = "Your access to this tenant was revoked.";

const command = (url, store = "") => `exec env PORT=${new URL(url).port} '${example}/start' '${store}'`;

/** Returns the application's URL, which is also the name of its process. */
async function start(manual, port, store) {
  const url = manual.url(port);
  await manual.start(url, command(url, store));
  await until(() => manual.output(url).includes(`Open ${url}`), "the example").catch(() => assert.fail(manual.output(url)));
  return url;
}

/** Returns a function that calls the backend as this user. */
async function apiOf(url, user) {
  const headers = { "content-type": "application/json" };
  const api = (method, path, body) => fetch(`${url}/api/${path}`, { method, headers, body: JSON.stringify(body) });
  if (user) Object.assign(headers, bearer(await (await api("POST", "login", { user })).json()));
  return api;
}

/** Runs in the page. Records every state of the first tenant's orders, and the time at which they stop being live. */
function observe() {
  const section = document.querySelector("section");
  const describeRow = (row) => `${row.cells[0].textContent} ${row.querySelector("data").value}${row.ariaBusy === "true" ? " pending" : ""}`;
  const record = () => {
    const state = [...section.querySelectorAll("[aria-label=Orders] tr")].map(describeRow).join(", ");
    if (state !== window.states.at(-1)) window.states.push(state);
    if (section.textContent.includes("revoked")) window.revokedAt ??= Date.now();
    if (/Connecting|revoked/.test(section.textContent)) window.stoppedAt ??= Date.now();
  };
  window.states = [];
  record();
  new MutationObserver(record).observe(section, { subtree: true, childList: true, characterData: true, attributes: true });
}

/** Asserts that the page goes through exactly these states after those of the previous call. */
async function goesThrough(page, ...states) {
  await until(async () => (await page.evaluate("states.length")) > states.length, states.join("; "));
  assert.deepEqual(await page.evaluate("states.splice(0, Infinity, states.at(-1)).slice(1)"), states);
}

const click = (page, row, name) => page.getByRole("row", { name: row }).getByRole("button", { name }).click();

test("the guide's excerpts are in the example's source", () => {
  const unindented = (path) => readFileSync(path, "utf8").replace(/^ +/gm, "");
  const excerpts = [...unindented(root + guide).matchAll(/^```.* excerpt=(\S+)(\n[\s\S]*?)^```$/gm)];
  assert.ok(excerpts.length > 0);
  for (const [, file, text] of excerpts) assert.ok(unindented(`${example}/${file}`).includes(text), `${file} lacks${text}`);
});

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

    await t.test("a moved row changes pages", async () => {
      await click(manager, "Tea", "Move to south");
      for (const page of [manager, north]) await goesThrough(page, "Milk 10");
      await goesThrough(south, "Tea 3, Coffee 5, Sugar 1");
    });

    await t.test("a removed member's page stops", async (t) => {
      await click(manager, "north-clerk", "Remove");
      await shows(north, "[role=alert]", revoked);
      await click(manager, "Milk", "Less");
      await goesThrough(manager, "Milk 9 pending", "Milk 9");
      await goesThrough(north, "");

      // The target is one second, which a busy machine can miss. `issuedBefore` is from just before the commit.
      const entry = await psqlOk(store, "SELECT payload_text FROM streamld.events WHERE stream = 'revocations'");
      const committedAt = Math.round(JSON.parse(entry).issuedBefore * 1000);
      const [stop, notice] = (await north.evaluate("[stoppedAt, revokedAt]")).map((time) => time - committedAt);
      t.diagnostic(`the page stopped ${stop} ms after the commit, and showed the reason after ${notice} ms`);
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
        [403, clerk, "PATCH", "tenants/south/orders/order-3", { quantity: 1 }],
        [404, clerk, "PATCH", "tenants/north/orders/order-3", { quantity: 1 }],
        [403, clerk, "POST", "tenants/north/orders/order-1/move", { to: "south" }],
        [403, clerk, "POST", "tenants/south/orders/order-3/move", { to: "north" }],
        [404, clerk, "POST", "tenants/north/orders/order-3/move", { to: "north" }],
        [403, clerk, "DELETE", "tenants/north/members/north-clerk"],
        [404, manager, "DELETE", "tenants/north/members/south-clerk"],
      ])
        assert.equal((await api(...request)).status, status, JSON.stringify(request));
      const headers = bearer(await (await clerk("POST", "token")).json());
      assert.equal((await fetch(`${gatewayUrl}/streams/orders.south/events`, { headers })).status, 403);
    });

    await t.test("a member who is removed from one tenant continues to edit the other", async (t) => {
      await manual.shell(`sqlite3 -cmd '.timeout 50000' data/tenants.db "INSERT INTO members VALUES ('south-clerk', 'north', 'member')"`);
      const page = await logIn(t, url, "south-clerk", 2);
      await manager("DELETE", "tenants/south/members/south-clerk");
      await shows(page, "[role=status], [role=alert]", "Live", revoked);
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

/** Adds the guide's function to the example's backend. The result returns a token, or the status of a refusal. */
async function orderTokenSigner(manual) {
  const main = `
    import { transaction } from "./database.js";
    const signed = transaction((sql) => signOrderToken(sql, process.argv[2], process.argv[3]));
    process.stdout.write(await signed.catch((error) => String(error.status ?? error)));`;
  writeFileSync(`${manual.dir}/sign.ts`, readFileSync(`${example}/backend/access.ts`) + namedBlock(guide, "sign-items") + main);
  symlinkSync(`${example}/node_modules`, `${manual.dir}/node_modules`);
  await manual.shell(
    `(cd '${example}/backend'; ../node_modules/.bin/esbuild --bundle --format=esm --packages=external --loader=ts) <sign.ts >sign.mjs`,
  );
  return (user, order) => manual.shell(`JWT_KEY_FILE=data/tenants.key node sign.mjs ${user} ${order}`);
}

async function assertStreamPerParent(manual, sql) {
  await sql(`
    CREATE TABLE order_items (id INTEGER PRIMARY KEY, order_id TEXT, product TEXT);
    INSERT INTO order_items VALUES (1, 'order-1', 'Assam'), (2, 'order-2', 'Oat'), (3, 'order-3', 'Mocha')`);
  await manual.shell(namedBlock(guide, "capture-items"));
  await manual.start("items", `streamld serve --store "$STORE" --jwt-keys data/tenants.key ${namedBlock(guide, "grant-items")}`);
  const sign = await orderTokenSigner(manual);
  const headers = bearer(await sign("north-clerk", "order-1"));
  const read = (stream) => fetch(`${manual.url()}/streams/${stream}/events?after=0`, { headers });

  const { events } = await (await read("items.order-1")).json();
  assert.deepEqual(
    events.map(({ payload }) => payload),
    [{ id: 1, product: "Assam" }],
  );
  for (const stream of ["items.order-2", "items.order-3"]) assert.equal((await read(stream)).status, 403, stream);
  for (const order of ["order-3", "missing"]) assert.equal(await sign("north-clerk", order), "403", order);
  await sql("UPDATE orders SET tenant_id = 'south' WHERE id = 'order-1'");
  assert.equal(await sign("north-clerk", "order-1"), "403", "the former tenant cannot renew its token");
  await manual.stop("items");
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
    await manual.shell(`STORE='${store}'`);

    await t.test("a token per order opens only that order's items", () => assertStreamPerParent(manual, tools.sql));
    await t.test("an erased tenant has no streams, and the capture stays live", () => assertErasure(manual, url, tools));
  });
}
