// engines: sqlite
// builds: release
// tools: chromium git
//
// Several users of one browser: a client reads and publishes only as its own user.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";
import { bundleBaselineModules, bundleModules, needsHistory } from "./support/earlier_clients.mjs";
import { gatewayWithUsers, tabOf } from "./support/users.mjs";

const modules = ["index", "store", "collection"];
const scripts = { current: await bundleModules(modules), "0.4.0": !needsHistory && (await bundleBaselineModules(modules)) };

describe("with several users in a browser", () => {
  const open = sharedBrowser();
  const { gateway, addUser } = gatewayWithUsers();

  async function begin(t, { site = gateway, script = scripts.current } = {}) {
    const first = await tabOf(await open(t, `${site.base}/healthz`), script);
    return { first, alice: await addUser("alice"), bob: await addUser("bob") };
  }

  /** Starts an HTTP proxy. `modify` can change each request before it is forwarded. */
  async function startProxy(t, modify) {
    const server = createServer((incoming, response) => {
      modify(incoming);
      const { url, method, headers } = incoming;
      const upstream = request(gateway.base + url, { method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
      );
      incoming.pipe(upstream).on("error", () => response.destroy());
      response.on("close", () => upstream.destroy());
    });
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return { base: `http://127.0.0.1:${server.address().port}` };
  }

  async function assertActsAs(tab, bob, alice) {
    assert.deepEqual([await tab.follow(alice.inbox), await tab.publish(alice.inbox)], ["forbidden", "forbidden"]);
    assert.deepEqual([await tab.follow(bob.inbox), await tab.publish(bob.inbox)], ["bob", 2]);
  }

  for (const [release, script] of Object.entries(scripts)) {
    it(`the ${release} client`, { skip: !script && needsHistory }, async (t) => {
      // Opening a tab is slow, so the cases use the same two.
      const first = await tabOf(await open(t, `${gateway.base}/healthz`), script);
      const second = await first.openAnother();
      const test = (name, run) => t.test(name, async () => run(await addUser("alice"), await addUser("bob")));

      for (const kind of ["default", "shared"]) {
        await test(`uses the current cookie as a ${kind} client`, async (alice, bob) => {
          if (kind === "shared") for (const tab of [first, second]) await tab.connect();
          await first.logIn(alice);
          assert.equal(await first.follow(alice.inbox), "alice");
          await second.logIn(bob);
          await assertActsAs(second, bob, alice);
        });
      }

      await test("uses its own token while another user's client is open", async (alice, bob) => {
        await first.connect({ token: alice.token });
        assert.equal(await first.follow(alice.inbox), "alice");
        await second.connect({ token: bob.token });
        await assertActsAs(second, bob, alice);
        assert.equal(await first.publish(alice.inbox), 2);
      });

      await test("does not use the token of a closed client", async (alice, bob) => {
        await first.connect({ tokens: [alice.token] });
        await first.follow(alice.inbox);
        await first.closeClient();
        await first.connect({ tokens: [bob.sign(), bob.sign(), bob.sign()] });
        await assertActsAs(first, bob, alice);
        await alice.hasSubscriptions(0);
      });

      await test("shares a subscription while the tokens are identical, and resumes after each renewal", async (alice) => {
        const tokens = [alice.token, alice.sign()];
        for (const tab of [first, second]) {
          await tab.connect({ tokens });
          await tab.follow(alice.inbox);
        }
        await alice.hasSubscriptions(1);
        await Promise.all([first.publish(alice.inbox), first.renew()]);
        await alice.hasSubscriptions(2);
        await second.renew();
        await alice.receive("last");
        for (const tab of [first, second]) await tab.sees("alice,sent,last");
        await alice.hasSubscriptions(1);
      });

      await test("changes its user without affecting the other tab", async (alice, bob) => {
        await first.connect({ tokens: [alice.token] });
        await second.connect({ tokens: [alice.token, bob.token] });
        for (const tab of [first, second]) await tab.follow("news");
        await second.renew();
        await assertActsAs(second, bob, alice);
        assert.equal(await first.follow(alice.inbox), "alice");
      });
    });
  }

  const logins = {
    "a cookie": (tab, user) => tab.logIn(user),
    "a token function": (tab, user) => tab.connect({ tokens: [user.sign(), user.sign()] }),
  };
  for (const [kind, logIn] of Object.entries(logins)) {
    it(`a page that loads after a login with ${kind} shows only the new user's rows`, async (t) => {
      const { first, alice, bob } = await begin(t);
      const second = await first.openAnother();
      for (const tab of [first, second]) {
        await logIn(tab, alice);
        assert.equal(await tab.showTable(), "alice");
      }

      await second.page.reload();
      await logIn(await tabOf(second.page, scripts.current), bob);

      assert.equal(await second.showTable(), "bob");
    });
  }

  it("a table reloads when the token function replaces a revoked token with another user's", async (t) => {
    const { first, alice, bob } = await begin(t);
    await first.connect({ tokens: [alice.token, alice.sign(), bob.token] });
    assert.equal(await first.showTable(), "alice");

    await alice.revoke();

    await first.sees("bob");
  });

  it("a logout ends the access of one tab until its next login, and the other tab continues", async (t) => {
    const { first, alice } = await begin(t);
    const second = await first.openAnother();
    const become = (token) =>
      first.page.evaluate((next) => {
        window.token = next;
        return window.client.renewToken();
      }, token);
    await first.page.evaluate(() => window.connect({ token: () => window.token }));
    await second.connect({ tokens: [alice.token] });
    await second.follow(alice.inbox);

    for (const nothing of [null, ""]) {
      await become(alice.token);
      const before = await first.follow(alice.inbox);
      await become(nothing);
      await alice.receive("secret");

      await second.sees(`${before},secret`);
      assert.equal(await first.publish(alice.inbox), "unauthorized");
      await first.sees(before);
    }
  });

  it("a chart that loads after a logout and login does not use the previous user's connection", async (t) => {
    const { first, alice, bob } = await begin(t);
    await first.page.addScriptTag({ type: "module", url: "/streamld/chart.js" });

    for (const user of [alice, bob]) {
      await first.page.evaluate((token) => {
        window.token = token;
        window.getToken ??= () => window.token;
        const chart = Object.assign(document.createElement("streamld-chart"), { token: window.getToken });
        chart.setAttribute("match", "inbox.*");
        document.body.replaceChildren(chart);
      }, user.token);
      await shows(first.page, ".streamld-state", "Live");
      await user.receive("second");
      await first.page.getByText("2 samples").waitFor();
    }
  });

  it("anonymous and logged-in clients do not share a connection", async (t) => {
    const { first, alice } = await begin(t);
    for (const options of [{}, { tokens: [null] }]) {
      await first.connect(options);
      await first.follow("news");
      await first.logIn(alice);
      await first.connect(options);
      assert.equal(await first.follow(alice.inbox), "alice");

      await first.page.context().clearCookies();
      await first.connect(options);
      assert.deepEqual([await first.follow(alice.inbox), await first.follow("news")], ["unauthorized", ""]);
    }
  });

  it("each tab reconnects as its own user, and a closed tab's publish is not retried", async (t) => {
    const site = await CutProxy.open(t, gateway);
    const { first, alice, bob } = await begin(t, { site });
    const [second, third] = [await first.openAnother(), await first.openAnother()];
    for (const tab of [first, second, third]) {
      await tab.connect({ tokens: [tab === second ? bob.token : alice.token] });
      await tab.follow("news");
    }
    const tabCount = (count) =>
      until(
        () =>
          first.page.evaluate(async (held) => {
            const locks = await navigator.locks.query();
            return locks.held.length === held && locks.pending.length === held;
          }, count),
        `${count} tabs in the worker`,
      );

    site.goSilent();
    await third.page.evaluate((stream) => void window.publish(stream), alice.inbox);
    await third.page.close();
    await tabCount(2);
    site.speakAgain();
    site.cut();

    await assertActsAs(second, bob, alice);
    assert.equal(await first.publish(alice.inbox), 2);
  });

  it("a ticket, a fetch function and a WebSocket class keep their credential", async (t) => {
    const { first, alice, bob } = await begin(t);
    await first.logIn(alice);
    for (const option of ["ticket", "fetch", "WebSocket"]) {
      await first.page.evaluate(
        ([name, token]) => {
          const send = (url, init) => fetch(url, { ...init, headers: [...(init.headers ?? []), ["Authorization", `Bearer ${token}`]] });
          const values = {
            fetch: send,
            ticket: async () => (await (await send("/tickets", { method: "POST" })).json()).ticket,
            WebSocket: WebSocket.bind(null, `ws://${location.host}/replication?access_token=${token}`, []),
          };
          window.connect({ [name]: values[name], transport: name === "fetch" ? "sse" : "websocket" });
        },
        [option, bob.token],
      );
      assert.equal(await first.showTable(), "bob", option);
    }
  });

  it("clients do not share a connection to which a proxy adds the credential", async (t) => {
    let user;
    const site = await startProxy(t, ({ headers }) => {
      if (user) headers.authorization = `Bearer ${user.token}`;
    });
    const { first, alice } = await begin(t, { site });
    user = alice;
    for (const _ of [1, 2]) {
      await first.connect({ transport: "sse" });
      await first.follow(alice.inbox);
    }
    await alice.receive("last");
    await first.sees("alice,last");

    await alice.hasSubscriptions(2);
  });

  it("closing the default client makes lists and tables forget the previous user", async (t) => {
    const { first, alice, bob } = await begin(t);
    await first.page.evaluate((inbox) => {
      window.stores = [window.streamld.createStreamCollection({ match: "inbox.*" }), window.streamld.createStreamStore(inbox)];
    }, alice.inbox);
    // Mounts and unmounts each store as React does, and returns everything that it has shown.
    const mount = () =>
      first.page.evaluate(() =>
        Promise.all(
          window.stores.map(async (store) => {
            const views = [store.getSnapshot()];
            let unsubscribe;
            await new Promise((resolve) => {
              unsubscribe = store.subscribe((view) => views.push(view) > 2 && (view.state === "live" || view.error) && resolve());
            });
            unsubscribe();
            return `${[...new Set(views.flatMap(({ rows, events }) => (rows ? [...rows.values()] : events.map(({ payload }) => payload))))]}`;
          }),
        ),
      );
    await first.logIn(alice);
    assert.deepEqual(await within(mount(), "Alice's views"), ["alice", "alice"]);

    await first.closeClient();
    await first.logIn(bob);

    assert.deepEqual(await within(mount(), "Bob's views"), ["bob", ""]);
  });
});
