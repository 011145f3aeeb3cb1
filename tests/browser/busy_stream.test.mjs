// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
// load: alone
//
// A tail of a stream that never rests. It runs alone, since it measures: processor time and memory of the page, which
// a busy machine does not change.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { linkTo } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publishBatch } from "../support/http.mjs";

const perSecond = 1000;
const ticks = 10; // Batches a second.

describe("a busy stream", () => {
  const open = sharedBrowser();

  test("a thousand events a second leave the page most of its time", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "clicks"));
    await seen(page, await publishMore(gateway, 3000)); // More than the page keeps.
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Performance.enable", { timeDomain: "threadTicks" });

    const before = await busySeconds(devtools);
    const seconds = 8;
    let last;
    for (let i = 0; i < seconds * ticks; i += 1) {
      const pause = new Promise((resolve) => setTimeout(resolve, 1000 / ticks)); // The rate is what is tested.
      last = await publishMore(gateway, perSecond / ticks);
      await pause;
    }
    await seen(page, last);

    const busy = ((await busySeconds(devtools)) - before) / seconds;
    const busyMax = 0.6 * slowness();
    t.diagnostic(`${(busy * 100).toFixed(0)}% of a core, of ${(busyMax * 100).toFixed(0)}% allowed`);
    assert.ok(busy < busyMax, `the page's thread worked ${busy} s for each second of events`);
    await page.getByRole("button", { name: "Pause" }).click();
    await page.getByText("Paused", { exact: true }).waitFor();
  });

  test("memory does not grow with what was shown", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, linkTo(gateway, "clicks"));
    const devtools = await page.context().newCDPSession(page);
    await seen(page, await publishMore(gateway, 5000));
    const before = await heap(devtools);

    for (let i = 0; i < 8; i += 1) await seen(page, await publishMore(gateway, 5000));

    const grown = (await heap(devtools)) - before;
    t.diagnostic(`${before} bytes after 5,000 events, ${grown} more after 40,000 others`);
    assert.ok(grown < 2_000_000, `${grown} bytes more after 40,000 events, of which each has about 100`);
    const elements = await page.evaluate(() => document.querySelectorAll("*").length);
    assert.ok(elements < 1000, `${elements} elements`);
  });
});

/** Returns the last event's number. */
async function publishMore(gateway, count) {
  const values = Array.from({ length: count }, (_, i) => ({ click: i, page: "/checkout/basket", customer: { id: i % 97, country: "DE" } }));
  return (await publishBatch(gateway, "clicks", values)).last;
}

const seen = (page, number) => page.getByRole("gridcell", { name: number.toLocaleString("en"), exact: true }).waitFor();

/** How many times slower this processor is than the one that the bound is for, which does this work in 0.15 s. At least 1. */
function slowness() {
  const before = process.cpuUsage();
  for (let click = 0; click < 100_000; click += 1) JSON.parse(JSON.stringify({ click, page: "/checkout/basket" }));
  return Math.max(1, process.cpuUsage(before).user / 150_000);
}

async function busySeconds(devtools) {
  const { metrics } = await devtools.send("Performance.getMetrics");
  return metrics.find(({ name }) => name === "TaskDuration").value;
}

async function heap(devtools) {
  await devtools.send("HeapProfiler.collectGarbage");
  return (await devtools.send("Runtime.getHeapUsage")).usedSize;
}
