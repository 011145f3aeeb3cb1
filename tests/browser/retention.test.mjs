// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
// load: long
//
// Rules, tombstones and deleted streams in the dashboard.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { captureTools } from "../support/capture.mjs";
import { connect } from "../support/client.mjs";
import { eventNumbers, linkTo, press, says } from "../support/dashboard.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, fill } from "../support/http.mjs";
import { startPrefixProxy } from "../support/prefix_proxy.mjs";
import { ruleOf, setRule, trimmedTo } from "../support/retention.mjs";
import { latestOf, writeKeys } from "../support/tables.mjs";
import { until } from "../support/wait.mjs";
import { assertAccessible } from "./support/accessibility.mjs";
import { load } from "./support/sources.mjs";

const { readAmount, writeAmount, pieces, sizes, times } = await load("retention/rule.ts");
const { covers } = await load("retention/holds.ts");

const shows = (page, ...numbers) => until(async () => `${await eventNumbers(page)}` === `${numbers}`, `events ${numbers}`);

it("a rule's limits are read as they are written, and nothing is guessed", () => {
  for (const units of [pieces, sizes, times])
    for (const value of [0, 1, 90, 86_400, 2 ** 30, 2 ** 53 - 1]) assert.equal(readAmount(writeAmount(value, units), units), value);
  assert.equal(readAmount(" 12H ", times), 43_200);
  for (const text of ["7", "3 M", "2 months", "1,5 h", "1.5 s", "-1 s", "h", "999999999999999 d"])
    assert.equal(readAmount(text, times), undefined, text);
});

it("a star in a pattern matches any text, and other characters match themselves", () => {
  for (const pattern of ["a.bc", "*", "a.*", "*c", "a*b*c", "a.bc*", "a**c"]) assert.ok(covers(pattern, "a.bc"), pattern);
  for (const pattern of ["a", "b*", "*b", "a..*", "a.b*bc", "*c*b*", "*c*c"]) assert.ok(!covers(pattern, "a.bc"), pattern);
});

