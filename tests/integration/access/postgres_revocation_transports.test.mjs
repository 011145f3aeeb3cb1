// engines: postgres
// builds: release
//
// A user who is revoked during an outage can neither read nor write, on any transport. Other users wait.

import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, test } from "node:test";
import { json } from "../../support/durable.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { psqlOk, withParts, withSql } from "../../support/postgres.mjs";
import { openRequest, overHttp } from "../../support/protocol.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { accepts, asUser, rejects, revoke, startRevokingGateway, withHeaders } from "../../support/revocations.mjs";
import { openSse } from "../../support/sse.mjs";
import { openUpload, reachesHead } from "../../support/upload.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

// A way is a function that prepares a user's connection before the outage. It returns a function that makes the attempt, and
// that returns whether the attempt succeeded.

const stream = "app.news";
const events = at(stream, "/events");
const ndjson = { "content-type": "application/x-ndjson" };
const line = JSON.stringify({ streamId: stream, payload: 1 });

const request =
  (method, path, body, headers = json) =>
  (user) =>
  async () =>
    (await call(user, method, path, { body, headers, fresh: true })).status < 300;

const lateBody =
  (method, path, body, headers = json) =>
  async (user) => {
    const open = openRequest(user, {
      method,
      path,
      headers: { ...user.headers, ...headers, expect: "100-continue" },
      isStreaming: true,
      fresh: true,
    });
    const early = await within(Promise.race([once(open.request, "continue"), open.response]), "the admission of the request");
    assert.equal(early.statusCode, undefined, `${method} ${path} got status ${early.statusCode}`);
    return async () => {
      open.request.end(body);
      const response = await within(open.response, "the response");
      response.resume();
      return response.statusCode < 300;
    };
  };

async function receivesEvents(reader) {
  let hasEnded = false;
  reader.ended.then(() => (hasEnded = true));
  await until(() => hasEnded || reader.text.includes("private"), "an event or the end of the response");
  reader.close();
  return reader.text.includes("private");
}

const sse = (path) => (user) => () => openSse(user, path, { headers: user.headers }).then(receivesEvents);

async function sseWithTicket(user) {
  const { ticket } = (await call(user, "POST", "/tickets")).json;
  return () => openSse(user, `${events}?after=0&ticket=${ticket}`).then(receivesEvents);
}

let uploads = 0;

async function streamingPublish(user) {
  const name = `app.upload.${++uploads}`;
  const upload = openUpload(user, name);
  upload.write("1\n");
  await reachesHead(user, name, 1);
  return async () => {
    upload.end("2\n");
    return (await upload.answer()).status < 300;
  };
}

async function isAnswered(socket) {
  const answer = await socket.next().catch(() => null);
  socket.terminate();
  return answer !== null && answer["@type"] !== "Error";
}

const message = (type, members) => async (user) => {
  const socket = await WsClient.open(user, "", { headers: user.headers });
  return () => {
    socket.send({ "@type": type, ...members, ref: 1 });
    return isAnswered(socket);
  };
};

const handshake = (user) => () => WsClient.open(user, `?stream=${stream}&after=0`, { headers: user.headers }).then(isAnswered, () => false);

const httpWays = {
  page: request("GET", events),
  table: request("GET", `${events}?from=latest`),
  "single event": request("GET", `${events}/1`),
  "NDJSON range": request("GET", events, undefined, { accept: "application/x-ndjson" }),
  "long-poll": request("GET", `${events}?after=0&wait=50`),
  "list of streams": request("GET", "/streams"),
  SSE: sse(`${events}?after=0`),
  "SSE of a pattern": sse("/events?match=app.*&after=0"),
  "SSE with a ticket": sseWithTicket,
  "new ticket": request("POST", "/tickets"),
  "new stream": request("PUT", at("app.created")),
  publish: request("POST", events, "1"),
  "publish with a late body": lateBody("POST", events, "1"),
  "publish to many streams": request("POST", "/events", line, ndjson),
  "publish to many streams with a late body": lateBody("POST", "/events", line, ndjson),
  "streaming publish": streamingPublish,
  offset: request("PUT", at(stream, "/consumers/a"), '{"offset":1}'),
  "offset with a late body": lateBody("PUT", at(stream, "/consumers/b"), '{"offset":1}'),
  "Durable Streams read": request("GET", `/ds/${stream}?offset=-1`),
  "Durable Streams SSE": sse(`/ds/${stream}?offset=-1&live=sse`),
  "Durable Streams append": request("POST", `/ds/${stream}`, "1"),
  "Durable Streams append with a late body": lateBody("POST", `/ds/${stream}`, "1"),
};

const overBothVersions = (table) =>
  [1, 2].flatMap((version) => Object.entries(table).map(([name, way]) => [`HTTP/${version} ${name}`, (user) => way(overHttp(version, user))]));

