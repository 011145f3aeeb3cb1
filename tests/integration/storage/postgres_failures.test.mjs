// engines: postgres
// builds: release asan
// extended: asan
// load: light
//
// What goes wrong between a gateway and its server: each is told with 503, in time, and over once its cause is over.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, assertSequences, at, call, publish, readAll, readsAgain } from "../../support/http.mjs";
import { freshDatabase, PostgresServer, SqlSession, sharedServer, withParts, withSql } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { patient, scaled } from "../../support/scale.mjs";
import { openSse } from "../../support/sse.mjs";
import { needsMount } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const post = (gateway, stream, body) => call(gateway, "POST", at(stream, "/events"), { body });

/** Publishes until it is refused as it should be; the time that the refusal took. */
async function untilRefused(gateway, stream, acknowledged) {
  for (;;) {
    const body = `{"n":${acknowledged.length + 1}}`;
    const begun = Date.now();
    const answer = await post(gateway, stream, body);
    if (answer.status !== 201) {
      assertProblem(answer, 503, "store-unavailable");
      return Date.now() - begun;
    }
    acknowledged.push(body);
  }
}

/** Waits until publishing works by itself; the time that took. */
async function untilAccepted(gateway, stream, acknowledged) {
  const begun = Date.now();
  await until(async () => {
    const body = `{"n":${acknowledged.length + 1}}`;
    const answer = await post(gateway, stream, body);
    if (answer.status !== 201) return false;
    acknowledged.push(body);
    return true;
  }, "publishing works again");
  return Date.now() - begun;
}

const isReady = async (gateway) => (await call(gateway, "GET", "/readyz")).status === 200;

async function assertStored(gateway, stream, acknowledged) {
  await readsAgain(gateway, stream);
  const stored = await readAll(gateway, stream);
  assertSequences(stored, 1, stored.length);
  let from = 0; // What was refused may have been stored all the same, where the answer got lost.
  for (const body of acknowledged) {
    from = stored.findIndex((event, i) => i >= from && JSON.stringify(event.payload) === body) + 1;
    assert.ok(from > 0, `${body} is stored`);
  }
  return stored.length;
}

/** Both kinds of subscribers of a stream with one event, which must come to `last` on the connections they have. */
async function subscribe(gateway, stream) {
  const events = await openSse(gateway, at(stream, "/events?after=0"));
  const socket = await WsClient.open(gateway, `?stream=${stream}&after=0`);
  // Only who has begun keeps its place when the database goes.
  assert.equal((await events.message()).frame.cursor, 1);
  assert.equal((await socket.frame(stream)).cursor, 1);
  return {
    async assertThrough(last) {
      for (let n = 2; n <= last; n += 1) {
        assert.equal((await events.message()).frame.cursor, n);
        assert.equal((await socket.frame(stream)).cursor, n);
      }
      events.close();
      socket.terminate();
    },
  };
}

/** A gateway that reaches its server through a proxy, with one event in a stream and two subscribers. */
async function beginBehindProxy(t) {
  const database = await freshDatabase();
  const proxy = await CutProxy.open(t, { port: Number(new URL(database.url).port) });
  const gateway = await startGateway(t, { store: withParts(database.url, { port: proxy.port }) });
  t.after(() => database.drop());
  const acknowledged = ['{"n":1}'];
  await publish(gateway, "s", acknowledged[0]);
  const subscribers = await subscribe(gateway, "s");
  return { database, proxy, gateway, acknowledged, subscribers };
}

