// engines: sqlite
// builds: release
// tools: chromium
//
// docs/tutorial.md, with its web page open in Chromium.

import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

describe("the tutorial", () => {
  const open = sharedBrowser();

  test("the web page shows live events, resumes after a restart and reports a gap and a restore", async (t) => {
    const manual = await openManualPage(t, "docs/tutorial.md");
    await manual.run({ until: "5. Watch an event arrive" });
    await manual.listening(8000);
    const page = await open(t, manual.url(8000, "localhost"));
    const lines = () => page.locator("#status, li").allTextContents();
    const shows = (...expected) => until(async () => String(await lines()) === String(expected), `the page shows ${expected}`);
    await shows("Connected", "1: tea", "2: coffee");

    await manual.run({ until: "6. Publish while the gateway is down" });
    await shows("Connected", "1: tea", "2: coffee", "3: milk");

    await manual.stop("gateway", "SIGINT");
    await shows("Reconnecting", "1: tea", "2: coffee", "3: milk");
    await manual.run({ until: "7. See a gap" });
    await shows("Connected", "1: tea", "2: coffee", "3: milk", "4: sugar");

    await manual.run();
    await page.reload();
    await shows("Connected", "Some orders are missing (trimmed)", "3: milk", "4: sugar");

    await manual.stop("gateway", "SIGINT");
    await manual.shell("streamld backup streamld.db backup.db && rm streamld.db* && streamld restore streamld.db backup.db");
    await manual.start("gateway", `streamld serve --allow-origin ${manual.url(8000, "localhost")}`);
    await shows("Connected", "Some orders are missing (epoch)", "3: milk", "4: sugar");
  });
});
