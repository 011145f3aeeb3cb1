// engines: sqlite postgres
// builds: quick asan
//
// Writes that are still waiting for the store when a drain begins.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { beginDrain } from "../../support/drain.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { readMetrics, sum } from "../../support/metrics.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { openSqlPublisher } from "../../support/sql_publisher.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

/** Waits until a write is queued behind another program's lock. */
const writeWaits = (gateway) => until(async () => sum(await readMetrics(gateway), "streamld_store_waiting_appends") > 0, "the write waits");

test("a publish over WebSocket that outlasts the drain does not end it badly", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "held", "1");
  const other = await openSqlPublisher(gateway);
  try {
    await other.hold("held");
    const socket = await WsClient.open(gateway, "?stream=held&after=0");
    await socket.frame("held");
    socket.send({ "@type": "Publish", stream: "held", payload: 2 });
    await writeWaits(gateway);

    gateway.signal("SIGTERM");
    await pause(2000); // Wall time is what is tested: longer than the drain.
    await other.release();

    const { code, signal } = await within(gateway.exited, "the end");
    assert.deepEqual({ code, signal }, { code: 0, signal: null }, gateway.stderr);
  } finally {
    await other.close();
  }
});

test("a trim that asks all shards for their readers is answered during a drain, which then ends", { skip: usesPostgres }, async (t) => {
  const gateway = await startGateway(t, { args: ["--shards", "16", "--drain", "30s"] });
  await publish(gateway, "held", "1");
  const other = await openSqlPublisher(gateway);
  try {
    await other.hold("held");
    const asking = call(gateway, "DELETE", at("held", "/events?through=1&dry-run=true"), { fresh: true });
    await writeWaits(gateway);

    await beginDrain(gateway);
    await other.release();

    assert.equal((await asking).status, 200);
    const { code, signal } = await within(gateway.exited, "the end");
    assert.deepEqual({ code, signal }, { code: 0, signal: null }, gateway.stderr);
  } finally {
    await other.close();
  }
});