const ways = [
  ...overBothVersions(httpWays),
  ["WebSocket handshake", handshake],
  ["WebSocket subscription", message("SubscriptionRequest", { stream })],
  ["WebSocket subscription to a pattern", message("SubscriptionRequest", { match: "app.*" })],
  ["WebSocket publish", message("Publish", { stream, payload: 1 })],
  ["WebSocket offset", message("SaveOffset", { stream, consumer: "c", offset: 1 })],
];

const openedSse = (path) => async (user) => {
  const reader = await openSse(user, path, { headers: user.headers });
  return () => receivesEvents(reader);
};

const openedSocket = (query) => async (user) => {
  const socket = await WsClient.open(user, query, { headers: user.headers });
  return () =>
    socket
      .take((answer) => JSON.stringify(answer).includes("private"), "an event")
      .then(Boolean, () => false)
      .finally(() => socket.terminate());
};

// These reads begin before the outage, and wait for the second event of `app.live`.
const liveWays = [
  ...overBothVersions({
    "open SSE": openedSse(at("app.live", "/events?after=1")),
    "open SSE of a pattern": openedSse("/events?match=app.live*&after=0"),
    "open Durable Streams SSE": openedSse("/ds/app.live?offset=-1&live=sse"),
    "open long-poll": (user) => {
      const answer = call(user, "GET", at("app.live", "/events?after=1&wait=50"), { fresh: true });
      return async () => (await answer).text.includes("private");
    },
  }),
  ["open WebSocket", openedSocket("?stream=app.live&after=1")],
  ["open WebSocket with a pattern", openedSocket("?match=app.live*&after=0")],
];

const namesOf = (table) => table.map(([name]) => name);

/** Returns a function that makes all attempts, and that returns the names of the ways that succeeded. */
async function prepare(gateway, user, table) {
  const attempts = await Promise.all(table.map(([, way]) => way(withHeaders(gateway, asUser(user)))));
  return async () => {
    const results = await Promise.all(attempts.map((attempt) => attempt()));
    return namesOf(table).filter((_, i) => results[i]);
  };
}

const contentsOf = ({ store }) =>
  psqlOk(store, "SELECT count(*), sum(head), (SELECT count(*) FROM streamld.consumer) FROM streamld.stream WHERE name LIKE 'app.%'");

describe("no read or write succeeds for a user who is revoked during an outage", { concurrency: true }, () => {
  for (const isLong of [true, false])
    test(isLong ? "that outlasts the attempts" : "that ends as the attempts begin", async (t) => {
      const writer = await startGateway(t);
      await publish(writer, stream, ["private"]);
      await publish(writer, "app.live", ["public"]);
      const link = await CutProxy.open(t, { port: Number(new URL(writer.store).port) });
      const gateway = await startRevokingGateway(t, { store: withParts(writer.store, { port: link.port }), args: ["--durable-streams", "/ds"] });
      await accepts(gateway, asUser("revoked"));
      const attemptAll = await prepare(gateway, "revoked", ways);
      const receiveAll = await prepare(gateway, "revoked", liveWays);

      // Postgres still receives the gateway's statements, so it would store a write that skips the check.
      link.hold();
      await revoke(writer, "revoked");
      // An entry has one second to take effect, so this needs real time.
      const later = Date.now() + 3000;
      await until(() => Date.now() > later, "the end of the lease");
      await publish(writer, "app.live", ["private"]);
      const before = await contentsOf(writer);
      const successes = attemptAll();
      if (isLong) await successes;
      link.cut();

      assert.deepEqual(await successes, []);
      assert.deepEqual(await receiveAll(), []);
      await rejects(gateway, asUser("revoked"));
      assert.deepEqual(await contentsOf(writer), before);

      // The same attempts are valid for another user. The restart replaces the broken connections to Postgres.
      await gateway.stop();
      await gateway.start();
      await accepts(gateway, asUser("other"));
      const attemptAsOther = await prepare(gateway, "other", [...ways, ...liveWays]);
      assert.deepEqual(await attemptAsOther(), namesOf([...ways, ...liveWays]));
      await gateway.stop();
    });
});

test("a write waits if the lease of the revocations ends while a table is locked", async (t) => {
  const gateway = await startRevokingGateway(t, { args: ["--durable-streams", "/ds"] });
  await accepts(gateway, asUser("valid"));
  await publish(gateway, stream, ["private"]);
  const writes = ways.filter(([name]) => name.includes("late body"));
  const attemptAll = await prepare(gateway, "valid", writes);

  await withSql(gateway.store, async (session) => {
    await session.run("BEGIN; LOCK TABLE streamld.stream");
    const successes = attemptAll();
    // The lease lasts one second, so this needs real time.
    const later = Date.now() + 1500;
    await until(() => Date.now() > later, "the end of the lease");
    await session.run("COMMIT");

    assert.deepEqual(await successes, namesOf(writes));
  });
});
