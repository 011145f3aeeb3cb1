// engines: postgres
// builds: release
// tools: pgbouncer
// load: idle
//
// A gateway omits notifications once it has heard no other listener for 15 seconds. That time is not configurable, so the
// cases wait for it together.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Gateway } from "../../support/gateway.mjs";
import { at, publish } from "../../support/http.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { freshDatabase, SqlSession } from "../../support/postgres.mjs";
import { withSse } from "../../support/sse.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

const skip = needsCommand(pgbouncer, "--version");

/** A database with a listener that the gateways do not know of. */
async function observedStore(t, { isPooled = false, canListen = true } = {}) {
  const { url, drop } = await freshDatabase();
  const listener = await SqlSession.open(url);
  const gateways = [];
  t.after(() => Promise.all([listener.close(), ...gateways.map((gateway) => gateway.discard())]).finally(drop));
  await listener.run("LISTEN streamld");
  const store = isPooled ? await startPgBouncer(t, url) : url;
  const args = ["--poll-interval", "1m", ...(isPooled && canListen ? ["--postgres-listen-url", url] : [])];
  const hasHeard = (pattern) => listener.notifications.some(({ payload }) => pattern.test(payload));
  const hears = (pattern) => until(() => hasHeard(pattern), `the notification ${pattern}`);
  function start() {
    gateways.push(new Gateway({ store, args }));
    return gateways.at(-1).start();
  }
  // A gateway sends itself a numbered probe at its start, and then every 10 seconds.
  return { start, hears, hasHeard, afterTimeout: () => hears(/^\? .*\.3$/) };
}

const headOf = (sequence) => new RegExp(`^${sequence} s$`, "m");

describe("notifications between gateways", { concurrency: true }, () => {
  for (const isPooled of [false, true]) {
    test(`a lone gateway omits them until another starts${isPooled ? ", behind PgBouncer" : ""}`, { skip: isPooled && skip }, async (t) => {
      const { start, hears, hasHeard, afterTimeout } = await observedStore(t, { isPooled });
      const first = await start();
      await afterTimeout();
      // On a busy machine, a late probe can restart the timeout.
      let omitted = 0;
      await until(async () => {
        const sequence = await publish(first, "s", 1);
        omitted = hasHeard(headOf(sequence - 1)) ? 0 : omitted + 1;
        return omitted === 20;
      }, "20 events without a notification");
      assert.ok(!hasHeard(/^\*$/));

      await withSse(await start(), at("s", "/events"), {}, async (reader) => {
        await reader.named("position");
        const sequence = await publish(first, "s", 1);
        assert.equal((await reader.message(50)).frame.cursor, sequence, "before the next regular poll");
      });

      await hears(/^\*$/); // This request for a poll replaces the omitted notifications.
      await hears(headOf(await publish(first, "s", 1)));
    });
  }

  test("two gateways keep sending them", async (t) => {
    const { start, hears, afterTimeout } = await observedStore(t);
    const gateways = [await start(), await start()];
    await afterTimeout();

    for (const gateway of gateways) await hears(headOf(await publish(gateway, "s", 1)));
  });

  test("a gateway that cannot listen keeps sending them", { skip }, async (t) => {
    const { start, hears, afterTimeout } = await observedStore(t, { isPooled: true, canListen: false });
    const gateway = await start();
    await afterTimeout();

    await hears(headOf(await publish(gateway, "s", 1)));
  });
});
