// engines: sqlite postgres
// builds: quick asan
//
// Faults that were found by attacking the program, each with what it took.

import assert from "node:assert/strict";
import { once } from "node:events";
import { rename } from "node:fs/promises";
import net from "node:net";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { beginDrain } from "../../support/drain.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { readMetrics, sum } from "../../support/metrics.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { clientFrame, opcodes, RawConnection, RawWebSocket } from "../../support/raw.mjs";
import { scaled } from "../../support/scale.mjs";
import { openSqlPublisher } from "../../support/sql_publisher.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

/** Until a write stands in the writer's queue, behind a lock that another program holds. */
const writeWaits = (gateway) => until(async () => sum(await readMetrics(gateway), "streamld_store_waiting_appends") > 0, "the write waits");

describe("regressions", () => {
  test("a handshake that names more streams than a connection may follow is refused, and harms nobody", async (t) => {
    const gateway = await startGateway(t);
    const streams = Array.from({ length: 1001 }, (_, i) => `stream=${i}`).join("&");

    const refusal = await WsClient.open(gateway, `?${streams}`).then(
      () => assert.fail("the handshake was accepted"),
      (error) => error,
    );

    assert.equal(refusal.status, 400);
    assert.equal(refusal.json.type, "/problems/invalid-parameter");
    assert.equal((await call(gateway, "GET", "/healthz")).status, 200);
  });

  test("a subscription of the handshake whose log cannot be read gets an Error and 1013", { skip: usesPostgres }, async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "before", "1");
    await rename(gateway.path, `${gateway.path}.gone`);
    // Until the gateway has noticed, it reads on in the file that it has open. A write looks first.
    assert.equal((await call(gateway, "PUT", at("refused"))).status, 503);

    const socket = await WsClient.open(gateway, "?stream=unknown&after=0");

    assert.equal((await socket.typed("Error")).type, "store-unavailable");
    assert.equal((await within(socket.closed, "the close")).code, 1013);
    assert.equal((await call(gateway, "GET", "/healthz")).status, 200);
  });

  test("a publish over WebSocket that outlasts the drain does not end it badly", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "held", "1");
    const other = await openSqlPublisher(gateway);
    try {
      await other.hold("held");
      const socket = await WsClient.open(gateway, "?stream=held&after=0");
      await socket.frame("held");
      socket.send({ "@type": "Publish", stream: "held", payload: 2 });
      await writeWaits(gateway);

      gateway.signal("SIGTERM");
      await pause(2000); // Wall time is what is tested: longer than the drain.
      await other.release();

      const { code, signal } = await within(gateway.exited, "the end");
      assert.deepEqual({ code, signal }, { code: 0, signal: null }, gateway.stderr);
    } finally {
      await other.close();
    }
  });

  test("a trim that asks all shards for their readers is answered during a drain, which then ends", { skip: usesPostgres }, async (t) => {
    const gateway = await startGateway(t, { args: ["--shards", "16", "--drain", "30s"] });
    await publish(gateway, "held", "1");
    const other = await openSqlPublisher(gateway);
    try {
      await other.hold("held");
      const asking = call(gateway, "DELETE", at("held", "/events?through=1&dry-run=true"), { fresh: true });
      await writeWaits(gateway);

      await beginDrain(gateway);
      await other.release();

      assert.equal((await asking).status, 200);
      const { code, signal } = await within(gateway.exited, "the end");
      assert.deepEqual({ code, signal }, { code: 0, signal: null }, gateway.stderr);
    } finally {
      await other.close();
    }
  });

  test("a port that is taken is told in one plain line", async (t) => {
    const gateway = await startGateway(t);

    const end = await runToEnd(["serve", "--listen", `127.0.0.1:${gateway.port}`, "--store", gateway.store]);

    const told = end.stderr.split("\n").filter((line) => !/^\S+ info /.test(line));

    assert.equal(end.code, 1);
    assert.deepEqual(told, [
      `streamld: cannot listen on 127.0.0.1:${gateway.port}: Address already in use; choose another address or port with --listen`,
      "",
    ]);
  });

  test("a bad `last` is told by its name", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", "1");

    const answer = await call(gateway, "GET", at("s", "/events?last=0"));

    assertProblem(answer, 400, "invalid-parameter");
    assert.match(answer.json.detail, /`last`/);
  });

  test("a peer that asks and does not read costs little, and gets every answer once it reads", async (t) => {
    const gateway = await startGateway(t);
    const socket = await RawWebSocket.open(gateway);
    const before = await gateway.rss();
    socket.connection.socket.pause();
    const name = "n".repeat(500);
    const question = clientFrame(opcodes.text, JSON.stringify({ "@type": "Unsubscribe", stream: name, ref: name }));
    let asked = 0;
    let isEnough = false;
    const asking = (async () => {
      for (; asked < 30_000 && !isEnough; asked += 1) if (!socket.connection.write(question)) await once(socket.connection.socket, "drain");
    })();
    for (let seen = -1; seen !== asked; await pause(500)) seen = asked; // Until it is not read on, or has asked all.

    const held = (await gateway.rss()) - before;
    // A sanitizer keeps what was freed; there the limit only tells a leak from none (290 MB before the fix).
    assert.ok(held < scaled(16, 128) * 1024 * 1024, `${held} bytes held for the answers to ${asked} questions`);

    isEnough = true;
    socket.connection.socket.resume();
    await within(asking, "the last question is taken", 60);
    for (let answers = 0; answers < asked; answers += 1) {
      const { json } = await socket.frames.next("an answer");
      assert.equal(json["@type"], "Unsubscribed");
    }
    socket.connection.destroy();
  });

  test("a long-poll of a stream that begins meanwhile tells its epoch and head", async (t) => {
    const gateway = await startGateway(t);
    const waiting = call(gateway, "GET", at("new", "/events?wait=60"), { fresh: true });
    await until(
      async () => (await call(gateway, "GET", "/metrics")).text.includes(`streamld_readers{transport="longpoll"} 1\n`),
      "the long-poll waits",
    );

    await publish(gateway, "new", "1");

    const page = (await waiting).json;
    const info = (await call(gateway, "GET", at("new"))).json;
    assert.equal(page.head, 1);
    assert.equal(page.oldestAvailable, 1);
    assert.equal(page.epoch, info.epoch);
  });

  test("a start that another gateway trimmed is a 409 here, too", async (t) => {
    const first = await startGateway(t, { args: ["--shards", "1"] });
    const second = await startGateway(t, { store: first.store });
    await fill(first, "shared", 2000);
    // A reader keeps what the first gateway knows of the stream in its memory.
    const keeper = await RawConnection.open(first.port);
    keeper.write(`GET /events?stream=shared&after=1999 HTTP/1.1\r\nHost: 127.0.0.1:${first.port}\r\n\r\n`);
    await keeper.takeThrough("id: 2000\n", "the newest event");
    assert.equal((await call(second, "DELETE", at("shared", "/events?through=1500"))).status, 200);

    const answer = await call(first, "GET", at("shared", "/events?after=10"), {
      headers: { accept: "text/event-stream" },
      fresh: true,
    });

    assert.equal(answer.status, 409);
    assert.equal(answer.json.reason, "trimmed");
    keeper.destroy();
  });

  test("a client that ends its own side gets a whole range all the same", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "range", 5000);
    const socket = net.connect({ port: gateway.port, host: "127.0.0.1", allowHalfOpen: true });
    let received = "";
    socket.on("data", (bytes) => (received += bytes.toString("latin1")));

    socket.end(`GET ${at("range", "/events")} HTTP/1.1\r\nHost: 127.0.0.1:${gateway.port}\r\nAccept: application/x-ndjson\r\n\r\n`);

    await within(once(socket, "end"), "the end of the answer");
    assert.match(received, /"sequence":5000,/);
    assert.ok(received.endsWith("\r\n0\r\n\r\n"), "the last chunk");
  });

  test("HEAD of what has no known length says none", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", "1");

    for (const accept of ["text/event-stream", "application/x-ndjson"]) {
      const answer = await call(gateway, "HEAD", at("s", "/events"), { headers: { accept } });
      assert.equal(answer.status, 200);
      assert.equal(answer.headers["content-length"], undefined, accept);
    }
    const page = await call(gateway, "HEAD", at("s", "/events"));
    assert.notEqual(page.headers["content-length"], undefined);
  });
});
