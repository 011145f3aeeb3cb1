// The responsiveness of the dashboard's rows view while rows change 100 times per second:
//   STREAMLD_BIN=... node tests/bench/dashboard_rows.mjs [ROWS [ROUNDS]]

import { setTimeout as pause } from "node:timers/promises";
import { deadline, launchBrowser } from "../support/browser.mjs";
import { linkTo, publishRows } from "../support/dashboard.mjs";
import { Gateway } from "../support/gateway.mjs";

const [rows = 50_000, rounds = 5] = process.argv.slice(2).map(Number);
const random = (limit) => Math.floor(Math.random() * limit);
const rowOf = (id) => [id, { id, name: `Customer ${random(1e6)}`, status: "paid", total: random(1e5) / 100, address: { city: "Oslo" } }];
const figures = {};

function record(name, value) {
  figures[name] = [...(figures[name] ?? []), Math.round(value)].sort((a, b) => a - b);
}

async function measure(page, url) {
  page.setDefaultTimeout(deadline);
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable");
  const metrics = async () => Object.fromEntries((await session.send("Performance.getMetrics")).metrics.map(({ name, value }) => [name, value]));
  const time = async (name, action) => {
    const { ThreadTime } = await metrics();
    const start = performance.now();
    await action();
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));
    record(`${name}, until the next frame (ms)`, performance.now() - start);
    record(`${name}, CPU of the main thread (ms)`, 1000 * ((await metrics()).ThreadTime - ThreadTime));
  };
  await time("load", async () => {
    await page.goto(url);
    await page.getByText(`${rows.toLocaleString("en")} rows`, { exact: true }).waitFor();
  });
  for (const name of ["name", "total"]) {
    await page.getByRole("button", { name }).focus();
    await time(`sort by ${name}`, () => page.keyboard.press("Enter"));
  }
  const before = await metrics();
  await pause(4000);
  const after = await metrics();
  record("main thread busy (%)", (100 * (after.ThreadTime - before.ThreadTime)) / (after.Timestamp - before.Timestamp));
  await page.getByRole("grid").focus();
  for (let i = 0; i < 20; i += 1) await time("Page Down", () => page.keyboard.press("PageDown"));
  await page.keyboard.press("/");
  await time("search", () => page.keyboard.insertText("123"));
  await session.send("HeapProfiler.collectGarbage");
  record("heap (MB)", (await metrics()).JSHeapUsedSize / 1e6);
  await page.close();
}

const gateway = await new Gateway().start();
const browser = await launchBrowser();
const publishes = [];
let changes;
try {
  for (let id = 0; id < rows; id += 2000)
    await publishRows(
      gateway,
      "s",
      Array.from({ length: Math.min(2000, rows - id) }, (_, i) => rowOf(id + i)),
    );
  const start = performance.now();
  changes = setInterval(() => {
    while (publishes.length < (performance.now() - start) / 10) publishes.push(publishRows(gateway, "s", [rowOf(random(rows))]));
  }, 10);
  for (let round = 0; round < rounds; round += 1) await measure(await browser.newPage(), linkTo(gateway, "s", "/rows"));
} finally {
  clearInterval(changes);
  await Promise.allSettled(publishes);
  await browser.close();
  await gateway.discard();
}
for (const [name, values] of Object.entries(figures)) console.log(`${name}: median ${values[values.length >> 1]}, ${values[0]} to ${values.at(-1)}`);
