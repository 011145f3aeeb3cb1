// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// When a stream was busy, on its page.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publish } from "../support/http.mjs";
import { load } from "./support/sources.mjs";

const { describe: inWords } = await load("streams/past_activity.ts");

describe("the past activity of a stream", () => {
  const open = sharedBrowser();

  test("is told in words, and its bars lead to the events", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 3);
    const page = await open(t, linkTo(gateway, "orders"));

    await page.getByText("Events over time").click();
    await page.getByText(/^3 events in the last hour/).waitFor();
    await page.getByLabel("Time range").selectOption("Last week");
    await page.getByText(/^3 events in the last week/).waitFor();
    await page.locator(".past__bar[href]").last().click();

    await page.getByRole("complementary", { name: "Event 1" }).waitFor();
    assert.match(page.url(), /at=1$/);
  });

  test("stays open from one stream to the next, and knows one without events", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "orders", { n: 1 });
    const page = await open(t, linkTo(gateway, "orders"));

    await page.getByText("Events over time").click();
    await page.getByText(/^1 event in the last hour/).waitFor();
    await page.goto(linkTo(gateway, "none"));

    await page.getByText("No events have been published yet.").waitFor();
  });

  test("names its busiest step, and says what was trimmed", () => {
    const from = new Date(2030, 0, 1, 12).getTime();
    const activity = { from, until: from + 180_000, after: 4, counts: [1, 7, 2], oldestAvailable: 5 };

    assert.match(inWords(activity, "last hour"), /^10 events in the last hour\. The peak was 7 events between .*12:01 and 12:02\. Trimmed events/);
    assert.equal(inWords({ ...activity, counts: [0, 3, 0], after: 7 }, "last day"), "3 events in the last day.");
    assert.equal(inWords({ ...activity, counts: [0, 0, 0], after: 7 }, "last day"), "0 events in the last day.");
  });
});
