// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// What an operator does with a stream from day to day.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { eventNumbers, linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill, publish, publishBatch, streamInfo } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";

describe("daily work", () => {
  const open = sharedBrowser();

  test("events are found by what is in them, old and new", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "orders", { customer: "Ada", id: 1 });
    await fill(gateway, "orders", 4500);
    const page = await open(t, linkTo(gateway, "orders"));

    await page.getByLabel("Find").fill('"customer": "ada"');
    await page.keyboard.press("Enter");
    await page.getByRole("row", { name: /Ada/ }).waitFor();
    await publish(gateway, "orders", { customer: "Ada", id: 2 });
    await publish(gateway, "orders", { customer: "Bob" });
    await publish(gateway, "orders", { customer: "ADA", id: 3 });

    await page.getByRole("row", { name: /"id":3/ }).waitFor();
    assert.deepEqual(await eventNumbers(page), [1, 4502, 4504]);
    await page.getByLabel("Find").fill("nobody");
    await page.keyboard.press("Enter");
    await page.getByText("No payload contains “nobody”").waitFor();
  });

  test("a time leads to the first event since then", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 100);
    const last = (await streamInfo(gateway, "orders")).lastEventAt;
    const page = await open(t, linkTo(gateway, "orders"));
    const goTo = async (text) => {
      await page.getByLabel("Go to").fill(text);
      await page.keyboard.press("Enter");
    };

    await goTo("1 h ago");
    await page.getByRole("complementary", { name: "Event 1" }).waitFor();
    await goTo(new Date((last + 60) * 1000).toLocaleString("sv"));
    await page.getByRole("complementary", { name: "Event 100" }).waitFor();
    await goTo("soon");

    assert.match(await page.getByLabel("Go to").evaluate((field) => field.validationMessage), /sequence number, or a time/);
  });

  test("an event is published again as it was", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "orders", '{"price":1.10}', { query: "?key=eu" });
    await publish(gateway, "orders", Buffer.from([0, 1, 2]), { headers: { "content-type": "application/x-thing" } });
    const page = await open(t, linkTo(gateway, "orders"));

    for (const [number, text] of [
      [1, /1\.10/],
      [2, /x-thing/],
    ]) {
      await page.getByRole("row", { name: text }).first().click();
      await page.getByRole("button", { name: "Publish again" }).click();
      await page.getByRole("complementary", { name: "Publish" }).getByRole("button", { name: "Publish" }).click();
      await page.getByText(`Published as event ${number + 2} of orders`).waitFor();
    }

    const partsOf = async (number) => {
      const { key, contentType, payload } = (await call(gateway, "GET", at("orders", `/events/${number}`))).json;
      return { key, contentType, payload };
    };
    for (const number of [1, 2]) assert.deepEqual(await partsOf(number + 2), await partsOf(number));
    assert.match((await call(gateway, "GET", at("orders", "/events/3"))).text, /1\.10/);
  });

  test("a range is downloaded as another gateway takes it", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 5000, 100);
    const page = await open(t, linkTo(gateway, "orders", "/range"));
    const [from, to] = [page.getByLabel("From"), page.getByLabel("To", { exact: true })];
    await page.getByText("5,000", { exact: true }).waitFor();
    const load = async () => {
      const download = page.waitForEvent("download");
      await page.getByRole("button", { name: "Download" }).click();
      return readFile(await (await download).path(), "utf8");
    };

    const all = (await load()).trimEnd().split("\n");
    await from.fill("4,001");
    await to.fill("4,003");
    const few = await load();

    assert.deepEqual([all.length, JSON.parse(all[0]).sequence, JSON.parse(all.at(-1)).sequence], [4900, 101, 5000]);
    assert.deepEqual(few.trimEnd().split("\n"), all.slice(3900, 3903));
    const headers = { "content-type": "application/x-ndjson; profile=envelope" };
    const taken = await call(gateway, "POST", at("copy", "/events"), { headers, body: few });
    assert.equal(taken.json.last, 3, taken.text);
  });

  test("a download is named after the events that it contains, even if a trim precedes it", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 1000);
    const page = await open(t, linkTo(gateway, "orders", "/range"));
    await page.getByText("1,000", { exact: true }).first().waitFor();
    await page.route(/\/events\?after=0&/, async (route) => {
      await call(gateway, "DELETE", at("orders", "/events?through=400"));
      await route.continue();
    });

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).click();

    assert.equal((await download).suggestedFilename(), "orders-401-1000.ndjson");
    await page.getByText(/Downloaded events 401 to 1,000.*may be incomplete.*trimmed/).waitFor();
  });

  test("a download from a trimmed event starts at the oldest one, and says so", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 10, 4);
    const page = await open(t, linkTo(gateway, "orders", "/range"));
    await page.getByLabel("From").fill("3");

    await page.getByRole("button", { name: "Download" }).click();

    await page.getByText(/Downloaded events 5 to 10.*may be incomplete.*trimmed/).waitFor();
  });

  test("a compacted stream is downloaded as its current rows, and a range says that it lacks them", async (t) => {
    const gateway = await startGateway(t);
    for (const key of "abc") await publish(gateway, "stock", 1, { query: `?key=${key}` });
    await call(gateway, "DELETE", at("stock", "/events?through=3&keep-latest=true"));
    await call(gateway, "POST", at("stock", "/events?key=b&tombstone=true"));
    const page = await open(t, linkTo(gateway, "stock", "/range"));
    await page.getByRole("checkbox", { name: "Current rows", checked: true }).waitFor();

    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).click();

    assert.deepEqual((await readFile(await (await download).path(), "utf8")).match(/(?<="key":")./g), ["a", "c"]);
    await page.getByText(/^Downloaded 2 rows \(.*\)\.$/).waitFor();
    await page.getByLabel("From").fill("1 h ago");
    await page.getByRole("button", { name: "Download" }).click();
    await page.getByText(/may be incomplete.*compacted/).waitFor();
  });

  test("a download that a proxy cuts short is not saved", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 1000);
    const page = await open(t, linkTo(gateway, "orders", "/range"));
    await page.getByText("1,000", { exact: true }).first().waitFor();
    await page.route(/\/events\?after=0&/, (route) => route.continue({ url: `${route.request().url()}&limit=10` }));

    await page.getByRole("button", { name: "Download" }).click();

    await page.getByText(/interrupted.*No file was saved/).waitFor();
  });

  for (const passesSockets of [true, false])
    test(`a filter searches all events, and says that others were trimmed (${passesSockets ? "WebSocket" : "polling"})`, async (t) => {
      const gateway = await startGateway(t);
      for (const payload of ["lost", "found"]) await publish(gateway, "orders", { payload }, { query: "?key=eu" });
      await fill(gateway, "orders", 101_000, 1);
      const proxy = await startPrefixProxy(t, gateway, "/live", { passesSockets });

      const page = await open(t, `${proxy}#/streams/orders?key-prefix=e`);

      await page.getByRole("row", { name: /found/ }).waitFor();
      await page.getByText("Earlier events have been trimmed.").waitFor();
    });

  test("a stale stream without a capture has a warning", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 1);
    const json = { ...(await streamInfo(gateway, "orders")), stale: true };
    const page = await open(t, linkTo(gateway, "orders", "/range"));

    await page.route(gateway.base + at("orders"), (route) => route.fulfill({ json }));

    await page.getByRole("alert").filter({ hasText: "This stream is stale" }).waitFor();
  });

  test("a trim says first what it does", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 100);
    await call(gateway, "PUT", at("orders", "/consumers/mailer"), { body: '{"offset":20}' });
    const page = await open(t, linkTo(gateway, "orders", "/range"));

    await page.getByLabel("Delete through event").fill("60");
    await page.getByRole("button", { name: "Preview" }).click();
    await page.getByText("40 events will remain.").waitFor();
    await page.getByText("mailer (offset 20)").waitFor();
    assert.equal((await streamInfo(gateway, "orders")).oldestAvailable, 1);
    await page.getByRole("button", { name: "Delete 60 events permanently" }).click();
    await page.getByText("60 events deleted.").waitFor();

    assert.equal((await streamInfo(gateway, "orders")).oldestAvailable, 61);
  });

  test("a consumer is moved back and on, and forgotten", async (t) => {
    const gateway = await startGateway(t);
    await publishBatch(
      gateway,
      "orders",
      Array.from({ length: 100 }, (_, n) => ({ n })),
    );
    await call(gateway, "PUT", at("orders", "/consumers/mailer"), { body: '{"offset":50}' });
    const offset = async () => (await call(gateway, "GET", at("orders", "/consumers/mailer"))).json.offset;
    const page = await open(t, linkTo(gateway, "orders", "/consumers"));
    await page.getByRole("row", { name: /mailer/ }).click();

    await page.getByLabel("Resume at event").fill("11");
    await page.getByRole("button", { name: "Move", exact: true }).click();
    await page.getByText("The consumer will resume at event 11.").waitFor();
    assert.equal(await offset(), 10);
    await page.getByRole("button", { name: "Move to head" }).click();
    await page.getByText("The consumer will resume at event 101.").waitFor();
    await page.getByRole("row", { name: "mailer 0 Caught up 100" }).waitFor();
    await page.getByRole("button", { name: "Delete consumer" }).click();
    assert.equal(await offset(), 100);
    await page.getByRole("button", { name: "Confirm deletion" }).click();
    await page.getByText(/^Consumer deleted\./).waitFor();

    assert.equal(await offset(), 0);
  });
});
