// engines: sqlite
// builds: broad release
//
// An age is counted from the call, however long the way to the gateway takes, and by the gateway's clock.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { until } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";
import { importSource } from "./support/sources.mjs";

const { begin, nextStart, accept, ask } = await importSource("readers/subscription_state.ts");
const second = 1000;

describe("the age where a subscription begins", () => {
  const gateway = sharedGateway();
  const sinceAfter = (waited, since) => nextStart(begin({ since }), waited).since;

  it("grows by the time that it waited", () => {
    const ages = { "-15m": "-960s", "-1h": "-3660s", "-2d": "-172860s", "-1w": "-604860s", "30s": "-90s", "-1h30m": "-5460s" };

    for (const [since, later] of Object.entries(ages)) assert.equal(sinceAfter(60 * second, since), later);
  });

  it("is left as it is where it did not wait, and a time always", () => {
    assert.equal(sinceAfter(499, "-15m"), "-15m");
    assert.equal(sinceAfter(-3600 * second, "-15m"), "-15m", "a clock that was set back");
    assert.equal(sinceAfter(60 * second, "2026-01-31T08:00:00Z"), "2026-01-31T08:00:00Z");
    assert.equal(sinceAfter(60 * second, "2026-01-31"), "2026-01-31");
    const begun = accept(ask(begin({ since: "-15m" }), 1), { after: 4, epoch: "e" });
    assert.deepEqual(nextStart(begun, 60 * second), { after: 4, epoch: "e" });
  });

  it("is sent so when the gateway is there at last", async (t) => {
    await publish(gateway, "dated", { n: 1 });
    const clock = new Clock(t);
    const asked = [];
    let isThere = false;
    const request = (url, init) => {
      asked.push(new URL(url).searchParams.get("since"));
      return isThere ? fetch(url, init) : Promise.reject(new TypeError("Failed to fetch"));
    };
    const reader = record(connect(t, gateway, { transport: "sse", fetch: request }), "dated", { since: "-1m" });
    await until(() => asked.length > 0, "a first try");

    isThere = true;
    clock.advance(3600 * second);
    await reader.reached(1);

    assert.equal(asked[0], "-1m");
    const [, waited] = /^-(\d+)s$/.exec(asked.at(-1));
    assert.ok(waited >= 3660 && waited < 3720, `${asked}`);
  });
});
