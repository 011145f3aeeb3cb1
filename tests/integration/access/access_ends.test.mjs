// engines: sqlite
// builds: broad asan
// load: idle
// http2: yes
//
// What lasts ends with its token: at the token's exp, and when the operator takes the token away.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { as, assertRefusesToken, bearer, dateSoon, jwt, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { RawWebSocket } from "../../support/raw.mjs";
import { openSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const grants = {
  keeper: { publish: ["*"], subscribe: ["*"], admin: true },
  reader: { subscribe: ["orders.*"] },
  writer: { publish: ["orders.*"] },
};
const asKeeper = { headers: as("keeper") };
const secret = "a shared secret of more than 32 bytes";

const lateMax = 12_000; // Milliseconds. An end does not wait for the next heartbeat, which comes after 15 s.

/** A JWT that ends soon, and when. */
function passing(grant = grants.reader) {
  const exp = dateSoon();
  return { token: jwt("HS256", secret, { exp, streamld: grant }), exp };
}

/** It is over now: not before its time, and soon after it. */
function assertInTime(exp) {
  const late = Date.now() - exp * 1000;
  assert.ok(late >= 0 && late < lateMax, `${late} ms after exp`);
}

const isRefused = async (gateway, token) => (await call(gateway, "GET", "/streams", { headers: bearer(token) })).status === 401;

describe("at its exp a token ends", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: ["--tokens", operatorFile(tokenLines(grants)), "--jwt-keys", operatorFile(secret)] });

  test("its event streams", async () => {
    const paths = [at("orders.a", "/events"), "/events?stream=orders.a&stream=orders.b"];
    const { token, exp } = passing();
    const streams = await Promise.all(paths.map((path) => openSse(gateway, path, { headers: bearer(token) })));
    for (const stream of streams) await stream.named("position");

    for (const stream of streams) assert.equal(await within(stream.ended, "the end of the event stream"), "cut");
    assertInTime(exp);
    for (const path of paths) assertRefusesToken(await call(gateway, "GET", path, { headers: { accept: "text/event-stream", ...bearer(token) } }));
  });

  test("its WebSockets, however it came", async () => {
    const { token, exp } = passing();
    const sockets = await Promise.all([
      WsClient.open(gateway, "?stream=orders.a", { headers: bearer(token) }),
      WsClient.open(gateway, `?access_token=${token}`),
      WsClient.open(gateway, ""),
      WsClient.open(gateway, "", { headers: as("reader") }),
    ]);
    for (const socket of sockets.slice(2)) assert.equal((await socket.ask({ "@type": "Authenticate", token }))["@type"], "Authenticated");

    const ends = await within(Promise.all(sockets.map(({ closed }) => closed)), "the closes");

    assertInTime(exp);
    for (const end of ends) assert.deepEqual(end, { code: 4401, reason: "the token has expired" });
  });

  test("but a new one in time extends a WebSocket", async () => {
    const { token } = passing();
    await withWs(
      gateway,
      "?stream=orders.extended",
      async (socket) => {
        assert.equal((await socket.ask({ "@type": "Authenticate", token: tokenOf("reader") }))["@type"], "Authenticated");
        await until(() => isRefused(gateway, token), "the end of the first token");
        for (const n of [1, 2]) {
          await publish(gateway, "orders.extended", { n }, asKeeper);
          assert.equal((await socket.frame("orders.extended")).cursor, n);
        }
      },
      { headers: bearer(token) },
    );
  });

  test("a long-poll does not bring what came later", async () => {
    const { token } = passing();
    const poll = call(gateway, "GET", at("orders.later", "/events?after=0&wait=50"), { headers: bearer(token) });
    await until(() => isRefused(gateway, token), "the end of the token");
    await publish(gateway, "orders.later", { text: "later" }, asKeeper);

    const answer = await poll;

    assert.ok([200, 401].includes(answer.status), answer.text);
    assert.ok(!answer.text.includes("later"), answer.text);
  });

  test("and nothing is published on a WebSocket that does not heed its close", async () => {
    const { token } = passing(grants.writer);
    const socket = await RawWebSocket.open(gateway, "/replication", { headers: bearer(token) });
    socket.send({ "@type": "Publish", stream: "orders.early", payload: {}, ref: 1 });
    assert.equal((await socket.message())["@type"], "Published");
    assert.equal(await socket.closeCode(), 4401);

    socket.send({ "@type": "Publish", stream: "orders.late", payload: {} });

    await until(() => socket.connection.isEnded, "the end of the connection");
    assert.equal((await call(gateway, "GET", at("orders.late"), asKeeper)).status, 404);
  });
});

