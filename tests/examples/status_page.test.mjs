// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium proxies
//
// web/examples/status.html in Chromium, fed by the script of docs/guides/status-page.md or by a month of checks.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { describe, it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { assertAccessible } from "../browser/support/accessibility.mjs";
import { sharedBrowser } from "../support/browser.mjs";
import { makeCertificate } from "../support/certificate.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { configuration } from "../support/manual_site.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { changed, runPastedBlock, startServer } from "../support/proxies.mjs";
import { deleteStream, setRule, trimmedTo } from "../support/retention.mjs";
import { checksOf, seedChecks } from "../support/status_page.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const guidePath = "docs/guides/status-page.md";
const path = "/examples/status.html";
const states = "#services td:nth-child(-n + 2)";
const failures = "#failures td:is(:first-child, :last-child)";
const daySeconds = 86_400;
const check = (gateway, name, payload = { ok: true, ms: 20 }) =>
  publish(gateway, "status.checks", payload, { query: `?key=${encodeURIComponent(name)}` });
const secondsAgo = (seconds) => Math.floor(Date.now() / 1000) - seconds;

/** What the page must show for a service: its percentage, and for each day its checks, failures and unknown minutes. */
function computeRow(checks) {
  const today = Math.floor(Date.now() / 1000 / daySeconds);
  const days = Array.from({ length: 30 }, (_, index) => checks.filter(({ time }) => Math.floor(time / daySeconds) === today - 29 + index));
  const marks = days.map((all, index) => {
    const failed = all.filter(({ ok }) => !ok).length;
    const unknown = index < 29 && all.length > 0 && all.length < 1380 ? 1440 - all.length : 0;
    return { total: all.length, failed, downMinutes: failed, unknown, kind: failed >= 5 ? "down" : failed > 0 ? "brief" : "" };
  });
  const hundredths = Math.floor((10_000 * days.flat().filter(({ ok }) => ok).length) / days.flat().length);
  return [`${hundredths / 100}%`, ...marks];
}

/** Returns [service, start, minutes] for each run of two or more failures that has ended, newest first. */
function computeOutages(checks) {
  const runs = [];
  const previous = {};
  for (const { key, time, ok } of checks) {
    if (!ok && !previous[key]) previous[key] = { key, time, minutes: 0 };
    if (!ok) previous[key].minutes += 1;
    if (ok && previous[key]?.minutes > 1) runs.push(previous[key]);
    if (ok) previous[key] = undefined;
  }
  return runs.sort((a, b) => b.time - a.time).map(({ key, time, minutes }) => [key, new Date(1000 * time).toISOString().slice(11, 16), minutes]);
}

function minutesIn(text = "") {
  const [days, hours, minutes] = ["d", "h", "min"].map((unit) => Number(new RegExp(`(\\d+) ${unit}\\b`).exec(text)?.[1] ?? 0));
  return 1440 * days + 60 * hours + minutes;
}

async function readRows(page) {
  const rows = await page
    .locator("#services tr")
    .evaluateAll((all) =>
      all.map((row) => [row.lastChild.textContent, ...[...row.querySelectorAll(".day")].map((day) => [day.className, day.title])]),
    );
  const markOf = ([className, title], index) => ({
    total: Number(/ of (\d+)/.exec(title)?.[1] ?? 0),
    failed: Number(/(\d+) of \d+ checks failed/.exec(title)?.[1] ?? 0),
    downMinutes: minutesIn(/down for ([^,]*)/.exec(title)?.[1]),
    unknown: index < 29 ? minutesIn(/unknown for (.*)/.exec(title)?.[1]) : 0,
    kind: /down|brief/.exec(className)?.[0] ?? "",
  });
  return rows.map(([percentage, ...marks]) => [percentage, ...marks.map(markOf)]);
}

async function readOutages(page, selector = "#failures tr:not(.current)") {
  const rows = await page.locator(selector).evaluateAll((all) => all.map((row) => [...row.cells].map((cell) => cell.textContent)));
  return rows.map(([service, start, duration]) => [service, /\d\d:\d\d/.exec(start)[0], minutesIn(duration)]);
}

