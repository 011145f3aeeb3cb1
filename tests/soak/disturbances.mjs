// What is done to an engine's run while its publishers and readers go on. Each takes the run, and the number of the round.

import { setTimeout as pause } from "node:timers/promises";
import { catchUp } from "./catch_up.mjs";
import { pick } from "./choice.mjs";
import { bulkTextBytes } from "./crowd.mjs";
import { patiently } from "./patience.mjs";

/** Publishes to the bulk stream, and trims it once the readers that are not stalled have caught up. */
async function flood({ crowd, publisher }, bytes) {
  const batch = 32;
  for (let sent = 0; sent < bytes; sent += batch * bulkTextBytes) {
    await publisher.publish(crowd.bulk, "batch", batch);
  }
  await catchUp(crowd.promptReaders);
  await publisher.trim(crowd.bulk, crowd.bulk.acknowledged - 1);
}

/** Events are published while the gateway is away, so that its readers have something to miss. */
async function restart({ site, crowd, publisher, random }, end) {
  await end(site.restarted);
  for (const ledger of pick(random, crowd.groups).ledgers) await publisher.publish(ledger, "HTTP");
  await site.restarted.start("--listen", `127.0.0.1:${site.restarted.port}`);
}

export const disturbances = {
  drain: (run) => restart(run, (gateway) => gateway.stop()),

  "kill -9": (run) => restart(run, (gateway) => gateway.kill9()),

  async "stalled readers"(run, round) {
    const { crowd, plan, random } = run;
    const stalled = [...crowd.stallers, ...crowd.restless.filter(() => random.chance(0.04))];
    for (const { connection } of stalled) connection.pause();
    await Promise.all([flood(run, plan.floodBytes), pause(plan.stallsMs[round % plan.stallsMs.length])]);
    for (const { connection } of stalled) connection.resume();
  },

  async "stalled gateway"({ site, plan }) {
    site.restarted.signal("SIGSTOP");
    await pause(plan.holdMs);
    site.restarted.signal("SIGCONT");
  },

  async "stalled store"({ crowd, plan, publisher, random }) {
    const ledger = pick(random, crowd.ledgers);
    await patiently(publisher.sql.hold(ledger.name), "the lock of the store");
    await Promise.all([publisher.publish(ledger, "HTTP"), pause(plan.holdMs).then(() => publisher.sql.release())]);
  },

  async "trim past readers"({ crowd, publisher, random }) {
    const { ledgers } = pick(random, crowd.groups);
    const absent = crowd.readers.filter((reader) => ledgers.includes(reader.ledgers[0]));
    await Promise.all(absent.map((reader) => reader.leave()));
    for (const ledger of ledgers) await publisher.trim(ledger, (await publisher.publish(ledger, "batch", 3)) - 1);
    for (const reader of absent) reader.join();
  },
};
