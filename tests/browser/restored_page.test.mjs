// engines: sqlite
// builds: release
// extended: sqlite
// tools: chromium
//
// The client and the chart check their user after a restore from the back/forward cache.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { everything } from "../support/closed_gateway.mjs";
import { as, dateIn, jwt, operatorFile, tokenLines, tokenOf } from "../support/credentials.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish, readAll } from "../support/http.mjs";
import { secret } from "../support/revocations.mjs";
import { until } from "../support/wait.mjs";

const program = await bundle("restored.jsx", { define: { "process.env.NODE_ENV": '"production"', "import.meta.url": '""' } });
const settings = {
  "--tokens": operatorFile(tokenLines({ tester: everything, second: everything })),
  "--jwt-keys": operatorFile(secret),
  "--jwt-grant": '{"subscribe":["{sub}.*"],"publish":["common.*"]}',
};
const sign = (sub) => jwt("HS256", secret, { sub, exp: dateIn(900), jti: randomUUID() });

describe("after a restore", () => {
  const open = sharedBrowser("--enable-bfcache");
  const gateway = Object.assign(sharedGateway({ args: Object.entries(settings).flat() }), { headers: as("tester") });

  /** Ann has the row 1, and Bob the row 2. */
  async function visit(t, token = sign("ann")) {
    const shop = randomUUID();
    const add = (user, n) => publish(gateway, `${user}.${shop}`, { n }, { query: `?key=${n}` });
    await Promise.all([add("ann", 1), add("bob", 2)]);
    // Unlike /healthz, this page lacks `no-store`, which would keep it out of the cache.
    const page = await open(t, `${gateway.base}/streamld/store.js`);
    await page.addScriptTag({ content: program });
    // Playwright's own methods do not support a page that was restored from the cache.
    const session = await page.context().newCDPSession(page);
    const run = async (action, ...values) => {
      const expression = `(${action})(...${JSON.stringify(values)})`;
      const { result, exceptionDetails } = await session.send("Runtime.evaluate", { expression, returnByValue: true });
      if (exceptionDetails) throw new Error(result.description);
      return result.value;
    };
    const reaches = async (read, expected) => {
      let actual;
      const matches = async () => {
        actual = await run(read).catch(String);
        return isDeepStrictEqual(actual, expected);
      };
      await until(matches, `${read}`).catch(() => assert.deepEqual(actual, expected, `${read}`));
    };
    const store = (values) => run((given) => void Object.assign(localStorage, given), values);
    await store({ token });
    const match = `*.${shop}`;
    const shows = (text) => reaches(() => window.app.shown.at(-1), text);
    return {
      match,
      outbox: `common.${shop}.out`,
      add,
      run,
      reaches,
      store,
      shows,
      workers: async () => (await session.send("Target.getTargets")).targetInfos.filter(({ type }) => type === "shared_worker"),
      async start(options = {}, rows = "1") {
        await run((...given) => window.app.start(...given), match, options);
        await shows(rows);
        await reaches(() => window.app.state, "live");
        await run(() => window.app.shown.splice(0, window.app.shown.length - 1));
      },
      /** Another page stores the values. */
      async leaveAndReturn(values, whileAway) {
        await run(() => void setTimeout(() => location.assign("/healthz?login")));
        await reaches(() => `${location.search} ${document.readyState}`, "?login complete");
        await reaches(() => localStorage.isFrozen, "true"); // Until then, the first page still receives events.
        await store(values);
        await whileAway?.();
        await run(() => history.back());
        await reaches(() => `${location.search}${document.readyState}`, "complete");
        const reasons = await run(() => JSON.stringify(performance.getEntriesByType("navigation")[0].notRestoredReasons));
        assert.ok(await run(() => !!window.app), `the page was not restored from the cache: ${reasons}`);
        await reaches(() => window.app.isRestored, true);
      },
    };
  }

  /** The write gets no response until the page has returned. */
  function holdWrite(stream) {
    const { app } = window;
    const send = (url, init) => (app.isRestored || init?.method !== "POST" ? fetch(url, init) : new Promise(() => {}));
    const writer = app.createClient({ token: app.token, transport: "sse", fetch: send, retry: { minimum: 50, maximum: 200 } });
    app.note("renewal", writer.renewToken());
    app.note("write", writer.publish(stream, { n: 7 }));
  }
  async function beginWrite({ run, reaches, outbox }) {
    await run(holdWrite, outbox);
    await reaches(() => window.app.renewal, "resolved");
  }

  for (const [title, options] of [
    ["a WebSocket", { transport: "websocket" }],
    ["SSE", { transport: "sse" }],
    ["polling", { polls: true }],
    ["authorize", { option: "authorize" }],
  ]) {
    it(`a client with ${title} has only the next user's rows and events`, async (t) => {
      const { start, leaveAndReturn, add, shows, reaches, run } = await visit(t);
      await start(options);
      assert.equal(await run(() => window.app.client.status.polling), options.polls);

      await leaveAndReturn({ token: sign("bob") }, () => add("ann", 3));

      await shows("2");
      await reaches(() => window.app.state, "live");
      await add("ann", 5);
      await add("bob", 4);
      await reaches(() => window.app.events.at(-1), 4);
      await shows("2,4");
      assert.deepEqual(await run(() => [window.app.shown, window.app.events.filter((n) => n % 2)]), [["1", "", "2", "2,4"], []]);
    });

    it(`a client with ${title} continues with a new token of the same user`, async (t) => {
      const { start, leaveAndReturn, add, shows, reaches, run } = await visit(t);
      await start(options);
      const calls = await run(() => window.app.calls);

      await leaveAndReturn({ token: sign("ann") }, () => add("ann", 3));

      await shows("1,3");
      await reaches(() => window.app.events, [3]);
      assert.deepEqual(await run(() => [window.app.shown, window.app.calls]), [["1", "1,3"], calls + 1]);
    });
  }

  it("a client with a shared worker has only the next user's rows", async (t) => {
    const { start, leaveAndReturn, add, shows, run, workers } = await visit(t);
    await start({ shared: true });
    assert.equal((await workers()).length, 1);

    await leaveAndReturn({ token: sign("bob") }, () => add("ann", 3));

    await shows("2");
    assert.deepEqual(await run(() => window.app.shown), ["1", "", "2"]);
  });

  for (const [title, first, next, outcome] of [
    ["another sub rejects", sign("ann"), sign("bob"), "user-changed"],
    ["a logout rejects", sign("ann"), "", "user-changed"],
    ["another opaque token rejects", tokenOf("tester"), tokenOf("second"), "user-changed"],
    ["the same opaque token completes", tokenOf("tester"), tokenOf("tester"), "resolved"],
    ["the same sub completes", sign("ann"), sign("ann"), "resolved"],
  ])
    it(`${title} an unconfirmed write`, async (t) => {
      const tab = await visit(t, first);
      await publish(gateway, tab.outbox, { n: 0 });
      await beginWrite(tab);

      await tab.leaveAndReturn({ token: next });

      await tab.reaches(() => window.app.write, outcome);
      assert.equal((await readAll(gateway, tab.outbox)).length, outcome === "resolved" ? 2 : 1);
    });

  // The second case takes the three seconds for which the client waits.
  for (const fault of ["throws", "hangs"])
    it(`a function that ${fault} empties the views, and the writes wait for its result`, async (t) => {
      const tab = await visit(t);
      await tab.start({ transport: "sse" });
      await beginWrite(tab);

      await tab.leaveAndReturn({ fault }, () => tab.add("ann", 3));

      await tab.shows("");
      assert.deepEqual(await tab.run(() => [window.app.events, window.app.write ?? "pending"]), [[], "pending"]);
      await tab.store({ fault: "" });
      await tab.run(() => window.app.gate.resolve());
      await tab.shows("1,3");
      await tab.reaches(() => [window.app.events, window.app.write], [[3], "resolved"]);
    });

  it("the client does not use a token that it had requested before", async (t) => {
    const { start, store, run, reaches, leaveAndReturn, add, shows, outbox } = await visit(t);
    await start({ transport: "sse" });
    await store({ fault: "hangs" });
    await run((stream) => {
      window.app.client.renewToken();
      window.app.note("write", window.app.client.publish(stream, 1));
    }, outbox);
    await reaches(() => window.app.calls, 2);

    await leaveAndReturn({ token: sign("bob"), fault: "" }, () => add("ann", 3));
    await run(() => window.app.gate.resolve());

    await shows("2");
    assert.deepEqual(await run(() => [window.app.events.includes(3), window.app.write]), [false, "user-changed"]);
  });

  it("a write from the page's first listener belongs to the next user", async (t) => {
    const { start, run, reaches, leaveAndReturn, outbox } = await visit(t, tokenOf("tester"));
    await run((stream) => {
      const write = () => document.hidden || window.app.note("write", window.app.client.publish(`not-${stream}`, 1));
      document.addEventListener("visibilitychange", write);
    }, outbox);
    await start({ transport: "sse" }, "1,2");

    await leaveAndReturn({ token: sign("bob") });

    await reaches(() => window.app.write, "forbidden");
  });

  for (const [user, outcome, looped] of [
    ["bob", "user-changed", [1]],
    ["ann", "resolved", [1, 3]],
  ])
    it(`a slow loop and a slow read end as ${outcome} for ${user}`, async (t) => {
      const { run, reaches, leaveAndReturn, add, match } = await visit(t);
      await add("ann", 3);
      await run(
        (stream) => {
          const { app } = window;
          const slowly = async (url, init) => {
            const response = await fetch(url, init);
            const body = await response.text();
            app.isFetched = true;
            await app.gate.promise;
            return new Response(body, response);
          };
          const client = app.createClient({
            token: app.token,
            transport: "websocket",
            fetch: (url, init) => (app.state ? slowly : fetch)(url, init),
          });
          const loop = async () => {
            const onState = (state) => {
              if (state !== "live" || app.state) return;
              app.state = state;
              app.note("read", client.read(stream));
            };
            for await (const { payload } of client.subscribe(stream, { after: 0, onState })) {
              if (app.events.push(payload.n) === 2) break;
              await app.gate.promise;
            }
          };
          app.note("loop", loop());
        },
        match.replace("*", "ann"),
      );
      await reaches(() => window.app.isFetched, true);
      await run(() => addEventListener("pageshow", () => window.app.gate.resolve()));

      await leaveAndReturn({ token: sign(user) });

      await reaches(() => [window.app.loop, window.app.read, window.app.events], [outcome, outcome, looped]);
    });

  it("what the page has published as it left is stored for its user", async (t) => {
    const { start, run, leaveAndReturn, outbox } = await visit(t);
    await start({ transport: "websocket" });
    await run((stream) => addEventListener("pagehide", () => window.app.note("write", window.app.client.publish(stream, 1))), outbox);
    await publish(gateway, outbox, 0);

    await leaveAndReturn({ token: sign("bob") }, () => until(async () => (await readAll(gateway, outbox)).length === 2, "the event"));
  });

  it("a pageshow event without a restore does not call the function", async (t) => {
    const { start, run, add, shows } = await visit(t);
    await start();

    await run(() => dispatchEvent(new Event("pageshow")));
    await add("ann", 3);

    await shows("1,3");
    assert.equal(await run(() => window.app.calls), 1);
  });

  /** Adds a live chart, one with the page's client, and one of a past period, which has no subscription. */
  function addCharts(match) {
    const { app, fetch } = window;
    app.loads = 0;
    window.fetch = async (url, init) => {
      if (!`${url}`.includes("/buckets")) return fetch(url, init);
      app.loads += 1;
      const json = await (await fetch(url, init)).json();
      return Response.json({ ...json, nowMs: json.nowMs + (`${url}`.includes("until") ? 7_200_000 : 0) });
    };
    const past = `since="all" until="${new Date(Date.now() + 3_600_000).toISOString()}"`;
    for (const [attributes, client] of [[""], ["", app.createClient({ token: app.token })], [past]]) {
      const box = document.body.appendChild(document.createElement("div"));
      box.innerHTML = `<streamld-chart match="${match}" field="/n" by="stream" ${attributes}></streamld-chart>`;
      Object.assign(box.firstChild, { token: app.token, client });
    }
  }
  const summaries = () => [...document.querySelectorAll(".streamld-summary")].map(({ textContent }) => textContent);
  const range = (min, max) => `min ${min} · max ${max}`;
  async function visitCharts(t) {
    const tab = await visit(t);
    await tab.run(addCharts, tab.match);
    await tab.reaches(() => [...document.querySelectorAll(".streamld-state")].map(({ textContent }) => textContent), ["Live", "Live", "Past period"]);
    await tab.reaches(summaries, Array(3).fill(range(1, 1)));
    return tab;
  }

  for (const [title, values, expected] of [
    ["have only the next user's data", { token: sign("bob") }, Array(3).fill(range(2, 2))],
    ["are empty if their function throws", { fault: "throws" }, []],
    ["are empty while their function hangs", { fault: "hangs" }, []],
  ])
    it(`charts ${title}`, async (t) => {
      const { leaveAndReturn, reaches } = await visitCharts(t);

      await leaveAndReturn(values);

      await reaches(summaries, expected);
    });

  it("charts of the same user continue without a load", async (t) => {
    const { leaveAndReturn, reaches, run, add } = await visitCharts(t);
    const loads = await run(() => window.app.loads);

    await leaveAndReturn({ token: sign("ann") }, () => add("ann", 3));

    await reaches(summaries, [range(1, 3), range(1, 3), range(1, 1)]);
    assert.equal(await run(() => window.app.loads), loads);
  });
});
