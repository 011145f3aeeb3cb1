// ./dev screenshot [DIRECTORY]: takes screenshots of the dashboard of a gateway with live traffic.
// Without a directory it writes the images in docs/images/. With one, it writes every view there: at 375 and
// 1280 px, light and dark.

import { stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { argv } from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { launchBrowser } from "../../support/browser.mjs";
import { tokenLines, tokenOf } from "../../support/credentials.mjs";
import { Gateway } from "../../support/gateway.mjs";
import { seedChecks } from "../../support/status_page.mjs";
import { startShop } from "./shop.mjs";
import { emptyViews, shopViews, tokenViews } from "./views.mjs";

const images = fileURLToPath(new URL("../../../docs/images/", import.meta.url));
const imageBytesMax = 200_000;
const chartMilliseconds = 64_000; // The overview's chart is full after one minute.

const [, , directory] = argv;
const browser = await launchBrowser("--font-render-hinting=none", "--disable-lcd-text");
const gateway = new Gateway({ engine: "sqlite" });
try {
  await gateway.start();
  await (directory ? writeAllViews() : writeManualImages());
} finally {
  await browser.close();
  await gateway.discard();
}

async function writeManualImages() {
  const stopShop = await startShop(gateway);
  try {
    const page = await openPage({ viewport: { width: 1280, height: 738 } });
    await delay(chartMilliseconds);
    await page.getByText("warehouse-export").waitFor();
    await writeImage(page, "dashboard.png");
  } finally {
    await stopShop();
  }

  await seedChecks(gateway);
  const statusPage = await openPage({ viewport: { width: 1280, height: 962 } });
  await statusPage.goto(`${gateway.base}/examples/status.html`);
  await statusPage.getByText("Live", { exact: true }).waitFor();
  await statusPage.getByText("services up").waitFor();
  await writeImage(statusPage, "status-page.png");
}

async function writeImage(page, name) {
  const path = join(images, name);
  await page.screenshot({ path });
  const { size } = await stat(path);
  if (size > imageBytesMax) throw new Error(`${path} has ${size} bytes; the limit is ${imageBytesMax}`);
  console.log(path);
}

async function writeAllViews() {
  const openPages = async () => [
    await openPage({ viewport: { width: 1280, height: 800 } }),
    await openPage({ viewport: { width: 375, height: 740 }, isMobile: true, hasTouch: true }),
  ];
  const emptyPages = await openPages();
  await writeViews(emptyPages, emptyViews);
  for (const page of emptyPages) await page.close();
  // After a restart, the overview does not count the shop's initial events as traffic.
  await gateway.stop();
  await gateway.start();

  const stopShop = await startShop(gateway);
  const pages = await openPages();
  try {
    await delay(chartMilliseconds);
    await writeViews(pages, shopViews);
  } finally {
    await stopShop();
  }
  for (const page of pages) await openView(page, shopViews.overview);
  await gateway.stop();
  for (const page of pages) {
    await page.getByText("Not updated since").waitFor();
    await capture(page, "overview-disconnected");
  }

  const tokens = join(gateway.dir, "tokens");
  await writeFile(tokens, tokenLines({ publisher: { publish: ["*"] } }), { mode: 0o600 });
  await gateway.start("--tokens", tokens);
  await writeViews(await openPages(), tokenViews(tokenOf("publisher")));
  console.log(directory);
}

async function openPage(options) {
  const page = await browser.newPage(options);
  // Inter stands in for the system font of a desktop, which a build machine lacks.
  await page.addInitScript(() =>
    addEventListener("DOMContentLoaded", () => document.documentElement.style.setProperty("--sans", "Inter, system-ui")),
  );
  await page.goto(gateway.base);
  return page;
}

async function writeViews(pages, views) {
  for (const [name, view] of Object.entries(views))
    for (const page of pages) {
      await openView(page, view);
      await capture(page, name);
    }
}

async function openView(page, { hash, open, shows }) {
  // The event makes the dashboard draw the view again if the address is the same.
  await page.evaluate((address) => {
    history.replaceState(null, "", address);
    dispatchEvent(new HashChangeEvent("hashchange"));
  }, hash);
  await open?.(page);
  await page.getByText(shows).first().waitFor();
}

async function capture(page, name) {
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    const path = join(directory, `${name}-${page.viewportSize().width}-${colorScheme}.png`);
    await page.screenshot({ path, animations: "disabled" });
  }
}