describe("a token that the operator takes away", () => {
  /** A gateway whose tokens can be replaced; `put` returns when the new ones are in force. */
  async function start(t, before_) {
    const path = operatorFile(tokenLines({ ...grants, ...before_ }), t);
    const gateway = await startGateway(t, { args: ["--tokens", path] });
    const put = async (after_) => {
      const times = () => gateway.stderr.split("credentials reloaded").length;
      const before = times();
      writeFileSync(path, tokenLines({ ...grants, ...after_ }));
      gateway.signal("SIGHUP");
      await until(() => times() > before, "the file is read");
    };
    return { gateway, put };
  }

  test("ends its connections, and nobody else's", async (t) => {
    const { gateway, put } = await start(t, { gone: grants.reader });
    await publish(gateway, "orders.a", { n: 1 }, asKeeper);
    const streams = [];
    for (const role of ["gone", "reader"]) {
      const stream = await openSse(gateway, at("orders.a", "/events"), { headers: as(role) });
      await stream.named("position");
      streams.push(stream, await WsClient.open(gateway, "?stream=orders.a", { headers: as(role) }));
    }
    const [goneStream, goneSocket, stream, socket] = streams;
    const poll = call(gateway, "GET", at("orders.a", "/events?after=1&wait=50"), { headers: as("gone") });
    await until(async () => {
      const trial = await call(gateway, "DELETE", at("orders.a", "/events?through=0&dry-run=true"), asKeeper);
      return trial.json.subscriptions === 5;
    }, "all five read");

    await put({});
    const begun = Date.now();

    assert.equal(await within(goneStream.ended, "the end of the event stream"), "cut");
    assert.equal(await goneSocket.closeCode(), 4401);
    assert.ok(Date.now() - begun < lateMax, `${Date.now() - begun} ms`);
    await publish(gateway, "orders.a", { text: "later" }, asKeeper);
    assert.equal((await stream.message()).frame.cursor, 2);
    assert.equal((await socket.frame("orders.a")).cursor, 2);
    assert.ok(!(await poll).text.includes("later"), "a long-poll");
    stream.close();
    socket.terminate();
  });

  test("nor does a grant that became smaller go on as before", async (t) => {
    const { gateway, put } = await start(t, { shrinks: { subscribe: ["orders.*", "secret.*"] } });
    const stream = await openSse(gateway, at("secret.plan", "/events"), { headers: as("shrinks") });
    const socket = await WsClient.open(gateway, "?stream=secret.plan", { headers: as("shrinks") });
    await stream.named("position");

    await put({ shrinks: { subscribe: ["orders.*"] } });

    await within(stream.ended, "the end of the event stream");
    const end = await Promise.race([socket.closed, socket.typed("Error")]);
    assert.ok(end.code === 4401 || /forbidden$/.test(end.type), JSON.stringify(end));
    socket.terminate();
  });

  test("reading the same file again disturbs nobody", async (t) => {
    const { gateway, put } = await start(t, {});
    const stream = await openSse(gateway, at("orders.a", "/events"), { headers: as("reader") });
    await stream.named("position");

    for (let round = 0; round < 3; round += 1) await put({});
    // Longer than the second in which a connection would have been ended.
    const begun = Date.now();
    await until(() => stream.inbox.isEnded || Date.now() - begun > 1500, "the time in which it might end");

    await publish(gateway, "orders.a", {}, asKeeper);
    assert.equal((await stream.message()).frame.cursor, 1);
    stream.close();
  });
});
