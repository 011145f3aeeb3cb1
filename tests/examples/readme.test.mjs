// engine: sqlite
// The examples of README.md, except those that captured_table.test.mjs runs.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../browser/support/browser.mjs";
import { until } from "../integration/support/wait.mjs";
import { openManualPage } from "./support/manual_page.mjs";

describe("README.md", () => {
  const open = sharedBrowser();

  test("events from curl and SQL reach curl and a web page of another origin", async (t) => {
    const manual = await openManualPage(t, "README.md");
    const site = manual.url(5173, "localhost");
    // This is what `./dev run` does after it has built the program.
    await manual.start("gateway", `mkdir data; streamld serve --store data/streamld.db --allow-origin ${site}`);
    await manual.run({ until: "Make any table live" });
    await manual.start("web", `python3 -m http.server ${new URL(site).port} --bind 127.0.0.1`);
    await manual.listening(5173);

    const page = await open(t, "about:blank");
    const logged = [];
    page.on("console", (message) => message.type() === "log" && logged.push(message.text()));
    await page.goto(site);

    await until(() => logged.length === 2, "two lines in the console");
    assert.deepEqual(logged, ["{hello: world}", "{from: sql}"]);
  });
});
