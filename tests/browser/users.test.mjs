// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
// load: long
//
// When the user of the dashboard changes, nothing of the previous one remains.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { bearer, dateIn, dateSoon, jwt, operatorFile, tokenOf } from "../support/credentials.mjs";
import { linkTo, press, says } from "../support/dashboard.mjs";
import { startGateway } from "../support/gateway.mjs";
import { call, fill, publish, streamInfo } from "../support/http.mjs";
import { saveOffset } from "../support/retention.mjs";
import { assertAccessible } from "./support/accessibility.mjs";

const secret = "a-secret-of-more-than-thirty-two-bytes";
const grantOf = (user) => ({ subscribe: [`${user}.*`, "shared"], publish: [`${user}.*`, "shared"], admin: true });
const sign = (user, claims) => jwt("HS256", secret, { sub: user, streamld: grantOf(user), ...claims });

/** Revokes her tokens that have no `iat`. */
const revokeAnn = (gateway) => publish(gateway, "revoked", { issuedBefore: 1 }, { query: "?key=ann" });

const formOf = (page) => page.getByRole("heading", { name: "This gateway requires a token" });
const isLive = (page) => page.getByText("Live", { exact: true }).waitFor();

async function signIn(page, token) {
  await page.getByLabel("Token").fill(token);
  await press(page, "Sign in");
}

/** Playwright would wait for a load, which a page from the back/forward cache does not have. */
const goBack = (page) => page.evaluate(() => void setTimeout(() => history.back()));

/** Includes hidden elements, attributes and the values of fields. */
const everythingIn = (page) =>
  page.evaluate(() => {
    const values = [...document.querySelectorAll("input, textarea")].map(({ value }) => value);
    return [document.title, document.body.innerHTML, ...values].join(" ");
  });

/** All text of the user "ann" contains "private". */
async function startWithUsers(t) {
  const options = ["--jwt-keys", operatorFile(secret, t), "--revocations", "revoked", "--token-cookie", "session"];
  const gateway = await startClosedGateway(t, {}, options);
  for (const [stream, word] of [
    ["ann.private", "private"],
    ["bob.public", "public"],
    ["shared", "shared"],
  ]) {
    await publish(gateway, stream, { [`${word}Field`]: 7 }, { query: `?key=${word}-key` });
    await saveOffset(gateway, stream, `${word}-consumer`, 0);
  }
  return gateway;
}

/** Ends in the Publish form of that user's stream. */
async function visitEveryView(page, gateway, user, word, check) {
  const stream = `#/streams/${user}.${word}`;
  for (const [hash, text] of [
    ["#/overview", "Visible to your token"],
    ["#/streams", `${user}.${word}`],
    ["#/readers", "on this gateway"],
    ["#/activity", "These totals cover all streams"],
    [`#/consumers?match=${user}.*`, "No visible consumers"],
    [`${stream}/rows`, `${word}-key`],
    [`${stream}/chart`, `${word}Field`],
    [`${stream}/consumers`, `${word}-consumer`],
    [`${stream}/readers`, "on this gateway"],
    [`${stream}/schema`, "No schema"],
    [`${stream}/retention`, "No rule applies"],
    [`${stream}/range`, "Delete through event"],
    [`${stream}?at=1&find=${word}`, "Stored at"],
  ]) {
    await page.goto(`${gateway.base}/${hash}`);
    await page.getByText(text).locator("visible=true").first().waitFor();
    await check?.(hash);
  }
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await check?.("the Publish form");
}

