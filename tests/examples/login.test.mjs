// engines: sqlite
// builds: release
// tools: chromium example
//
// Runs docs/guides/login.md with a session and with an identity provider. tests/proxies/login.test.mjs covers the proxy.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { namedBlock } from "../support/named_block.mjs";
import { until } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const path = "docs/guides/login.md";
const root = fileURLToPath(new URL("../..", import.meta.url));

async function startApplication(t, replace = {}) {
  const guide = await openManualPage(t, path, { replace });
  await guide.run();
  await guide.shell(`
    mkdir node_modules
    ln -s '${root}'/web/tenants-example/node_modules/{express,jsonwebtoken} node_modules
    cp '${root}'/tests/examples/support/{login_app.mjs,ticket_page.html} .`);
  await guide.start("backend", `node login_app.mjs ${guide.url(3000)}`);
  await guide.listening(3000);
  return guide;
}

const order = (guide, user, item) => guide.shell(`sqlite3 -cmd '.timeout 5000' shop.db "INSERT INTO orders VALUES (NULL, '${user}', '${item}')"`);
const statusOf = async (guide, resource, options = "") =>
  Number(await guide.shell(`curl -o /dev/null -w '%{http_code}' ${options} $STREAMLD_URL/streams/${resource}`));

/** Makes the guide's page log the outcome of each call of its token function. */
function logTokenCalls(guide) {
  const logged = `token: () => token().then(
    (text) => { console.log("returned"); return text; },
    (error) => { console.log("threw"); throw error; }) }`;
  const file = `${guide.dir}/orders.html`;
  writeFileSync(
    file,
    readFileSync(file, "utf8").replace(", token }", () => `, ${logged}`),
  );
}

describe("the login guide", () => {
  const open = sharedBrowser();

  it("shows each user only their own rows, across token expiry and until logout", async (t) => {
    const guide = await startApplication(t, { '"5m"': '"3s"' });
    const site = guide.url(3000);
    const logIn = (user) => open(t, `${site}/login/${encodeURIComponent(user)}`);
    await order(guide, "bob.*%", "rice");
    await shows(await logIn("bob.*%"), "li", "rice");
    const bob = await logIn("bob");
    await shows(bob, "li", "milk");
    await bob.goto(`${site}/?sub=alice`);
    await bob.getByText("permission").waitFor();
    await shows(bob, "li");

    const alice = await logIn("alice");
    const plain = await alice.context().newPage();
    await plain.goto(`${site}/plain`);
    const tabs = [alice, plain];
    for (const tab of tabs) await shows(tab, "li", "tea");
    await Promise.all([alice.waitForResponse(`${site}/token`), plain.waitForResponse(`${site}/ticket`)]);
    await order(guide, "alice", "jam");
    for (const tab of tabs) await shows(tab, "li", "tea", "jam");

    await guide.shell(`
      sqlite3 -cmd '.timeout 5000' shop.db "DELETE FROM orders WHERE user_id = 'alice'"
      STREAMLD_TOKEN=$(streamld token sign --key-file jwt.key --admin --publish '*' --subscribe '*') streamld delete orders.alice --yes`);
    await order(guide, "alice", "after the gap");
    for (const tab of tabs) await shows(tab, "li", "after the gap");

    await alice.context().clearCookies();
    for (const tab of tabs) await tab.getByText("Logged out").waitFor();
  });

  it("the token function", async (t) => {
    const guide = await startApplication(t);
    const site = guide.url(3000);
    logTokenCalls(guide);

    async function openWithTokenResponse(t, response) {
      const page = await open(t, "about:blank");
      const outcomes = [];
      page.on("console", (message) => message.type() === "log" && outcomes.push(message.text()));
      await page.route("**/token", (route) => route.fulfill(response));
      await page.goto(`${site}/login/alice`, { waitUntil: "commit" });
      return { page, outcomes };
    }

    await t.test("throws after an error page, and the page connects when the route recovers", async (t) => {
      const { page, outcomes } = await openWithTokenResponse(t, { status: 502, body: "Unavailable" });
      await until(() => outcomes.length > 0, "a call of the function");
      assert.equal(outcomes[0], "threw");
      await shows(page, "#state", "connecting");
      await page.unroute("**/token");
      await shows(page, "li, #state", "tea", "live");
    });

    for (const response of [{ status: 401 }, { status: 302, headers: { location: "/login" } }]) {
      await t.test(`throws after status ${response.status}, and sends the user to the login`, async (t) => {
        const { page, outcomes } = await openWithTokenResponse(t, response);
        await page.waitForURL(`${site}/login`);
        assert.deepEqual([...new Set(outcomes)], ["threw"]);
      });
    }
  });

  it("gives a session's token no other permissions", async (t) => {
    const guide = await startApplication(t);
    const token = await guide.shell(`curl -f -b user=alice ${guide.url(3000)}/token`);
    const alice = `--oauth2-bearer ${token}`;
    assert.equal(await statusOf(guide, "orders.alice/events", alice), 200);
    assert.equal(await statusOf(guide, "orders.bob/events", alice), 403);
    assert.equal(await statusOf(guide, "orders.alice/events", `${alice} --json 1`), 403);
    assert.equal(await statusOf(guide, "orders.alice/consumers/mailer", `${alice} -X PUT --json '{"offset":1}'`), 403);
    assert.equal(await statusOf(guide, "orders.alice/events"), 401);
    for (const listing of ["/streams", "/events?prefix=orders."]) {
      const body = await guide.shell(`curl -f ${alice} '${guide.url()}${listing}'`);
      assert.match(body, /orders\.alice/);
      assert.doesNotMatch(body, /bob/);
    }
  });

  it("accepts the tokens of an identity provider, with roles and public streams", async (t) => {
    const guide = await startApplication(t, { 'fetch("/token")': 'fetch("/issue?sub=" + sub)' });
    const site = guide.url(3000);
    const provider = namedBlock(path, "provider").replace("http://127.0.0.1:3000", site).replace("https://login.example", site);
    assert.doesNotMatch(provider, /https:/, "the issuer is the stand-in");
    const serve = `${provider.trim()} ${namedBlock(path, "roles").trim()} --anonymous-grant '{"subscribe":["orders.public"]}'`;
    await order(guide, "public", "water");
    await guide.start("gateway", serve);
    await shows(await open(t, `${site}/?sub=alice`), "li", "tea");

    const as = (claims) => `--oauth2-bearer "$(curl '${site}/issue?${claims}')"`;
    assert.equal(await statusOf(guide, "orders.alice/events", as("sub=bob")), 403);
    assert.equal(await statusOf(guide, "orders.alice/events", as("sub=bob&roles=support")), 200);
    assert.equal(await statusOf(guide, "orders.public/events"), 200);
    const explanation = await guide.shell(`curl '${site}/issue?sub=ann@example.org&orgs=acme' | ${serve.replace("serve", "token explain")}`);
    assert.match(explanation, /orders\.ann@example%2Eorg.*org\.acme\.\*/s);
  });
});
