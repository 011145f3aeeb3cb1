// engines: postgres
// builds: release
//
// The search for `last` when the database responds slowly.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { startHoldingGateway } from "../../support/held_read.mjs";
import { publish, publishBatch } from "../../support/http.mjs";
import { PostgresServer } from "../../support/postgres.mjs";
import { openRelay } from "../../support/postgres_relay.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { firstItem } from "../../support/transports.mjs";

const args = ["--shards", "1", "--poll-interval", "1m", "--apply-retention", "off", "--capture-repair", "off"];
const oldestMatch = async (gateway, source) => (await firstItem(gateway, "NDJSON", { ...source, last: 1, where: "/old=true" })).event.payload;

test("a pattern's search does not start each slice with small steps", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false });
  const writer = await startGateway(t, { store: server.url() });
  await publish(writer, "user.0", { old: true });
  for (let round = 0; round < 10; round += 1) await publishMany(writer, eventsFor(streamNames("user", 200)));
  await writer.stop();
  const relay = await openRelay(t, server.url(), { delayMs: 40 });
  const gateway = await startGateway(t, { store: relay.url, args });
  const before = relay.counts.trips;

  assert.deepEqual(await oldestMatch(gateway, { match: "user.*" }), { old: true });

  assert.ok(relay.counts.trips - before < 400, `${relay.counts.trips - before} round trips`);
});

test("a long search that waits for the database does not hold back another one", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false });
  async function prepare(gateway) {
    for (const stream of ["held-marker", "free"]) {
      await publish(gateway, stream.slice(0, 4), { old: true, stream });
      for (let batch = 0; batch < 3; batch += 1) await publishBatch(gateway, stream.slice(0, 4), Array(35_000).fill("0"));
    }
  }
  const { gateway, untilHeld, release } = await startHoldingGateway(t, server.url(), "held-marker", { prepare, args });
  const waiting = oldestMatch(gateway, { stream: "held" });
  await untilHeld();

  assert.equal((await oldestMatch(gateway, { stream: "free" })).stream, "free");

  release();
  assert.equal((await waiting).stream, "held-marker");
});
