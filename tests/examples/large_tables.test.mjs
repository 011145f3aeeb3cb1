// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
//
// Runs docs/guides/large-tables.md with 100,000 rows, and uses its page in StrictMode. The test supplies the application's
// routes, which run the guide's queries.

import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFile, readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { shows } from "../support/web_page.mjs";

const entryPoint = `
  import { StrictMode } from "react";
  import { createRoot } from "react-dom/client";
  import { Chat } from "./Chat.jsx";
  createRoot(document.body).render(<StrictMode><Chat rooms={[1, 2]} /></StrictMode>);`;

async function startApplication(t, guide) {
  const database = new DatabaseSync(join(guide.dir, "chat.db"), { timeout: 60_000 });
  const queries = new Map([...(await readFile(join(guide.dir, "queries.sql"), "utf8")).matchAll(/-- (.*)\n(.*)/g)].map((match) => match.slice(1)));
  await copyFile(new URL("large_tables/Chat.jsx", import.meta.url), join(guide.dir, "Chat.jsx"));
  const script = await bundle("", { entryPoints: [], stdin: { contents: entryPoint, resolveDir: guide.dir, loader: "jsx" } });
  const application = { bytes: 0, database };
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://localhost");
    if (!queries.has(pathname)) return response.end(pathname === "/app.js" ? script : '<!doctype html><script defer src="/app.js"></script>');
    const json = JSON.stringify(database.prepare(queries.get(pathname)).all(Object.fromEntries(searchParams)));
    application.bytes += json.length;
    response.end(json);
  });
  await once(server.listen(new URL(guide.url(3000)).port, "127.0.0.1"), "listening");
  t.after(() => {
    server.close().closeAllConnections();
    database.close();
  });
  return application;
}

const messages = (newest, count) => Array.from({ length: count }, (_, index) => `message ${newest - index}`);

describe("the guide to large tables", () => {
  const open = sharedBrowser();

  it("shows the newest of 100,000 rows with search, scroll-back and unread counts", async (t) => {
    const rows = "INSERT INTO messages SELECT value, 1, 'message ' || value, value < 99999 FROM generate_series(1, 100000)";
    const guide = await openManualPage(t, "docs/guides/large-tables.md", { replace: { "(is_read, room)": `(is_read, room); ${rows}` } });
    await guide.run();
    const application = await startApplication(t, guide);
    const page = await open(t, "about:blank");
    page.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => (application.bytes += payload.length)));
    const sql = (text) => application.database.exec(text);

    await page.goto(guide.url(3000));
    await shows(page, "nav button, li", "Room 1 (2)", "Room 2 (0)", ...messages(100_000, 50));
    sql("INSERT INTO messages VALUES (100001, 1, 'message 100001', 0), (100002, 2, 'other', 0)");
    await shows(page, "nav button, li", "Room 1 (3)", "Room 2 (1)", ...messages(100_001, 50));
    assert.ok(application.bytes < 50_000, `${application.bytes} bytes`);

    await page.getByRole("button", { name: "Older" }).click();
    await shows(page, "li", ...messages(100_001, 100));
    sql("DELETE FROM messages WHERE id = 100001; UPDATE messages SET is_read = 1 WHERE id = 100000");
    await shows(page, "nav button, li", "Room 1 (1)", "Room 2 (1)", ...messages(100_000, 100));
    await page.getByLabel("Search").fill("E 7777");
    await shows(page, "li", ...messages(77_779, 10), "message 7777");

    let respond;
    const response = new Promise((resolve) => (respond = resolve));
    await page.route(/room=2/, (route) => response.then(() => route.continue()).catch(() => {}));
    await page.getByRole("button", { name: "Room 2" }).click();
    await shows(page, "li");
    respond();
    await shows(page, "li, [role=status]", "", "other");
  });
});
