// engines: postgres
// builds: release
//
// kill -9 of Postgres below a gateway under load, with fsync on.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { at, fill, publish, streamInfo, subscriptionCount } from "../support/http.mjs";
import { withSql } from "../support/postgres.mjs";
import { generator, seed } from "../support/random.mjs";
import { liveTransports, openReader, transports } from "../support/transports.mjs";
import { until } from "../support/wait.mjs";
import { report } from "./support/author.mjs";
import { amounts } from "./support/choices.mjs";
import { ask, insist } from "./support/interruption.mjs";
import { Load } from "./support/load.mjs";
import { assertWhole } from "./support/machine.mjs";
import { killServer, startServer, startStandby } from "./support/servers.mjs";

async function assertHearsGap({ next, close }) {
  const heard = await next().finally(close);
  assert.ok(heard.gap, JSON.stringify(heard));
}

/** Events 9 and 10 are lost, and their numbers given again. `meanwhile` is awaited while there is no server. */
async function failOverWithLoss(t, args, meanwhile) {
  const server = await startServer(t);
  const { standby, store } = await startStandby(t, server);
  const gateway = await startGateway(t, { store, args });
  await fill(gateway, "s", 8);
  const hasEight = (session) => session.value("SELECT count(*) = 8 FROM streamld.events").catch(() => false); // The schema comes first.
  await withSql(standby.url(), (session) => until(() => hasEight(session), "the standby has eight events"));
  await standby.stop();
  for (const n of [9, 10]) await publish(gateway, "s", n);
  const { epoch } = await streamInfo(gateway, "s");
  const request = { stream: "s", after: 10, epoch };
  const readers = await Promise.all(liveTransports.map((transport) => openReader(gateway, transport, request)));
  await until(async () => (await subscriptionCount(gateway, "s")) === readers.length, "all readers");

  await killServer(server);
  await meanwhile(gateway);
  await standby.start();
  await standby.promote();
  const batch = { headers: { "content-type": "application/x-ndjson", "idempotency-key": "others" }, body: "-9\n-10\n-11" };
  await insist(async () => assert.equal((await ask(gateway, [201], "POST", at("s", "/events"), batch)).json.first, 9));

  for (const reader of readers) await assertHearsGap(reader);
  await until(() => /restored to an earlier state.*reason="(an event that|the journal ends)/.test(gateway.stderr), "the log says so");
  for (const transport of transports) await assertHearsGap(await openReader(gateway, transport, request));
  await gateway.stop();
}

describe("Postgres is killed", () => {
  test("and started again: nothing is lost, and subscribers go on", async (t) => {
    const chance = generator(seed);
    const server = await startServer(t);
    const gateway = await startGateway(t, { store: server.url() });
    const load = new Load(chance);

    for (let kills = 0; kills < amounts.serverKills;) {
      await load.runInto(gateway, chance.between(10, 60), async () => {
        await killServer(server);
        kills += 1;
        await server.start();
      });
      await insist(() => load.audit(gateway));
    }

    await load.finish(gateway);
    await assertWhole(server.url());
    await gateway.stop();
    t.diagnostic(`${amounts.serverKills} kills; ${report(load.tallies)}`);
  });

  // No gateway survives to compare the servers, so the epochs stay only because replication was synchronous.
  test("with its gateway, and a synchronous standby takes over: nothing is lost, and subscribers resume", async (t) => {
    const chance = generator(seed);
    const server = await startServer(t);
    const { standby, store } = await startStandby(t, server);
    await server.configure({ synchronous_standby_names: "*" });
    const gateway = await startGateway(t, { store });
    const load = new Load(chance);

    await load.runInto(gateway, chance.between(30, 100), () => killServer(server).then(() => gateway.kill9()));
    assert.equal(server.isRunning, false);
    await standby.promote();

    const next = await startGateway(t, { store });
    await load.finish(next);
    await assertWhole(standby.url());
    await next.stop();
    t.diagnostic(report(load.tallies));
  });

  test("and a standby takes over that is behind: every reader is told", (t) =>
    failOverWithLoss(t, ["--poll-interval", "5s"], (gateway) =>
      until(() => /cannot poll for new events/.test(gateway.stderr), "the gateway misses it"),
    ));

  test("the same between two polls and without notifications, where only a request meets a dead connection", (t) =>
    failOverWithLoss(t, ["--postgres-notify", "off", "--poll-interval", "1m"], async () => {}));
});
