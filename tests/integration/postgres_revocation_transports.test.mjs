// engine: postgres
// A user who is revoked during an outage can neither read nor write, on any transport.

import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, test } from "node:test";
import { json } from "./support/durable.mjs";
import { startGateway } from "./support/gateway.mjs";
import { at, call, publish } from "./support/http.mjs";
import { psqlOk, withParts } from "./support/postgres.mjs";
import { openRequest, overHttp } from "./support/protocol.mjs";
import { CutProxy } from "./support/proxy.mjs";
import { accepts, asUser, rejects, revoke, startRevokingGateway, withHeaders } from "./support/revocations.mjs";
import { openSse } from "./support/sse.mjs";
import { openUpload, reachesHead } from "./support/upload.mjs";
import { until, within } from "./support/wait.mjs";
import { WsClient } from "./support/websocket.mjs";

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

async function receivesEvents(user, path, headers) {
  const reader = await openSse(user, path, { headers });
  let hasEnded = false;
  reader.ended.then(() => (hasEnded = true));
  await until(() => hasEnded || reader.text.includes("private"), "an event or the end of the response");
  reader.close();
  return reader.text.includes("private");
}

const sse = (path) => (user) => () => receivesEvents(user, path, user.headers);

async function sseWithTicket(user) {
  const { ticket } = (await call(user, "POST", "/tickets")).json;
  return () => receivesEvents(user, `${events}?after=0&ticket=${ticket}`);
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

const ways = [
  ...[1, 2].flatMap((version) => Object.entries(httpWays).map(([name, way]) => [`HTTP/${version} ${name}`, (user) => way(overHttp(version, user))])),
  ["WebSocket handshake", handshake],
  ["WebSocket subscription", message("SubscriptionRequest", { stream })],
  ["WebSocket subscription to a pattern", message("SubscriptionRequest", { match: "app.*" })],
  ["WebSocket publish", message("Publish", { stream, payload: 1 })],
  ["WebSocket offset", message("SaveOffset", { stream, consumer: "c", offset: 1 })],
];
const names = ways.map(([name]) => name);

/** Returns a function that makes all attempts, and that returns the names of the ways that succeeded. */
async function prepare(gateway, user) {
  const attempts = await Promise.all(ways.map(([, way]) => way(withHeaders(gateway, asUser(user)))));
  return async () => {
    const results = await Promise.all(attempts.map((attempt) => attempt()));
    return names.filter((_, i) => results[i]);
  };
}

const contentsOf = ({ store }) =>
  psqlOk(store, "SELECT count(*), sum(head), (SELECT count(*) FROM streamld.consumer) FROM streamld.stream WHERE name LIKE 'app.%'");

describe("no read or write succeeds for a user who is revoked during an outage", { concurrency: true }, () => {
  for (const isLong of [true, false])
    test(isLong ? "that outlasts the attempts" : "that ends as the attempts begin", async (t) => {
      const writer = await startGateway(t);
      await publish(writer, stream, ["private"]);
      const link = await CutProxy.open(t, { port: Number(new URL(writer.store).port) });
      const gateway = await startRevokingGateway(t, { store: withParts(writer.store, { port: link.port }), args: ["--durable-streams", "/ds"] });
      await accepts(gateway, asUser("revoked"));
      const attemptAll = await prepare(gateway, "revoked");
      const before = await contentsOf(writer);

      // Postgres still receives the gateway's statements, so it would store a write that skips the check.
      link.hold();
      await revoke(writer, "revoked");
      // An entry has one second to take effect, so this needs real time.
      const later = Date.now() + 3000;
      await until(() => Date.now() > later, "the end of the lease");
      const successes = attemptAll();
      if (isLong) await successes;
      link.cut();

      assert.deepEqual(await successes, []);
      await rejects(gateway, asUser("revoked"));
      assert.deepEqual(await contentsOf(writer), before);

      // The same attempts are valid for another user. The restart replaces the broken connections to Postgres.
      await gateway.stop();
      await gateway.start();
      await accepts(gateway, asUser("other"));
      const attemptAsOther = await prepare(gateway, "other");
      assert.deepEqual(await attemptAsOther(), names);
      await gateway.stop();
    });
});
