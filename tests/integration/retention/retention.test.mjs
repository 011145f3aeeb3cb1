// engines: sqlite postgres
// builds: quick asan
// load: light
//
// What rules remove, and what they leave. Rounds go by wall time, so the cases run side by side.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch, readAll } from "../../support/http.mjs";
import { readMetrics, sum } from "../../support/metrics.mjs";
import { afterRound, bySql, countOf, expired, ruleOf, rulePath, saveOffset, setRule, trimmedTo } from "../../support/retention.mjs";
import { publishBySql } from "../../support/sql_publisher.mjs";
import { until } from "../../support/wait.mjs";

describe("a rule", { concurrency: true }, () => {
  const gateway = sharedGateway();

  test("of a prefix trims old and new streams but those with their own, and says how much", async () => {
    await fill(gateway, "n.old", 5);
    await fill(gateway, "n", 5);
    await setRule(gateway, "n.*", { count: 2 });
    await trimmedTo(gateway, "n.old", 2);
    await setRule(gateway, "n.spared", {});
    for (const stream of ["n.spared", "n.new"]) await fill(gateway, stream, 6);

    await afterRound(gateway);

    await trimmedTo(gateway, "n.new", 2);
    assert.deepEqual([await countOf(gateway, "n"), await countOf(gateway, "n.spared")], [5, 6]);
    await call(gateway, "DELETE", rulePath("n.spared"));
    await until(async () => (await ruleOf(gateway, "n.spared")).removed.events === 11, "the prefix takes over");
    assert.equal(sum(await readMetrics(gateway), "streamld_retention_rule_removed_events_total", { rule: "n.*" }), 11);
  });

  test("keeps the newest events that fit its bytes", async () => {
    await publishBatch(gateway, "bytes", Array(6000).fill("10"));
    await setRule(gateway, "bytes", { bytes: 10_001 });
    await trimmedTo(gateway, "bytes", 5000);
    await publish(gateway, "bytes", `"${"x".repeat(9993)}"`);
    await trimmedTo(gateway, "bytes", 4);
    await setRule(gateway, "bytes", { bytes: 100 });
    await trimmedTo(gateway, "bytes", 0);
  });

  test("takes no event before its age", async () => {
    await publish(gateway, "age", 1);
    await afterRound(gateway);
    await publish(gateway, "age", 2);
    const events = await readAll(gateway, "age");

    await setRule(gateway, "age", { age: 2 });

    for (const { sequence, createdAtMs } of events) {
      await until(async () => (await countOf(gateway, "age")) <= 2 - sequence, `event ${sequence} is gone`);
      assert.ok(Date.now() >= createdAtMs + 2000);
    }
  });

  test("with an age stops at the first young event, even if later events have older times", async () => {
    await fill(gateway, "unordered", 20_000);
    const stream = (table) => `(SELECT id FROM ${table} WHERE name = 'unordered')`;
    await bySql(gateway, {
      sqlite: `UPDATE streamld_event SET created_at = 1 WHERE id >> 40 = ${stream("streamld_stream")} AND id & 65535 <> 19001`,
      postgres: `UPDATE streamld.event SET created_at = 1 WHERE stream_id = ${stream("streamld.stream")} AND sequence <> 19001`,
    });

    await setRule(gateway, "unordered", { age: 3600 });

    await trimmedTo(gateway, "unordered", 1000);
    await afterRound(gateway);
    assert.equal(await countOf(gateway, "unordered"), 1000);
  });

  test("deletes silent streams, empty and ended ones too, counting from the last event", async () => {
    await setRule(gateway, "quiet.*", { expireAfter: 2 });
    await publish(gateway, "quiet.used", 1);
    await afterRound(gateway);
    await call(gateway, "PUT", at("quiet.empty"));
    const before = Date.now();
    await publish(gateway, "quiet.used", 2, { query: "?close=true" });

    await expired(gateway, "quiet.used");

    assert.ok(Date.now() >= before + 2000);
    await expired(gateway, "quiet.empty");
    await until(async () => (await ruleOf(gateway, "quiet.used")).removed.streams >= 2, "both are counted");
  });

  test("deletes at the time that it names last", async () => {
    await setRule(gateway, "dated", { expireAt: Date.now() + 1000 });
    await afterRound(gateway);
    const expireAt = Date.now() + 2000;
    await setRule(gateway, "dated", { expireAt });
    await publish(gateway, "dated", 1);

    await expired(gateway, "dated");

    assert.ok(Date.now() >= expireAt);
  });

  test("with a guard follows the slowest consumer, and expires only behind it", async () => {
    await fill(gateway, "work", 10);
    await saveOffset(gateway, "work", "slow", 3);
    await saveOffset(gateway, "work", "quick", 8);
    await setRule(gateway, "work", { count: 0, expireAt: Date.now(), guardConsumers: true });
    await trimmedTo(gateway, "work", 7);
    await saveOffset(gateway, "work", "slow", 10);
    await trimmedTo(gateway, "work", 2);
    await call(gateway, "DELETE", at("work", "/consumers/quick"));
    await expired(gateway, "work");
  });

  test("that SQL has set holds for what SQL publishes", async () => {
    await fill(gateway, "sql.a", 3);
    await bySql(gateway, {
      sqlite: "INSERT INTO streamld_retention (prefix, count) VALUES ('sql.', 1);",
      postgres: "SELECT streamld.set_retention(prefix => 'sql.', count => 1);",
    });
    await trimmedTo(gateway, "sql.a", 1);
    await publishBySql(gateway, "sql.a", "4");
    await trimmedTo(gateway, "sql.a", 1);
  });
});
