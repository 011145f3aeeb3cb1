// engines: sqlite postgres
// builds: broad asan
//
// --revocations fails closed: a backlog never overtakes the entries, and a mirror without the entries admits no user.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { everything } from "../../support/closed_gateway.mjs";
import { as, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { logs, ready, startAgain } from "../../support/mirrors.mjs";
import { PostgresServer, psqlOk, usesPostgres, withParts } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { accepts, asProxyUser, asUser, rejects, revoke, startRevokingGateway, statusOf, withHeaders } from "../../support/revocations.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const path = "/streams/app.news/events?after=1";

/** The user `revoked` reads over every transport during `outage`, which must revoke that user and then publish "backlog". */
async function assertNoBacklog(t, gateway, outage) {
  // The end of a mirror's first copy would end the long-poll.
  const isCurrent = ({ status, headers }) => status === 200 && !headers["streamld-incomplete"];
  await until(async () => isCurrent(await call(withHeaders(gateway, asUser("revoked")), "GET", path)), "the stream");
  const open = (target, headers) => openSse(withHeaders(gateway), target, { headers });
  const other = await open(path, asUser("other"));
  t.after(() => other.close());
  const socket = await WsClient.open(gateway, "?stream=app.news", { headers: asProxyUser("revoked") });
  let messages = "";
  socket.socket.on("message", (text) => (messages += text));
  const poll = call(withHeaders(gateway, asUser("revoked")), "GET", `${path}&wait=55`);
  await until(async () => (await call(gateway, "GET", "/subscriptions")).json.subscriptions.length === 3, "the subscriptions");
  const readers = [await open(path, asUser("revoked")), await open("/events?match=app.*", asUser("revoked"))];

  await outage();

  await until(() => other.text.includes("backlog"), "the backlog of the other user");
  assert.equal(await socket.closeCode(), 4401);
  await Promise.all(readers.map(({ ended }) => ended));
  for (const text of [messages, (await poll).text, ...readers.map((reader) => reader.text)]) assert.doesNotMatch(text, /backlog/);
}

async function startWriter(t, options) {
  const writer = await startGateway(t, options);
  await publish(writer, "app.news", ["early"]);
  return writer;
}

describe("a revoked user gets no backlog", { concurrency: true }, () => {
  /** The events of the first second after an entry may be delivered, so this needs real time. */
  async function revokeAndPublishLater(writer) {
    await revoke(writer, "revoked");
    const later = Date.now() + 3000;
    await until(() => Date.now() > later, "the end of the lease");
    await publish(writer, "app.news", ["backlog"]);
  }

  for (const isCut of [true, false])
    test(`on a mirror whose connection was ${isCut ? "cut" : "stalled"}, if the entry follows many other changes`, async (t) => {
      const upstream = await startWriter(t, { engine: "sqlite" });
      const link = await CutProxy.open(t, upstream);
      const mirror = await startRevokingGateway(t, { args: ["--mirror", link.base] });
      await assertNoBacklog(t, mirror, async () => {
        link.hold();
        await publish(upstream, "other", ["ends the mirror's request"]);
        await publish(upstream, "app.news", ["allowed"]);
        await publishMany(upstream, eventsFor(streamNames("other", 600)));
        await revoke(upstream, "revoked");
        await publish(upstream, "app.news", ["backlog"]);
        if (isCut) link.cut();
        else link.release();
      });
    });

  if (!usesPostgres) return;

  // On SQLite, the paused gateway could hold the write lock.
  test("after the gateway was paused", async (t) => {
    const writer = await startWriter(t);
    const gateway = await startRevokingGateway(t, { store: writer.store });
    await assertNoBacklog(t, gateway, async () => {
      gateway.signal("SIGSTOP");
      await revokeAndPublishLater(writer).finally(() => gateway.signal("SIGCONT"));
    });
    await gateway.stop();
  });

  test("after Postgres was unreachable", async (t) => {
    const writer = await startWriter(t);
    const link = await CutProxy.open(t, { port: Number(new URL(writer.store).port) });
    const gateway = await startRevokingGateway(t, { store: withParts(writer.store, { port: link.port }) });
    await assertNoBacklog(t, gateway, async () => {
      link.goSilent();
      await revokeAndPublishLater(writer);
      link.speakAgain();
      link.cut();
    });
    await gateway.stop();
  });

  test("on a read replica whose replay was paused", async (t) => {
    const primary = await PostgresServer.create(t, { fsync: false, settings: { wal_keep_size: "64MB" } });
    const writer = await startWriter(t, { store: primary.url() });
    const standby = await primary.streamingStandby(t);
    const replica = await startRevokingGateway(t, { store: standby.url(), args: ["--read-only"] });
    await assertNoBacklog(t, replica, async () => {
      await psqlOk(standby.url(), "SELECT pg_wal_replay_pause()");
      await revoke(writer, "revoked");
      await publish(writer, "app.news", ["backlog"]);
      await psqlOk(standby.url(), "SELECT pg_wal_replay_resume()");
    });
    await Promise.all([replica.stop(), writer.stop()]);
  });
});

describe("a mirror", { concurrency: true }, () => {
  test("admits users only while its token can read the revocations, and so does its own mirror", async (t) => {
    const tokens = (...subscribe) => tokenLines({ operator: everything, narrow: { subscribe: ["app.*"] }, wide: { subscribe } });
    const file = operatorFile(tokens("app.*", "revocations"), t);
    const upstream = Object.assign(await startGateway(t, { engine: "sqlite", args: ["--tokens", file] }), { headers: as("operator") });
    await revoke(upstream, "revoked");
    const mirrorOf = ({ base }, token) => startRevokingGateway(t, { args: ["--mirror", base, "--mirror-token-file", token] });
    const tokenFile = operatorFile(tokenOf("narrow"), t);
    const mirror = await mirrorOf(upstream, tokenFile);
    const second = await mirrorOf(mirror, operatorFile(tokenOf("operator"), t));
    await publish(upstream, "app.news", 1);
    await until(async () => (await call(second, "GET", path)).status === 200, "a copy for static tokens");

    await logs(mirror, /not loaded the revocations.*`subscribe` permission/);
    for (const gateway of [mirror, second]) {
      assert.equal(await statusOf(gateway, asUser("other")), 503);
      assert.equal(await metric(gateway, "streamld_revocations_up"), 0);
    }

    writeFileSync(tokenFile, tokenOf("wide"));
    await publish(upstream, "app.news", ["ends the mirror's request"]);
    await accepts(second, asUser("other"));
    assert.equal(await statusOf(second, asUser("revoked")), 401);

    writeFileSync(file, tokens("app.*"));
    upstream.signal("SIGHUP");
    await until(async () => (await statusOf(mirror, asUser("other"))) === 503, "the loss of the permission");
  });

  test("waits for a newly added stream of revocations, and later restarts without its upstream", async (t) => {
    const upstream = await startWriter(t, { engine: "sqlite" });
    await revoke(upstream, "revoked");
    const earlier = await startGateway(t, { args: ["--mirror", upstream.base, "--mirror-stream", "app.*"] });
    await ready(earlier);
    await Promise.all([earlier.stop(), upstream.stop()]);

    const mirror = await startRevokingGateway(t, { store: earlier.store, args: ["--mirror", upstream.base] });
    await until(async () => (await metric(mirror, "streamld_mirror_failures_total")) >= 4, "several attempts to connect");
    assert.equal(await statusOf(mirror, asUser("revoked")), 503);
    await startAgain(upstream);
    await rejects(mirror, asUser("revoked"));

    await Promise.all([mirror.stop(), upstream.stop()]);
    await mirror.start();
    await accepts(mirror, asUser("other"));
    assert.equal(await statusOf(mirror, asUser("revoked")), 401);
    await mirror.stop();
  });
});
