// engines: sqlite
// builds: broad release
//
// Who iterates slowly does not gather events without end: the subscription is given up, and taken up again from the log.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect, transports } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, at, call, fill, publish, subscriptionCount } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";

const count = 15_000;

for (const transport of transports) {
  describe(`a slow consumer over ${transport}`, () => {
    const gateway = sharedGateway();

    /** Takes one event, and no more until the subscription was given up. */
    async function stall(t, stream, options) {
      await fill(gateway, stream, count);
      // Over WebSocket, the backlog comes as a range, which the gateway may finish long before the client has parsed it.
      let download;
      const watchedFetch = (url, request) => {
        if (url.includes("/events?")) download = request.signal;
        return fetch(url, request);
      };
      const subscription = connect(t, gateway, { transport, fetch: watchedFetch }).subscribe(stream, { after: 0, ...options });
      const events = subscription[Symbol.asyncIterator]();
      assert.equal((await events.next()).value.sequence, 1);
      await until(() => download.aborted, "the end of the download");
      await until(async () => (await subscriptionCount(gateway, stream)) === 0, "the end of the subscription");
      return { subscription, events };
    }

    /** The rest, through `last`. */
    function take(events, last) {
      const all = async () => {
        const numbers = [1];
        while (numbers.at(-1) < last) numbers.push((await events.next()).value.sequence);
        return numbers;
      };
      return within(all(), `event ${last}`);
    }

    it("misses nothing", async (t) => {
      const { subscription, events } = await stall(t, "all");
      assert.equal(subscription.state, "catching-up");

      await publish(gateway, "all", { n: count + 1 });
      const numbers = await take(events, count + 1);

      assertDense(numbers, 1, count + 1);
      await until(() => subscription.state === "live", "being live again");
    });

    it("is told of a gap after what came before it", async (t) => {
      const seen = [];
      const { events } = await stall(t, "trimmed", { onGap: ({ reason, after }) => seen.push(reason, after) });

      assert.equal((await call(gateway, "DELETE", at("trimmed", `/events?through=${count - 10}`))).status, 200);
      const numbers = await take(events, count);

      const before = numbers.length - 10;
      assertDense(numbers.slice(0, before), 1, before, "before the gap");
      assertDense(numbers.slice(before), count - 9, count, "behind it");
      assert.deepEqual(seen, ["trimmed", before]);
    });
  });
}
