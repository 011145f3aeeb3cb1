// engines: sqlite postgres
// builds: release
// load: idle
//
// The status lists work that keeps failing or waiting, until that work succeeds again. Only a failure that lasts is a problem.
// Most tests need real time, because the database's own timeouts cause the failures.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { PostgresServer, SqlSession, usesPostgres } from "../../support/postgres.mjs";
import { countOf, setRule } from "../../support/retention.mjs";
import { listedProblem, problemsOf, untilHealthy } from "../../support/status.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { until } from "../../support/wait.mjs";

const post = (gateway, stream, body = "1") => call(gateway, "POST", at(stream, "/events"), { body, fresh: true });

/** Runs `sql` in a session of the application "billing". */
async function openSession(t, gateway, sql) {
  const session = await SqlSession.open(gateway.store, { application_name: "billing" });
  t.after(() => session.close());
  await session.run(sql);
  return Object.assign(session, { pattern: new RegExp(`held by process ${session.backend} \\(application 'billing', idle in transaction\\)$`) });
}

/** Blocks all publishes. Returns a function that ends the lock. */
async function lockStore(t, gateway) {
  if (usesPostgres) {
    const session = await openSession(t, gateway, "BEGIN; LOCK TABLE streamld.event IN SHARE MODE");
    return () => session.run("ROLLBACK");
  }
  const shell = spawn("sqlite3", [gateway.path], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => shell.kill());
  shell.stdin.write(".timeout 60000\nBEGIN IMMEDIATE; SELECT 'locked';\n");
  await once(shell.stdout, "data");
  return () => shell.stdin.end("ROLLBACK;\n");
}

/** Sends requests one after another until the problem is listed. */
async function failUntilListed(gateway, request, description) {
  let isListed = false;
  const listed = listedProblem(gateway, "store-unavailable", description).finally(() => (isListed = true));
  while (!isListed) assert.equal((await request()).status, 503);
  return listed;
}

