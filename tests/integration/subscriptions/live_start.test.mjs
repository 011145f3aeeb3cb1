// engines: sqlite postgres
// builds: broad asan release
// extended: asan
//
// Whoever hears that it is connected misses nothing that is published from then on, on every transport.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { tokenOf } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { RawConnection, RawWebSocket } from "../../support/raw.mjs";
import { openPausableSse } from "../../support/sse.mjs";

/** So many that a gateway which looked for their heads behind its answer would find the last one too late. */
const manyStreams = (name) => Array.from({ length: 1000 }, (_, n) => `${name}${n}`);
const queryOf = (streams) => `?${streams.map((stream) => `stream=${stream}`).join("&")}`;

/** Publishes over a connection that is open already, so that the event follows its cause at once. */
async function openPublisher(t, gateway) {
  const connection = await RawConnection.open(gateway.port);
  t.after(() => connection.destroy());
  const headers = Object.entries({
    host: `127.0.0.1:${gateway.port}`,
    "content-length": 1,
    ...gateway.headers,
  });
  const head = headers.map(([name, value]) => `${name}: ${value}\r\n`).join("");
  const publishNow = (stream) => {
    connection.write(`POST ${at(stream, "/events")} HTTP/1.1\r\ncontent-type: application/json\r\n${head}\r\n1`);
    return connection.readAnswer();
  };
  assert.equal((await publishNow("warm")).status, 201);
  return publishNow;
}

const isFrame = (message) => message["@type"] === "ReplicationFrame";

describe("an event published right behind the answer", () => {
  const gateway = sharedGateway();

  test("reaches a WebSocket that was opened for its stream", async (t) => {
    const publishNow = await openPublisher(t, gateway);
    for (const round of ["a", "b", "c", "d", "e"]) {
      const streams = manyStreams(round);
      const last = streams.at(-1);
      const socket = await RawWebSocket.open(gateway, `/replication${queryOf(streams)}`);
      const published = publishNow(last);
      assert.equal((await socket.message(isFrame)).event.streamId, last);
      assert.equal((await published).status, 201);
      socket.destroy();
    }
  });

  test("reaches a WebSocket whose token came in its first message", async (t) => {
    const closed = await startClosedGateway(t);
    const publishNow = await openPublisher(t, closed);
    const streams = manyStreams("late");
    const last = streams.at(-1);
    const socket = await RawWebSocket.open(closed, `/replication${queryOf(streams)}`);
    socket.send({ "@type": "Authenticate", token: tokenOf("tester"), ref: 1 });
    assert.equal((await socket.message())["@type"], "Authenticated");
    const published = publishNow(last);
    assert.equal((await socket.message(isFrame)).event.streamId, last);
    assert.equal((await published).status, 201);
    socket.destroy();
  });

  test("reaches an event stream", async (t) => {
    const publishNow = await openPublisher(t, gateway);
    const streams = manyStreams("sse");
    const last = streams.at(-1);
    const events = await openPausableSse(gateway, `/events${queryOf(streams)}`);
    const published = publishNow(last);
    assert.equal((await events.message()).frame.event.streamId, last);
    assert.equal((await published).status, 201);
    events.close();
  });

  test("reaches the long-poll behind an empty one", async () => {
    await publish(gateway, "poll", 1);
    const empty = await call(gateway, "GET", at("poll", "/events?wait=0"));
    await publish(gateway, "poll", 2);
    const page = await call(gateway, "GET", at("poll", `/events?after=${empty.json.next}&wait=10`));
    assert.deepEqual(
      page.json.events.map((event) => event.sequence),
      [2],
    );
  });
});
