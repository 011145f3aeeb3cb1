// engines: sqlite postgres
// builds: broad asan
// load: light
//
// Rules where there are many streams, several gateways, a lock or an outage.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Gateway, startGateway } from "../../support/gateway.mjs";
import { call, fill } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { freshDatabase, usesPostgres, withParts } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { afterRound, bySql, countOf, setRule, trimmedTo } from "../../support/retention.mjs";
import { openSqlPublisher, publishBySql } from "../../support/sql_publisher.mjs";
import { until } from "../../support/wait.mjs";

const failure = (gateway) => until(() => metric(gateway, "streamld_retention_failures_total"), "a call has failed");
const onPostgres = { skip: !usesPostgres && "SQLite has one lock for all streams, and no connection" };

describe("rules under strain", { concurrency: true }, () => {
  test("two gateways work through more streams and rules than a page has", async (t) => {
    const gateway = await startGateway(t);
    const other = await new Gateway({ store: gateway.store }).start();
    const upTo = (last) => `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${last})`;
    const list = async (path) => (await call(gateway, "GET", path)).json;
    try {
      await bySql(gateway, {
        sqlite: `${upTo(300)} INSERT INTO streamld_publish (stream, payload) SELECT 'many.' || i, '1' FROM n;
          ${upTo(1100)} INSERT INTO streamld_retention (stream, count) SELECT 'own.' || i, 1 FROM n;`,
        postgres: `${upTo(300)} SELECT streamld.publish('many.' || i, '1'::text) FROM n;
          ${upTo(1100)} SELECT streamld.set_retention(stream => 'own.' || i, count => 1) FROM n;`,
      });
      await fill(gateway, "own.999", 3);
      await trimmedTo(gateway, "own.999", 1);

      await setRule(other, "many.*", { expireAfter: 0 });

      await until(async () => (await list("/streams?prefix=many.&limit=1")).streams.length === 0, "all have expired");
      const { next } = await list("/retention?limit=1000");
      assert.equal((await list(`/retention?limit=1000&after=${next}`)).rules.length, 101);
    } finally {
      await other.discard();
    }
  });

  test("a locked stream holds up neither the others nor a shutdown", onPostgres, async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["held", "idle"]) await fill(gateway, stream, 3);
    const program = await openSqlPublisher(gateway);
    t.after(() => program.close());
    await program.hold("held");

    await setRule(gateway, "*", { count: 1 });

    await trimmedTo(gateway, "idle", 1);
    await failure(gateway);
    await gateway.stop();
    await gateway.start();
    await failure(gateway);
    await program.release();
    await trimmedTo(gateway, "held", 1);
  });

  test("a publish that renews the rule saves a stream whose deletion waits for it", onPostgres, async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "saved", 1);
    const program = await openSqlPublisher(gateway);
    t.after(() => program.close());
    const waiting = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock';";

    const before = async () => {
      await setRule(gateway, "*", { expireAt: Date.now() });
      await until(async () => (await bySql(gateway, { postgres: waiting })).includes("1"), "the deletion waits");
      await setRule(gateway, "*", { expireAt: Date.now() + 3_600_000 });
    };
    await program.publish("saved", ["2"], { before });

    await afterRound(gateway);
    assert.equal(await countOf(gateway, "saved"), 2);
  });

  test("what was published during an outage is trimmed after it", onPostgres, async (t) => {
    const database = await freshDatabase();
    const proxy = await CutProxy.open(t, { port: Number(new URL(database.url).port) });
    const gateway = await startGateway(t, { store: withParts(database.url, { port: proxy.port }), args: ["--retention", "s?count=1"] });
    t.after(() => database.drop());
    await fill(gateway, "s", 2);
    await trimmedTo(gateway, "s", 1);

    proxy.goSilent();
    await publishBySql({ engine: "postgres", store: database.url }, "s", "3");
    await failure(gateway);
    proxy.speakAgain();
    proxy.cut();

    await until(async () => (await call(gateway, "GET", "/streams/s")).json.oldestAvailable === 3, "the trim");
  });
});