describe("problems of the store", { concurrency: true }, () => {
  test("failing writes appear in the status, the doctor, the metrics and the log, and end without a client", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", 1);
    const unlock = await lockStore(t, gateway);

    assert.equal((await post(gateway, "s")).status, 503);

    const { description, remedy } = await listedProblem(gateway, "store-unavailable", /^the store's writes keep failing/);
    const doctor = await runToEnd(["doctor", gateway.base]);
    assert.equal(doctor.code, 1);
    assert.match(doctor.stdout, /the store's writes keep failing/);
    assert.equal(await metric(gateway, "streamld_problems", { type: "store-unavailable", severity: "error" }), 1);
    await until(() => gateway.stderr.includes(`${description}; ${remedy}`), "the problem in the log");
    assert.doesNotMatch(gateway.stderr, /has recovered/);

    await unlock();
    await untilHealthy(gateway);
    await until(() => /the store has recovered/.test(gateway.stderr), "the recovery in the log");
    assert.equal(await metric(gateway, "streamld_problems"), 0);
    const { streams } = (await call(gateway, "GET", "/streams")).json;
    assert.deepEqual([streams.length, await countOf(gateway, "s")], [1, 1]);
  });

  test("a client's mistakes are not a problem", async (t) => {
    const gateway = await startWithClock(t);
    await publish(gateway, "s", 1);

    for (let seconds = 0; seconds <= 8; seconds += 1) {
      const answers = await Promise.all([
        post(gateway, "s", "{"),
        call(gateway, "PUT", at("s", "/consumers/c"), { body: '{"offset":99}' }),
        call(gateway, "PUT", at("missing", "/consumers/c"), { body: '{"offset":1}' }),
        call(gateway, "DELETE", at("missing")),
      ]);
      for (const { status } of answers) assert.ok(status >= 400 && status < 500, `status ${status}`);
      assert.deepEqual(await problemsOf(gateway), []);
      await gateway.advance(1);
    }
  });

  if (!usesPostgres) return;

  test("publishes that a trigger rejects remain a problem while the readiness probe succeeds", async (t) => {
    const gateway = await startGateway(t);
    const owner = await openSession(
      t,
      gateway,
      `CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'secret reason'; END $$;
       CREATE TRIGGER reject BEFORE INSERT ON streamld.event EXECUTE FUNCTION reject()`,
    );

    assert.equal((await post(gateway, "s")).status, 503);

    const { description } = await listedProblem(gateway, "store-unavailable", /writes keep failing/);
    assert.doesNotMatch(description, /secret/);
    assert.equal((await call(gateway, "GET", "/readyz")).status, 200);
    await owner.run("DROP TRIGGER reject ON streamld.event");
    await untilHealthy(gateway);
  });

  test("a prepared transaction that locks a stream gets its own remedy", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false, settings: { max_prepared_transactions: 1 } });
    const gateway = await startGateway(t, { store: server.url() });
    await publish(gateway, "s", 1);
    const prepare = "BEGIN; SET LOCAL streamld.notify = off; SELECT streamld.publish('s', '1'); PREPARE TRANSACTION 'lost'";
    const owner = await openSession(t, gateway, prepare);
    const answer = post(gateway, "s");

    const { remedy } = await listedProblem(gateway, "stream-locked", /held by a prepared transaction/);

    assert.match(remedy, /ROLLBACK PREPARED/);
    await owner.run("ROLLBACK PREPARED 'lost'");
    await answer;
  });

  test("a missing privilege for saved offsets is a problem until it is granted", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const admin = await openSession(t, { store: server.url() }, "CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO guest");
    const gateway = await startGateway(t, { store: server.url("postgres", "guest") });
    await publish(gateway, "s", 1);
    await admin.run("REVOKE INSERT ON streamld.consumer FROM guest");

    assert.equal((await call(gateway, "PUT", at("s", "/consumers/c"), { body: '{"offset":1}' })).status, 503);

    assert.match((await listedProblem(gateway, "store-unavailable", /permission/)).remedy, /streamld sql --engine postgres --roles/);
    await admin.run("GRANT INSERT ON streamld.consumer TO guest");
    await untilHealthy(gateway);
  });

  test("requests that keep waiting for a row name its holder, although the gateway's check succeeds", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 2);
    const save = (offset) => call(gateway, "PUT", at("s", "/consumers/c"), { body: JSON.stringify({ offset }), fresh: true });
    await save(1);
    const holder = await openSession(t, gateway, "BEGIN; SELECT FROM streamld.consumer FOR UPDATE");

    await failUntilListed(gateway, () => save(2), holder.pattern).finally(() => holder.run("ROLLBACK"));
  });

  test("a locked stream is shown to its readers, and the holder only to those who may see everything", async (t) => {
    const gateway = await startClosedGateway(t, { reader: { subscribe: ["s"] }, other: { subscribe: ["other"] } });
    await publish(gateway, "s", 1);
    const holder = await openSession(t, gateway, `BEGIN; SELECT streamld.publish('s', '"private text"')`);
    const answer = post(gateway, "s");

    const problem = await listedProblem(gateway, "stream-locked", holder.pattern);

    assert.equal(problem.stream, "s");
    assert.doesNotMatch(JSON.stringify(problem) + gateway.stderr, /private text/);
    const [visible, ...further] = await problemsOf(gateway, as("reader"));
    assert.deepEqual([visible.type, further], ["stream-locked", []]);
    assert.doesNotMatch(visible.description, /process|billing/);
    assert.deepEqual(await problemsOf(gateway, as("other")), []);
    await holder.run("ROLLBACK");
    await answer;
    await untilHealthy(gateway);
  });

  for (const [name, stream] of [
    ["orders", "orders"],
    ["orders.{tenant}", "orders.b"],
  ])
    test(`captured changes that wait for the stream ${stream} are a problem until they are published`, async (t) => {
      const gateway = await startGateway(t);
      const { sql, capture } = captureTools(gateway);
      await sql("CREATE TABLE orders (id serial PRIMARY KEY, tenant text NOT NULL); INSERT INTO orders (tenant) VALUES ('a'), ('b')");
      await capture("orders", "--stream", name, "--columns", "*");
      const holder = await openSession(t, gateway, `BEGIN; SELECT streamld.publish('${stream}', '1')`);

      await sql("INSERT INTO orders (tenant) VALUES ('a'), ('b')");

      const problem = await listedProblem(gateway, "capture-delayed", holder.pattern);
      assert.deepEqual([problem.stream, problem.severity], [name, "error"]);
      await holder.run("ROLLBACK");
      await untilHealthy(gateway);
      assert.equal(await countOf(gateway, stream), name === stream ? 4 : 2);
    });

  test("retention that cannot trim a stream is a problem until it has", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 100);
    const holder = await openSession(t, gateway, "BEGIN; SELECT streamld.publish('s', '1')");

    await setRule(gateway, "s*", { count: 10 });

    await listedProblem(gateway, "retention-delayed");
    await listedProblem(gateway, "stream-locked", holder.pattern);
    assert.equal((await problemsOf(gateway)).length, 2);
    await holder.run("ROLLBACK");
    await untilHealthy(gateway);
    assert.ok((await countOf(gateway, "s")) < 100);
  });
});
