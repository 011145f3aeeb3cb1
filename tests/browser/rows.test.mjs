// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// The dashboard's view of a stream's current rows, and its handling of captured streams.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { sharedBrowser } from "../support/browser.mjs";
import { captureTools } from "../support/capture.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { assertFillsPhone, duringOutage, linkTo, phone, publishRows } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, publish, streamInfo } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { until } from "../support/wait.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

/** Waits for the header and the rows. Their cells are joined by `|`, without the time of the change. */
async function showsTable(page, ...expected) {
  const read = () =>
    page.getByRole("row").evaluateAll((rows) =>
      rows.map((row) =>
        [...row.children]
          .slice(0, -1)
          .map((cell) => cell.textContent)
          .join("|"),
      ),
    );
  await until(async () => isDeepStrictEqual(await read(), expected), "the rows").catch(async () => assert.deepEqual(await read(), expected));
}

describe("the rows view", () => {
  const open = sharedBrowser();

  test("is the default for a tenant's captured stream, which cannot be published to", async (t) => {
    const gateway = await startGateway(t);
    const { sql, capture } = captureTools(gateway);
    await sql("CREATE TABLE teas (id INTEGER PRIMARY KEY, shop TEXT, name TEXT); INSERT INTO teas VALUES (1, 'a', 'oolong')");
    await capture("teas", "--stream", "teas.{shop}", "--columns", "*");
    await until(async () => (await call(gateway, "GET", at("teas.a"))).json.capture, "the gateway knows the capture");
    await call(gateway, "DELETE", at("teas.a", "/events?through=1&keep-latest=true"));
    const page = await open(t, linkTo(gateway, "teas.a"), phone);
    await showsTable(page, "Key|id|shop|name", "1|1|a|oolong");
    await assertFillsPhone(page, page.getByRole("grid"));

    await page.getByRole("link", { name: "Events", exact: true }).click();
    await page.getByText("No recent changes").waitFor();
    assert.equal(await page.getByText("curl").count(), 0);
    await sql("UPDATE teas SET name = 'sencha'");
    await page.reload();
    await page.getByRole("row", { name: /"sencha"/ }).click();
    await page.getByRole("button", { name: "Copy" }).waitFor();
    assert.equal(await page.getByRole("button", { name: "Publish" }).count(), 0);

    await page.goto(linkTo(gateway, "other"));
    await page.getByRole("button", { name: "Publish" }).click();
    await page.getByLabel("Stream", { exact: true }).fill("teas.a");
    await page.keyboard.press("Enter");
    await page.getByText("Change the table instead").waitFor();
    assert.equal((await streamInfo(gateway, "teas.a")).head, 2);
  });

  test("is offered by the empty event list of a compacted stream", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", { stock: 12 }, { query: "?key=tea" });
    await call(gateway, "DELETE", at("s", "/events?through=1&keep-latest=true"));
    const page = await open(t, linkTo(gateway, "s"));

    await page.getByRole("link", { name: "Show the current rows" }).click();
    await showsTable(page, "Key|stock", "tea|12");
  });

  test("shows any key, field and payload as the text that was published", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", '{"__proto__":12345678901234567891,"<b>a/b,</b>":{"c":[1.10]}}', { query: "?key=2" });
    await publish(gateway, "s", '{"__proto__":"<img src=x>","":null}', { query: "?key=10" });
    await publish(gateway, "s", "plain", { query: "?key=%3Ci%3E", headers: { "content-type": "text/plain" } });
    await publish(gateway, "s", { keyless: true });
    const page = await open(t, linkTo(gateway, "s", "/rows"), { bypassCSP: true });

    await showsTable(page, 'Key|__proto__|<b>a/b,</b>|""|Payload', '2|12345678901234567891|{"c":[1.10]}||', "10|<img src=x>||null|", "<i>||||plain");
    await page.getByRole("row", { name: "plain" }).click();
    await page.emulateMedia({ reducedMotion: "reduce" });
    await assertAccessible(page, "the rows");
    await page.emulateMedia({ colorScheme: "dark" });
    await assertAccessible(page, "the rows in dark mode", ["color-contrast"]);
  });

  test("sorts, searches and opens rows by keyboard, and keeps the choice in the address", async (t) => {
    const gateway = await startGateway(t);
    await publishRows(gateway, "s", Object.entries({ eu1: { n: 10 }, eu2: { n: 9 }, us: { n: -1 } }));
    const page = await open(t, linkTo(gateway, "s", "/rows"));
    await page.getByRole("button", { name: "n", exact: true }).press("Enter");
    await showsTable(page, "Key|n", "us|-1", "eu2|9", "eu1|10");
    await page.keyboard.press("/");
    await page.keyboard.insertText("EU");
    await page.getByText("2 of 3 rows").waitFor();
    await page.reload();
    await showsTable(page, "Key|n", "eu2|9", "eu1|10");

    await page.getByRole("grid").press("ArrowDown");
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: "Previous row" }).focus();
    await publishRows(gateway, "s", [["eu2", { n: 11 }]]);
    await page.getByRole("complementary", { name: "Row eu2" }).getByText('"n": 11').waitFor();
    await page.keyboard.press("Enter");
    await page.getByRole("complementary", { name: "Row eu1" }).waitFor();
    await publish(gateway, "s", "", { query: "?key=eu1&tombstone=true" });
    await page.getByRole("complementary").waitFor({ state: "hidden" });
    await showsTable(page, "Key|n", "eu2|11");
  });

  for (const passesSockets of [true, false]) {
    test(`follows a long compacted table through a gap and a deletion (${passesSockets ? "WebSocket" : "polling"})`, async (t) => {
      const gateway = await startGateway(t);
      await publishRows(
        gateway,
        "s",
        Array.from({ length: 6000 }, (_, n) => [n % 5000, { n }]),
      );
      await call(gateway, "DELETE", at("s", "/events?through=6000&keep-latest=true"));
      const proxy = await startPrefixProxy(t, gateway, "/live", { passesSockets });
      const page = await open(t, `${proxy}#/streams/s/rows?find=5999`);
      await page.getByText("1 of 5,000 rows").waitFor();
      await showsTable(page, "Key|n", "999|5999");

      await duringOutage(t, gateway, page, async (other) => {
        await publishRows(other, "s", Object.entries({ lost: { n: 5999 }, kept: { m: 5999 } }));
        await call(other, "DELETE", at("s", "/events?through=6001"));
      });
      await showsTable(page, "Key|m", "kept|5999");
      await page.getByText("Rows may be missing").waitFor();
      await call(gateway, "DELETE", at("s"));
      await page.getByText("This stream was deleted").waitFor();
      await publishRows(gateway, "s", [["new", 5999]]);
      await showsTable(page, "Key|Payload", "new|5999");
      assert.equal(await page.getByText("Rows may be missing").count(), 0);
    });
  }

  test("needs only the right to subscribe, like the chart, and reports a refusal", async (t) => {
    const gateway = await startClosedGateway(t, { user: { subscribe: ["mine"] } });
    for (const stream of ["mine", "theirs"]) await publishRows(gateway, stream, [["a", { n: 1 }]]);
    const page = await open(t, linkTo(gateway, "mine", "/rows"));
    await page.locator("input[name=token]").fill(tokenOf("user"));
    await page.keyboard.press("Enter");

    for (const [view, text] of Object.entries({ "/rows": "1 row", "/chart": "min 1" })) {
      await page.goto(linkTo(gateway, "mine", view));
      await page.getByText(text).waitFor();
      await page.goto(linkTo(gateway, "theirs", view));
      await page.getByText(/^Stopped: ./).waitFor();
      assert.equal(await page.getByText(/No rows|No numbers/).count(), 0);
    }
  });
});
