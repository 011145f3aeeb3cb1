// engines: postgres
// builds: release tsan
// load: long
//
// A gateway with --read-only on a streaming hot standby. The tests share the servers and run in order; the last ones fail over.

import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { after, afterEach, before, describe, test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, publishBatch, streamInfo } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { PostgresServer, psqlOk, serverVersion, withSql } from "../../support/postgres.mjs";
import { openRequest } from "../../support/protocol.mjs";
import { openSse } from "../../support/sse.mjs";
import { capturedTable } from "../../support/staleness.mjs";
import { firstItem, liveTransports, transports } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";
import { assertDenseChart } from "../reading/fleet.mjs";

const json = { accept: "application/json", "content-type": "application/json" };
const common = ["--shards", "1", "--durable-streams", "/ds"];
const get = (gateway, path) => call(gateway, "GET", path, { headers: json, fresh: true });
const sql = (server, statement) => withSql(server.url(), (session) => session.value(statement));
const status = async (gateway) => (await get(gateway, "/readyz")).json.replica;
const untilState = (gateway, state) => until(async () => (await status(gateway))?.state === state, `the state ${state}`);
const untilHead = (gateway, stream, head) => until(async () => (await get(gateway, at(stream))).json.head === head, `${stream} at ${head}`);
const afterPattern = async (gateway, prefix) => {
  const { headers } = await call(gateway, "GET", `/events?prefix=${prefix}`, { headers: { accept: "application/x-ndjson" } });
  return `/events?prefix=${prefix}&${/after=[^&>]+/.exec(headers.link)[0]}`;
};

