// engines: sqlite
// builds: release
// tools: chromium flask proxies
// load: long
//
// Runs the Flask application of docs/guides/htmx.md, and uses its page in Chromium, directly and behind the documented nginx.

import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { basename, join } from "node:path";
import { describe, it } from "node:test";
import { deadline, launchBrowser, sharedBrowser } from "../support/browser.mjs";
import { makeCertificate } from "../support/certificate.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { configuration } from "../support/manual_site.mjs";
import { changed, manualBlock, runPastedBlock, startServer } from "../support/proxies.mjs";
import { python } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const flask = `${python} -m flask`;

async function runGuide(t, replace) {
  const guide = await openManualPage(t, "docs/guides/htmx.md", { replace });
  for (const script of ["htmx.org/dist/htmx.min.js", "htmx-ext-sse/sse.js"]) {
    await cp(new URL(`../node_modules/${script}`, import.meta.url), join(guide.dir, "static", basename(script)));
  }
  await guide.run();
  await guide.listening(3000);
  return guide;
}

/** Returns the site's URL, and a function that starts or restarts its gateway. */
async function startNginx(t, guide) {
  const block = changed(configuration("nginx", "path"), [
    ["127.0.0.1:8080", new URL(guide.url()).host],
    ["server {", `server { location / { proxy_pass ${guide.url(3000)}; }`],
  ]);
  const proxy = await startServer(t, {}, async (server) => runPastedBlock.nginx(server, block, await makeCertificate(server.folder)));
  const config = proxy.write("streamld.conf", changed(manualBlock("gateway-path"), [["app.example", `localhost:${proxy.port}`]]));
  const command = `streamld serve --store sqlite:app.db --jwt-keys jwt.key --jwt-leeway 0s --token-cookie live --config ${config}`;
  return { site: `https://localhost:${proxy.port}`, restartGateway: () => guide.start("gateway", command) };
}

/** Holds the page's requests for `url` until the returned function is called. */
async function hold(page, url) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(url, (route) => released.then(() => route.continue()));
  return release;
}

describe("the htmx guide", { concurrency: true }, () => {
  const open = sharedBrowser();

  it("adds, changes and removes rows in every tab", async (t) => {
    const guide = await runGuide(t, { "python3 -m flask": flask });
    const tabs = [await open(t, guide.url(3000)), await open(t, guide.url(3000))];
    const title = '<img src=x onerror="throw 1"> & é';

    await tabs[0].getByLabel("Title").fill(title);
    await tabs[0].getByRole("button", { name: "Add" }).click();
    for (const tab of tabs) await shows(tab, "li span", title);
    await tabs[1].getByRole("button", { name: "Done" }).click();
    for (const tab of tabs) await shows(tab, "li span", `${title} (done)`);
    await tabs[0].getByRole("button", { name: "Delete" }).click();
    for (const tab of tabs) await shows(tab, "li");
    assert.equal((await tabs[1].textContent("ul")).trim(), "");
  });

  it("closes the connections of pages in the back/forward cache, and updates a restored page", async (t) => {
    const guide = await runGuide(t, { "python3 -m flask": flask });
    const browser = await launchBrowser("--enable-bfcache");
    t.after(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(deadline);
    const titles = [];
    const add = async (title) => {
      titles.push(title);
      await fetch(`${guide.url(3000)}/tasks`, { method: "POST", body: new URLSearchParams({ title }) });
    };
    // Playwright's own methods do not support a page that was restored from the cache.
    const session = await page.context().newCDPSession(page);
    const evaluate = async (expression) => (await session.send("Runtime.evaluate", { expression })).result.value;
    const showsAll = () =>
      until(
        async () =>
          (await evaluate("[...document.querySelectorAll('li span')].map((span) => span.textContent).join()").catch(String)) === titles.join(),
        titles.join(),
      );

    for (let visit = 1; visit <= 7; visit += 1) {
      await page.goto(`${guide.url(3000)}/?visit=${visit}`);
      await evaluate(`window.visit = ${visit}`);
      await add(`task ${visit}`);
      await showsAll();
      // Chromium eventually evicts cached pages, so the arrival of the event alone proves nothing.
      await evaluate(
        "addEventListener('pagehide', () => sessionStorage.setItem('state', document.querySelector('section')['htmx-internal-data'].sseEventSource.readyState))",
      );
      if (visit > 1) assert.equal(await evaluate("Number(sessionStorage.state) === EventSource.CLOSED"), true);
    }

    await evaluate("history.back()");
    await until(async () => (await evaluate("window.visit").catch(String)) === 6, "the cached page");
    await showsAll();
    await add("after the return");
    await showsAll();
  });

  it("stays correct behind nginx through a restart, a trim and an expired cookie", async (t) => {
    const guide = await runGuide(t, { "python3 -m flask": `GATEWAY=/live ${flask}`, "httponly=True": "httponly=True, secure=True" });
    const { site, restartGateway } = await startNginx(t, guide);
    const send = async (method, path, body) => assert.equal((await fetch(guide.url(3000) + path, { method, body })).status, 204);
    const add = (title) => send("POST", "/tasks", new URLSearchParams({ title }));
    const sign = async (options) => (await guide.shell(`streamld token sign --key-file jwt.key ${options}`)).trim();
    await restartGateway();
    await add("a");
    const page = await open(t, site, { ignoreHTTPSErrors: true });
    const responseWith = (status) => page.waitForResponse((response) => response.status() === status);
    let listRequests = 0;
    page.on("request", (request) => (listRequests += request.url() === `${site}/tasks`));
    await add("b");
    await shows(page, "li span", "a", "b");

    // These events arrive together, so each new row must listen at once.
    await guide.stop("gateway");
    await add("c");
    await send("POST", "/tasks/3/done");
    await add("removed");
    await send("POST", "/tasks/4/done");
    await send("DELETE", "/tasks/4");
    await restartGateway();
    await shows(page, "li span", "a", "b", "c (done)");
    assert.equal(listRequests, 0);

    const reconnect = await hold(page, /\/live\//);
    await restartGateway();
    await send("DELETE", "/tasks/1");
    await guide.shell(
      `curl -f -X DELETE -H 'Authorization: Bearer ${await sign("--admin --publish tasks")}' '${guide.url()}/streams/tasks/events?through=8'`,
    );
    await Promise.all([responseWith(409), reconnect()]);
    await shows(page, "li span", "b", "c (done)");
    await add("d");
    await shows(page, "li span", "b", "c (done)", "d");

    // The token expires in real time. The first request for the list then fails, as during a deployment.
    await page.route(`${site}/tasks`, (route) => route.abort(), { times: 1 });
    await page.context().addCookies([{ name: "live", value: await sign("--subscribe tasks --expires 4s"), url: site, httpOnly: true }]);
    await Promise.all([responseWith(401), page.waitForResponse(`${site}/tasks`), restartGateway()]);
    await add("e");
    await shows(page, "li span", "b", "c (done)", "d", "e");
  });
});
