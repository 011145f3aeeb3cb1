// engines: sqlite
// builds: release
// tools: chromium fastapi gunicorn
//
// Installs the Python client from a git URL and from its wheel, runs docs/guides/python.md, and uses its backend from Chromium.

import assert from "node:assert/strict";
import { copyFile, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { assertExcerpts } from "../support/named_block.mjs";
import { python } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";
import { openGuideWithFiles } from "./support/guide_with_files.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));
// The environments use Debian's pip, setuptools, httpx and web frameworks, so the test needs no network.
const createEnvironment = `${python} -m venv --without-pip --system-site-packages`;
const install = "python -m pip install --no-index --no-build-isolation --no-cache-dir";
const replace = {
  "python3 -m venv": createEnvironment,
  "pip install django gunicorn": "",
  "pip install": install,
  // The workers inherit an open connection. Using it mixes up responses only by chance, so any use is an error.
  "application = get_wsgi": `import os
def check_owner(response):
    assert vars(response.extensions["network_stream"]).setdefault("owner", os.getpid()) == os.getpid()
client._http.event_hooks["response"].append(check_owner)
client.publish("deploys", "started")
application = get_wsgi`,
  // A busy machine can need longer than the guide allows to respond, or to restart the gateway.
  ", timeout=3, retry_for=5": "",
  ", timeout=5, retry_for=15": "",
  "/path/to/streamld": `'"$PWD"'/repository`,
};

const prompt = "<b>Why</b> 日本?";
const textThrough = (length) => `${prompt} ${Array.from({ length }, (_, index) => `${index + 1} `).join("")}`;

async function ask(page, text) {
  await page.getByLabel("Prompt").fill(text);
  await page.getByRole("button").click();
}

async function readNotesConcurrently(guide) {
  const ids = Array.from({ length: 2000 }, (_, index) => index + 2);
  for (let start = 0; start < ids.length; start += 500) {
    const lines = ids.slice(start, start + 500).map((id) => JSON.stringify({ streamId: `note.${id}`, payload: `Note ${id}` }));
    const response = await fetch(`${guide.url()}/events`, {
      method: "POST",
      headers: { "content-type": "application/x-ndjson" },
      body: lines.join("\n"),
    });
    assert.ok(response.ok, await response.text());
  }
  const urls = `${guide.url(3000)}/notes/[${ids[0]}-${ids.at(-1)}]`;
  await guide.shell(`curl --parallel --parallel-immediate --parallel-max 8 --create-dirs -o 'responses/#1' '${urls}'`);
  for (const id of ids) assert.equal(await readFile(join(guide.dir, `responses/${id}`), "utf8"), `{"text": "Note ${id}"}`);
}

describe("the Python guide", () => {
  const open = sharedBrowser();

  it("has excerpts of the example's source", () => assertExcerpts("docs/guides/python.md", "tests/examples"));

  it("makes its web applications give up before gunicorn's timeout", async () => {
    const clients = (await readFile(join(root, "docs/guides/python.md"), "utf8")).match(/^client = [\s\S]*?\)$/gm);
    for (const client of clients) {
      const [, timeout, retryFor] = /timeout=(\d+), retry_for=(\d+)/.exec(client) ?? [];
      assert.ok(Number(timeout) + Number(retryFor) < 30, client);
    }
  });

  it("installs the package, gives 2,000 Django requests their own events, and relays a response through two crashes and a reload", async (t) => {
    const guide = await openGuideWithFiles(t, "docs/guides/python.md", "notes.py", { replace });
    // A new repository includes uncommitted changes, and is quick to clone.
    await guide.shell(`(
      mkdir -p repository/web; cd repository; cp -r '${root}/web/python' web; cp '${root}/.gitignore' .
      git init; git add .; git -c user.name=Test -c user.email=test@example.org commit --no-gpg-sign -m Test)`);
    await guide.run({ until: "Stream a model's response with FastAPI" });
    await guide.listening(3000);
    const note = `${guide.url(3000)}/notes/1`;
    assert.equal(await guide.shell(`curl ${note} -d text=Hello; curl ${note}`), '{"version": 1}{"text": "Hello"}');
    await readNotesConcurrently(guide);
    await guide.stop("django");

    const files = await guide.shell(`
      '${root}/gateway/package/release/make_wheel' .
      ${createEnvironment} from-wheel; source from-wheel/bin/activate
      ${install} "streamld-$(streamld --version | awk 'NR == 1 { print $2 }')-py3-none-any.whl"
      find from-wheel -type f`);
    assert.match(files, /\/streamld\/py\.typed$/m);
    assert.match(files, /\.dist-info\/(licenses\/)?LICENSE$/m);
    const html = await readFile(join(root, "web/examples/response.html"), "utf8");
    await writeFile(join(guide.dir, "index.html"), html.replaceAll("http://127.0.0.1:8080", guide.url()));
    await guide.run();
    await copyFile(new URL("support/fastapi_app.py", import.meta.url), join(guide.dir, "app.py"));
    await guide.start("backend", `python -m uvicorn app:app --port ${new URL(guide.url(8000)).port}`);
    await guide.listening(8000);

    const serve = `streamld serve --allow-origin ${guide.url(8000)}`;
    await guide.start("gateway", serve);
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
