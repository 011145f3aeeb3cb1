// engines: sqlite
// builds: release
// tools: proxies chromium
//
// The page of docs/guides/login.md behind the configuration "nginx with a login" of docs/operations/proxies.md.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { makeCertificate } from "../support/certificate.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { configuration } from "../support/manual_site.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { changed, runPastedBlock, startServer } from "../support/proxies.mjs";
import { shows } from "../support/web_page.mjs";

const path = "docs/guides/login.md";

async function startSiteWithLogin(t) {
  const guide = await openManualPage(t, path);
  await guide.run();
  const page = changed(await guide.shell("cat orders.html"), [
    [guide.url(), "/live"],
    [", token }", " }"],
  ]);
  const proxy = await startServer(t, {}, async (server) => {
    const block = changed(configuration("nginx", "path"), [
      ["127.0.0.1:8080", new URL(guide.url()).host],
      ["#login ", ""],
      ["/etc/nginx/htpasswd", server.write("htpasswd", "alice:{PLAIN}secret\n")],
      ["server_name", `location = /orders.html { alias ${server.write("orders.html", page)}; } server_name`],
    ]);
    return runPastedBlock.nginx(server, block, await makeCertificate(server.folder));
  });
  const origin = `https://localhost:${proxy.port}`;
  await guide.start("gateway", changed(namedBlock(path, "proxy"), [["https://app.example", origin]]));
  return { guide, origin };
}

describe("nginx with a login", () => {
  const open = sharedBrowser();

  it("shows a user's rows, and their changes", async (t) => {
    const { guide, origin } = await startSiteWithLogin(t);
    const page = await open(t, `${origin}/orders.html`, { ignoreHTTPSErrors: true, httpCredentials: { username: "alice", password: "secret" } });
    await shows(page, "li", "tea");

    await guide.shell(`sqlite3 -cmd '.timeout 5000' shop.db "INSERT INTO orders VALUES (3, 'alice', 'jam')"`);

    await shows(page, "li", "tea", "jam");
  });

  it("passes only the name of an authenticated user", async (t) => {
    const { guide, origin } = await startSiteWithLogin(t);
    const statusOf = (stream, options) =>
      guide.shell(`curl -k -o /dev/null -w '%{http_code}' -H 'Origin: ${origin}' ${options} ${origin}/live/streams/${stream}/events`);

    assert.equal(await statusOf("orders.alice", "-u alice:secret"), "200");
    assert.equal(await statusOf("orders.alice", "-u alice:wrong"), "401");
    assert.equal(await statusOf("orders.bob", "-u alice:secret -H 'X-Forwarded-User: bob'"), "403");
  });
});
