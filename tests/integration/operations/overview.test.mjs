// engines: sqlite postgres
// builds: broad asan
//
// GET /overview: event rates, the busiest streams, and the consumers with the most lag.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill } from "../../support/http.mjs";
import { psqlOk, usesPostgres } from "../../support/postgres.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { publishBySql } from "../../support/sql_publisher.mjs";
import { until } from "../../support/wait.mjs";

async function overview(gateway) {
  const response = await call(gateway, "GET", "/overview");
  assert.equal(response.status, 200, response.text);
  return response.json;
}

/**
 * Runs `change` between two samples and returns the second, whose window includes all of the change. The gateway takes no
 * sample unless it is asked for one.
 */
async function overviewAfter(gateway, change) {
  await overview(gateway);
  await change();
  const changedAt = Date.now();
  let latest;
  await until(async () => {
    latest = await overview(gateway);
    return latest.sampledAtMs >= changedAt;
  }, "a sample that was taken after the change");
  return latest;
}

async function saveOffset(gateway, stream, consumer, offset) {
  const response = await call(gateway, "PUT", at(stream, `/consumers/${consumer}`), { body: JSON.stringify({ offset }) });
  assert.equal(response.status, 200, response.text);
}

/** Creates the empty streams s.100001, s.100002 and so on. Plain inserts are much faster than publishes. */
function createStreams(gateway, count) {
  if (gateway.engine === "postgres")
    return psqlOk(
      gateway.store,
      `WITH created AS (
         INSERT INTO streamld.stream_identity (name) SELECT 's.' || (100000 + n) FROM generate_series(1, ${count}) AS n RETURNING id)
       INSERT INTO streamld.stream_head (stream_id) SELECT id FROM created;
       ANALYZE streamld.stream_identity, streamld.stream_head;`,
    );
  return sqliteOk(
    gateway.path,
    `WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${count})
     INSERT INTO streamld_stream (name, epoch, created_at) SELECT 's.' || (100000 + n), printf('%016x', n), 1700000000 FROM numbers;`,
  );
}

