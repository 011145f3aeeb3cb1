// engines: sqlite
// builds: release
// tools: chromium
//
// Runs docs/guides/private-streams.md, and uses its pages in Chromium.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { shows } from "../support/web_page.mjs";

describe("the guide to private streams", () => {
  const open = sharedBrowser();

  it("gives each user only their own inbox, across token expiry and until logout", async (t) => {
    const guide = await openManualPage(t, "docs/guides/private-streams.md", { replace: { "TOKEN_SECONDS = 300": "TOKEN_SECONDS = 3" } });
    const site = guide.url(3000);
    const logIn = async (user) => {
      const page = await open(t, site);
      await page.getByLabel("User").fill(user);
      await page.getByRole("button", { name: "Log in" }).click();
      return page;
    };
    const notifyAlice = (text) => guide.shell(`STREAMLD_TOKEN=$BACKEND streamld publish user.alice.inbox '{"text":"${text}"}'`);

    await guide.run({ until: "Check that the streams are private" });
    const alice = await logIn("alice");
    await shows(alice, "li", "Welcome, alice");
    const bob = await logIn("bob");
    await shows(bob, "li", "Welcome, bob");
    const unusual = await logIn("bob.*%");
    await shows(unusual, "li", "Welcome, bob.*%");
    await shows(unusual, "p", "Reading user.bob%2E%2A%25.inbox");

    await guide.run();
    await shows(alice, "li", "Welcome, alice", "For alice only");
    await shows(bob, "li", "Welcome, bob", "For bob only");

    // Alice's token reveals no other user's stream.
    for (const path of ["/streams", "/events?prefix=user."]) {
      const body = await guide.shell(`curl -f -H "Authorization: Bearer $ALICE" '${guide.url()}${path}'`);
      assert.match(body, /user\.alice\.inbox/);
      assert.doesNotMatch(body, /bob/);
    }
    const signUnusual = `node -e 'import("./tokens.mjs").then(({ userToken }) => console.log(userToken("bob.*%")))'`;
    assert.match(await guide.shell(`${signUnusual} | streamld token explain --jwt-keys jwt.key`), /user\.bob%2E%2A%25\.\*/);

    const plain = await alice.context().newPage();
    await plain.goto(`${site}/plain`);
    await shows(plain, "li", "Welcome, alice", "For alice only");
    const tabs = { "/token": alice, "/ticket": plain };
    await Promise.all(Object.entries(tabs).map(([route, tab]) => tab.waitForResponse(site + route)));
    await notifyAlice("After the refresh");
    for (const tab of Object.values(tabs)) await shows(tab, "li", "Welcome, alice", "For alice only", "After the refresh");

    await guide.shell(
      `curl -f -X DELETE -H "Authorization: Bearer $(streamld token sign --key-file jwt.key --admin --publish '*')" $STREAMS/user.alice.inbox`,
    );
    await notifyAlice("After the gap");
    for (const tab of Object.values(tabs)) await shows(tab, "li", "After the gap");

    const otherTab = await alice.context().newPage();
    await otherTab.goto(site);
    await shows(otherTab, "li", "After the gap");
    await alice.getByRole("button", { name: "Log out" }).click();
    for (const tab of [...Object.values(tabs), otherTab]) {
      await tab.getByText("Logged out").waitFor();
      await shows(tab, "li");
    }
    // Logging out does not revoke a token that has not expired.
    await guide.shell(`curl -f -H "Authorization: Bearer $ALICE" $STREAMS/user.alice.inbox/events`);

    // A cookie can replace the ticket. browser/cookie.test.mjs sends one with EventSource.
    await guide.start("gateway", `streamld serve --jwt-keys jwt.key --allow-origin ${site} --token-cookie token`);
    await guide.shell(`curl -f -b "token=$ALICE" -H 'Origin: ${site}' $STREAMS/user.alice.inbox/events`);
  });
});
