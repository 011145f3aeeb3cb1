// engines: sqlite
// builds: release
// tools: chromium
// load: long
//
// A token in a cookie, as Chromium sends it: by itself, and for pages of any site.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { tokenOf } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, streamInfo } from "../support/http.mjs";

/** In the page: what becomes of each way to use the gateway, with nothing but the browser's cookies. */
const tryAll = (page, base) =>
  page.evaluate(async (at) => {
    const events = `${at}/streams/s/events`;
    const first = (source, good) =>
      new Promise((resolve) => {
        source.addEventListener(good, () => resolve(source.close() ?? "yes"));
        source.addEventListener("error", () => resolve(source.close() ?? "no"));
      });
    const ask = (options) =>
      fetch(events, { credentials: "include", ...options }).then(
        ({ status }) => status,
        () => "no",
      );
    return {
      get: await ask({}),
      post: await ask({ method: "POST", body: "1" }),
      blind: await ask({ method: "POST", body: "1", mode: "no-cors" }),
      events: await first(new EventSource(`${events}?after=0`, { withCredentials: true }), "message"),
      socket: await first(new WebSocket(`${at.replace("http", "ws")}/replication?stream=s&after=0`), "message"),
    };
  }, base);

describe("a token in a cookie", () => {
  const open = sharedBrowser();

  test("of an ordinary user does not keep an operator from signing in to the dashboard", async (t) => {
    const gateway = await startClosedGateway(t, { user: { subscribe: ["user.1"] } }, ["--token-cookie", "session"]);
    for (const stream of ["user.1", "user.2"]) await fill(gateway, stream, 1);
    const page = await open(t, `${gateway.base}/healthz`);
    await page.context().addCookies([{ name: "session", value: tokenOf("user"), url: gateway.base }]);
    await page.goto(gateway.base);
    const streams = page.locator(".overview__figure", { hasText: /^Streams/ });
    await streams.filter({ hasText: "1Visible to your token" }).waitFor();

    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByLabel("Token").fill(tokenOf("tester"));
    await page.keyboard.press("Enter");

    await streams.filter({ hasText: "2In the store" }).waitFor();
  });

  test("serves pages of the gateway, and no other page on the same machine", async (t) => {
    const gateway = await startClosedGateway(t, { user: everything }, ["--token-cookie", "session"]);
    const foreign = await startGateway(t);
    await fill(gateway, "s", 1);
    const page = await open(t, `${gateway.base}/healthz`);
    await page.context().addCookies([{ name: "session", value: tokenOf("user"), url: gateway.base }]);

    assert.deepEqual(await tryAll(page, gateway.base), { get: 200, post: 201, blind: 201, events: "yes", socket: "yes" });
    await page.goto(`${foreign.base}/healthz`); // Another port is another origin, and gets the same cookies.
    assert.deepEqual(await tryAll(page, gateway.base), { get: "no", post: "no", blind: 0, events: "no", socket: "no" });

    assert.equal((await streamInfo(gateway, "s")).head, 3, "what the page of the gateway has published, and no more");
  });
});
