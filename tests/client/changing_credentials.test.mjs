// engines: sqlite
// builds: release
// tools: chromium
//
// A subscription whose token or cookie changes is live again afterwards, or fails with an error that the page can see.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { sharedBrowser } from "../support/browser.mjs";
import { connect, transports } from "../support/client.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { dateSoon, jwt, operatorFile, tokenOf } from "../support/credentials.mjs";
import { publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

describe("a table over a pattern", { concurrency: true }, () => {
  const secret = "a shared secret of more than 32 bytes";
  const grants = { a: { subscribe: ["tenant.a.*"] }, b: { subscribe: ["tenant.b.*"] } };

  async function followTable(t, options, nextToken) {
    const gateway = await startClosedGateway(t, { ...grants, alsoA: grants.a }, ["--jwt-keys", operatorFile(secret, t)]);
    for (const tenant of ["a", "b"]) await publish(gateway, `tenant.${tenant}.orders`, `"${tenant}1"`, { query: "?key=1" });
    const client = connect(t, gateway, { ...options, token: nextToken });
    const table = createStreamCollection({ match: "tenant.*.orders" }, { client });
    t.after(table.subscribe(() => {}));
    const shows = (rows) => until(() => `${[...table.getSnapshot().rows.values()]}` === rows, `the rows ${rows}`);
    return { gateway, client, shows };
  }

  for (const transport of transports) {
    test(`reloads after a reconnect over ${transport} only if the new token may read other streams`, async (t) => {
      let role = "a";
      const { gateway, client, shows } = await followTable(t, { transport }, () => tokenOf(role));
      const gaps = [];
      const rows = [];
      client.subscribeMatching("tenant.*", {
        from: "latest",
        onEvent: ({ payload }) => rows.push(payload),
        onGap: ({ reason }) => gaps.push(reason),
      });
      await shows("a1");
      await until(() => rows.length === 1, "the row");

      role = "alsoA";
      gateway.revoke("a");
      await until(() => /reason=expired/.test(gateway.stderr), "the end of the first token");
      await publish(gateway, "tenant.a.orders", '"a2"', { query: "?key=2" });
      await shows("a1,a2");
      await until(() => rows.length === 2, "the second row");
      role = "b";
      gateway.revoke("alsoA");

      await shows("b1");
      await until(() => rows.length === 3, "the other tenant's row");
      assert.deepEqual([rows, gaps], [["a1", "a2", "b1"], ["epoch"]]);
    });
  }

  // The client renews a JWT shortly before it expires, so this needs real time.
  test("reloads when a token is renewed on the same WebSocket", async (t) => {
    let isMoved = false;
    const nextToken = () => (isMoved ? tokenOf("b") : jwt("HS256", secret, { exp: dateSoon(), streamld: grants.a }));
    const { shows } = await followTable(t, { transport: "websocket" }, nextToken);
    await shows("a1");

    isMoved = true;

    await shows("b1");
  });
});

describe("in a page", () => {
  const open = sharedBrowser();

  /** `login` sets the cookie to a role's token, and `sees` waits for the events and errors so far. */
  async function openPage(t) {
    const gateway = await startClosedGateway(t, { first: everything, second: everything, third: everything }, ["--token-cookie", "session"]);
    await publish(gateway, "inbox", 1);
    const page = await open(t, `${gateway.base}/healthz`);
    const login = (role) => page.context().addCookies([{ name: "session", value: tokenOf(role), url: gateway.base }]);
    const subscribe = (options) =>
      page.evaluate(async (given) => {
        const { createClient } = await import("/streamld/client.js");
        const seen = [];
        window.seen = seen;
        const client = createClient({ ...given, retry: { minimum: 20 } });
        client.subscribe("inbox", { after: 0, onEvent: ({ payload }) => seen.push(payload) }).closed.catch(({ code }) => seen.push(code));
      }, options);
    const sees = (expected) => page.waitForFunction((text) => `${window.seen}` === text, expected);
    return { gateway, login, subscribe, sees };
  }

  for (const shared of [false, true]) {
    test(`a client with shared=${shared} follows a renewed cookie, reports one that has ended, and works after the next login`, async (t) => {
      const { gateway, login, subscribe, sees } = await openPage(t);
      await login("first");
      await subscribe({ shared });
      await sees("1");

      await login("second");
      gateway.revoke("first");
      await until(() => /reason=expired/.test(gateway.stderr), "the end of the first token");
      await publish(gateway, "inbox", 2);
      await sees("1,2");
      gateway.revoke("second");
      await sees("1,2,unauthorized");

      await login("third");
      await subscribe({ shared });
      await sees("1,2");
    });
  }

  test("a shared client reports that its token has ended, and a client with another token takes over", async (t) => {
    const { gateway, subscribe, sees } = await openPage(t);
    await subscribe({ shared: true, token: tokenOf("first") });
    await sees("1");

    gateway.revoke("first");

    await sees("1,unauthorized");
    await subscribe({ shared: true, token: tokenOf("second") });
    await sees("1");
  });
});