describe("a read replica", () => {
  const cleanups = [];
  const suite = { after: (cleanup) => cleanups.unshift(cleanup) };
  let primary, standby, writer;
  let replica; // Waits for as long as a test needs.
  let impatient; // Gives up after two seconds.

  const startReplica = (owner, server, ...args) =>
    startGateway(owner, { store: server.url("postgres", "reader"), args: [...common, "--read-only", ...args] });
  const resume = () => sql(standby, "SELECT pg_wal_replay_resume() WHERE pg_is_in_recovery()");
  async function pause() {
    // Postgres 13 pauses before it applies the next record, but cannot report that state.
    const isPaused = (await serverVersion()) >= 14 ? "pg_get_wal_replay_pause_state() = 'paused'" : "true";
    await until(() => sql(standby, `SELECT ${isPaused} FROM pg_wal_replay_pause()`), "a pause");
  }

  async function follow(t, path) {
    const reader = await openSse(replica, path);
    t.after(() => reader.close());
    assert.equal(reader.status, 200);
    return reader;
  }

  before(async () => {
    // Without wal_keep_size, the checkpoint of a base backup can remove WAL that the standby has yet to receive.
    const settings = { max_standby_streaming_delay: 0, autovacuum: "off", wal_keep_size: "64MB" };
    primary = await PostgresServer.create(suite, { fsync: false, settings });
    const schema = await runToEnd(["sql", "--engine", "postgres", "--roles"]);
    await psqlOk(primary.url(), `${schema.stdout}; CREATE ROLE reader LOGIN IN ROLE streamld_gateway`);
    writer = await startGateway(suite, { store: primary.url(), args: common });
    await fill(writer, "orders", 3);
    standby = await primary.streamingStandby(suite);
    replica = await startReplica(suite, standby, "--replica-wait", "60s", "--retention", "orders?count=1");
    impatient = await startReplica(
      suite,
      standby,
      "--replica-wait",
      "2s",
      "--replica-max-lag",
      "1s",
      "--poll-interval",
      "100ms",
      "--heartbeat",
      "1s",
    );
  });
  afterEach(resume);
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  test("is ready, and serves every kind of read with the role streamld_gateway", async () => {
    await untilState(replica, "streaming");
    await publish(writer, "table", 1, { query: "?key=a" });
    await publish(writer, "table", 2, { query: "?key=a" });
    await call(writer, "DELETE", at("table", "/events?through=1&keep-latest=true"));
    await call(writer, "PUT", at("table", "/consumers/c"), { body: '{"offset":1}' });
    await until(async () => (await get(replica, at("table", "/consumers/c"))).json.offset === 1, "the offset on the replica");
    assertProblem(await call(replica, "GET", at("table", "?sync=true")), 400, "invalid-parameter");
    const starts = ["after=0", "from=latest", "last=1", "since=1h", "key=a", "consumer=c"];
    const paths = [
      ...["/streams", "/overview", "/retention", "/schemas", "/consumers?prefix=t"],
      ...["/activity", "/buckets", "/consumers", "/events/2"].map((rest) => at("table", rest)),
      ...starts.flatMap((start) => [at("table", `/events?${start}`), `/events?prefix=t&${start}`]),
    ];
    for (const path of paths) assert.equal((await get(replica, path)).status, 200, path);
  });

  test("it reports that a captured stream is stale", async (t) => {
    const table = await capturedTable(writer, "captured");
    await table.drop();
    await until(async () => (await get(replica, at("captured"))).json.stale, "a stale stream");
    const reader = await follow(t, at("captured", "/events?safe=true"));
    assert.equal((await reader.named("staleness")).body.stale, true);

    await table.remove();

    assert.equal((await reader.named("staleness")).body.stale, false);
  });

  test("refuses every write", async () => {
    const { paths } = (await get(replica, "/openapi.json")).json;
    const routes = Object.entries({ ...paths, "/ds/orders": { put: {}, post: {}, delete: {} } });
    for (const [path, methods] of routes.filter(([name]) => !["/tickets", "/streamld/mirror"].includes(name)))
      for (const method of ["put", "post", "delete"].filter((name) => methods[name])) {
        const answer = await call(replica, method.toUpperCase(), path.replaceAll(/\{\w+\}/g, "orders"), { headers: json });
        assert.match(assertProblem(answer, 403, "forbidden", `${method} ${path}`).detail, /read-only replica/);
      }
    await withWs(replica, "", async (client) => {
      for (const message of [
        { "@type": "Publish", stream: "orders", payload: 1 },
        { "@type": "Publish", stream: "orders", payload: 1, key: "me", untilDisconnect: true },
        { "@type": "SaveOffset", stream: "orders", consumer: "c", offset: 1 },
        { "@type": "SaveOffset", match: "o*", consumer: "c", position: "0" },
      ])
        assert.match((await client.ask(message)).detail, /read-only replica/);
    });
  });

  test("lets cursors, epochs, streams and positions wait while the standby lags", async () => {
    await fill(writer, "recreated", 1);
    await untilHead(replica, "recreated", 1);
    const gaps = await metric(replica, "streamld_gaps_total");
    await pause();
    await call(writer, "DELETE", at("recreated"));
    const readers = [];
    for (const stream of ["orders", "recreated", "new"]) {
      const cursor = await publish(writer, stream, 1);
      const { epoch } = await streamInfo(writer, stream);
      await publish(writer, stream, 2);
      for (const name of transports) readers.push({ name, cursor, result: firstItem(replica, name, { stream, after: cursor, epoch }) });
    }
    const next = await afterPattern(writer, "new");
    const offset = (await get(writer, "/ds/new")).headers["stream-next-offset"];
    const paths = [next, `/ds/new?offset=${offset}`, at("new", "/events"), at("orders", "/events/5"), at("orders", "/events?before=6")];
    const waiting = paths.map((path) => get(replica, path));

    for (const answer of await Promise.all(paths.map((path) => get(impatient, path))))
      assert.match(assertProblem(answer, 503, "store-unavailable").detail, /has not caught up/);
    assert.match((await get(impatient, "/readyz")).json.detail, /--replica-max-lag/);
    assert.ok((await metric(replica, "streamld_replica_lag_seconds")) > 1);
    await resume();

    for (const answer of await Promise.all(waiting)) assert.equal(answer.status, 200, answer.text);
    for (const { name, cursor, result } of readers) {
      const item = await result;
      // A page can be read between the replay of the two events, and is then empty.
      if (liveTransports.includes(name) || item.type !== "close") assert.equal(item.event?.sequence, cursor + 1, `${name}: ${JSON.stringify(item)}`);
    }
    assert.equal(await metric(replica, "streamld_gaps_total"), gaps);
  });

  test("reports what the primary does not have either", async () => {
    const settled = (path) =>
      until(async () => {
        const answer = await get(impatient, path);
        return answer.status !== 503 && (answer.json.reason ?? answer.status);
      }, path);
    const position = (await afterPattern(writer, "new")).replace(/([0-9a-f]{16})-\d+/, "$1-9999");
    const paths = [at("orders", "/events?after=99&wait=1"), at("orders", "/events?after=5&epoch=1234567890abcdef"), position, at("none", "/events")];
    assert.deepEqual(await Promise.all(paths.map(settled)), ["ahead", "epoch", "ahead", 404]);
  });

  test("lets the pending requests of a WebSocket share a wait", async () => {
    const position = `${/after=([0-9a-f]{16})/.exec(await afterPattern(writer, "new"))[1]}-9999`;
    const requests = Array.from({ length: 100 }, (_, n) => (n % 2 ? { stream: "orders", after: 99 } : { match: `p${n}*`, after: position }));
    await withWs(impatient, "", async (client) => {
      // One wait per request would take at least 100 seconds.
      const askAll = () => Promise.all(requests.map((request) => client.ask({ "@type": "SubscriptionRequest", ...request }, 20)));
      await until(async () => (await askAll()).every(({ reason }) => reason === "ahead"), "a gap for every request");
      await pause();
      await publish(writer, "new", 3);
      for (const answer of await askAll()) assert.match(answer.detail, /has not caught up/);
    });
  });

  test("does not finish a pattern read before the signal for a deletion or trim has a position", async () => {
    const streams = ["deleted", "trimmed", "intact"];
    const [deleted, trimmed, intact] = await Promise.all(streams.map((stream) => afterPattern(writer, stream)));
    for (const stream of streams) await publish(writer, stream, 1);
    await afterPattern(writer, "intact"); // Assigns the positions.
    const readAll = (gateway) =>
      Promise.all(
        [deleted, trimmed].flatMap((path) => [
          get(gateway, path),
          call(gateway, "GET", path, { headers: { accept: "application/x-ndjson" }, fresh: true }),
        ]),
      );
    await withSql(primary.url(), async (session) => {
      await session.run("BEGIN; SELECT pg_advisory_xact_lock(1400130628, -3)"); // Blocks assign_positions().
      await call(writer, "DELETE", at("deleted"));
      await publish(writer, "trimmed", 2);
      await call(writer, "DELETE", at("trimmed", "/events?through=2"));
      await untilHead(replica, "intact", await publish(writer, "intact", 2));
      const waiting = readAll(replica);
      assert.equal((await get(impatient, intact)).status, 200);
      for (const answer of await readAll(impatient)) assertProblem(answer, 503, "store-unavailable");
      await session.run("COMMIT");
      for (const answer of await waiting) assert.match(answer.text, /GapSignal/);
    });
  });

  test("does not complete a range that a deletion without a position has cut", async () => {
    for (let batch = 0; batch < 4; batch += 1) await publishBatch(writer, "cut", Array(100).fill(`"${"x".repeat(60_000)}"`));
    await afterPattern(writer, "cut"); // Assigns the positions.
    await untilHead(impatient, "barrier", await publish(writer, "barrier", 1));
    const headers = { accept: "application/x-ndjson" };
    const paused = await openRequest(impatient, { method: "GET", path: "/events?prefix=cut", headers, fresh: true }).response;

    await withSql(primary.url(), async (session) => {
      await session.run("BEGIN; SELECT pg_advisory_xact_lock(1400130628, -3)"); // Blocks assign_positions().
      await call(writer, "DELETE", at("cut"));
      await untilHead(impatient, "barrier", await publish(writer, "barrier", 2));

      await assert.rejects(text(paused));
    });
  });

  test("signals a deletion that commits after a later transaction", async (t) => {
    await fill(writer, "doomed", 1);
    const readers = [await follow(t, at("doomed", "/events?after=0&gap=event")), await follow(t, "/events?match=doom*&after=0")];
    for (const reader of readers) await reader.message();
    const other = await follow(t, at("other", "/events?after=0"));
    await withSql(primary.url(), async (session) => {
      await session.run("BEGIN; SELECT streamld.delete_stream('doomed')");
      await publish(writer, "other", 1);
      await other.message();
      await session.run("COMMIT");
    });
    for (const reader of readers) await reader.inbox.take(({ data }) => /GapSignal/.test(data), "a gap");
  });

  test("can be the upstream of a mirror", async (t) => {
    const mirror = await startGateway(t, { engine: "sqlite", args: [...common, "--mirror", replica.base] });
    await untilHead(mirror, "other", 1);
    await untilHead(mirror, "other", await publish(writer, "other", 2));
  });

  test("says when patterns cannot advance, and repeats no row of a table afterwards", async (t) => {
    await writer.stop();
    await sql(primary, "SELECT streamld.publish('rows', '1', 'a')");
    await untilHead(replica, "rows", 1);
    const table = await follow(t, "/events?match=rows*&from=latest");

    // This takes five seconds, in which the servers are idle.
    await until(() => /patterns cannot advance/.test(replica.stderr), "the warning");
    for (const gateway of [replica, impatient]) await until(async () => (await status(gateway))?.patterns === "stalled", "the status");
    assert.equal(await metric(replica, "streamld_replica_patterns_stalled"), 1);
    assert.match(assertProblem(await get(replica, "/events?prefix=rows"), 503, "store-unavailable").detail, /run a gateway without --read-only/);
    assert.match((await runToEnd(["doctor", impatient.base])).stdout, /patterns cannot advance/);

    await writer.start();
    await publish(writer, "rows", 2);
    assert.deepEqual(
      (await table.messages(2)).map(({ frame }) => frame.event.sequence),
      [1, 2],
    );
  });

  test("has attempted no write so far", () => {
    // The primary's pruning can cancel a read at any time, and the gateway repeats it.
    assert.doesNotMatch(standby.log, /ERROR(?!: +canceling statement due to conflict with recovery)/);
    assert.doesNotMatch(replica.stderr, /\berror\b/);
  });

  test("repeats a read that a recovery conflict cancels", async () => {
    // The read locks the view of streams, and then waits for the table of consumers.
    await withSql(primary.url(), async (session) => {
      const hasLock = (isGranted) =>
        sql(standby, `SELECT true FROM pg_locks WHERE relation = 'streamld.consumer'::regclass AND granted = ${isGranted}`);
      await session.run("BEGIN; LOCK streamld.consumer");
      await publish(writer, "other", 3); // Flushes the lock's WAL record.
      await until(() => hasLock(true), "the lock on the standby");
      const reading = get(replica, at("orders", "/consumers"));
      await until(() => hasLock(false), "the blocked read");
      await session.run("LOCK streamld.stream; COMMIT");
      assert.equal((await reading).status, 200);
    });
    await until(() => /conflict with recovery/.test(standby.log), "the conflict");
  });

  // Its writes can cause conflicts with recovery, so it follows the tests that search the standby's log.
  test("serves the chart of a dense pattern", () => assertDenseChart(writer, replica));

  test("is suggested to a gateway that starts on a standby without the flag", async (t) => {
    const gateway = await startGateway(t, { store: standby.url(), args: common });
    assert.match(assertProblem(await get(gateway, "/readyz"), 503, "store-unavailable").detail, /--read-only/);
    await until(() => /add --read-only/.test(gateway.stderr), "the warning");
  });

  test("does not start on SQLite, as a mirror or with several hosts", async () => {
    for (const [args, message] of [
      [["--store", `sqlite:${replica.dir}/unused.db`], /requires a Postgres store/],
      [["--store", standby.url(), "--mirror", writer.base], /cannot be combined with --mirror/],
      [["--store", `postgres://127.0.0.1:${standby.port},127.0.0.1:${primary.port}/postgres`], /single host/],
    ]) {
      const { code, stderr } = await runToEnd(["serve", "--read-only", "--listen", "127.0.0.1:0", ...args]);
      assert.notEqual(code, 0);
      assert.match(stderr, message);
    }
  });

  test("keeps its subscribers through a crash of the standby", async (t) => {
    const reader = await follow(t, at("orders", "/events?after=5"));
    await standby.stop("immediate");
    assertProblem(await get(replica, "/readyz"), 503, "store-unavailable");
    await publish(writer, "orders", 6);
    await standby.start();
    assert.equal((await reader.message()).frame.event.sequence, 6);
  });

  test("keeps its subscribers, without a gap, while the standby follows a new timeline", async (t) => {
    await untilHead(replica, "switched", await publish(writer, "switched", 1));
    const readers = [await follow(t, at("switched", "/events?after=0&gap=event")), await follow(t, "/events?match=switch*&after=0")];
    for (const reader of readers) await reader.message();
    const successor = primary.standby(suite);
    await primary.stop("fast");
    successor.takeLogOf(primary);
    primary = await successor.start();
    await primary.promote();
    await until(async () => (await get(writer, "/readyz")).status === 200, "the writer");
    await publish(writer, "switched", 2);
    for (const reader of readers) {
      assert.equal((await reader.message()).frame.event.sequence, 2);
      assert.doesNotMatch(reader.text, /GapSignal/);
    }
    assert.equal(Number(await sql(standby, "SELECT received_tli FROM pg_stat_wal_receiver")), 2);
  });

  test("refuses reads after a failover has replaced events that it delivered, until the epochs are renewed", async (t) => {
    await writer.stop();
    assert.match(replica.stderr, /lacks pg_read_all_stats/);
    await sql(primary, "GRANT pg_read_all_stats TO reader");
    const successor = primary.standby(suite);
    const reader = await follow(t, at("orders", "/events?after=6&gap=event"));
    await sql(primary, "SELECT streamld.publish('orders', '\"lost\"')");
    await reader.message();
    await primary.stop("immediate");
    await untilState(replica, "disconnected");
    assert.match((await get(replica, "/streamld/status")).text, /"store":"read-only".*"replica-disconnected"/);
    assert.equal(await metric(replica, "streamld_replica_disconnected"), 1);
    primary = await successor.start();
    await primary.promote();
    await sql(primary, "SELECT streamld.publish('orders', n::text) FROM generate_series(7, 8) AS n");
    assertProblem(await get(impatient, at("orders", "/events?after=8&wait=1")), 503, "store-unavailable");

    await standby.stop("immediate");
    standby = await primary.streamingStandby(suite, standby.port);
    await until(async () => /lacks commits/.test((await get(replica, "/readyz")).text), "the refusal");
    assertProblem(await get(replica, at("orders", "/events?after=7")), 503, "store-unavailable");
    await writer.start();
    assert.equal((await reader.named("gap")).body.reason, "epoch");
    assert.doesNotMatch(reader.text, /"sequence":8/);
    await untilState(replica, "streaming");
  });

  test("stays read-only when its standby is promoted, and resumes once a gateway has checked it", async (t) => {
    await untilHead(replica, "orders", await publish(writer, "orders", 9));
    await writer.stop();
    await standby.promote();
    await until(async () => /was promoted/.test((await get(replica, "/readyz")).text), "the refusal");
    const promoted = await startGateway(t, { store: standby.url(), args: common });
    await untilState(replica, "primary");

    const reader = await follow(t, at("orders", "/events?after=9"));
    await publish(promoted, "orders", 10);
    assert.equal((await reader.message()).frame.event.sequence, 10);
    assert.equal((await get(replica, at("orders", "/events?after=99&wait=1"))).json.reason, "ahead");
    assertProblem(await call(replica, "PUT", at("orders")), 403, "forbidden");
  });
});
