// engines: sqlite
// builds: release
// tools: chromium
//
// The commands and the page of docs/guides/job-board.md, in Chromium.

import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { shows } from "../support/web_page.mjs";
import { startJob } from "./support/job.mjs";

describe("the board of jobs", () => {
  const open = sharedBrowser();

  it("shows the state and the log of each job", async (t) => {
    const guide = await openManualPage(t, "docs/guides/job-board.md");
    await copyFile(new URL("job.sh", import.meta.url), `${guide.dir}/job.sh`);
    await guide.run();
    await guide.listening(3000);
    const page = await open(t, guide.url(3000));
    const start = (name, command, options) => startJob(t, { base: guide.url() }, name, command, { env: { JOB_BOARD: "board" }, ...options });
    const newest = (part) => `details:first-child ${part}`;

    await t.test("of the guide's commands", async () => {
      await shows(page, "[role=status], summary", "Live", "job.test.1 failed", "job.build.1 passed");
      await page.getByText("job.build.1").click();
      await shows(page, "pre", "", "compiling\nlinking\n");
    });

    await t.test("while it runs, with markup as text, and with a divided line in one piece", async () => {
      const name = "job.<i>a & b</i>";
      const job = start(name, "echo '<img src=x>'; cat");
      await shows(page, newest("summary"), `${name} running`);
      await page.getByText(name).click();
      await shows(page, newest("pre"), "<img src=x>\n");
      await page.getByText(name).click(); // The layout of the long line would take seconds.

      const line = "é".repeat(600_000);
      job.stdin.end(`${line}\nend\n`);

      await shows(page, newest("summary"), `${name} passed`);
      await shows(page, newest("pre"), `<img src=x>\n${line}\nend\n`);
      assert.equal(await page.locator("main i, main img").count(), 0);
    });

    await t.test("after it was killed", async () => {
      const job = start("job.killed", "echo a; cat", { leaseSeconds: 4 });
      await page.getByText("job.killed").click();
      await shows(page, newest("pre"), "a\n");

      process.kill(-job.pid, "SIGKILL");

      await shows(page, newest("summary"), "job.killed failed");
      await page.getByText("The log is incomplete").waitFor();
    });

    await t.test("that remains after old states were deleted", async () => {
      await guide.shell("streamld trim board --keep 1 --yes");
      await page.reload();
      await shows(page, "[role=status], summary", "Live", "job.killed failed");
    });
  });
});