describe("the dashboard's user", () => {
  const open = sharedBrowser("--enable-bfcache");
  const setCookie = (page, gateway, value) => page.context().addCookies([{ name: "session", value, url: gateway.base }]);
  const assertForgotten = async (page, where) => assert.doesNotMatch(await everythingIn(page), /private/i, where);

  /** Each function makes Ann leave, and Bob arrive. */
  const changes = {
    async "an expiry"(page, gateway) {
      // The token must expire after the visits, however long they take, so it is replaced by a short one first.
      await revokeAnn(gateway);
      await signIn(page, sign("ann", { iat: dateIn(0), exp: dateSoon() }));
      await page.getByLabel("Payload (JSON)").waitFor();
      await formOf(page).waitFor();
      await assertForgotten(page, "behind the form");
      await signIn(page, sign("bob"));
    },
    async "a revocation"(page, gateway) {
      await revokeAnn(gateway);
      await signIn(page, sign("bob"));
    },
    async "a sign-out"(page) {
      await press(page, "Sign out");
      await formOf(page).waitFor();
      await assertForgotten(page, "behind the form");
      await signIn(page, sign("bob"));
    },
    async "a sign-out in another tab, and Back"(page, gateway) {
      const other = await page.context().newPage();
      await other.goto(linkTo(gateway, "shared"));
      await isLive(other);
      await page.goto(`${gateway.base}/healthz`);
      await press(other, "Sign out");
      await formOf(other).waitFor();
      await goBack(page);
      await formOf(page).waitFor();
      await assertForgotten(page, "after Back");
      await signIn(other, sign("bob"));
    },
    async "a revocation and a reload"(page, gateway) {
      await revokeAnn(gateway);
      await formOf(page).waitFor();
      await page.reload();
      await signIn(page, sign("bob"));
    },
    "a new cookie": (page, gateway) => setCookie(page, gateway, sign("bob")),
    async "a new cookie, and Back"(page, gateway) {
      await page.goto(`${gateway.base}/healthz`);
      await setCookie(page, gateway, sign("bob"));
      await goBack(page);
    },
  };

  for (const [name, change] of Object.entries(changes))
    test(`leaves nothing in any view after ${name}`, async (t) => {
      const gateway = await startWithUsers(t);
      const page = await open(t, `${gateway.base}/healthz`);
      if (name.includes("cookie")) await setCookie(page, gateway, sign("ann"));
      await page.goto(gateway.base);
      if (!name.includes("cookie")) await signIn(page, sign("ann"));
      await visitEveryView(page, gateway, "ann", "private");
      await page.getByLabel("Payload (JSON)").fill('"private draft"');
      await page.keyboard.press("Control+Enter");
      await says(page, "Published as event 2");

      await change(page, gateway);

      await page.getByRole("row", { name: "bob.public" }).waitFor();
      await assertForgotten(page, "the first view");
      for (const entry of ["the trim form", "the rule"]) {
        const entries = await page.evaluate(() => navigation.currentEntry.index);
        await goBack(page);
        await page.waitForFunction((index) => navigation.currentEntry.index === index - 1 && location.hash === "#/streams", entries);
        await page.getByRole("row", { name: "bob.public" }).waitFor();
        await assertForgotten(page, `Back to ${entry}`);
      }
      await visitEveryView(page, gateway, "bob", "public", (view) => assertForgotten(page, view));
    });

  test("keeps the view and the draft after a renewed token, even with white space around it", async (t) => {
    const gateway = await startWithUsers(t);
    await fill(gateway, "shared", 200);
    const page = await open(t, linkTo(gateway, "shared", "?at=100"));
    await signIn(page, sign("ann"));
    await page.getByRole("button", { name: "Publish", exact: true }).click();
    await page.getByLabel("Payload (JSON)").fill('{"half":');

    await revokeAnn(gateway);
    await says(page, "The token has expired or was revoked.");
    await signIn(page, ` ${sign("ann", { iat: dateIn(0) })}\t`);
    await page.locator("textarea:focus").waitFor();
    await page.keyboard.type('"done"}');
    await page.keyboard.press("Control+Enter");

    await says(page, "Published as event 202 of shared");
    assert.ok(await page.locator(".event__number", { hasText: /^100$/ }).isVisible(), "the list has not moved");
    assert.equal(await page.title(), "shared · streamld");
  });

  test("is the same after the renewal of a JWT without a subject, unless its streams change", async (t) => {
    const gateway = await startClosedGateway(t, {}, ["--jwt-keys", operatorFile(secret, t)]);
    const userOf = async (claims) => (await call(gateway, "GET", "/streamld/status", { headers: bearer(jwt("HS256", secret, claims)) })).json.user;

    const user = await userOf({ streamld: grantOf("ann"), jti: "1" });

    assert.equal(await userOf({ streamld: grantOf("ann"), jti: "2" }), user);
    assert.notEqual(await userOf({ streamld: grantOf("bob") }), user);
    assert.notEqual(await userOf({ streamld: grantOf("ann"), sub: "bob" }), user);
  });

  test("is checked without a query of all streams", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, `${gateway.base}/#/streams`);

    for (let polls = 0; polls < 2; polls += 1) {
      const response = await page.waitForResponse("**/streamld/status*");
      assert.deepEqual([new URL(response.url()).search, response.status()], ["?quick=true", 200]);
    }
  });

  test("needs no login if a proxy blocks only the status", async (t) => {
    const gateway = await startGateway(t);
    const page = await open(t, `${gateway.base}/#/streams`);
    await page.route("**/streamld/status*", (route) => route.fulfill({ status: 403, body: "Forbidden" }));

    for (let polls = 0; polls < 3; polls += 1) await page.waitForResponse("**/streamld/status*");

    await says(page, "Connected");
  });

  test("does not send a waiting publish as the next user, who stays in a stream that both can read", async (t) => {
    const gateway = await startClosedGateway(t, { first: everything, next: everything });
    await fill(gateway, "shared", 1);
    const page = await open(t, linkTo(gateway, "shared"));
    await signIn(page, tokenOf("first"));
    await press(page, "Publish");
    const refusal = { status: 401, headers: { "WWW-Authenticate": "Bearer" } };
    await page.route(/events\?$/, (route) => route.fulfill(refusal), { times: 1 });

    await page.keyboard.press("Control+Enter");
    await signIn(page, tokenOf("next"));

    await isLive(page);
    assert.equal(await page.getByLabel("Payload (JSON)").count(), 0);
    assert.equal((await streamInfo(gateway, "shared")).head, 1);
  });

  test("can sign out at the token form", async (t) => {
    const gateway = await startWithUsers(t);
    const page = await open(t, linkTo(gateway, "shared", "?find=private"), { bypassCSP: true });
    await signIn(page, sign("ann"));
    await says(page, "No payload contains");
    await revokeAnn(gateway);
    await formOf(page).waitFor();
    await assertAccessible(page, "the token form");

    await Promise.all([page.waitForEvent("load"), press(page, "Sign out")]);

    await formOf(page).waitFor();
    assert.equal(page.url(), linkTo(gateway, "shared"));
    assert.equal(await page.getByRole("button", { name: "Sign out" }).count(), 0);
  });

  for (const [name, response] of Object.entries({
    "a redirect": { status: 302, headers: { location: "http://127.0.0.1:1/login" } },
    "a login page": { contentType: "text/html", body: "<h1>Log in</h1>" },
    "a refusal": { status: 401, body: "Log in" },
  }))
    test(`is told to log in again while a proxy responds with ${name}`, async (t) => {
      const gateway = await startGateway(t);
      await fill(gateway, "orders", 3);
      const page = await open(t, linkTo(gateway, "orders", "/range"), { bypassCSP: true, colorScheme: "dark" });
      await says(page, "Connected");

      await page.route("**", (route) => route.fulfill(response));

      await says(page, "Login needed");
      await press(page, /^Download$/);
      await says(page.locator(".outcome"), "reload the page to log in again");
      await assertAccessible(page, "a page that needs a login");
      await page.unroute("**");
      await says(page, "Connected");
    });
});
