// engines: sqlite
// builds: broad release
//
// A watch that reconnects replaces the missed events with one call, and makes none if it has missed nothing.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, it } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { watchStreams } from "../../web/client/dist/store.js";
import { allTransports, connect, record } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, at, call, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";
import { sharedOptions } from "./support/shared_worker.mjs";
import { spiedNetwork } from "./support/spied_network.mjs";

const gateway = sharedGateway();

/** Returns a live watch of a new stream. `callsAfter` counts the calls that follow an absence. */
async function startWatch(t, transport, kind, adapt = (options) => options) {
  const stream = randomUUID();
  await publish(gateway, stream, 0);
  const proxy = await CutProxy.open(t, gateway);
  const network = spiedNetwork();
  const options = adapt(network.options);
  const client = connect(t, proxy, transport === "shared" ? sharedOptions(t, proxy, options) : { transport, ...options });
  let [calls, lives, state] = [0, 0];
  const onStatus = (status) => {
    if (status.state === "live" && state !== "live") lives += 1;
    state = status.state;
  };
  t.after(watchStreams(kind === "stream" ? stream : { match: `${stream}*` }, () => calls++, { client, interval: 0, onStatus }));
  const settle = async (count) => {
    await until(() => lives >= count && state === "live", "a live watch");
    // A call that is due has begun once later timers have run.
    for (const _ of [1, 2]) await pause(1);
  };
  await settle(1);
  const callsAfter = async (work) => {
    const [before, livesBefore] = [calls, lives];
    proxy.goSilent();
    // A polling client notices a cut only during a poll, so the test repeats it.
    await until(() => {
      proxy.cut();
      return state !== "live";
    }, "the end of the link");
    await work();
    proxy.speakAgain();
    proxy.cut();
    await settle(livesBefore + 1);
    return calls - before;
  };
  return { stream, client, network, callsAfter, calls: () => calls };
}

for (const transport of [...allTransports, "shared"])
  describe(`a watch over ${transport}`, { concurrency: true }, () => {
    for (const kind of ["stream", "pattern"]) {
      it(`of a ${kind} refreshes only if it has missed something`, async (t) => {
        const { stream, callsAfter } = await startWatch(t, transport, kind);

        assert.equal(await callsAfter(() => publish(gateway, "unrelated", 1)), 0);
        assert.ok(await callsAfter(() => publish(gateway, stream, 1)));
        assert.equal(await callsAfter(() => {}), 0);
        assert.ok(await callsAfter(() => call(gateway, "DELETE", at(stream))));
      });

      if (transport === "shared" && kind === "pattern") continue;
      it(`of a ${kind} does not download a backlog, and then follows new events`, async (t) => {
        const { stream, network, callsAfter, calls } = await startWatch(t, transport, kind);

        assert.equal(await callsAfter(() => fill(gateway, stream, 3000)), 1);

        assert.ok(network.payloads.length <= 1, `${network.payloads.length} events`);
        const before = calls();
        await publish(gateway, stream, 1);
        await until(() => calls() > before, "a call for the new event");
      });
    }
  });

describe("a watch", { concurrency: true }, () => {
  it("refreshes if its stream was recreated with the same head", async (t) => {
    const { stream, callsAfter } = await startWatch(t, "websocket", "stream");
    assert.ok(await callsAfter(() => call(gateway, "DELETE", at(stream)).then(() => publish(gateway, stream, 1))));
  });

  it("that cannot ask about the backlog of a pattern abandons it after 1,000 events", async (t) => {
    const withoutProbes = (options) => ({
      fetch: (url, init) => (/limit=1&/.test(url) ? Promise.resolve(new Response(null, { status: 429 })) : options.fetch(url, init)),
    });
    const { stream, network, callsAfter } = await startWatch(t, "polling", "pattern", withoutProbes);

    assert.equal(await callsAfter(() => publish(gateway, "unrelated", 1)), 0);
    assert.ok(await callsAfter(() => fill(gateway, stream, 3000)));

    assert.ok(network.payloads.length > 900 && network.payloads.length <= 1000, `${network.payloads.length} events`);
  });

  it("skips nothing for a subscription with which it shares its events", async (t) => {
    const { stream, client, callsAfter } = await startWatch(t, "websocket", "stream");
    const seen = record(client, stream);
    await seen.isIn("live");

    assert.ok(await callsAfter(() => fill(gateway, stream, 3000)));

    await seen.reached(3001);
    assertDense(seen.numbers, 2, 3001);
  });
});
