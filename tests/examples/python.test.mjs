// engine: sqlite
// Installs the Python client from a git URL and from its wheel, runs docs/guides/python.md, and uses its page in Chromium.

import assert from "node:assert/strict";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../browser/support/browser.mjs";
import { python } from "../integration/support/tools.mjs";
import { until } from "../integration/support/wait.mjs";
import { openManualPage } from "./support/manual_page.mjs";
import { shows } from "./support/web_page.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
// The environments use Debian's pip, setuptools, httpx and FastAPI, so the test needs no network.
const createEnvironment = `${python} -m venv --without-pip --system-site-packages`;
const install = "python -m pip install --no-index --no-build-isolation --no-cache-dir";
const replace = {
  "python3 -m venv": createEnvironment,
  "pip install fastapi uvicorn": "",
  "pip install": install,
  "/path/to/streamld": `'"$PWD"'/repository`,
  // The model pauses before a word while the file "pause-WORD" exists, and fails at the word "crash".
  "await asyncio.sleep(0.2)": `import os
        while os.path.exists(f"pause-{word}"):
            await asyncio.sleep(0.01)
        assert word != "crash"
        await asyncio.sleep(0.001)`,
};

const prompt = "<b>Why</b> 日本?";
const textThrough = (length) => `${prompt} ${Array.from({ length }, (_, index) => `${index + 1} `).join("")}`;

async function ask(page, text) {
  await page.getByLabel("Prompt").fill(text);
  await page.getByRole("button").click();
}

describe("the Python guide", () => {
  const open = sharedBrowser();

  it("installs the package, and relays a response through two crashes and a reload", async (t) => {
    const guide = await openManualPage(t, "docs/guides/python.md", { replace });
    // A new repository includes uncommitted changes, and is quick to clone.
    await guide.shell(`(
      mkdir -p repository/web; cd repository; cp -r '${root}/web/python' web; cp '${root}/.gitignore' .
      git init; git add .; git -c user.name=Test -c user.email=test@example.org commit --no-gpg-sign -m Test)`);
    await guide.run({ until: "Stream a model's response with FastAPI" });

    const files = await guide.shell(`
      '${root}/gateway/package/release/make_wheel' .
      ${createEnvironment} from-wheel; source from-wheel/bin/activate
      ${install} "streamld-$(streamld --version | awk 'NR == 1 { print $2 }')-py3-none-any.whl"
      find from-wheel -type f`);
    assert.match(files, /\/streamld\/py\.typed$/m);
    assert.match(files, /\.dist-info\/(licenses\/)?LICENSE$/m);
    await guide.run();
    await guide.listening(8000);

    const serve = `streamld serve --jwt-keys jwt.key --allow-origin ${guide.url(8000)}`;
    const pauses = [40, 80];
    for (const word of pauses) await writeFile(join(guide.dir, `pause-${word}`), "");
    const page = await open(t, guide.url(8000));
    await ask(page, prompt);
    for (const word of pauses) {
      await shows(page, "p, output", textThrough(word - 1), "Writing");
      await page.reload();
      await shows(page, "p, output", textThrough(word - 1), "Writing");
      const logged = guide.output("backend").length;
      await guide.stop("gateway", "SIGKILL");
      await rm(join(guide.dir, `pause-${word}`));
      await until(() => guide.output("backend").includes("retrying", logged), "the backend notices the outage");
      await guide.start("gateway", serve);
    }
    await shows(page, "p, output", textThrough(120), "Complete");

    await ask(page, "Half a crash");
    await shows(page, "p, output", "Half a ", "Interrupted");
  });
});