describe("the dashboard", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  it("does not take a login page for the confirmation of a change", async (t) => {
    await fill(gateway, "unconfirmed", 1);
    await connect(t, gateway).setRetention("unconfirmed", { count: 5 });
    const page = await open(t, linkTo(gateway, "unconfirmed", "/retention"));
    await says(page, "Keeps at most 5 events.");
    await page.route(/dry-run/, (route) => route.fulfill({ contentType: "text/html", body: "<h1>Log in</h1>" }));
    await page.getByLabel("Maximum events").fill("3");

    await press(page, "Preview");

    await says(page, "The gateway did not confirm the change.");
  });

  it("shows the rule that holds and what it removed, and sets and removes a stream's own", async (t) => {
    const client = connect(t, gateway);
    const inherited = { age: 604_800, expireAt: Date.UTC(2100, 6, 1, 12) };
    await fill(gateway, "log.web", 10);
    await client.setRetention({ prefix: "log." }, inherited);
    const page = await open(t, linkTo(gateway, "log.web", "/retention"), { timezoneId: "Europe/Berlin" });
    await says(page, "Keeps each event for 7 d.");

    await page.getByLabel("Maximum events").fill("few");
    await press(page, "Preview");
    await says(page, "enter a value such as 10,000");
    await page.getByLabel("Maximum events").fill("3");
    await press(page, "Preview");
    await press(page, "Save rule");
    await says(page, "Since this gateway started, the rule has deleted 7 events.");
    const { count, age, expireAt } = await client.getRetention("log.web");
    assert.deepEqual({ count, age, expireAt }, { count: 3, ...inherited });

    await press(page, "Remove rule");
    await press(page, "Confirm");
    await says(page, "Inherited from log.*");
  });

  it("warns about a rule that can delete rows, until it keeps the newest event of each key", async (t) => {
    const client = connect(t, gateway);
    await writeKeys(gateway, "prices", "abb");
    await client.setRetention("prices", { count: 100 });
    const page = await open(t, linkTo(gateway, "prices", "/retention"));
    const warnings = page.getByText("This stream has keyed events");
    await warnings.waitFor();
    await press(page, "Preview");
    await warnings.nth(1).waitFor();

    await page.getByLabel("Keep the newest event of each key").check();
    await page.getByLabel("Keep the newest snapshot").check();
    await page.getByLabel("Keep tombstones for").fill("2 h");
    await press(page, "Preview");
    await press(page, "Save rule");
    await says(page, "Rule saved.");

    await warnings.waitFor({ state: "detached" });
    const { keepLatest, keepFromSnapshot, tombstoneAge } = await client.getRetention("prices");
    assert.deepEqual([keepLatest, keepFromSnapshot, tombstoneAge], [true, true, 7200]);
  });

  it("makes a new rule wait for consumers, and keeps an opt-out when the rule is edited", async (t) => {
    await fill(gateway, "audit.eu", 5);
    await connect(t, gateway).saveOffset("audit.eu", "slow", 1);
    await setRule(gateway, "audit.*", { count: 100, guardConsumers: false });
    const page = await open(t, linkTo(gateway, "audit.eu", "/retention"));
    const current = page.getByRole("region", { name: "Current retention rule" });
    const optOut = "Deletes events even if a consumer has not processed them.";
    const save = async (count, warning) => {
      await page.getByLabel("Maximum events").fill(`${count}`);
      await press(page, "Preview");
      await says(page, warning);
      await press(page, "Save rule");
      await says(page, "Rule saved.");
      return (await ruleOf(gateway, "audit.eu")).guardConsumers;
    };
    await says(current, optOut);

    assert.equal(await save(3, "Consumers hold back the deletion of 1 event."), true);
    await says(current, "Keeps events until all consumers have processed them.");

    await page.getByLabel("Keep events until all consumers").uncheck();
    assert.equal(await save(3, "1 consumer would lose unprocessed events"), false);
    await trimmedTo(gateway, "audit.eu", 3);

    await page.reload();
    await says(current, optOut);
    assert.equal(await save(2, "slow (offset 1)"), false);
  });

  it("names the consumers that hold a rule back, with commands that delete them", async (t) => {
    const gateway = await startGateway(t);
    const client = connect(t, gateway);
    const odd = "-<img src=x>  it's `id`";
    for (const stream of ["jobs.a", "jobs.b", "mail"]) await fill(gateway, stream, 3);
    await client.saveOffset("mail", odd, 0);
    await client.saveOffset("jobs.a", odd, 1);
    await client.savePosition("jobs.*", "indexer", "0");
    const page = await open(t, linkTo(gateway, "jobs.a", "/retention"), { bypassCSP: true, viewport: { width: 320, height: 640 } });
    const holds = page.getByRole("list", { name: "Problems" }).getByRole("listitem");
    const run = (command) => execFileSync("sh", ["-c", `streamld() { STREAMLD_URL=${gateway.base} "$STREAMLD_BIN" "$@"; }; ${command}`]);
    const ofPattern = "streamld consumers --match 'jobs.*' indexer --delete";

    await page.getByLabel("Maximum events").fill("1");
    await press(page, "Preview");
    await says(page, "indexer of the pattern jobs.* (offset 0)");
    const commands = await page.locator("form code").allInnerTexts();
    assert.equal(commands[1], ofPattern);
    run(commands[0]);

    await setRule(gateway, "*", { count: 1 });
    // The status names only one of the pattern's streams.
    for (const stream of ["jobs.a", "jobs.b"]) {
      await page.goto(linkTo(gateway, stream, "/retention"));
      await page.getByRole("heading", { name: stream }).waitFor();
      await holds.filter({ hasText: ofPattern }).waitFor();
      assert.equal(await holds.count(), 1);
    }
    await assertAccessible(page, "a rule that is held back");
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320, "it fits a phone");

    await page.goto(gateway.base);
    await page.getByRole("region", { name: "Status" }).getByRole("listitem").nth(1).waitFor();
    await holds.filter({ hasText: "Note" }).filter({ hasText: ofPattern }).getByRole("link").click();
    await page.getByRole("grid", { name: "Consumers of jobs.*" }).getByText("indexer").waitFor();
    run(ofPattern);
    await trimmedTo(gateway, "jobs.a", 1);

    await page.goto(linkTo(gateway, "mail", "/retention"));
    run(await holds.locator("code").innerText());
    await holds.waitFor({ state: "detached" });
    await trimmedTo(gateway, "mail", 1);
  });

  it("says that a rule keeps the rows of a captured table", async (t) => {
    const { sql, capture } = captureTools(gateway);
    await sql("CREATE TABLE items (id INTEGER PRIMARY KEY); INSERT INTO items VALUES (1), (2)");
    await capture("items", "--stream", "items", "--columns", "*");
    await setRule(gateway, "items", { count: 1 });
    const page = await open(t, linkTo(gateway, "items", "/retention"));
    const promises = page.getByText("Never deletes the current rows of the captured table");

    await promises.waitFor();
    await press(page, "Preview");
    await promises.nth(1).waitFor();

    assert.equal(await page.getByText("This stream has keyed events").count(), 0);
  });

  it("compacts a stream, and warns before a trim deletes the kept events", async (t) => {
    await writeKeys(gateway, "stock", "abb");
    const page = await open(t, linkTo(gateway, "stock", "/range"));
    await page.getByLabel("Delete through event").fill("3");
    await page.getByLabel("Keep the newest event of each key").check();
    await press(page, "Preview");
    await press(page, "Compact 3 events");
    await says(page, "3 events compacted.");
    assert.deepEqual(await latestOf(gateway, "stock"), [1, 3]);

    await page.getByLabel("Keep the newest event of each key").uncheck();
    await press(page, "Preview");
    await says(page, "Events that compaction has kept will be deleted too.");
    await press(page, "Delete kept events");
    await says(page, "Events deleted.");
    assert.deepEqual(await latestOf(gateway, "stock"), []);
  });

  it("deletes a stream for who names it, and minds its consumers", async (t) => {
    await fill(gateway, "old", 2);
    await connect(t, gateway).saveOffset("old", "slow", 1);
    const page = await open(t, linkTo(gateway, "old", "/retention"), { bypassCSP: true, viewport: { width: 320, height: 640 } });
    await says(page, "No rule applies");
    await page.addScriptTag({ path: createRequire(import.meta.url).resolve("axe-core/axe.min.js") });
    assert.deepEqual((await page.evaluate(() => window.axe.run())).violations, []);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320, "it fits a phone");
    const attempt = async (name, words, status) => {
      await page.getByLabel("Type the stream name").fill(name);
      await press(page, "Delete stream");
      await says(page.locator(".outcome"), words);
      assert.equal((await call(gateway, "GET", at("old"))).status, status);
    };

    await attempt("other", "does not match", 200);
    await attempt("old", "consumer", 200);
    await page.getByLabel("Delete only if all consumers").uncheck();
    await attempt("old", "Stream deleted.", 404);
  });

  for (const passesSockets of [true, false]) {
    it(`shows a tombstone, a deletion and the next life, ${passesSockets ? "with" : "without"} a WebSocket`, async (t) => {
      const [client, stream] = [connect(t, gateway), `shown-${passesSockets}`];
      await client.publish(stream, 1, { key: "k" });
      await client.deleteKey(stream, "k");
      const page = await open(t, `${await startPrefixProxy(t, gateway, "/prefix", { passesSockets })}#/streams/${stream}`);
      await page.getByText("tombstone").click();
      await says(page, "Tombstone (marks the key as deleted)");
      assert.equal(await page.getByText("Publish again").count(), 0, "that would publish a row");

      await client.deleteStream(stream);
      await says(page, "This stream was deleted");
      await shows(page);
      await client.publish(stream, 3);

      await shows(page, 3);
    });
  }
});
