// engines: postgres
// builds: release asan
//
// Another program publishes in a transaction and leaves it open: only publishers of that stream wait, and not for ever.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { spread } from "../../support/delays.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, assertSequences, at, call, publish, readAll } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { SqlSession } from "../../support/postgres.mjs";
import { patient, scaled } from "../../support/scale.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";

/** Publishes into streams of their own until told to stop; the latencies in ms, in the order of the answers. */
async function measure(gateway, isOver) {
  const delays = [];
  await Promise.all(
    Array.from({ length: 4 }, async (_, who) => {
      for (let n = 0; !isOver(); n += 1) {
        const begun = performance.now();
        // Every tenth into a stream that does not exist yet: creating one must not wait either.
        await publish(gateway, n % 10 === 0 ? `fresh-${who}-${n}` : `free-${who}`, { n });
        delays.push(performance.now() - begun);
        await pause(2); // A publisher that thinks, so that the machine is not what is measured.
      }
    }),
  );
  return delays;
}

describe("a transaction left open", { concurrency: true }, () => {
  // Each is held until its publishers are refused, and at least for so many milliseconds.
  for (const [title, stream, isNew, heldFor] of [
    ["a stream that exists", "held", false, scaled(20_000, 0)],
    ["a stream that the transaction has just created", "newborn", true, 0],
  ]) {
    test(`on ${title}: others do not notice; its publishers get 503 in time; afterwards all goes on`, async (t) => {
      const gateway = await startGateway(t);
      // With a database of its own, in which nobody holds anything: whatever else the machine does slows both down.
      const control = await startGateway(t);
      if (!isNew) await publish(gateway, stream, { n: 1 });
      const first = isNew ? 1 : 2;
      const reader = await openSse(gateway, at(stream, "/events?after=0"));

      const session = await SqlSession.open(gateway.store);
      await session.run("BEGIN");
      const reserved = await session.value("SELECT streamld.publish($1, $2::text)", [stream, '"by sql"']);
      assert.equal(Number(reserved), first);
      const deadline = Date.now() + heldFor;
      let areRefused = false;
      const during = Promise.all([gateway, control].map((one) => measure(one, () => areRefused && Date.now() > deadline)));
      const refusals = await Promise.all(
        Array.from({ length: 5 }, async (_, n) => {
          const begun = Date.now();
          const answer = await call(gateway, "POST", at(stream, "/events"), { body: `{"n":${n}}` });
          return { answer, took: Date.now() - begun };
        }),
      );
      areRefused = true;
      for (const { answer, took } of refusals) {
        assertProblem(answer, 503, "store-unavailable");
        assert.ok(took < patient(30) * 1000, `${took} ms`);
      }
      assert.ok(await session.value("SELECT pg_current_xact_id_if_assigned()"), "the refusals came while it was held");
      assert.equal((await call(gateway, "GET", "/readyz")).status, 200, "the store is well");
      const [held, free] = (await during).map((delays) => spread(delays.slice(delays.length / 2)));

      // Two publishers that wait when it is released.
      const waiting = [1, 2].map((n) => call(gateway, "POST", at(stream, "/events"), { body: `{"late":${n}}` }));
      await until(async () => (await metric(gateway, "streamld_store_held_streams")) > 0, "the stream is known to be held");
      await session.run("COMMIT");
      await session.close();
      for (const answer of await Promise.all(waiting)) assert.equal(answer.status, 201, answer.text);
      const total = await publish(gateway, stream, { n: "after" });

      assert.equal(total, first + 3, "what was refused is not stored");
      const stored = await readAll(gateway, stream);
      assertSequences(stored, 1, total);
      assert.equal(stored[first - 1].payload, "by sql");
      for (let n = 1; n <= total; n += 1) assert.equal((await reader.message()).frame.cursor, n);
      reader.close();
      await until(async () => (await metric(gateway, "streamld_store_held_streams")) === 0, "none is held any more");

      t.diagnostic(`beside what is held: ${held.shown}; where nothing is: ${free.shown}`);
      // Waiting for the lock would move them by seconds, and old versions of rows, which the open transaction keeps, would
      // move them more from second to second.
      assert.ok(held.p50 < 3 * free.p50 + 20, `the median: ${held.p50}, not ${free.p50}`);
      assert.ok(held.p99 < 4 * free.p99 + 1000, `the 99th hundredth: ${held.p99}, not ${free.p99}`);
    });
  }
});
