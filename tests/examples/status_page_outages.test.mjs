// engines: sqlite
// builds: release
// tools: chromium
//
// The list of outages in web/examples/status.html: each entry is true, and the page says so if entries are missing.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { assertAccessible } from "../browser/support/accessibility.mjs";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { generator, seed } from "../support/random.mjs";
import { checksOf, seedChecks } from "../support/status_page.mjs";
import { shows } from "../support/web_page.mjs";

const daySeconds = 86_400;
const durations = "#failures td:nth-child(3)";
const byTime = (a, b) => a.time - b.time;
const midnight = (daysAgo) => (Math.floor(Date.now() / 1000 / daySeconds) - daysAgo) * daySeconds;
const format = (options) => new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", timeZone: "UTC", ...options }).format;
const timeText = (seconds) => format({ hour: "2-digit", minute: "2-digit", timeZoneName: "short" })(1000 * seconds);
const readCells = (page, id) => page.locator(`#${id} tr`).evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent)));

function durationText(seconds) {
  const minutes = Math.round(seconds / 60);
  const parts = [`${Math.floor(minutes / 1440)} d`, `${Math.floor(minutes / 60) % 24} h`, `${minutes % 60} min`];
  return parts.filter((part) => !part.startsWith("0")).join(" ");
}

/** Returns the rows of all outages and single failures, newest first. Each service must end with a success. */
function computeEntries(checks) {
  const runs = [];
  const open = new Map();
  for (const { key, time, ok, status } of checks) {
    if (!ok) open.set(key, [...(open.get(key) ?? []), { time, status }]);
    else if (open.has(key)) {
      runs.push({ key, failures: open.get(key), end: time });
      open.delete(key);
    }
  }
  const entries = { outages: [], singles: [] };
  for (const { key, failures, end } of runs.sort((a, b) => b.failures[0].time - a.failures[0].time)) {
    const [first, last] = [failures[0].time, failures.at(-1).time];
    const cause = [...new Set(failures.map(({ status }) => `HTTP ${status}`))].join(", ");
    const duration = end - last > 180 ? `At least ${durationText(last + 60 - first)}` : durationText(end - first);
    if (failures.length === 1) entries.singles.push([key, timeText(first), cause]);
    else entries.outages.push([key, timeText(first), duration, cause]);
  }
  return entries;
}

/** Eight days of checks, with an outage of over 1,000 checks, and clusters of short outages and pauses. Some are at midnight. */
function randomChecks(random, key, second) {
  const results = Array(8 * 1440).fill(true);
  const fill = (value, from, length) => results.fill(value, from, from + length);
  fill(false, random.between(10, 8000), random.between(1100, 2500));
  for (let cluster = 0; cluster < 3; cluster++) {
    let minute = cluster === 0 ? 1440 * random.between(1, 7) - random.between(0, 20) : random.between(10, 11_000);
    for (let part = 0; part < 4; part++) {
      const [failed, paused] = [random.chance(0.4) ? 1 : random.between(2, 6), random.chance(0.4) ? random.between(4, 40) : 0];
      fill(false, minute, failed);
      fill(undefined, minute + failed, paused);
      minute += failed + paused + random.between(paused ? 0 : 1, 2);
    }
  }
  // The status changes once per hour, so that no entry has alternative causes.
  const checks = results.map((ok, minute) => ({ key, ok, time: midnight(8) + 60 * minute + second, status: 500 + (Math.floor(minute / 60) % 3) }));
  return checks.filter(({ ok }) => ok !== undefined);
}

