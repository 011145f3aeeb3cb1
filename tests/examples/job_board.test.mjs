// engines: sqlite
// builds: release
// tools: chromium
//
// The commands of docs/guides/job-board.md, and web/examples/board.html in Chromium.

import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { shows } from "../support/web_page.mjs";
import { startJob } from "./support/job.mjs";

const path = "docs/guides/job-board.md";

describe("the board of jobs", () => {
  const open = sharedBrowser();

  it("shows the state and the log of each job", async (t) => {
    const guide = await openManualPage(t, path);
    await copyFile(new URL("job.sh", import.meta.url), `${guide.dir}/job.sh`);
    await guide.run({ until: "Back up the board" });
    const tokenOf = async (name) => (await guide.shell(`cut -d' ' -f1 ${name}.token`)).trim();
    const page = await open(t, `${guide.url()}/examples/board.html`);
    async function enter(token) {
      await page.getByLabel("Token").fill(token);
      await Promise.all([page.waitForEvent("load"), page.getByRole("button").click()]);
    }
    const env = { JOB_BOARD: "board", STREAMLD_TOKEN: await tokenOf("job") };
    const start = (name, command, options) => startJob(t, { base: guide.url() }, name, command, { env, ...options });
    const newest = (part) => `details:first-child ${part}`;

    await t.test("only with the viewer's token, which cannot publish", async () => {
      await enter("a-wrong-token-0123456789");
      await enter(env.STREAMLD_TOKEN);
      await page.getByLabel("Token").waitFor();
      await shows(page, "summary");
      await enter(await tokenOf("viewer"));
      await guide.shell("streamld publish board 1 --token-file viewer.token", { fails: true });
    });

    await t.test("of the guide's commands", async () => {
      await shows(page, "[role=status], summary", "Live", "job.test.1 failed with status 3", "job.build.1 passed");
      await page.getByText("job.build.1").click();
      await shows(page, "pre", "", "compiling\nlinking\n");
    });

    await t.test("of the crontab, until a restore removes it", async () => {
      await guide.run();
      const crontab = namedBlock(path, "crontab").replace("http://127.0.0.1:8080", guide.url());
      const commands = crontab.replace("0 3 * * * ", "").replace("/opt/jobs", guide.dir).replace("\\%", "%");
      await guide.shell(`echo 'echo done' > report; chmod +x report; env -i PATH="$PATH" sh -a <<'END'\n${commands}END`);
      await page.getByText(/^job\.report\.\d+ passed$/).waitFor();

      await guide.shell("streamld restore streamld.db backup.db");
      await shows(page, "[role=status], summary", "Live", "job.test.1 failed with status 3", "job.build.1 passed");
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
      await guide.shell("streamld trim board --keep 1 --yes --store streamld.db");
      await guide.start("gateway", "streamld serve --config streamld.conf"); // Its cache may still have the states.
      await page.reload();
      await shows(page, "[role=status], summary", "Live", "job.killed failed");
    });

    await t.test("in a copy of the page on another origin, with the tokens and rules in a server's files", async () => {
      await guide.shell(`
        mkdir etc public
        printf 'tokens = etc/tokens\\nallow-origin = ${guide.url(3000)}\\n' > etc/streamld.conf
        ${namedBlock(path, "server").replaceAll("/etc/streamld", "etc").replace("systemctl restart streamld", "")}
        curl -f ${guide.url()}/examples/board.html | sed 's|"\\.\\./|"${guide.url()}/|' > public/index.html`);
      await guide.start("gateway", "streamld serve --config etc/streamld.conf");
      await guide.start("web", `python3 -m http.server ${new URL(guide.url(3000)).port} --bind 127.0.0.1 --directory public`);
      await guide.listening(3000);

      await page.goto(guide.url(3000));
      await enter(await tokenOf("viewer"));
      await shows(page, "[role=status], summary", "Live", "job.killed failed");
      assert.match(await guide.shell("streamld retention board --token-file viewer.token"), /\b7d\b/);
      assert.match(await guide.shell("streamld retention job.killed --token-file viewer.token"), /\b7d\b/);
    });
  });
});
