// engines: sqlite
// builds: release
// tools: chromium
//
// Runs docs/guides/react.md with Vite, and uses the application in Chromium. Installing React and Vite needs the network,
// so they come from this repository instead.

import assert from "node:assert/strict";
import { mkdir, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { assertExcerpts, namedBlock } from "../support/named_block.mjs";
import { shows } from "../support/web_page.mjs";
import { openGuideWithFiles } from "./support/guide_with_files.mjs";

const repository = fileURLToPath(new URL("../..", import.meta.url));

async function installPackages(directory) {
  const modules = join(directory, "node_modules");
  for (const name of ["react", "react-dom", "vite", ".bin/vite"]) {
    await mkdir(dirname(join(modules, name)), { recursive: true });
    await symlink(join(repository, "tests/node_modules", name), join(modules, name));
  }
}

async function send(page, text) {
  await page.getByLabel("Message").fill(text);
  await page.getByRole("button", { name: "Send" }).click();
}

describe("the guide to React", () => {
  const open = sharedBrowser();

  it("has excerpts of the example's source", () => assertExcerpts("docs/guides/react.md", "tests/examples/react"));

  it("shows messages and each state, through Vite's proxy and with CORS", async (t) => {
    const replace = {
      "npx vite": "NO_COLOR=1 npx --offline vite",
      // Otherwise Vite 6 discovers this module late, and reloads the page at an unpredictable moment.
      "export default {": 'export default { optimizeDeps: { include: ["react/jsx-dev-runtime"] },',
    };
    const guide = await openGuideWithFiles(t, "docs/guides/react.md", "react", { replace });
    await guide.run({ until: "Run the example" });
    const install = namedBlock("docs/reference/client.md", "install").replace("http://127.0.0.1:8080", guide.url());
    await guide.shell(install.replace("npm install", "npm install --offline --no-audit"));
    await installPackages(guide.dir);
    await guide.run();
    const page = await open(t, guide.url(5173, "localhost"));
    await shows(page, "h1, p", "No topic", "No messages yet.", "Connected (websocket)");

    await send(page, "Hello");
    await shows(page, "li", "Hello");
    page.once("dialog", (dialog) => dialog.accept("Lunch"));
    await page.getByRole("button", { name: "Change topic" }).click();
    await shows(page, "h1", "Lunch");
    await guide.shell(`streamld publish chat '{"text":"Hello from the backend"}'`);
    await shows(page, "li", "Hello", "Hello from the backend");

    await guide.shell(`curl -fsS -X POST '${guide.url()}/streams/chat/events?key=1&tombstone=true'`);
    await shows(page, "li", "Hello", "Hello from the backend", "Deleted");

    await guide.shell(`seq -f '{"text":"%g"}' 20 | streamld publish chat --ndjson`);
    await page.reload();
    const numbers = Array.from({ length: 20 }, (_, index) => index + 1);
    await shows(page, "li", ...numbers);
    await page.getByRole("button", { name: "Load older messages" }).click();
    await shows(page, "li", "Hello", "Hello from the backend", "Deleted", ...numbers);

    await guide.shell("streamld delete chat --yes");
    await shows(page, "li, section p", "Earlier messages are no longer available.", "No messages yet.");
    await send(page, "Again");
    await shows(page, "li", "Again");

    // Vite reloads the page when src/client.ts changes.
    const directSocket = page.waitForEvent("websocket", (socket) => socket.url().startsWith(guide.url().replace("http", "ws")));
    await guide.start("gateway", `streamld serve --allow-origin ${guide.url(5173, "localhost")}`);
    await guide.shell(`sed -i 's|createClient()|createClient({ url: "${guide.url()}" })|' src/client.ts`);
    await directSocket;
    await shows(page, "h1, li, [role=status]", "Lunch", "Again", "Connected (websocket)");
    await guide.shell("streamld close chat");
    await shows(page, "section p", "This chat is closed.");
    await send(page, "Too late");
    assert.match(await page.getByRole("alert").textContent(), /^Could not send "Too late": ./);

    await guide.stop("gateway");
    await page.reload();
    await shows(page, "p", "Loading…", "Not connected");
    await guide.shell("(umask 077; streamld token make --subscribe '*' > tokens)");
    await guide.start("gateway", `streamld serve --tokens tokens --allow-origin ${guide.url(5173, "localhost")}`);
    assert.match(await page.getByRole("alert").textContent(), /^Could not load messages: ./);
  });
});
