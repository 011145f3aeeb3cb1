// engines: sqlite postgres
// builds: broad asan
// load: light
//
// A rule keeps the events that a consumer of the stream or of a matching pattern has not processed, unless it opts out.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { ask, durableArgs, make } from "../../support/durable.mjs";
import { program, runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, publishBatch } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { generator } from "../../support/random.mjs";
import {
  afterRound,
  bySql,
  consumePattern,
  countOf,
  deleteStream,
  expired,
  ruleOf,
  saveOffset,
  savePosition,
  setRule,
  trimmedTo,
} from "../../support/retention.mjs";
import { writeKeys } from "../../support/tables.mjs";

const settings = ["setting?count=1", "stated?count=1&guard-consumers", "unguarded.setting?count=1&even-unhandled"];

describe("the guard of a rule", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: [...durableArgs, ...settings.flatMap((rule) => ["--retention", rule])] });
  const command = (...words) => runToEnd([...words, "--url", gateway.base]);
  const sql = (text) => bySql(gateway, { sqlite: text.replaceAll("$", "streamld_"), postgres: text.replaceAll("$", "streamld.") });
  const ruleBySql = (stream, guard) =>
    bySql(gateway, {
      sqlite: `INSERT INTO streamld_retention (stream, count${guard ? ", guard_consumers" : ""}) VALUES ('${stream}', 1${guard ? `, ${guard}` : ""})`,
      postgres: `SELECT streamld.set_retention('${stream}', count => 1${guard ? `, guard_consumers => ${guard}` : ""})`,
    });

  /** Asserts that a rule for the prefix, which would delete every event, leaves so many in each stream. */
  async function leaves(prefix, counts) {
    await setRule(gateway, `${prefix}.*`, { count: 0 });
    await afterRound(gateway);
    for (const [name, count] of Object.entries(counts)) await trimmedTo(gateway, `${prefix}.${name}`, count);
  }

  for (const [stream, set] of Object.entries({
    request: (stream) => setRule(gateway, stream, { count: 1 }),
    command: (stream) => command("retention", stream, "--count", "1"),
    flag: (stream) => command("retention", stream, "--count", "1", "--guard-consumers"),
    sql: (stream) => ruleBySql(stream),
    "sql.null": (stream) => ruleBySql(stream, "NULL"),
    setting() {},
    stated() {},
    "unguarded.request": (stream) => setRule(gateway, stream, { count: 1, guardConsumers: false }),
    "unguarded.command": (stream) => command("retention", stream, "--count", "1", "--even-unhandled"),
    "unguarded.sql": (stream) => ruleBySql(stream, "false"),
    "unguarded.setting"() {},
    // This is the row that release 0.4.0 stored for a rule with only a limit.
    "unguarded.stored": (stream) =>
      sql(
        `INSERT INTO $${gateway.engine === "postgres" ? "retention_" : ""}rule (is_prefix, name, count, guard_consumers) VALUES (false, '${stream}', 1, false)`,
      ),
  })) {
    const isGuarded = !stream.startsWith("unguarded");
    test(`is ${isGuarded ? "on" : "off"} for the rule "${stream}"`, async () => {
      await publish(gateway, stream, 1);
      await saveOffset(gateway, stream, "worker", 1);
      await set(stream);
      await publishBatch(gateway, stream, [2, 3, 4]);

      assert.equal((await ruleOf(gateway, stream)).guardConsumers, isGuarded);
      await trimmedTo(gateway, stream, isGuarded ? 3 : 1);
      await saveOffset(gateway, stream, "worker", 4);
      await trimmedTo(gateway, stream, 1);
    });
  }

  test("follows the consumer of a pattern through a batch", async () => {
    await publishBatch(gateway, "batch.a", [1, 2]);
    await publishBatch(gateway, "batch.b", [1, 2, 3]);
    await publishBatch(gateway, "batch.a", [3, 4]);
    await consumePattern(gateway, "batch.*", "worker", 3);

    await leaves("batch", { a: 2, b: 2 });
    await consumePattern(gateway, "batch.*", "worker", 1);
    await trimmedTo(gateway, "batch.b", 1);
    await consumePattern(gateway, "batch.*", "worker", 2);
    await trimmedTo(gateway, "batch.a", 1);
    await trimmedTo(gateway, "batch.b", 0);
  });

  test("waits for the slowest of the consumers whose patterns match", async () => {
    for (const name of ["1.done", "2.done", "1.log"]) await fill(gateway, `job.${name}`, 3);
    await consumePattern(gateway, "job.*", "fast", 9);
    await consumePattern(gateway, "job.*.done", "slow", 4);
    await saveOffset(gateway, "job.1.done", "own", 2);
    await savePosition(gateway, "jobs*", "unrelated", await consumePattern(gateway, "job.1*", "fast", 6));

    await leaves("job", { "1.done": 1, "2.done": 2, "1.log": 0 });
  });

  test("ignores the consumer of a pattern if the rule opts out", async () => {
    await fill(gateway, "lossy.a", 3);
    await consumePattern(gateway, "lossy.*", "worker", 1);

    await setRule(gateway, "lossy.*", { count: 0, guardConsumers: false });

    await trimmedTo(gateway, "lossy.a", 0);
  });

  test("keeps the rows that the consumer of a pattern has not loaded", async () => {
    for (const name of "abc") await writeKeys(gateway, `table.${name}`, "xy");
    const { next } = (await call(gateway, "GET", "/events?match=table.*&from=latest&limit=3")).json;
    await savePosition(gateway, "table.*", "worker", next);

    await leaves("table", { a: 0, b: 2, c: 2 });
    await consumePattern(gateway, "table.*", "worker", 9);
    for (const name of "bc") await trimmedTo(gateway, `table.${name}`, 0);
  });

  test("keeps the events of a stream that was created again", async () => {
    await fill(gateway, "again.a", 3);
    await consumePattern(gateway, "again.*", "worker", 2);
    await deleteStream(gateway, "again.a");
    await publishBatch(gateway, "again.a", [4, 5]);

    await leaves("again", { a: 2 });
  });

  test("keeps everything for a position from another store", async () => {
    await fill(gateway, "foreign.a", 3);
    await sql("INSERT INTO $pattern_consumer (pattern, name, position) VALUES ('foreign.*', 'worker', '0123456789abcdef-99999')");

    await leaves("foreign", { a: 3 });
  });

  test("delays an expiry, also that of a durable stream", async () => {
    for (const name of ["done", "waiting"]) await fill(gateway, `old.${name}`, 2);
    await consumePattern(gateway, "old.*", "worker", 3);
    await make(gateway, "old.durable", "text");

    await setRule(gateway, "old.durable", { expireAt: Date.now() - 1000 });
    await setRule(gateway, "old.*", { expireAt: Date.now() - 1000 });

    await expired(gateway, "old.done");
    await afterRound(gateway);
    assert.equal(await countOf(gateway, "old.waiting"), 2);
    assert.equal((await ask(gateway, "HEAD", "old.durable")).status, 200);
    await consumePattern(gateway, "old.*", "worker", 9);
    for (const stream of ["old.waiting", "old.durable"]) await expired(gateway, stream);
  });

  test("finds the slowest of more consumers than one query returns, in more streams than one search covers", async () => {
    const names = Array.from({ length: 70 }, (_, n) => `many.${n}`);
    const publishToAll = () => Promise.all(names.map((stream) => publish(gateway, stream, 1)));
    await publishToAll();
    await consumePattern(gateway, "many.*", "worker", 70);
    for (let n = 0; n < 6; n += 1) await publishToAll();
    const position = await consumePattern(gateway, "many.*", "fast", 490);
    await sql(`WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1100)
      INSERT INTO $pattern_consumer (pattern, name, position) SELECT 'many.*', 'fast' || i, '${position}' FROM n`);

    await leaves("many", Object.fromEntries(names.map((_, n) => [n, 6])));
    await call(gateway, "DELETE", "/consumers/worker?match=many.*");
    for (const stream of names) await trimmedTo(gateway, stream, 0);
  });

  test("follows a consumer for each stream, at positions that other streams' events separate", async () => {
    const random = generator();
    const [names, rounds] = [streamNames("own", 70), 12];
    for (let round = 0; round < rounds; round += 1) await publishMany(gateway, eventsFor(names.map((name) => `${name}.inbox`)));
    const remaining = {};
    for (const [n, name] of names.entries()) {
      const processed = random.between(1, rounds);
      await consumePattern(gateway, `${name}.*`, "phone", processed);
      remaining[`${n}.inbox`] = rounds - processed;
    }

    await leaves("own", remaining);
  });

  test("of a manual trim or deletion also covers the consumer of a pattern", async () => {
    await fill(gateway, "manual.a", 3);
    await consumePattern(gateway, "manual.*", "worker", 1);
    const remove = (rest) => call(gateway, "DELETE", at("manual.a", rest));

    for (const rest of ["?guard=consumers", "/events?through=2&guard=consumers"])
      assert.match(assertProblem(await remove(rest), 409, "consumers-behind").detail, /worker.* of the pattern .*manual\.\*/);
    assert.deepEqual((await remove("/events?through=2&dry-run=true")).json.consumers, [{ consumer: "worker", offset: 1, match: "manual.*" }]);
    for (const words of [
      ["delete", "manual.a"],
      ["trim", "manual.a", "3"],
    ]) {
      assert.match((await command(...words)).stdout, /^consumer worker of the pattern manual\.\* has only processed events up to 1$/m);
      assert.match((await command(...words, "--yes")).stderr, /nothing was deleted/);
    }
    assert.equal((await remove("/events?through=1&guard=consumers")).json.removed, 1);
    assert.equal((await remove("/events?through=2")).json.removed, 1);
    await consumePattern(gateway, "manual.*", "worker", 9);
    assert.equal((await remove("?guard=consumers")).status, 204);
  });

  test("keeps its state, and the position of a pattern's consumer, after an import", async (t) => {
    const [source, target] = await Promise.all([startGateway(t, { args: ["--apply-retention", "off"] }), startGateway(t)]);
    for (const stream of ["s.guarded", "s.unguarded"]) await fill(source, stream, 3);
    await consumePattern(source, "s.*", "worker", 1);
    await setRule(source, "s.guarded", { count: 0 });
    await setRule(source, "s.unguarded", { count: 0, guardConsumers: false });

    const moved = await run("bash", ["-o", "pipefail", "-c", '"$0" export "$1" | "$0" import "$2"', program, source.store, target.store]);

    assert.equal(moved.code, 0, moved.stderr);
    await trimmedTo(target, "s.unguarded", 0);
    await trimmedTo(target, "s.guarded", 2);
  });
});