describe("the overview", { concurrency: true }, () => {
  test("reports no rate until there are two samples, and shares a sample between callers", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 5);

    const responses = await Promise.all(Array.from({ length: 8 }, () => overview(gateway)));

    const times = [...new Set(responses.map((one) => one.sampledAtMs))].sort();
    for (let i = 1; i < times.length; i += 1) assert.ok(times[i] - times[i - 1] >= 999, `samples at ${times}`);
    const { sampledAtMs, ...first } = responses.find((one) => one.sampledAtMs === times[0]);
    assert.ok(Math.abs(sampledAtMs - Date.now()) < 60_000);
    assert.deepEqual(first, {
      windowMs: 0,
      events: 0,
      streams: 1,
      streamsTruncated: false,
      consumers: 0,
      consumersTruncated: false,
      filtered: false,
      busiestStreams: [],
      laggingConsumers: [],
    });
  });

  test("counts events from SQL and from another gateway, even if they were trimmed", async (t) => {
    const gateway = await startGateway(t);
    const other = await startGateway(t, { store: gateway.store });
    await fill(gateway, "idle", 500);
    await fill(gateway, "trimmed", 10);

    const { events, windowMs, streams, busiestStreams } = await overviewAfter(gateway, async () => {
      await fill(gateway, "trimmed", 40, 50);
      await fill(other, "other", 7);
      await publishBySql(gateway, "sql", "{}");
    });

    assert.deepEqual(busiestStreams, [
      { stream: "trimmed", events: 40, head: 50 },
      { stream: "other", events: 7, head: 7 },
      { stream: "sql", events: 1, head: 1 },
    ]);
    assert.deepEqual({ events, streams }, { events: 48, streams: 4 });
    assert.ok(windowMs >= 1000, `${windowMs}`);
  });

  test("omits a deleted stream, and counts only the new events of a recreated one", async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["deleted", "recreated"]) {
      await fill(gateway, stream, 100);
      await saveOffset(gateway, stream, "mailer", 1);
    }
    await call(gateway, "DELETE", at("recreated"));

    const { events, streams, consumers } = await overviewAfter(gateway, async () => {
      await call(gateway, "DELETE", at("deleted"));
      await fill(gateway, "recreated", 3);
    });

    assert.deepEqual({ events, streams, consumers }, { events: 3, streams: 1, consumers: 0 });
  });

  test("lists the ten consumers with the most lag", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "orders", 100, 20);
    await fill(gateway, "payments", 500);
    await saveOffset(gateway, "orders", "slow", 5);
    await saveOffset(gateway, "orders", "done", 100);
    for (let lag = 1; lag <= 11; lag += 1) await saveOffset(gateway, "payments", `worker${lag}`, 500 - lag);

    const { consumers, laggingConsumers } = await overview(gateway);

    assert.equal(consumers, 13);
    assert.deepEqual(laggingConsumers[0], { stream: "orders", consumer: "slow", offset: 5, lag: 95, lost: 15 });
    assert.deepEqual(
      laggingConsumers.map(({ lag }) => lag),
      [95, 11, 10, 9, 8, 7, 6, 5, 4, 3],
    );
  });

  test("includes only what the token may read, also in its totals", async (t) => {
    const grants = { user: { subscribe: ["mine.*"], consumers: ["app"] }, publisher: { publish: ["*"] } };
    const gateway = await startClosedGateway(t, grants);
    const user = { ...gateway, headers: as("user") };

    const visible = await overviewAfter(user, async () => {
      await fill(gateway, "mine.a", 3);
      await saveOffset(gateway, "mine.a", "app", 2);
      await saveOffset(gateway, "mine.a", "hidden", 1);
      // Enough hidden entries to fill both lists.
      for (let n = 0; n < 11; n += 1) {
        await fill(gateway, `hidden.${n}`, 50);
        await saveOffset(gateway, `hidden.${n}`, "app", 1);
      }
    });

    assert.deepEqual([visible.events, visible.streams, visible.consumers], [3, 1, 1]);
    assert.deepEqual(visible.busiestStreams, [{ stream: "mine.a", events: 3, head: 3 }]);
    assert.deepEqual(visible.laggingConsumers, [{ stream: "mine.a", consumer: "app", offset: 2, lag: 1, lost: 0 }]);
    assertProblem(await call(gateway, "GET", "/overview", { headers: as("publisher") }), 403, "forbidden");
    assertProblem(await call({ ...gateway, headers: {} }, "GET", "/overview"), 401, "unauthorized");
  });

  test("ranks streams beyond the first pages of the list", async (t) => {
    const gateway = await startGateway(t);
    await createStreams(gateway, 5000);

    const { streams, events, busiestStreams } = await overviewAfter(gateway, async () => {
      for (let n = 1; n <= 12; n += 1) await fill(gateway, `s.${100_200 + 400 * n}`, n);
    });

    assert.deepEqual({ streams, events }, { streams: 5000, events: 78 });
    assert.equal(busiestStreams.length, 10);
    assert.deepEqual(busiestStreams[0], { stream: "s.105000", events: 12, head: 12 });
  });

  const skip = usesPostgres && "the limit does not depend on the engine, and Postgres is slow to fill";
  test("says so if the store has more streams than a sample, and still finds their consumers", { skip }, async (t) => {
    const gateway = await startGateway(t);
    await createStreams(gateway, 100_000);
    await fill(gateway, "z", 3);
    await saveOffset(gateway, "z", "mailer", 1);

    const { streams, streamsTruncated, laggingConsumers } = await overview(gateway);

    assert.deepEqual({ streams, streamsTruncated }, { streams: 100_000, streamsTruncated: true });
    assert.deepEqual(laggingConsumers, [{ stream: "z", consumer: "mailer", offset: 1, lag: 2, lost: 0 }]);
  });
});
