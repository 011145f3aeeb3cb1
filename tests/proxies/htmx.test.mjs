// engines: sqlite
// builds: release
// tools: chromium flask proxies
// load: long
//
// Runs the Flask application of docs/guides/htmx.md, and uses its page in Chromium, directly and behind the documented nginx.
// The guide of 0.4.0, for htmx 2, must keep working too.

import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { basename, join } from "node:path";
import { describe, it } from "node:test";
import { openGuideWithFiles } from "../examples/support/guide_with_files.mjs";
import { deadline, launchBrowser, sharedBrowser } from "../support/browser.mjs";
import { makeCertificate } from "../support/certificate.mjs";
import { configuration } from "../support/manual_site.mjs";
import { parseMetrics, sum } from "../support/metrics.mjs";
import { assertExcerpts } from "../support/named_block.mjs";
import { changed, manualBlock, runPastedBlock, startServer } from "../support/proxies.mjs";
import { python } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const flask = `${python} -m flask`;

const currentGuide = { path: "docs/guides/htmx.md", scripts: ["htmx.org/dist/htmx.min.js", "htmx.org/dist/ext/hx-sse.min.js"] };
const htmx2Guide = { path: "tests/proxies/support/htmx_2.md", scripts: ["htmx-2/dist/htmx.min.js", "htmx-ext-sse/sse.js"] };

async function runGuide(t, replace, { path, scripts } = currentGuide) {
  const guide = await openGuideWithFiles(t, path, "htmx", { replace });
  for (const script of scripts) {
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

  it("has excerpts of the example's source", () => assertExcerpts("docs/guides/htmx.md", "tests/examples/htmx"));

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
    assert.equal(await tabs[0].getByLabel("Title").inputValue(), "");
    assert.equal((await tabs[1].textContent("ul")).trim(), "");
  });

  it("loads the list again if the first request for events fails", async (t) => {
    const guide = await runGuide(t, { "python3 -m flask": flask });
    const page = await open(t, guide.url(3000));
    const titles = [];
    const refusal = { status: 503, contentType: "text/html", body: "<li><span>an error page</span></li>" };

    for (const fail of [(route) => route.abort(), (route) => route.fulfill(refusal)]) {
      await page.route(/\/streams\/tasks\/events/, fail, { times: 1 });
      const release = await hold(page, `${guide.url(3000)}/tasks`);
      await Promise.all([page.waitForRequest(`${guide.url(3000)}/tasks`), page.reload()]);
      await shows(page, "li span", ...titles);
      release();
      await page.waitForSelector("#subscription", { state: "attached" });
      titles.push(`task ${titles.length}`);
      await fetch(`${guide.url(3000)}/tasks`, { method: "POST", body: new URLSearchParams({ title: titles.at(-1) }) });
      await shows(page, "li span", ...titles);
    }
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

    const token = (await guide.shell("streamld token sign --key-file jwt.key --subscribe '*'")).trim();
    const subscriptions = async () => {
      const metrics = await (await fetch(`${guide.url()}/metrics`, { headers: { authorization: `Bearer ${token}` } })).text();
      return sum(parseMetrics(metrics), "streamld_readers", { transport: "sse" });
    };

    for (let visit = 1; visit <= 7; visit += 1) {
      await page.goto(`${guide.url(3000)}/?visit=${visit}`);
      await evaluate(`window.visit = ${visit}`);
      await add(`task ${visit}`);
      await showsAll();
      // Chromium eventually evicts cached pages, which also closes them. The return below shows that one was not evicted.
      await until(async () => (await subscriptions()) === 1, "only the visible page's subscription");
    }

    await evaluate("history.back()");
    await until(async () => (await evaluate("window.visit").catch(String)) === 6, "the cached page");
    await showsAll();
    await add("after the return");
    await showsAll();
  });

  it("stays correct behind nginx through a restart, a trim and an expired cookie", (t) => checkRecovery(t, currentGuide));

  it("stays correct in the same way with the htmx 2 page of 0.4.0", (t) => checkRecovery(t, htmx2Guide));

  async function checkRecovery(t, version) {
    const replace = { "python3 -m flask": `GATEWAY=/live ${flask}`, "httponly=True": "httponly=True, secure=True", '"mode": "cors", ': "" };
    const guide = await runGuide(t, replace, version);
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
  }
});
