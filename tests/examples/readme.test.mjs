// engines: sqlite
// builds: release
// tools: chromium
//
// The examples of README.md, except those that captured_table.test.mjs runs.

import { readFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { until } from "../support/wait.mjs";

describe("README.md", () => {
  const open = sharedBrowser();

  test("curl's numbers reach the dashboard's chart, the embedded chart, curl, and a web page over WebSocket and SSE", async (t) => {
    const manual = await openManualPage(t, "README.md");
    const site = manual.url(5173);
    // This is what `./dev run` does after it has built the program.
    await manual.start("gateway", `mkdir data; streamld serve --store data/streamld.db --allow-origin ${site}`);
    await manual.run({ until: "Make any table live" });
    await manual.start("web", `python3 -m http.server ${new URL(site).port} --bind 127.0.0.1`);
    await manual.listening(5173);
    await until(() => manual.output("subscriber").includes('{"temperature":30}'), "the event from SQL");

    const [, chartPath] = /<http:\/\/127\.0\.0\.1:8080(\/#.*?)>/.exec(await readFile(new URL("../../README.md", import.meta.url), "utf8"));
    const charts = [await open(t, manual.url() + chartPath), await open(t, site)];
    for (const chart of charts) await chart.getByText("max 30").waitFor();

    const page = await open(t, "about:blank");
    const logged = [];
    page.on("console", (message) => message.type() === "log" && logged.push(message.text()));
    await page.goto(`${site}/events.html`);
    await manual.shell(`streamld publish demo '{"temperature":31}'`);

    for (const transport of ["WebSocket", "SSE"]) await until(() => logged.includes(`${transport} {temperature: 31}`), transport);
    for (const chart of charts) await chart.getByText("max 31").waitFor();
  });
});
