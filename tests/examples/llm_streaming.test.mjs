// engines: sqlite
// builds: release
// tools: chromium
//
// Runs docs/guides/llm-streaming.md, and uses its page in Chromium.

import assert from "node:assert/strict";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { assertExcerpts } from "../support/named_block.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const path = "docs/guides/llm-streaming.md";
const beginning = "You asked: Why? ";
const complete = `${beginning}Reload this page while I am writing. The text so far comes back from the stream, and the rest follows as I produce it. No word is lost or repeated. `;

// The model pauses before its fourth word while the file "pause" exists, and throws at the word "crash".
const controlledDelay = `
    while (word === "Reload" && (await import("node:fs")).existsSync("pause")) await setTimeout(10);
    if (word === "crash") throw new Error("the model failed");`;

async function ask(page, prompt) {
  await page.getByLabel("Prompt").fill(prompt);
  await page.getByRole("button").click();
}

describe("the guide to LLM responses", () => {
  const open = sharedBrowser();

  it("has excerpts of the example's source", () => assertExcerpts(path, "."));

  it("resumes a response, and reports failed, expired and unknown ones", async (t) => {
    const guide = await openManualPage(t, path);
    await guide.run({ until: "Run the example" });
    const backend = join(guide.dir, "response.mjs");
    await writeFile(backend, (await readFile(backend, "utf8")).replace("await setTimeout(200);", controlledDelay));
    await guide.run();
    await guide.shell(`printf 'data: {"delta":"Hello"}\n\ndata: [DONE]\n\n' | streamld publish response.piped --sse --close`);
    assert.equal(await guide.shell("streamld tail response.piped --after 0 --format payload"), '{"delta":"Hello"}\n"[DONE]"\n');
    const site = guide.url(3000);
    const pause = join(guide.dir, "pause");
    const page = await open(t, site);

    await writeFile(pause, "");
    await ask(page, "Why?");
    await shows(page, "h1, p, output", "Why?", beginning, "Writing");
    await page.reload();
    await shows(page, "h1, p, output", "Why?", beginning, "Writing");
    await guide.stop("gateway");
    await rm(pause);
    await guide.start("gateway", `streamld serve --allow-origin ${site}`);
    await shows(page, "p, output", complete, "Complete");
    await page.reload();
    await shows(page, "p, output", complete, "Complete");

    await ask(page, "crash");
    await shows(page, "p, output", "You asked: ", "Interrupted");

    await guide.shell(`
      streamld publish response.demo '{"type":"start","prompt":"Demo"}' '{"type":"text","text":"Half a"}'
      streamld retention response.demo --close-after 1s`);
    await page.goto(`${site}/#demo`);
    await shows(page, "p, output", "Half a", "Interrupted");
    await guide.shell(`streamld publish response.stopped '{"type":"text","text":"Enough"}' --close`);
    await page.goto(`${site}/#stopped`);
    await shows(page, "p, output", "Enough", "Stopped");
    await page.goto(`${site}/#demo`);
    await guide.shell("streamld delete response.demo --yes");
    await page.reload();
    await shows(page, "p, output", "", "Expired");
    await page.goto(`${site}/#unknown`);
    await shows(page, "output", "Not found");

    const numbers = Array.from({ length: 1500 }, (_, index) => `${index + 1} `).join("");
    await guide.shell(`seq -f '{"type":"text","text":"%g "}' 1500 | streamld publish response.long --ndjson`);
    await page.goto(`${site}/#long`);
    await shows(page, "p", numbers);

    await writeFile(pause, "");
    await ask(page, "Why?");
    await shows(page, "p, output", beginning, "Writing");
    await guide.stop("backend");
    await guide.shell("streamld retention 'response.*' --close-after 1s");
    await shows(page, "p, output", beginning, "Interrupted");

    await guide.shell("streamld retention 'response.*' --expire-after 1s");
    await until(async () => (await (await fetch(`${guide.url()}/streams`)).json()).streams.length === 0, "all responses expire");
  });
});
