// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
// load: long
//
// A destructive action of the dashboard shows what it will destroy, and destroys no more.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { captureTools } from "../support/capture.mjs";
import { linkTo, press, says } from "../support/dashboard.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, fill, publishBatch, streamInfo } from "../support/http.mjs";
import { sqliteOk } from "../support/process.mjs";
import { generator } from "../support/random.mjs";
import { countOf, deleteStream, saveOffset, setRule } from "../support/retention.mjs";
import { until } from "../support/wait.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

const timeZone = "Europe/Berlin";
const inZone = (locale, options) => (time) => new Intl.DateTimeFormat(locale, { timeZone, ...options }).format(time);
const [day, clock] = [inZone("en-GB", { dateStyle: "medium" }), inZone("en-GB", { timeStyle: "medium" })];
const asShown = (time) => `${day(time)}, ${clock(time)}`;

/** Starts a gateway whose streams have one event for each of the times. */
async function startWithDatedStreams(t, streams, times) {
  const gateway = await startGateway(t);
  for (const stream of streams) await publishBatch(gateway, stream, times);
  await gateway.stop();
  const time = "CAST(CAST(payload AS TEXT) AS INTEGER)";
  await sqliteOk(gateway.path, `UPDATE streamld_event SET created_at = ${time} / 1000, millisecond = ${time} % 1000`);
  await sqliteOk(gateway.path, `UPDATE streamld_stream SET created_at = ${times[0]} / 1000, last_published_at = ${times.at(-1)} / 1000`);
  await gateway.start();
  return gateway;
}

async function previewTrim(page, text) {
  await page.getByLabel("Delete through event").fill(text);
  await press(page, "Preview");
}