describe("a server that takes no writes", () => {
  test("read-only and back: publishes are refused, reads go on, then all works by itself", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    const { url } = await server.freshDatabase();
    const gateway = await startGateway(t, { store: url });
    const acknowledged = ['{"n":1}'];
    await publish(gateway, "s", acknowledged[0]);
    const subscribers = await subscribe(gateway, "s");

    await server.configure({ default_transaction_read_only: "on" });
    const refused = await untilRefused(gateway, "s", acknowledged);
    await until(async () => !(await isReady(gateway)), "/readyz turns red");
    assert.equal((await readAll(gateway, "s")).length, acknowledged.length, "reading goes on");
    assert.equal((await call(gateway, "GET", "/healthz")).status, 200);

    await server.configure({});
    const back = await untilAccepted(gateway, "s", acknowledged);
    await until(() => isReady(gateway), "/readyz turns green");

    await subscribers.assertThrough(await assertStored(gateway, "s", acknowledged));
    t.diagnostic(`refused within ${refused} ms, accepted again after ${back} ms`);
    assert.ok(refused < patient(30) * 1000);
    await gateway.stop();
  });

  test("a full disk: publishes are refused, reads go on, and room is enough to go on", { skip: needsMount() }, async (t) => {
    const server = await PostgresServer.create(t, { fsync: false, small: "200m", settings: { max_wal_size: "32MB", min_wal_size: "32MB" } });
    const { url } = await server.freshDatabase();
    const gateway = await startGateway(t, { store: url });
    const acknowledged = [];
    await publish(gateway, "s", '{"n":1}');
    acknowledged.push('{"n":1}');
    const subscribers = await subscribe(gateway, "s");

    server.fill();
    // Some room is left inside of what the server has. Random bytes do not shrink.
    let refusal = null;
    for (let n = 0; n < 200 && refusal === null; n += 1) {
      const answer = await post(gateway, "ballast", JSON.stringify({ n, pad: randomBytes(600_000).toString("base64") }));
      if (answer.status !== 201) refusal = answer;
    }
    assert.ok(refusal, "the disk is full at some time");
    assertProblem(refusal, 503, "store-unavailable");
    assert.equal((await readAll(gateway, "s")).length, 1, "reading goes on");

    server.makeRoom();
    if (!server.isRunning) await server.start(); // A full disk of the log itself ends the server.
    await untilAccepted(gateway, "s", acknowledged);
    await until(() => isReady(gateway), "/readyz turns green");

    await subscribers.assertThrough(await assertStored(gateway, "s", acknowledged));
    await gateway.stop();
  });
});

describe("connections that break", () => {
  test("every backend is terminated, again and again, under load", async (t) => {
    const gateway = await startGateway(t);
    const admin = await SqlSession.open(sharedServer());
    t.after(() => admin.close());
    const acknowledged = [];
    let isOver = false;
    let refused = 0;
    await publish(gateway, "s", '{"n":0}');
    const subscribers = await subscribe(gateway, "s");
    const load = Promise.all(
      Array.from({ length: 4 }, async (_, who) => {
        for (let n = 0; !isOver; n += 1) {
          const body = `{"who":${who},"n":${n}}`;
          const answer = await post(gateway, "s", body);
          if (answer.status === 201) acknowledged.push([answer.json.sequence, body]);
          else {
            assertProblem(answer, 503, "store-unavailable");
            refused += 1;
          }
        }
      }),
    );
    const name = new URL(gateway.store).pathname.slice(1);
    for (let round = 0; round < scaled(20, 6); round += 1) {
      const before = acknowledged.length;
      await admin.run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1", [name]);
      await Promise.race([until(() => acknowledged.length > before + 20, `publishing after round ${round}`), load]);
    }
    isOver = true;
    await load;
    await readsAgain(gateway, "s");

    const stored = await readAll(gateway, "s");
    assertSequences(stored, 1, stored.length);
    for (const [n, body] of acknowledged) assert.equal(JSON.stringify(stored[n - 1].payload), body);
    const texts = new Set(stored.map((event) => JSON.stringify(event.payload)));
    assert.equal(texts.size, stored.length, "nothing is stored twice");
    await subscribers.assertThrough(stored.length);
    t.diagnostic(`${acknowledged.length} acknowledged, ${refused} refused, ${stored.length} stored`);
  });

  test("a network that goes silent: refused in time, and healed by new connections", async (t) => {
    const { database, proxy, gateway, acknowledged, subscribers } = await beginBehindProxy(t);

    proxy.goSilent();
    const refused = await untilRefused(gateway, "s", acknowledged);
    await until(async () => !(await isReady(gateway)), "/readyz turns red");
    assert.equal((await call(gateway, "GET", "/healthz")).status, 200);
    proxy.speakAgain();
    const back = await untilAccepted(gateway, "s", acknowledged);
    await until(() => isReady(gateway), "/readyz turns green");
    // Past the gateway: whether it notices although its notifying connection went silent, too.
    await withSql(database.url, (session) => session.run("SELECT streamld.publish('s', '{\"n\":\"by sql\"}')"));
    acknowledged.push('{"n":"by sql"}');

    await subscribers.assertThrough(await assertStored(gateway, "s", acknowledged));
    t.diagnostic(`refused within ${refused} ms, accepted again after ${back} ms`);
    assert.ok(refused < patient(30) * 1000, `${refused} ms`);
    await gateway.stop();
  });

  test("connections that are reset all at once", async (t) => {
    const { proxy, gateway, acknowledged, subscribers } = await beginBehindProxy(t);

    for (let round = 0; round < 10; round += 1) {
      proxy.cut();
      await untilAccepted(gateway, "s", acknowledged);
    }

    await subscribers.assertThrough(await assertStored(gateway, "s", acknowledged));
    await gateway.stop();
  });
});