describe("the outages of the status page", () => {
  const open = sharedBrowser();

  async function showChecks(t, checks, options) {
    const gateway = await startGateway(t);
    await seedChecks(gateway, checks.toSorted(byTime));
    const page = await open(t, "about:blank", options);
    const requests = [];
    page.on("request", (request) => requests.push(request.url()));
    await page.goto(`${gateway.base}/examples/status.html`);
    await page.locator("#summary", { hasText: /^\d+ service/ }).waitFor();
    return { gateway, page, requests };
  }

  for (const round of [0, 1, 2])
    it(`equal those of a plain computation over random checks (seed ${seed + round})`, async (t) => {
      const random = generator(seed + round);
      const checks = [...randomChecks(random, "api", 1), ...randomChecks(random, "shop", 31)].sort(byTime);
      const { outages, singles } = computeEntries(checks);

      const { page } = await showChecks(t, checks);

      const listed = await readCells(page, "failures");
      const omitted = outages.length - listed.length;
      assert.ok(listed.length >= Math.min(20, outages.length));
      assert.deepEqual(listed, omitted ? outages.filter((row) => listed.some((each) => each[1] === row[1] && each[0] === row[0])) : outages);
      assert.deepEqual(await readCells(page, "singles"), singles);
      await shows(page, "#omitted", omitted ? `Shorter outages that are not listed: ${omitted}` : "");
    });

  it("include two short ones of a service with over 1,000 failed checks", async (t) => {
    const isDown = (ago) => (ago > 200 && ago <= 5200) || [100, 99, 98, 96, 95].includes(ago);

    const { page } = await showChecks(
      t,
      checksOf("api", 6000, (ago) => !isDown(ago)),
    );

    await shows(page, `${durations}, #single-count`, "2 min", "3 min", "3 d 11 h 20 min", "Single failed checks: 0");
  });

  it("continue through a pause of the checker, which a mark shows as unknown", async (t) => {
    const checks = Array.from({ length: 3 * 1440 }, (_, minute) => ({ key: "api", time: midnight(3) + 60 * minute, minute: minute - 1440 }))
      .filter(({ minute }) => minute < 610 || minute >= 790)
      .map((check) => ({ ...check, ok: check.minute < 600 || check.minute >= 800 }));

    const { page } = await showChecks(t, checks);

    await shows(page, durations, "3 h 20 min");
    assert.match(await page.locator("#services .down").getAttribute("title"), /down for 20 min, 20 of 1260 checks failed, unknown for 3 h$/);
  });

  it("continue when the checker resumes with a failure, live and after a reload", async (t) => {
    const checks = checksOf("api", 300, (ago) => (ago < 120 ? undefined : ago >= 130));
    const { gateway, page } = await showChecks(t, checks);
    const starts = "#failures td:nth-child(2)";
    const start = timeText(checks.find(({ ok }) => !ok).time);
    await shows(page, durations, "At least 10 min");

    await publish(gateway, "status.checks", { ok: false }, { query: "?key=api" });
    await shows(page, starts, `Since ${start}`);
    await page.reload();
    await shows(page, starts, `Since ${start}`);

    await publish(gateway, "status.checks", { ok: true, ms: 20 }, { query: "?key=api" });
    await shows(page, starts, start);
  });

  it("start on the day of their mark in any time zone", async (t) => {
    const start = midnight(2) + 23 * 3600;
    const checks = [true, false, false, true].map((ok, index) => ({ key: "api", time: start + 60 * (index - 1), ok }));

    const { page } = await showChecks(t, checks, { timezoneId: "Asia/Tokyo" });

    const [day] = (await page.locator("#services .brief").getAttribute("title")).split(":");
    assert.match(await page.locator("#failures td:nth-child(2)").textContent(), new RegExp(`^${day}\\b.*23:00 UTC$`));
  });

  it("are true and called incomplete if 100 requests do not find them all", async (t) => {
    // On each of 28 days, five services have an outage and two single failures. One outage is longer than the others.
    const checks = ["a", "b", "c", "d", "e"].flatMap((key, second) =>
      Array.from({ length: 28 }, (_, day) =>
        [...`+-+--${key === "e" && day === 0 ? "-".repeat(60) : ""}+-${"+".repeat(70)}`].map((result, minute) => ({
          key,
          ok: result === "+",
          time: midnight(28 - day) + 60 * minute + second,
          status: 503,
        })),
      ).flat(),
    );
    const { outages, singles } = computeEntries(checks.toSorted(byTime));

    const { page, requests } = await showChecks(t, checks, { bypassCSP: true });

    assert.equal(requests.filter((url) => /checks\/buckets.*&key=/.test(url)).length, 100);
    assert.match(await page.locator("#omitted").textContent(), /^The list is incomplete for [a-e, ]+, because/);
    await shows(page, "#single-count", "Single failed checks: at least 200 (the newest 50 are listed)");
    const entries = new Set([...outages, ...singles].map(String));
    for (const row of [...(await readCells(page, "failures")), ...(await readCells(page, "singles"))])
      assert.ok(entries.has(String(row)), String(row));
    await page.locator(durations, { hasText: "1 h 2 min" }).waitFor();
    await assertAccessible(page, "an incomplete list");
  });

  it("are called incomplete if there are too many services", async (t) => {
    const checks = Array.from({ length: 101 }, (_, index) => checksOf(`service ${index}`, 2, (ago) => ago === 0)).flat();

    const { page } = await showChecks(t, checks);

    await shows(page, "#failures tr, #omitted", "The list is incomplete, because there are too many services.");
  });
});