describe("times in the dashboard", () => {
  const open = sharedBrowser();

  test("a trim previews and deletes what a plain computation gives", async (t) => {
    const random = generator();
    // The year's end and both changes of the clock in that zone. The events crowd into a few seconds and hours around each.
    const edges = ["2023-12-31T23:00Z", "2024-03-31T01:00Z", "2024-10-27T01:00Z"].map(Date.parse);
    const near = (edge) => edge + random.between(-2000, 2000) * (random.chance(0.7) ? 1 : 3000);
    const times = edges.flatMap((edge) => Array.from({ length: 25 }, () => near(edge))).sort((a, b) => a - b);
    const gateway = await startWithDatedStreams(t, ["dated"], times);
    const page = await open(t, linkTo(gateway, "dated", "/range"), { timezoneId: timeZone });
    const endOfSecond = (time) => Math.floor(time / 1000) * 1000 + 999;
    // A local time that occurs twice is the earlier one.
    const endOfLocal = (time) => endOfSecond(asShown(time - 3_600_000) === asShown(time) ? time - 3_600_000 : time);
    const forms = [
      [asShown, endOfLocal],
      [inZone("sv", { dateStyle: "short", timeStyle: "medium" }), endOfLocal],
      [(time) => new Date(time).toISOString(), (time) => time],
      [(time) => `${new Date(time - 19_800_000).toISOString().slice(0, 19)}-05:30`, endOfSecond],
    ];
    const targets = edges.flatMap((edge) => Array.from({ length: 8 }, () => near(edge))).sort((a, b) => a - b);
    let trimmed = 0;

    for (const target of targets) {
      const [write, lastIncluded] = forms[random.between(0, forms.length - 1)];
      const through = times.filter((time) => time <= lastIncluded(target)).length;
      t.diagnostic(write(target));
      await previewTrim(page, write(target));
      if (through <= trimmed) {
        await says(page, "There are no events to delete");
        continue;
      }
      await says(page, `The last event to go is ${through}, stored on ${asShown(times[through - 1])}.`);
      await press(page, `Delete ${through - trimmed} event`);
      await says(page, /events? deleted\./);
      assert.equal(await countOf(gateway, "dated"), times.length - through, write(target));
      trimmed = through;
    }

    assert.ok(trimmed > 50, "the trims have reached the last edge");
  });

  test("a time without a year is in the past, and an impossible one is refused", async (t) => {
    const times = ["2025-12-30T11:00Z", "2025-12-31T22:59Z", "2026-01-05T08:00Z"].map(Date.parse);
    const gateway = await startWithDatedStreams(t, ["dated"], times);
    const page = await open(t, `${gateway.base}/healthz`, { timezoneId: timeZone, bypassCSP: true });
    await page.clock.setFixedTime("2026-01-05T12:00Z");
    await page.goto(linkTo(gateway, "dated"));
    await says(page, "31 Dec 23:59");
    await page.getByRole("link", { name: "Download and trim" }).click();

    for (const text of ["2025-31-12", "2025-12-32", "2025-03-30 02:30", "24:61", "30 Feb", "3 Marzipan"]) {
      await previewTrim(page, text);
      await says(page, `The time “${text}” does not exist.`);
    }
    await previewTrim(page, "20251231");
    await says(page, "That event does not exist. The newest event is 3.");
    await previewTrim(page, "2026-05-01");
    await says(page, "That time is in the future: 1 May 2026, 00:00:00.");
    await previewTrim(page, "30 d ago");
    await says(page, "There are no events to delete");
    await previewTrim(page, "31 Dec 23:59");
    await says(page, "The last event to go is 2, stored on 31 Dec 2025, 23:59:00.");
    await assertAccessible(page, "the preview of a trim");
  });

  test("a trim takes the kept events by time only if all of them are older", async (t) => {
    const times = [1, 2, 3].map((date) => Date.UTC(2024, 2, date, 12));
    const gateway = await startWithDatedStreams(t, ["kept"], times);
    await call(gateway, "DELETE", at("kept", "/events?through=3&keep-latest=true"));
    const page = await open(t, linkTo(gateway, "kept", "/range"));

    for (const [place, sentence] of [
      ["2024-03-02", "To trim those, enter a sequence number."],
      ["2", "The events after 2 will remain."],
      ["2024-03-05", "No events will remain."],
    ]) {
      await previewTrim(page, place);
      await says(page, sentence);
    }
  });

  test("a download ends, and a consumer resumes, on the right side of a time", async (t) => {
    const times = [1, 2, 3, 4].map((date) => Date.UTC(2024, 2, date, 12));
    const gateway = await startWithDatedStreams(t, ["dated"], times);
    await saveOffset(gateway, "dated", "billing", 0);
    const page = await open(t, linkTo(gateway, "dated", "/range"), { timezoneId: "UTC" });
    await page.getByLabel("From", { exact: true }).fill("2024-03-01 12:00:01");
    await page.getByLabel("To", { exact: true }).fill("2024-03-03 23:59");

    const [download] = await Promise.all([page.waitForEvent("download"), press(page, /^Download$/)]);

    assert.deepEqual((await readFile(await download.path(), "utf8")).match(/(?<="sequence":)\d/g), ["2", "3"]);
    await page.getByLabel("To", { exact: true }).fill("2024-03-01");
    await press(page, /^Download$/);
    await says(page, "nothing to download from 1 Mar 2024, 12:00:01 to 1 Mar 2024, 00:00:00.");
    await page.getByRole("link", { name: "Consumers" }).click();
    await page.getByRole("row", { name: "billing" }).click();
    for (const [time, event] of Object.entries({ "2024-03-05": 5, "2024-03-02 12:00": 2, "2024-03-02 12:01": 3 })) {
      await page.getByLabel("Resume at event").fill(time);
      await press(page, /^Move$/);
      await says(page, `The consumer will resume at event ${event}.`);
    }
  });

  test("the preview of a rule says that an idle stream goes, and what each consumer loses", async (t) => {
    const times = [1, 2, 3, 4, 5].map((date) => Date.UTC(2024, 2, date));
    const gateway = await startWithDatedStreams(t, ["idle"], times);
    await saveOffset(gateway, "idle", "slow", 1);
    await saveOffset(gateway, "idle", "quick", 4);
    const page = await open(t, linkTo(gateway, "idle", "/retention"), { bypassCSP: true });
    const preview = async (label, value, ...sentences) => {
      await page.getByLabel(label).fill(value);
      await press(page, "Preview");
      for (const sentence of sentences) await says(page, sentence);
    };
    await page.getByLabel("Keep events until all consumers").uncheck();

    await preview("Maximum events", "9", "No events will be deleted now.");
    await preview("Maximum events", "2", "3 events will be deleted now.", "slow (offset 1): 2 events");
    await page.getByLabel("Maximum events").clear();
    await preview("Delete stream if idle for", "1 d", "The stream will be deleted now, with its 5 events", "quick (offset 4): 1 event");

    await assertAccessible(page, "the preview of a rule");
    assert.equal(await countOf(gateway, "idle"), 5);
  });
});

