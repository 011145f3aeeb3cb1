// engines: sqlite
// builds: broad release
// load: light
//
// Which failures the client retries, and how subscriptions and publishes outlast a proxy's error pages.

import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { allTransports, connect, record } from "../support/client.mjs";
import { startCompanyProxy } from "../support/company_proxy.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";
import { importSource } from "./support/sources.mjs";

const { judgeFailure } = await importSource("connection/failures.ts");

test("the verdict for each kind of failure", () => {
  const situations = {
    "first request": {},
    "later write": { hasReachedGateway: true },
    "write after 30 s": { hasReachedGateway: true, ageMs: 30_000 },
    "later subscription": { hasReachedGateway: true, isSubscription: true },
    "live subscription": { hasReachedGateway: true, isSubscription: true, wasAccepted: true },
    "new token": { canRenew: true },
    "old token": { canRenew: true, hasOldToken: true },
  };
  const table = [
    ["unreachable store-unavailable shutting-down too-many-requests", "retry retry retry retry retry retry retry"],
    ["http-408 http-425 http-429", "retry retry retry retry retry retry retry"],
    ["http-200 http-404", "fail retry fail retry retry fail fail"],
    ["http-400 http-403 http-405 http-413", "fail fail fail fail retry fail fail"],
    ["internal", "fail fail fail retry retry fail fail"],
    ["unauthorized", "fail fail fail fail fail renew renew"],
    ["forbidden http-401", "fail fail fail fail fail fail renew"],
    ["not-found invalid-payload closed gap", "fail fail fail fail fail fail fail"],
  ];
  for (const [codes, verdicts] of table)
    for (const code of codes.split(" "))
      for (const [index, [name, situation]] of Object.entries(situations).entries())
        assert.equal(judgeFailure(code, situation), verdicts.split(" ")[index], `${code}, ${name}`);
});

describe("behind a proxy that responds with error pages", () => {
  const gateway = sharedGateway();

  /** While `front.status` is set, the proxy refuses the requests that `front.affects`. */
  async function connectThroughProxy(t, transport) {
    const front = { status: 0, refusals: 0, affects: () => true };
    const errorStatus = (request) => {
      if (!front.status || !front.affects(request)) return 0;
      front.refusals += 1;
      return front.status;
    };
    const cutter = await CutProxy.open(t, new URL(await startCompanyProxy(t, gateway, { errorStatus })));
    return { front, cutter, client: connect(t, cutter, { transport }) };
  }

  for (const transport of ["auto", ...allTransports]) {
    for (const status of [403, 404, 429]) {
      it(`a live subscription outlasts status ${status} over ${transport}`, async (t) => {
        const stream = `live-${transport}-${status}`;
        const { front, cutter, client } = await connectThroughProxy(t, transport);
        const reader = record(client, stream, { after: 0 });
        await reader.reached(await publish(gateway, stream, 1));

        front.status = status;
        cutter.cut();
        await until(() => front.refusals >= 10 && client.status.state === "waiting", "several attempts");
        assert.equal(reader.subscription.state, "connecting");
        if (transport !== "websocket") assert.match(client.status.reason, new RegExp(`status ${status}`));
        front.status = 0;

        await reader.reached(await publish(gateway, stream, 2));
        assertDense(reader.numbers, 1, 2);
        assert.equal(client.status.state, "open");
      });
    }
  }

  for (const transport of ["auto", "sse", "polling"]) {
    it(`a wrong URL fails at once over ${transport}`, async (t) => {
      const { front, client } = await connectThroughProxy(t, transport);
      front.status = 404;

      await assert.rejects(within(client.subscribe("wrong").closed, "the failure"), { code: "http-404" });
      await assert.rejects(within(client.publish("wrong", 1), "the failure"), { code: "http-404" });
    });

    it(`a live subscription reports that the proxy wants a login over ${transport}`, async (t) => {
      const { front, cutter, client } = await connectThroughProxy(t, transport);
      const reader = record(client, "login");
      await reader.isIn("live");

      front.status = 401;
      cutter.cut();

      await assert.rejects(within(reader.subscription.closed, "the failure"), { code: "http-401" });
    });
  }

  for (const status of [404, 429]) {
    it(`publishes keep their order through status ${status}, and leave a subscription alone`, async (t) => {
      const stream = `order-${status}`;
      const { front, client } = await connectThroughProxy(t, "sse");
      const reader = record(client, stream);
      await reader.isIn("live");
      let posts = 0;
      Object.assign(front, { status, affects: ({ method }) => method === "POST" && ++posts % 3 > 0 });

      await Promise.all([1, 2, 3, 4].map((n) => client.publish(stream, n)));
      await client.publishMany([{ stream, payload: 5 }]);

      await reader.reached(5);
      assert.equal(`${reader.events.map(({ payload }) => payload)}`, "1,2,3,4,5");
      assert.deepEqual(reader.states, ["catching-up", "live"]);
    });
  }

  it("a publish fails if the proxy has no route for it", async (t) => {
    const { front, client } = await connectThroughProxy(t, "sse");
    const clock = new Clock(t);
    await record(client, "read-only").isIn("live");
    Object.assign(front, { status: 404, affects: ({ method }) => method === "POST" });

    const failure = assert.rejects(client.publish("read-only", 1), { code: "http-404" });
    await until(() => front.refusals > 1, "a retry");
    clock.advance(30_000);

    await within(failure, "the failure");
  });

  describe("a client receives what it publishes after subscribing", () => {
    const methods = {
      publish: (client, stream) => client.publish(stream, "own"),
      publishMany: (client, stream) => client.publishMany([{ stream, payload: "own" }]),
      publishEach: (client, stream) => client.publishEach(stream, ["own"]),
    };
    const subscribeToNewEvents = (client, stream) => {
      const seen = [];
      const onEvent = ({ payload }) => seen.push(payload);
      client.subscribe(stream, { onEvent });
      client.subscribe(stream, { last: 0, onEvent });
      client.subscribeMatching(`${stream}*`, { onEvent });
      return seen;
    };
    for (const transport of allTransports)
      for (const [method, send] of Object.entries(methods))
        it(`with ${method} over ${transport}, even if the subscription needs several attempts`, async (t) => {
          const stream = `own-${transport}-${method}`;
          const { front, client } = await connectThroughProxy(t, transport);
          Object.assign(front, { status: 429, affects: (request) => request.method === "GET" && front.refusals < 4 });

          const seen = subscribeToNewEvents(client, stream);
          await send(client, stream);

          await until(() => `${seen}` === "own,own,own", "the event in all subscriptions");
        });

    it("and publishes at once if the subscription fails", async (t) => {
      const { client } = await connectThroughProxy(t, "sse");
      const failure = assert.rejects(client.subscribe("failing", { where: "no pointer" }).closed, { code: "invalid-parameter" });

      await within(client.publish("failing", 1), "the publish", 15);
      await failure;
    });

    // This takes real time, because the gateway's clock determines where a late subscription starts.
    describe("and publishes after 20 seconds if the subscription cannot start", { concurrency: true }, () => {
      for (const transport of allTransports)
        for (const [method, send] of Object.entries(methods))
          it(`with ${method} over ${transport}`, async (t) => {
            const stream = `late-${transport}-${method}-stream`;
            const { front, client } = await connectThroughProxy(t, transport);
            await client.publish(stream, "earlier");
            Object.assign(front, { status: 429, affects: (request) => request.method === "GET" });
            const seen = subscribeToNewEvents(client, stream);

            await within(send(client, stream), "the publish");
            front.status = 0;

            await until(() => `${seen}` === "own,own,own", "only that event in all subscriptions");
          });
    });
  });
});
