// engines: sqlite
// builds: release
// tools: chromium
//
// A chart shows only what its current token may read.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { everything } from "../support/closed_gateway.mjs";
import { as, bearer, dateIn, jwt, operatorFile, tokenLines } from "../support/credentials.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { call, publish } from "../support/http.mjs";
import { secret } from "../support/revocations.mjs";
import { Inbox } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

const settings = {
  "--tokens": operatorFile(tokenLines({ tester: everything })),
  "--jwt-keys": operatorFile(secret),
  "--jwt-grant": '{"subscribe":["sales.{org}.*"]}',
};
const sign = (sub, org, exp = dateIn(900)) => jwt("HS256", secret, { sub, org, exp, jti: randomUUID() });

/** Runs in the page. */
async function defineActions() {
  const [{ createClient }] = await Promise.all([import("/streamld/client.js"), import("/streamld/chart.js")]);
  const token = () => window.session;
  const client = createClient({ token });
  window.add = ([attributes, properties]) => {
    const box = document.body.appendChild(document.createElement("div"));
    box.innerHTML = `<streamld-chart field="/n" by="stream" ${attributes}></streamld-chart>`;
    Object.assign(box.firstChild, { token }, properties, properties.client && { client });
  };
  /** Returns the number of plots that remain. */
  window.become = async (next) => {
    window.session = next;
    await client.renewToken();
    return document.querySelectorAll("canvas").length;
  };
}

describe("a chart", () => {
  const open = sharedBrowser();
  const gateway = Object.assign(sharedGateway({ args: Object.entries(settings).flat() }), { headers: as("tester") });

  /** The user begins in the organization north, which has sold 1. South has sold 2. */
  async function start(t) {
    const shop = randomUUID();
    const sell = (org, n) => publish(gateway, `sales.${org}.${shop}`, { n });
    await Promise.all([sell("north", 1), sell("south", 2)]);
    const page = await open(t, `${gateway.base}/healthz`);
    await page.evaluate(defineActions);
    const setSession = (token) => page.evaluate((text) => (window.session = text), token);
    await setSession(sign("ann", "north"));
    return {
      page,
      sell,
      setSession,
      pattern: `match="sales.*.${shop}"`,
      stream: `stream="sales.north.${shop}"`,
      add: (attributes, properties = {}) => page.evaluate((parts) => window.add(parts), [attributes, properties]),
      become: (token) => page.evaluate((text) => window.become(text), token),
      async has(...ranges) {
        await shows(page, ".streamld-summary", ...ranges.map(([min, max]) => `min ${min} · max ${max}`));
        await shows(page, ".streamld-state", ...ranges.map(() => "Live"));
      },
    };
  }

  test("is empty when its client has another user, and then has that user's history", async (t) => {
    const { pattern, add, become, has, sell } = await start(t);
    await add(pattern, { client: true });
    await has([1, 1]);

    assert.equal(await become(null), 0);
    await become(sign("bob", "south"));
    await has([2, 2]);
    assert.equal(await become(sign("eve", "north")), 0);

    await Promise.all([sell("north", 3), sell("south", 4)]);
    await has([1, 3]);
  });

  test("follows a change of organization with the same sub, also without a subscription", async (t) => {
    const { page, pattern, stream, add, become, sell } = await start(t);
    await page.route(/\/buckets.*until/, async (route) => {
      const response = await route.fetch();
      const json = await response.json();
      await route.fulfill({ json: { ...json, nowMs: json.nowMs + 7_200_000 } }); // The period is then in the past.
    });
    for (const attributes of [pattern, `${pattern} since="all" until="${new Date(Date.now() + 3_600_000).toISOString()}"`, stream])
      await add(attributes, { client: true });
    await shows(page, ".streamld-state", "Live", "Past period", "Live");

    await become(sign("ann", "south"));

    await shows(page, ".streamld-summary", "min 2 · max 2", "min 2 · max 2");
    await page.getByText(/^Stopped: /).waitFor();
    await Promise.all([sell("north", 3), sell("south", 4)]);
    await shows(page, ".streamld-summary", "min 2 · max 4", "min 2 · max 2");
  });

  test("does not continue on another chart's connection that has the previous organization", async (t) => {
    const { pattern, add, setSession, has, sell } = await start(t);
    await add(pattern);
    await has([1, 1]);

    await setSession(sign("ann", "south"));
    await add(pattern);

    await has([2, 2], [2, 2]);
    await Promise.all([sell("north", 3), sell("south", 4)]);
    await has([2, 4], [2, 4]);
  });

  test("loads again if the organization changes during its load", async (t) => {
    const { page, pattern, add, setSession, has } = await start(t);
    const loads = new Inbox();
    await page.route(/\/buckets/, (route) => loads.push(route), { times: 1 });
    await add(pattern);
    const load = await loads.next();

    await setSession(sign("ann", "south"));
    await load.continue();

    await has([2, 2]);
  });

  test("uses its own token for the events if its client has other permissions", async (t) => {
    const { pattern, add, has, sell } = await start(t);
    await add(pattern, { client: true, token: sign("ann", "south") });
    await has([2, 2]);

    await Promise.all([sell("north", 3), sell("south", 4)]);

    await has([2, 4]);
  });

  test("keeps its plot while it loads with a token of the same user, but not of another", async (t) => {
    const { page, pattern, add, has } = await start(t);
    await add(pattern, { token: sign("ann", "north") });
    await has([1, 1]);
    const plotsWith = (token) =>
      page.locator("streamld-chart").evaluate(async (chart, text) => {
        chart.token = text;
        await Promise.resolve();
        return chart.querySelectorAll("canvas").length;
      }, token);

    assert.deepEqual([await plotsWith(sign("ann", "north")), await plotsWith(sign("bob", "south"))], [1, 0]);
  });

  test("is empty during a load for which its token function has returned another user", async (t) => {
    const { page, pattern, add, setSession, has } = await start(t);
    await add(pattern);
    await has([1, 1]);
    await page.route(/\/buckets/, () => {});

    await setSession(sign("bob", "south"));
    await page.locator("streamld-chart").evaluate((chart) => chart.setAttribute("since", "-2h"));

    await shows(page, ".streamld-summary");
  });

  test("does not load again after a renewal with the same permissions", async (t) => {
    const { page, pattern, add, become, has, sell } = await start(t);
    await add(pattern, { client: true });
    await has([1, 1]);
    await page.route(/\/buckets/, () => {});

    assert.equal(await become(sign("ann", ["north"])), 1);

    await sell("north", 3);
    await has([1, 3]);
  });

  test("can compare the permissions of its buckets with those of a subscription", async () => {
    const accessOf = async (path, headers) => (await call(gateway, "GET", `${path}match=sales.*`, { headers })).json.access;
    const north = bearer(sign("ann", "north"));

    const access = await accessOf("/events/buckets?", north);

    assert.equal(access, await accessOf("/events?format=messages&limit=1&", north));
    assert.notEqual(access, await accessOf("/events/buckets?", bearer(sign("ann", "south"))));
    assert.equal(await accessOf("/events/buckets?"), "");
  });
});