describe("an action of the dashboard", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();
  const offsets = async (stream) => (await call(gateway, "GET", at(stream, "/consumers"))).json.consumers.map(({ offset }) => offset);

  /** `between` holds the second click back, as a fast gateway would. */
  async function doubleClick(page, button, between) {
    await button.hover();
    for (const clickCount of [1, 2]) {
      await page.mouse.down({ clickCount });
      await page.mouse.up({ clickCount });
      if (clickCount === 1) await between();
    }
  }

  test("is neither repeated nor confirmed by a double click or a held key", async (t) => {
    await fill(gateway, "clicked", 3);
    await saveOffset(gateway, "clicked", "billing", 2);
    const page = await open(t, linkTo(gateway, "clicked"));
    await press(page, "Publish");
    const send = page.locator("form").getByRole("button", { name: "Publish" });

    await doubleClick(page, send, () => says(page, "Published as event 4"));
    await send.click();
    await says(page, "Published as event 5");

    await page.getByRole("link", { name: "Consumers" }).click();
    await page.getByRole("row", { name: "billing" }).click();
    const confirm = page.getByRole("button", { name: "Confirm deletion" });
    await doubleClick(page, page.getByRole("button", { name: "Delete consumer" }), () => confirm.waitFor());
    assert.ok(await confirm.isVisible());
    await confirm.blur();
    await page.getByRole("button", { name: "Delete consumer" }).focus();
    for (let repeats = 0; repeats < 2; repeats += 1) await page.keyboard.down("Enter");
    assert.ok(await confirm.isVisible());

    assert.deepEqual([(await streamInfo(gateway, "clicked")).head, await offsets("clicked")], [5, [2]]);
  });

  test("keeps a consumer whose move fails", async (t) => {
    await fill(gateway, "moved", 10);
    await saveOffset(gateway, "moved", "billing", 8);
    const page = await open(t, linkTo(gateway, "moved", "/consumers"));
    await page.getByRole("row", { name: "billing" }).click();
    await page.route(/consumers\/billing/, (route) => (route.request().method() === "PUT" ? route.fulfill({ status: 502 }) : route.continue()));

    await press(page, "Move to oldest");

    await says(page, "The server returned HTTP 502.");
    assert.deepEqual(await offsets("moved"), [8]);
  });

  test("does not trim another stream than the one of its preview", async (t) => {
    await fill(gateway, "again", 5);
    await saveOffset(gateway, "again", "billing", 1);
    const page = await open(t, linkTo(gateway, "again", "/range"));
    await previewTrim(page, "4");
    await says(page, "billing (offset 1): 3 events");
    await deleteStream(gateway, "again");
    await fill(gateway, "again", 5);

    await press(page, "Delete 4 events");

    await says(page, "Nothing was trimmed.");
    assert.equal(await countOf(gateway, "again"), 5);
  });

  test("does not trim the events of a consumer that its preview did not name", async (t) => {
    await fill(gateway, "late", 5);
    const page = await open(t, linkTo(gateway, "late", "/range"));
    await previewTrim(page, "4");
    await says(page, "1 event will remain.");
    await saveOffset(gateway, "late", "billing", 1);

    await press(page, "Delete 4 events");

    await says(page, "A consumer would now lose more than the preview said.");
    assert.equal(await countOf(gateway, "late"), 5);
  });

  test("says that a trim removes the rows of a captured stream", async (t) => {
    const { sql, capture } = captureTools(gateway);
    await sql("CREATE TABLE items (id INTEGER PRIMARY KEY); INSERT INTO items VALUES (1), (2)");
    await capture("items", "--stream", "items", "--columns", "*");
    await until(async () => (await streamInfo(gateway, "items")).capture, "the gateway knows the capture");
    const page = await open(t, linkTo(gateway, "items", "/range"));

    await previewTrim(page, "1");

    await says(page, "This stream follows the table items. The trim removes rows");
    await page.getByRole("link", { name: "Retention" }).click();
    await says(page, "Current retention rule");
    assert.equal(await page.getByRole("button", { name: "Close stream" }).count(), 0);
  });

  test("says what the inherited rule will delete before it removes a stream's own", async (t) => {
    await setRule(gateway, "own.1", { count: 100 });
    await setRule(gateway, "own.*", { count: 2 });
    await fill(gateway, "own.1", 5);
    const page = await open(t, linkTo(gateway, "own.1", "/retention"));

    await press(page, "Remove rule");

    await says(page, "3 events will be deleted now.");
    assert.equal(await countOf(gateway, "own.1"), 5);
  });

  test("closes a stream, and explains each name that it cannot publish to", async (t) => {
    await fill(gateway, "job", 1);
    const page = await open(t, linkTo(gateway, "job", "/retention"));
    await press(page, "Close stream");
    assert.equal((await streamInfo(gateway, "job")).closed, undefined);
    await press(page, "Confirm closing");
    await says(page, "This stream is closed.");

    await page.goto(linkTo(gateway, "job", "?at=1"));
    await says(page, "Stored at");
    assert.equal(await page.getByRole("button", { name: "Publish" }).count(), 0);

    await page.goto(linkTo(gateway, ".."));
    await press(page, "Publish");
    for (const [name, message] of Object.entries({ job: "This stream is closed", "..": 'cannot be named ".."', "job ": "Remove the space." })) {
      await page.getByLabel("Stream", { exact: true }).fill(name);
      await page.keyboard.press("Enter");
      await says(page.locator(".outcome"), message);
    }
    assert.equal((await call(gateway, "GET", at("job "))).status, 404);
  });
});
