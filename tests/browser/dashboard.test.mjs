// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard as somebody at a browser meets it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { eventNumbers, linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { assertDense, at, call, fill, publish, publishBatch } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";

describe("the dashboard", () => {
  const open = sharedBrowser();

  test("an empty gateway shows how to begin, and the first event by itself", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, gateway.base);
    const command = await page.locator(".first__command").textContent();
    assert.match(command, new RegExp(`^curl -d '.*' ${gateway.base}/streams/demo/events$`));

    await publish(gateway, "demo", { hello: "world" });

    await page.getByRole("row", { name: /hello.*world/ }).waitFor();
    assert.match(page.url(), /#\/streams\/demo$/);
  });

  test("a stream begins with its last events and goes on by itself", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 500);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":500/ }).waitFor();

    await publish(gateway, "orders", { n: "the next" });

    await page.getByRole("row", { name: /the next/ }).waitFor();
    const numbers = await eventNumbers(page);
    assertDense(numbers, numbers[0], 501);
  });

  test("a gateway that was killed is found again, with every event once", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 60);
    const page = await open(t, linkTo(gateway, "orders"), { viewport: { width: 1280, height: 2800 } }); // All in sight.
    await page.getByRole("row", { name: /"n":60/ }).waitFor();

    await gateway.kill9();
    await page.getByText("Disconnected", { exact: true }).waitFor();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    await publishBatch(gateway, "orders", [{ n: 61 }, { n: 62 }, { n: 63 }]);

    await page.getByRole("row", { name: /"n":63/ }).waitFor();
    await page.getByText("Connected", { exact: true }).waitFor();
    assertDense(await eventNumbers(page), 1, 63);
  });

  test("what was trimmed while the page was away is shown as a gap", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 60);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":60/ }).waitFor();

    await gateway.kill9();
    const meanwhile = await startGateway(t, { store: gateway.store });
    await publishBatch(
      meanwhile,
      "orders",
      Array.from({ length: 40 }, (_, i) => ({ n: 61 + i })),
    );
    await call(meanwhile, "DELETE", at("orders", "/events?through=80"));
    await meanwhile.stop();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);

    await page.getByRole("row", { name: /"n":100/ }).waitFor();
    await page.getByRole("row", { name: "Events 61 to 80: trimmed" }).waitFor();
    const numbers = await eventNumbers(page);
    assertDense(
      numbers.filter((number) => number > 60),
      81,
      100,
    );
  });

  test("whoever goes back to the oldest event reads that older ones are gone", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3000, 1200);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":3000/ }).waitFor();

    await page.getByLabel("Go to").fill("1205");
    await page.keyboard.press("Enter");

    await page.getByRole("row", { name: "Events 1 to 1,200: trimmed" }).waitFor();
    await page.getByRole("row", { name: /"n":1205/, selected: true }).waitFor();
    await page.getByText("1,596 newer").waitFor();
  });

  test("scrolling up reads the past, and the end is live again", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 1000);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":1000/ }).hover();

    await until(
      async () => {
        await page.mouse.wheel(0, -2000);
        return (await eventNumbers(page))[0] <= 500; // A turn of the wheel may pass any one event.
      },
      "events further back than what the page began with",
      60,
    );
    await page.getByText("Paused", { exact: true }).waitFor();
    await publish(gateway, "orders", { n: "meanwhile" });
    await page.getByText("1 newer").waitFor();
    await until(
      async () => {
        await page.mouse.wheel(0, 5000);
        return page.getByText("Live", { exact: true }).isVisible();
      },
      "the end",
      60,
    );

    await page.getByRole("row", { name: /meanwhile/ }).waitFor();
    const numbers = await eventNumbers(page);
    assertDense(numbers, numbers[0], 1001);
  });

  test("one key's events can be followed alone", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "orders", { from: "eu" }, { query: "?key=eu" });
    await fill(gateway, "orders", 3000);
    const page = await open(t, linkTo(gateway, "orders"));

    await page.getByLabel("Key", { exact: true }).fill("eu");
    await page.keyboard.press("Enter");
    await page.getByRole("row", { name: /"from":"eu"/ }).waitFor();
    await publish(gateway, "orders", { from: "us" }, { query: "?key=us" });
    await publish(gateway, "orders", { from: "eu again" }, { query: "?key=eu" });

    await page.getByRole("row", { name: /eu again/ }).waitFor();
    assert.deepEqual(await eventNumbers(page), [1, 3003]);
  });

  test("the filters apply to stored and new events, and appear in the list of subscribers", async (t) => {
    const gateway = await startGateway(t);
    const put = (key, status) => publish(gateway, "orders", { key, status }, { query: `?key=${key}` });
    await put("eu-1", "paid");
    await put("eu-2", "open");
    await put("us-1", "paid");
    const page = await open(t, linkTo(gateway, "orders"));

    await page.getByRole("button", { name: "Filters" }).click();
    await page.getByLabel("Key prefix").fill("eu-");
    await page.getByLabel("Where").fill("/status=paid");
    await page.getByLabel("Conflation interval").fill("100ms");
    await page.getByRole("button", { name: "Apply" }).click();
    await until(async () => `${await eventNumbers(page)}` === "1", "the matching event");
    await put("us-2", "paid");
    await put("eu-3", "paid");

    await page.getByRole("row", { name: /eu-3/ }).waitFor();
    assert.deepEqual(await eventNumbers(page), [1, 5]);
    const readers = await open(t, linkTo(gateway, "orders", "/readers"));
    await readers.getByRole("row", { name: /key prefix eu-, \/status="?paid"?, conflated every 100ms/ }).waitFor();
  });

  test("an event that is published with a time to live gets a tombstone", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "online"));
    await page.getByRole("button", { name: "Publish" }).click();
    const form = page.locator(".pane");
    await form.getByLabel("Payload").fill("{}");
    await form.getByLabel("Time to live").fill("1 s");
    await page.keyboard.press("Enter");
    await form.getByText("needs a key").waitFor();
    await form.getByLabel("Key").fill("ada");
    await page.keyboard.press("Enter");

    await until(async () => `${await eventNumbers(page)}` === "1,2", "the event and its tombstone");
    assert.equal((await call(gateway, "GET", at("online", "/events/2"))).json.deleted, true);
  });

  test("the consumers of a pattern are listed, and one is deleted", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "a&b.eu", 1);
    const position = (await call(gateway, "GET", "/events?match=a%26b.*&after=0&limit=10")).json.next;
    for (const name of ["billing", "<b>mail/er"])
      await call(gateway, "PUT", `/consumers/${encodeURIComponent(name)}?match=a%26b.*`, { body: JSON.stringify({ position }) });
    const page = await open(t, linkTo(gateway, "a&b.eu", "/consumers"));

    await page.getByRole("link", { name: "Look up a pattern" }).click();
    await page.getByRole("searchbox", { name: "Pattern" }).fill("a&b.*");
    await page.keyboard.press("Enter");
    await page.getByRole("row", { name: `<b>mail/er ${position}` }).click();
    await page.getByRole("button", { name: "Delete consumer" }).click();
    await page.getByRole("button", { name: "Confirm deletion" }).click();

    await page.getByText("1 consumer").waitFor();
    assert.deepEqual((await call(gateway, "GET", "/consumers?match=a%26b.*")).json.consumers, [{ consumer: "billing", position }]);
  });

  test("streams that are gone leave the list", async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["invoices", "orders"]) await fill(gateway, stream, 1);
    const page = await open(t, `${gateway.base}/#/streams`);
    await page.getByText("2 streams", { exact: true }).waitFor();

    await gateway.kill9();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`, "--store", `${gateway.store}.new`);

    await page.getByText("No streams yet").waitFor();
  });

  test("all of it works below a proxy's path", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "a/b", 3);
    const base = await startPrefixProxy(t, gateway, "/events-admin");
    const page = await open(t, base);
    await page
      .locator(".overview__figure", { hasText: /^Streams1/ })
      .getByRole("link")
      .click();

    await page.getByRole("row", { name: "a/b" }).click();
    await page.getByText("Live", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Publish" }).click();
    await page.keyboard.press("Control+Enter");

    await page.getByRole("row", { name: /hello.*world/ }).waitFor();
    assert.ok(page.url().startsWith(base), page.url());
  });

  test("consumers are shown where they are, and move", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 100, 20);
    const save = (name, offset) => call(gateway, "PUT", at("orders", `/consumers/${name}`), { body: `{"offset":${offset}}` });
    await save("mailer", 60);
    await save("warehouse", 5);
    const page = await open(t, linkTo(gateway, "orders", "/consumers"));
    await page.getByRole("row", { name: "mailer 40 Stalled 60" }).waitFor();
    await page.getByRole("row", { name: "warehouse 95 15 events lost to trimming 5" }).waitFor();

    await save("mailer", 100);

    await page.getByRole("row", { name: "mailer 0 Caught up 100" }).waitFor();
  });

  test("the charts follow what the gateway does", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, `${gateway.base}/#/activity`);
    const figure = async (name) => {
      const line = page.locator(".chart__line", { hasText: name });
      return Number.parseFloat(await line.locator("dd").textContent());
    };

    const busy = async () => {
      await publish(gateway, "orders", { n: 1 });
      return (await figure("Published")) > 0 && (await figure("Publish p99")) > 0;
    };

    await until(busy, "a rate and a latency", 60);
    await page.locator(".chart canvas").nth(3).waitFor();
  });

  test("a live stream without an event left says that they were trimmed", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3, 3);
    const page = await open(t, `${gateway.base}/#/activity`);
    // The figures come later than the tail.
    const tailIsEmpty = page.getByText("No events yet").waitFor();
    await page.route("**/streams/orders", (request) => tailIsEmpty.then(() => request.continue()));

    await page.goto(linkTo(gateway, "orders"));

    await page.getByText("All events have been trimmed").waitFor();
  });

  test("text that turns its direction cannot pass for another", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "\u202eevil", { pay: "\u2067001" });
    const page = await open(t, `${gateway.base}/#/streams`);

    await page.getByRole("row", { name: "\\u202eevil" }).click();

    await page.getByRole("heading", { name: "\\u202eevil" }).waitFor();
    await page.getByRole("row", { name: '{"pay":"\\u2067001"}' }).click();
    await page.getByRole("region", { name: "Payload" }).getByText('"\\u2067001"').waitFor();
  });

  test("a tail that the gateway refuses says why", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "orders", `?key=${"k".repeat(600)}`));

    await page.getByText(/^Stopped: .*1 to 512 bytes/).waitFor();
    await page.getByRole("button", { name: "Try again" }).waitFor();
  });

  test("a click opens the event that was under the pointer, whatever comes meanwhile", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3000);
    const page = await open(t, linkTo(gateway, "orders"));
    await page.getByRole("row", { name: /"n":2995/ }).hover();

    await page.mouse.down();
    const aimedAt = (await page.locator(".grid__row:hover .event__number").textContent()).trim();
    await fill(gateway, "orders", 2500);
    await page.locator(".stream__fact", { hasText: /^Head5,500$/ }).waitFor();
    await page.mouse.up();

    await page.getByRole("heading", { name: `Event ${aimedAt}` }).waitFor();
    await page.getByRole("row", { name: /^5,500/ }).waitFor();
  });

  test("a click opens the event that was pressed on, though older ones come above it", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3000);
    const page = await open(t, linkTo(gateway, "orders"));
    let older;
    await page.route(/events\?/, (route) => {
      older = route; // There is one at a time.
    });
    const list = page.getByRole("grid");
    const goBack = async () => {
      await list.press("Home");
      return older;
    };
    await until(goBack, "a question for older events", 60);

    await page.mouse.move(300, 400);
    await page.mouse.down();
    const aimedAt = await page.locator(".grid__row:hover .event__number").textContent();
    await older.continue();
    await until(() => list.evaluate(({ scrollTop }) => scrollTop > 0), "the older events", 60);
    await page.mouse.up();

    await page.getByRole("heading", { name: `Event ${aimedAt}`, exact: true }).waitFor();
  });
});
