// engines: postgres
// builds: release
//
// What an administrator sets for the gateway's role: limits of time cost no publish, and a refusal names its cause.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { level, ready, startMirror } from "../../support/mirrors.mjs";
import { PostgresServer, SqlSession, withSql } from "../../support/postgres.mjs";
import { deleteStream } from "../../support/retention.mjs";
import { until } from "../../support/wait.mjs";

/** A server, its administrator, and a gateway whose role owns the database and no more. */
async function servedByRole(t) {
  const server = await PostgresServer.create(t, { fsync: false });
  const owner = await SqlSession.open(server.url());
  t.after(() => owner.close());
  await owner.run("CREATE ROLE app LOGIN; ALTER DATABASE postgres OWNER TO app");
  const gateway = await startGateway(t, { store: server.url("postgres", "app") });
  await publish(gateway, "s", 1);
  return { server, owner, gateway };
}

const post = (gateway) => call(gateway, "POST", at("s", "/events"), { body: "2" });

describe("a role that may not write", () => {
  for (const [title, take, giveBack, cause] of [
    ["by its default", "ALTER ROLE app SET default_transaction_read_only = on", "ALTER ROLE app RESET default_transaction_read_only", /is read-only/],
    ["for want of a right", "REVOKE INSERT ON streamld.event FROM app", "GRANT INSERT ON streamld.event TO app", /lacks a required permission/],
  ]) {
    test(`${title}: publishers are told why, and all works once it is mended`, async (t) => {
      const { owner, gateway } = await servedByRole(t);

      await owner.run(take);
      await gateway.stop();
      await gateway.start(); // A role's defaults count for new sessions.

      assert.match(assertProblem(await post(gateway), 503, "store-unavailable").detail, cause);
      assert.equal((await call(gateway, "GET", at("s", "/events?after=0"))).status, 200, "reading goes on");
      await owner.run(giveBack);
      await until(async () => (await post(gateway)).status === 201, "publishing works again");
    });
  }
});

describe("a role with short limits of time", () => {
  test("a publish waits for a held stream all the same", async (t) => {
    const { server, owner, gateway } = await servedByRole(t);
    // Less than one wait. On a busy machine that is enough for a publish, but not for making the tables.
    await owner.run("ALTER ROLE app SET lock_timeout = '700ms'; ALTER ROLE app SET statement_timeout = '700ms'");
    await gateway.stop();
    await gateway.start();
    await withSql(server.url(), async (holder) => {
      await holder.run("BEGIN; SELECT streamld.publish('s', '2')");

      let answer = null;
      const answered = post(gateway).then((got) => (answer = got));
      const isBeyondLimits = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND clock_timestamp() - query_start > '750ms'";
      await until(async () => answer ?? (await owner.value(isBeyondLimits)), "it waits for longer than that");
      await holder.run("COMMIT");

      assert.equal((await answered).status, 201, answer.text);
      assert.equal(answer.json.sequence, 3);
    });
  });
});

describe("a role that may not see what others do", () => {
  test("the log names who holds a stream, and no state that it cannot know", async (t) => {
    const { server, gateway } = await servedByRole(t);
    const holder = await SqlSession.open(server.url());
    await holder.run("BEGIN; SELECT streamld.publish('s', '2')");
    const answer = post(gateway);
    const told = () => gateway.stderr.split("\n").find((line) => line.includes(`held by process ${holder.backend} `));
    await until(told, "the log says who is in the way");
    const line = told();
    await holder.run("COMMIT");
    await holder.close();

    assert.doesNotMatch(line, /idle in transaction/);
    await answer;
  });
});

test("the role streamld_gateway is enough for a mirror, whose readers need no notifications", async (t) => {
  const server = await PostgresServer.create(t, { fsync: false });
  const schema = await runToEnd(["sql", "--engine", "postgres", "--roles"]);
  await withSql(server.url(), (owner) => owner.run(`${schema.stdout}; CREATE ROLE app LOGIN IN ROLE streamld_gateway`));
  const origin = await startGateway(t, { engine: "sqlite" });
  const edge = await startMirror(t, origin, ["--postgres-notify", "off", "--poll-interval", "60s"], { store: server.url("postgres", "app") });
  await ready(edge); // The end of the first copy would end the long-poll.

  const answer = call(edge, "GET", at("s", "/events?after=0&wait=50"), { fresh: true });
  await publish(origin, "s", 1, { query: "?close=true" });
  assert.equal((await answer).json.events.length, 1);
  await deleteStream(origin, "s");
  await level(edge, origin);
  await edge.stop();
});
