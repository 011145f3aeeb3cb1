// engines: sqlite postgres
// builds: broad release
// extended: postgres
//
// The publishes to a stream are stored in the order of the calls, also if some of them fail temporarily.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { startGateway } from "../support/gateway.mjs";
import { readAll } from "../support/http.mjs";
import { lockStream } from "../support/stream_lock.mjs";
import { until, within } from "../support/wait.mjs";
import { connectOver } from "./support/every_transport.mjs";

/** Counts the publishes that are sent, and their failures. `refuses` stands in for a gateway that cannot serve a stream. */
function countingNetwork(refuses = () => false) {
  const counts = { attempts: 0, pipelined: 0, failures: 0 };
  const busy = { type: "store-unavailable", detail: "try again" };
  class CountingSocket extends WebSocket {
    send(text) {
      const { "@type": type, "@pipelined": isPipelined, stream, ref } = JSON.parse(text);
      if (type === "Publish") counts.attempts += 1;
      if (isPipelined) counts.pipelined += 1;
      if (!refuses(stream)) super.send(text);
      else setImmediate(() => this.emit("message", JSON.stringify({ "@type": "Error", ...busy, ref }), false));
    }

    emit(name, data, ...rest) {
      if (name === "message" && JSON.parse(data)["@type"] === "Error") counts.failures += 1;
      return super.emit(name, data, ...rest);
    }
  }
  async function countingFetch(url, init) {
    if (init.method !== "POST") return fetch(url, init);
    if (url.endsWith("/events/messages")) {
      const results = [];
      const lines = init.body.split("\n");
      const body = lines.filter((line) => !refuses(JSON.parse(line).stream)).join("\n");
      const answers = (await (await fetch(url, { ...init, body })).json()).results;
      for (const line of lines) results.push(refuses(JSON.parse(line).stream) ? { "@type": "Error", ...busy } : answers.shift());
      counts.attempts += lines.length;
      counts.failures += results.filter((result) => result["@type"] === "Error").length;
      return Response.json({ results });
    }
    const refusal = { status: 503, headers: { "Content-Type": "application/problem+json" } };
    const response = refuses(/streams\/(\w+)/.exec(url)[1])
      ? new Response(JSON.stringify({ ...busy, type: `/problems/${busy.type}` }), refusal)
      : await fetch(url, init);
    counts.attempts += 1;
    if (!response.ok) counts.failures += 1;
    return response;
  }
  return { counts, network: { WebSocket: CountingSocket, fetch: countingFetch } };
}

const numbers = (count) => Array.from({ length: count }, (_, n) => n + 1);

async function assertInOrder(gateway, stream, calls) {
  await within(Promise.all(calls), "all publishes");
  assert.deepEqual(
    (await readAll(gateway, stream)).map(({ payload }) => payload),
    numbers(calls.length),
  );
}

// Polling publishes as SSE does.
const transports = ["websocket", "sse", "shared"];

// The store's timeout of ten seconds is fixed, and Postgres measures it, so the transports wait for it together.
describe("publishes keep their order while the store is locked", { concurrency: true }, () => {
  for (const transport of transports)
    it(`over ${transport}`, async (t) => {
      const gateway = await startGateway(t);
      const { counts, network } = countingNetwork();
      const client = connectOver(t, gateway, transport, network);
      // A connection that has had no response yet would time out together with the store.
      const calls = [await client.publish("posts", 1)];
      const lock = await lockStream(t, gateway, "posts");
      const publishNext = () => calls.push(client.publish("posts", calls.length + 1));

      // The later publishes have not reached their own timeout when the lock ends.
      const writer = setInterval(publishNext, 100);
      await until(() => counts.failures > 0, "a failure").finally(() => clearInterval(writer));
      await lock.run("COMMIT;");
      publishNext();

      await assertInOrder(gateway, "posts", calls);
    });
});

for (const transport of transports)
  describe(`over ${transport}`, () => {
    it("publishes keep their order under a rate limit, with few wasted attempts", async (t) => {
      const gateway = await startGateway(t, { args: ["--publish-rate", "100"] });
      const { counts, network } = countingNetwork();
      const client = connectOver(t, gateway, transport, network);

      const calls = numbers(400).map((n) => client.publish("posts", n));

      await assertInOrder(gateway, "posts", calls);
      assert.ok(counts.attempts <= 3 * calls.length, `${counts.attempts} attempts`);
      if (transport !== "sse") assert.ok(counts.pipelined >= calls.length - 1, `${counts.pipelined} were pipelined`);
    });

    it("other streams proceed while one fails, and an aborted publish does not block its stream", async (t) => {
      const gateway = await startGateway(t);
      let isBusy = true;
      const { counts, network } = countingNetwork((stream) => isBusy && stream === "busy");
      const client = connectOver(t, gateway, transport, network);
      const stop = new AbortController();
      const first = client.publish("busy", 1, { signal: stop.signal });
      const later = [2, 3].map((n) => client.publish("busy", n));
      await until(() => counts.failures > 0, "a failure");

      await assertInOrder(gateway, "free", [client.publish("free", 1), client.publish("free", 2)]);
      stop.abort();
      await assert.rejects(first, { name: "AbortError" });
      isBusy = false;

      const [second, third] = await within(Promise.all(later), "the later publishes");
      assert.equal(third.sequence, second.sequence + 1);
    });
  });
