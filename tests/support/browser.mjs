// Debian's Chromium, driven by playwright-core; one for all tests of a file.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { env, getuid } from "node:process";
import { after, before } from "node:test";
import { chromium } from "playwright-core";
import { patient } from "./scale.mjs";

// The headless shell has the same engine as the full browser, and needs less than half the CPU time.
const candidates = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
const program = env.CHROMIUM ?? candidates.map((name) => `/usr/bin/${name}`).find(existsSync);
const flags = [
  // It must not look for the outside world, which a closed machine does not have.
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--no-first-run",
  // Chromium's sandbox refuses root.
  ...(getuid() === 0 ? ["--no-sandbox"] : []),
];

export const deadline = patient(60) * 1000; // Milliseconds: two busy cores are slow, a wait ends when it may.

export function launchBrowser(...more) {
  assert.ok(program, "Chromium is missing (./dev setup installs it)");
  const ignoreDefaultArgs = more.includes("--enable-bfcache") ? ["--disable-back-forward-cache"] : [];
  return chromium.launch({ executablePath: program, args: [...flags, ...more], ignoreDefaultArgs, timeout: deadline });
}

/** For a `describe`: `open(t, url)` gives a page of its own, whose faults are the test's. */
export function sharedBrowser(...more) {
  let browser;
  before(async () => {
    browser = await launchBrowser(...more);
  });
  after(() => browser?.close());

  return async function open(t, url, options = {}) {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
    context.setDefaultTimeout(deadline);
    const page = await context.newPage();
    const faults = [];
    page.on("pageerror", (error) => faults.push(error.stack));
    t.after(async () => {
      await context.close();
      assert.deepEqual(faults, [], "errors that the page did not catch");
    });
    await page.goto(url);
    return page;
  };
}
