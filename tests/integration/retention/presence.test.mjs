// engines: sqlite postgres
// builds: quick asan
//
// Keys that expire after a time to live, or with their connection.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { bySql, expired, setRule } from "../../support/retention.mjs";
import { openSqlPublisher } from "../../support/sql_publisher.mjs";
import { withSse } from "../../support/sse.mjs";
import { command, exportOf, table } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const join = (client, stream, key, more) => client.ask({ "@type": "Publish", stream, key, payload: 1, untilDisconnect: true, ...more });
const tombstones = async (gateway, stream) => (await readAll(gateway, stream)).filter((event) => event.deleted).map((event) => event.key);
const expires = (gateway, stream, key) => until(async () => (await tombstones(gateway, stream)).includes(key), `${key} expires`);
const onExpiries = (gateway, sql) => bySql(gateway, { sqlite: sql("streamld_key_expiry"), postgres: sql("streamld.key_expiry") });
const makeAllDue = (gateway) => onExpiries(gateway, (name) => `UPDATE ${name} SET expires_at = 0;`);

async function connect(t, gateway) {
  const client = await WsClient.open(gateway);
  t.after(() => client.terminate());
  return client;
}

describe("presence", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: ["--abandon-timeout", "1h"] });

  test("a subscriber gets the tombstone after the ttl, and not earlier", async () => {
    await publish(gateway, "ttl", 1, { query: "?key=stays&ttl=3600" });
    const start = Date.now();
    await withWs(gateway, "", (client) => join(client, "ttl", "goes", { untilDisconnect: false, ttl: 1 }));

    const { frame } = await withSse(gateway, at("ttl", "/events?after=2"), {}, (reader) => reader.message());

    assert.ok(Date.now() - start >= 1000);
    assert.deepEqual([frame.event.key, frame.event.deleted], ["goes", true]);
    await until(async () => (await metric(gateway, "streamld_retention_expired_keys_total")) > 0, "the metric");
  });

  test("a key belongs to the connection that published it last", async (t) => {
    const [first, second] = [await connect(t, gateway), await connect(t, gateway)];
    for (const key of ["own", "moved", "permanent"]) await join(first, "room", key);
    await join(second, "room", "moved");
    await publish(gateway, "room", 2, { query: "?key=permanent" });

    first.terminate();
    await expires(gateway, "room", "own");
    assert.deepEqual(await table(gateway, "room"), { moved: 1, permanent: 2 });

    second.terminate();
    await expires(gateway, "room", "moved");
    assert.deepEqual(await tombstones(gateway, "room"), ["own", "moved"]);
  });

  test("pipelined messages cannot exceed the limit of 1,000 keys", async (t) => {
    const client = await connect(t, gateway);

    const answers = await Promise.all(Array.from({ length: 1050 }, (_, n) => join(client, "pipelined", `k${n}`)));

    assert.equal(answers.filter((answer) => answer["@type"] === "Published").length, 1000);
  });

  test("a connection holds 1,000 keys, and a tombstone frees one", async (t) => {
    const client = await connect(t, gateway);
    await publish(gateway, "closed", 1, { query: "?close=true" });
    assert.equal((await join(client, "closed", "refused"))["@type"], "Error");
    for (let n = 0; n < 1000; n += 1) client.send({ "@type": "Publish", stream: "many", key: `k${n}`, payload: 1, untilDisconnect: true });

    assert.equal((await join(client, "many", "k1")).sequence, 1001);
    assert.match(JSON.stringify(await join(client, "many", "more")), /at most 1000 keys/);
    await client.ask({ "@type": "Publish", stream: "many", key: "k0", tombstone: true });
    assert.equal((await join(client, "many", "more")).sequence, 1003);

    client.terminate();
    await until(async () => (await streamInfo(gateway, "many")).head === 2003, "1,000 tombstones");
  });

  test("invalid options are refused", async (t) => {
    for (const query of ["ttl=5", "key=k&ttl=5&close=true", "key=k&ttl=0", "key=k&ttl=1.5", "key=k&ttl=31536001"])
      assertProblem(await call(gateway, "POST", at("bad", `/events?${query}`), { body: "1" }), 400, "invalid-parameter", query);
    const client = await connect(t, gateway);
    for (const more of [{ key: undefined }, { ttl: 5 }, { idempotencyKey: "t" }, { tombstone: true, payload: null }, { untilDisconnect: "yes" }])
      assert.match(JSON.stringify(await join(client, "bad", "k", more)), /"Error".*untilDisconnect/);
    assert.equal((await call(gateway, "GET", at("bad"))).status, 404);
  });

  test("after kill -9, two other gateways expire each key exactly once", async (t) => {
    const killed = await startGateway(t, { args: ["--abandon-timeout", "3s", "--apply-retention", "off"] });
    const [survivor] = await Promise.all([1, 2].map(() => startGateway(t, { store: killed.store })));
    const client = await connect(t, killed);
    const keys = Array.from({ length: 200 }, (_, n) => `k${n}`).sort();
    await Promise.all(keys.map((key, n) => join(client, "room", key, n % 2 ? { untilDisconnect: false, ttl: 2 } : {})));

    await killed.kill9();

    await until(async () => Number(await onExpiries(killed, (name) => `SELECT count(*) FROM ${name};`)) === 0, "all keys expire");
    assert.deepEqual((await tombstones(survivor, "room")).sort(), keys);
  });

  test("no gateway expires a stream while a connection holds one of its keys", async (t) => {
    const own = await startGateway(t);
    await startGateway(t, { store: own.store });
    await setRule(own, "room.*", { expireAfter: 4 });
    await setRule(own, "clock", { expireAfter: 8 });
    const client = await connect(t, own);
    await join(client, "room.1", "ada");
    await publish(own, "clock", 1);

    await expired(own, "clock");
    assert.deepEqual(await table(own, "room.1"), { ada: 1 });

    client.terminate();
    await setRule(own, "room.*", { expireAfter: 1 });
    await expired(own, "room.1");
  });

  test("a lease is renewed until its client stops answering pings", async (t) => {
    const own = await startGateway(t, { args: ["--abandon-timeout", "4s"] });
    const client = await connect(t, own);
    await join(client, "room", "k");
    const expiry = async () => Number(await onExpiries(own, (name) => `SELECT expires_at FROM ${name};`));
    const first = await expiry();
    await until(async () => (await expiry()) > first, "a renewal");

    client.socket.pause();

    await expires(own, "room", "k");
  });

  test("a client is disconnected if its lease could not be renewed in time", async (t) => {
    const own = await startGateway(t, { args: ["--abandon-timeout", "3s"] });
    const other = await startGateway(t, { store: own.store });
    const client = await connect(t, own);
    await join(client, "room", "k");
    const expiresAt = Date.now() + 5000;
    const blocker = await openSqlPublisher(own);
    t.after(() => blocker.close());
    await blocker.hold("other");
    if (usesPostgres) await blocker.session.run("LOCK TABLE streamld.key_expiry");
    await until(() => Date.now() > expiresAt, "the end of the lease");

    await blocker.release();

    assert.equal(await client.closeCode(), 1013);
    await expires(other, "room", "k");
  });

  test("a shutdown expires the keys of its connections, and an export carries the other expiries", async (t) => {
    const [source, target] = await Promise.all([startGateway(t), startGateway(t)]);
    await join(await connect(t, source), "room", "connected");
    for (const key of ["timed", "replaced"]) await publish(source, "room", 1, { query: `?key=${key}&ttl=3600` });
    await publish(source, "room", 2, { query: "?key=replaced" });
    await source.stop();

    await command(["import", target.store, "--keep-epochs"], await exportOf(source.store));

    assert.deepEqual(await tombstones(target, "room"), ["connected"]);
    assert.equal(await exportOf(target.store), await exportOf(source.store));
    await makeAllDue(target);
    await expires(target, "room", "timed");
    assert.deepEqual(await table(target, "room"), { replaced: 2 });
  });

  if (usesPostgres)
    test("a stream that another transaction has locked does not delay the others", async (t) => {
      const own = await startGateway(t);
      for (const stream of ["locked", "free"]) await publish(own, stream, 1, { query: "?key=k&ttl=3600" });
      const blocker = await openSqlPublisher(own);
      t.after(() => blocker.close());
      await blocker.hold("locked");

      await makeAllDue(own);

      await expires(own, "free", "k");
      await blocker.release();
      await expires(own, "locked", "k");
    });
});

describe("a mistake", () => {
  const gateway = sharedGateway();

  test("in a publish: every protocol refuses a ttl with a close, and creates no stream", async () => {
    const headers = { "content-type": "application/x-ndjson" };
    for (const each of ["body", "line"]) {
      const answer = await call(gateway, "POST", at("expiring", `/events?key=k&ttl=1&close=true&each=${each}`), { headers, body: "1\n" });
      assert.match(assertProblem(answer, 400, "invalid-parameter").detail, /cannot expire/);
    }
    const message = { "@type": "Publish", stream: "expiring", key: "k", payload: 1, ttl: 1, close: true };
    assert.match((await withWs(gateway, "", (client) => client.ask(message))).detail, /cannot expire/);
    assert.equal((await call(gateway, "GET", at("expiring"))).status, 404);
  });
});