describe("the status page", () => {
  const open = sharedBrowser();

  it("shows the results of the guide's script, also as a copy on another origin", async (t) => {
    const guide = await openManualPage(t, guidePath);
    await guide.run();
    await guide.start("web", `python3 -m http.server ${new URL(guide.url(3000)).port} --bind 127.0.0.1`);
    await guide.listening(3000);
    const page = await open(t, `${guide.url(3000)}/status.html`);
    await shows(page, states, "gateway", "Up");
    assert.match(await page.locator("#services td:nth-child(3)").textContent(), /^\d+ ms$/);
    await shows(page, ".streamld-name", "gateway");
    assert.match(await (await fetch(`${guide.url()}/streams/status.checks/events?limit=1`)).text(), /"ms":(0|[1-9]\d*)\.\d{3}\}/);
    const broken = createServer((_, response) => response.writeHead(200, { "Content-Length": 9 }).write("a", () => response.destroy()));
    t.after(() => broken.close());
    await once(broken.listen(0, "127.0.0.1"), "listening");

    await guide.shell(`sh check.sh 'the docs' ${guide.url(3000)}/missing`);
    await guide.shell(`sh check.sh shop http://127.0.0.1:${broken.address().port}/`);
    await guide.shell(`for n in $(seq 8); do sh check.sh api ${guide.url(8000)}; done`);

    await shows(page, failures, "api", "No response", "shop", "Incomplete response", "the docs", "HTTP 404");
    await shows(page, "#summary", "1 service up, 3 down");
    await guide.shell(`curl -f -X POST '${guide.url()}/streams/status.checks/events?key=shop&tombstone=true'`);
    await shows(page, "#services td:first-child, #failures td:first-child", "api", "gateway", "the docs", "api", "the docs");
  });

  it("is the front page behind the guide's nginx, where the dashboard has its own address", async (t) => {
    const gateway = await startGateway(t);
    await check(gateway, "api");
    const locations = namedBlock(guidePath, "site").match(/^location = .*/gm);
    const block = changed(configuration("nginx", "host"), [
      ["include /etc/nginx/snippets/streamld-*.conf;", locations.join("\n")],
      ["127.0.0.1:8080", `127.0.0.1:${gateway.port}`],
    ]);
    const proxy = await startServer(t, {}, async (server) => runPastedBlock.nginx(server, block, await makeCertificate(server.folder)));
    const visit = (path) => open(t, `https://localhost:${proxy.port}${path}`, { ignoreHTTPSErrors: true });

    await shows(await visit("/"), "#summary", "1 service up");
    const dashboard = await visit("/dashboard");
    await dashboard.getByRole("link", { name: "Streams" }).first().click();
    await dashboard.getByText("status.checks").first().click();
    await dashboard.locator(".event__number").first().waitFor();
    assert.equal(new URL(dashboard.url()).pathname, "/dashboard");
  });

  it("shows a month over one WebSocket, and is accessible at both widths and in both color schemes", async (t) => {
    const gateway = await startGateway(t);
    await seedChecks(gateway);
    await check(gateway, "api");
    const page = await open(t, "about:blank", { bypassCSP: true });
    let sockets = 0;
    page.on("websocket", () => (sockets += 1));

    await page.goto(gateway.base + path);

    await shows(page, ".streamld-state", "Live");
    await shows(page, ".streamld-name", "api", "checkout", "search", "website");
    await shows(page, "#services .Unknown td:first-child", "search");
    await page.getByRole("img", { name: /down for 5 h.*, 30\d of 1440 checks failed/ }).click();
    await shows(page, "#failures td:is(:first-child, :nth-child(3))", "checkout", "5 h", "api", "1 h 10 min", "search", "12 min");
    await page.getByText(/Single failed checks: [3-7]\d\b/).click();
    await check(gateway, "website", { ok: false });
    await shows(page, "#services .Down td:first-child", "website");
    for (const width of [1280, 320])
      for (const colorScheme of ["light", "dark"]) {
        await page.setViewportSize({ width, height: 800 });
        await page.emulateMedia({ colorScheme });
        await assertAccessible(page, `${width} px, ${colorScheme}`);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
      }
    assert.equal(sockets, 1);
  });

  it("has the percentages, marks and outages of a plain computation, also after a reconnect and retention", async (t) => {
    const gateway = await startGateway(t);
    const now = secondsAgo(0);
    const midnight = Math.floor(secondsAgo(3 * daySeconds) / daySeconds) * daySeconds;
    let checks = Array.from({ length: 33 * 1440 }, (_, index) => now - 60 * (33 * 1440 - index))
      .filter((time) => time < midnight - 9.5 * daySeconds || time > midnight - 7.2 * daySeconds) // The checker was dead.
      .flatMap((time, index) => [
        { key: "api", time, ok: index % 1000 !== 0 && (index < 10_500 || index > 10_506 || index === 10_503) },
        { key: "shop", time, ok: time < midnight - 1800 || time > midnight + 4 * 3600 },
      ]);
    await seedChecks(gateway, checks);
    const add = async (target, key, ok) => {
      await check(target, key, ok ? { ok, ms: 20 } : { ok });
      checks.push({
        key,
        ok,
        isLive: true,
        time: Math.floor((await call(target, "GET", at("status.checks", "/events?last=1"))).json.events[0].createdAtMs / 1000),
      });
    };
    const page = await open(t, gateway.base + path, { timezoneId: "UTC" });
    const isExact = async () => {
      const read = async () => [
        [await readRows(page), await readOutages(page)],
        [["api", "shop"].map((name) => computeRow(checks.filter(({ key }) => key === name))), computeOutages(checks)],
      ];
      await until(async () => isDeepStrictEqual(...(await read())), "equal rows").catch(async () => assert.deepEqual(...(await read())));
    };
    await isExact();
    await page.route(/buckets\?by=key/, () => {}); // A reload would hide a wrong live result.

    await add(gateway, "api", false);
    await isExact();

    await gateway.stop();
    await shows(page, `#summary, ${states}`, "Not connected", "api", "Unknown", "shop", "Unknown");
    const other = await startGateway(t, { store: gateway.store });
    for (const ok of [false, true]) await add(other, "shop", ok);
    await other.stop();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
    await shows(page, "#summary", "1 service up, 1 down");
    await isExact();

    // The rule removes the start of the outage at midnight.
    checks = checks.filter(({ time }) => time >= midnight);
    for (const [stream, count] of [
      ["status.checks", checks.length],
      ["status.failures", checks.filter(({ ok, isLive }) => !ok && !isLive).length],
    ]) {
      await setRule(gateway, stream, { count });
      await trimmedTo(gateway, stream, count);
    }
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await page.reload();
    await isExact();
  });

  it("says since when a service is down, and ends the outage with the next success", async (t) => {
    const gateway = await startGateway(t);
    const checks = checksOf("api", 60, (ago) => (ago === 5 ? undefined : ago > 24));
    await seedChecks(gateway, [...checks, ...checksOf("search", 60, (ago) => (ago < 30 ? undefined : ago >= 40))]);
    const page = await open(t, gateway.base + path, { timezoneId: "UTC" });
    const start = new Date(1000 * checks.at(-24).time).toISOString().slice(11, 16);

    await page.locator("#failures .current", { hasText: new RegExp(`^apiSince .*${start} UTC2\\d min so farNo response$`) }).waitFor();
    await shows(page, "#failures tr:not(.current) td:not(:nth-child(2))", "search", "At least 10 min", "HTTP 503");

    await publish(gateway, "status.failures", { status: "502" }, { query: "?key=api" });
    await check(gateway, "api");

    await shows(page, "#failures .current");
    await shows(page, failures, "api", "No response, HTTP 502", "search", "HTTP 503");
  });

  it("lists an old outage behind 200 single failures or 100 short outages, and one that has lasted for a week", async (t) => {
    const gateway = await startGateway(t);
    const flapping = checksOf("api", 500, (ago) => (ago > 400 ? ago < 450 || ago >= 480 : ago % 2 === 0));
    await seedChecks(gateway, flapping);
    const page = await open(t, gateway.base + path);

    await shows(page, "#single-count, #failures td:nth-child(3)", "30 min", "Single failed checks: 200 (the newest 50 are listed)");

    const pairs = await startGateway(t);
    await seedChecks(
      pairs,
      checksOf("api", 500, (ago) => (ago > 400 ? ago < 450 || ago >= 480 : ago % 4 < 2)),
    );
    await shows(
      await open(t, pairs.base + path),
      "#failures tr:last-child td:nth-child(3), #omitted",
      "30 min",
      "Shorter outages that are not listed: 81",
    );

    const other = await startGateway(t);
    await seedChecks(
      other,
      checksOf("shop", 8 * 1440, (ago) => ago === 0 || ago > 7 * 1440),
    );
    await shows(await open(t, other.base + path), "#single-count, #failures td:nth-child(3)", "7 d", "Single failed checks: 0");
  });

  it("finds each service's interval, also that of a loop that waits for timeouts", async (t) => {
    const gateway = await startGateway(t);
    const now = secondsAgo(0);
    const start = now - (now % daySeconds) - 2 * daySeconds + 3600;
    const intervals = { fast: [10, 10], loop: [62, 72], slow: [300, 300] };
    const checks = Object.entries(intervals).flatMap(([key, [usual, failing]]) => {
      const own = [];
      for (let time = start - 2 * daySeconds; time < now; time += own.at(-1).ok ? usual : failing)
        own.push({ key, time, ok: time < start || time >= start + 6 * 3600 });
      return own;
    });
    await seedChecks(
      gateway,
      checks.sort((a, b) => a.time - b.time),
    );

    const page = await open(t, gateway.base + path);

    await shows(page, "#failures td:nth-child(3)", "6 h", "6 h", "6 h");
    for (const row of await readRows(page))
      assert.deepEqual(
        row.slice(-4, -1).map(({ downMinutes, unknown }) => [downMinutes, unknown]),
        [
          [0, 0],
          [360, 0],
          [0, 0],
        ],
      );
  });

  it("stays live if the failures are deleted or may not be read", async (t) => {
    const gateway = await startGateway(t);
    await seedChecks(
      gateway,
      checksOf("api", 20, (ago) => ago < 10),
    );
    await deleteStream(gateway, "status.failures");
    await shows(await open(t, gateway.base + path), "#summary, #omitted", "1 service up", "The causes could not be read.");

    const restricted = await startGateway(t, { store: gateway.store, args: ["--anonymous-grant", '{"subscribe":["status.checks"]}'] });
    const page = await open(t, restricted.base + path);
    await shows(page, "#summary, #omitted", "1 service up", "The causes could not be read.");
    await check(gateway, "api", { ok: false });
    await shows(page, "#summary", "1 service down");
  });

  it("shows a day's numbers after a tap and for the keyboard, whose focus outlasts new checks", async (t) => {
    const gateway = await startGateway(t);
    await seedChecks(
      gateway,
      checksOf("the api", 4 * 1440, () => true),
    );
    const page = await open(t, gateway.base + path, { hasTouch: true, viewport: { width: 375, height: 700 } });
    const format = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", timeZone: "UTC" }).format;
    const dateOf = (daysAgo) => format(1000 * secondsAgo(daysAgo * daySeconds));
    await shows(page, ".ends span", dateOf(29), dateOf(0));

    await page.keyboard.press("Tab");
    await page.keyboard.press("ArrowLeft");
    await shows(page, ".numbers", `${dateOf(1)}: up in 1440 of 1440 checks`);
    await check(gateway, "the api", { ok: false });
    await page.locator("#services .brief").waitFor();
    // One minute is 0.095 on the logarithmic scale, and the page only estimates the interval of the checks.
    assert.match(await page.locator("#services .brief").evaluate((mark) => mark.style.getPropertyValue("--down-share")), /^0\.(09|10)$/);
    await page.keyboard.press("ArrowLeft");
    await shows(page, ".numbers", `${dateOf(2)}: up in 1440 of 1440 checks`);

    await page.locator("#services .day").first().tap();
    await shows(page, ".numbers", `${dateOf(29)}: unknown, no checks`);
  });

  for (const hours of [-5, 5])
    it(`follows the gateway's clock if the browser's is wrong by ${hours} hours, and after it is corrected`, async (t) => {
      const gateway = await startGateway(t);
      await seedChecks(gateway, [{ key: "old", time: secondsAgo(190), ok: true }]);
      await check(gateway, "api");
      const page = await open(t, "about:blank");
      await page.clock.install({ time: Date.now() + hours * 3_600_000 });
      await page.goto(gateway.base + path);
      await shows(page, "#summary", "1 service up, 1 unknown");

      const reloaded = page.waitForResponse(/from=latest/);
      await page.clock.setSystemTime(Date.now());
      await reloaded;

      await shows(page, "#summary", "1 service up, 1 unknown");
    });

  it("calls a service unknown, not down, when its checks stop", async (t) => {
    const gateway = await startGateway(t);
    await check(gateway, "api");
    const page = await open(t, gateway.base + path);
    await shows(page, "#summary", "1 service up");

    await page.evaluate(() => {
      for (const clock of [Date, performance]) {
        const now = clock.now.bind(clock);
        clock.now = () => now() + 181_000;
      }
    });

    await shows(page, "#summary", "1 service unknown");
  });

  for (const request of [/buckets\?by=key/, /failures\/buckets/, /from=latest/, /client\.js/, /status\.css/])
    it(`starts although the request for ${request} fails once`, async (t) => {
      const gateway = await startGateway(t);
      await check(gateway, "api", { ok: false });
      await check(gateway, "api");
      const page = await open(t, "about:blank");
      await page.route(request, (route) => route.abort(), { times: 1 });

      await page.goto(gateway.base + path);

      await shows(page, "#summary", "1 service up");
      await page.waitForFunction(() => getComputedStyle(document.querySelector("main")).display === "grid");
    });

  it("waits for the first check, and starts again after the stream is deleted", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, gateway.base + path);
    await shows(page, "#summary", "No checks yet");
    await check(gateway, "api");
    await shows(page, states, "api", "Up");

    await deleteStream(gateway, "status.checks");
    await check(gateway, "shop");

    await shows(page, states, "shop", "Up");
  });

  it("shows markup as text, and tolerates payloads of another shape", async (t) => {
    const gateway = await startGateway(t);
    const name = "<b>api</b>";
    await check(gateway, name, { ok: null });
    await check(gateway, name, null);
    const fail = (payload) => publish(gateway, "status.failures", payload, { query: `?key=${encodeURIComponent(name)}` });
    await fail({ status: "<i>" });

    const page = await open(t, gateway.base + path);

    await shows(page, states, name, "Down");
    await shows(page, failures, name, "No response");
    await fail(null);
    await fail({ status: 500 });
    await shows(page, failures, name, "No response, HTTP 500");
  });
});
