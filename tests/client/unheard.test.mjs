// engines: sqlite
// builds: release
// tools: chromium
//
// A subscription that is refused, and a program that looks nowhere for errors.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { connect, transports } from "../support/client.mjs";
import { startClosedGateway } from "../support/closed_gateway.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { until, within } from "../support/wait.mjs";

const onEvent = () => {};

for (const transport of transports) {
  describe(`over ${transport}, what ends a subscription`, () => {
    const gateway = sharedGateway();

    /** What the console is told until the test ends. */
    function listen(t) {
      const { mock } = t.mock.method(console, "error", () => {});
      return () => mock.calls.map(({ arguments: [words, error] }) => [words, error.code]);
    }

    it("is logged once where nobody else is told", async (t) => {
      const logged = listen(t);
      const client = connect(t, gateway, { transport });

      client.subscribe("bad\u0001name", { onEvent });

      await until(() => logged().length > 0, "a line in the console");
      assert.equal(await client.publish("next", 1).then(({ sequence }) => sequence), 1);
      assert.deepEqual(logged(), [['streamld: the subscription to "bad\u0001name" failed:', "invalid-name"]]);
    });

    it("is not logged for who looks at its end, or reads in a loop", async (t) => {
      const logged = listen(t);
      const client = connect(t, gateway, { transport });
      const read = async (subscription) => {
        for await (const _ of subscription) assert.fail("an event of a stream that cannot be");
      };

      await assert.rejects(within(client.subscribe("bad\u0001name", { onEvent }).closed, "its end"), { code: "invalid-name" });
      await assert.rejects(within(read(client.subscribe("bad\u0001name", { onEvent })), "its end"), { code: "invalid-name" });

      assert.deepEqual(logged(), []);
    });
  });
}

describe("in a browser, the first example of the client's README", () => {
  const open = sharedBrowser();

  it("says in the console that the gateway wants a token", async (t) => {
    const gateway = await startClosedGateway(t);
    const page = await open(t, `${gateway.base}/healthz`);
    const logged = [];
    page.on("console", (message) => message.type() === "error" && logged.push(message.text()));

    await page.evaluate(async () => {
      const { createClient } = await import("/streamld/client.js");
      const client = createClient();
      for (const stream of ["orders", "invoices"]) client.subscribe(stream, { last: 10, onEvent() {} });
    });

    const ours = () => logged.filter((text) => text.startsWith("streamld:"));
    await until(() => ours().length > 0, "an error in the console", 60);
    assert.equal(ours().length, 1, "the cause is the same for both");
    assert.match(ours()[0], /orders.*StreamldError/s);
  });
});
