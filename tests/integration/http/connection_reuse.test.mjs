// engines: sqlite
// builds: broad asan
//
// An HTTP/1.1 connection serves further requests after a chunked response.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { buffer } from "node:stream/consumers";
import { describe, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { beginDrain, holdDrain, unhurriedDrain } from "../../support/drain.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertSequences, at, fill, publish } from "../../support/http.mjs";
import { RawConnection } from "../../support/raw.mjs";

const lastChunk = "\r\n0\r\n\r\n";
const requestHead = (target, ...fields) => [`GET ${target} HTTP/1.1`, "Host: localhost", ...fields, "", ""].join("\r\n");
const closeStream = (gateway, stream) => publish(gateway, stream, { n: 0 }, { query: "?close=true" });

async function connect(t, gateway) {
  const connection = await RawConnection.open(gateway.port);
  t.after(() => connection.destroy());
  return connection;
}

async function subscribe(connection, stream, ...fields) {
  connection.write(requestHead(at(stream, "/events?after=0&disconnect=event"), "Accept: text/event-stream", ...fields));
  assert.equal((await connection.readHead()).status, 200);
}

async function statusOf(connection, target, ...fields) {
  connection.write(requestHead(target, ...fields));
  return (await connection.readAnswer()).status;
}

describe("an HTTP/1.1 connection", () => {
  const gateway = sharedGateway();

  test("serves one range after another to a keep-alive agent", async (t) => {
    await fill(gateway, "ranges", 2500);
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
    t.after(() => agent.destroy());
    const sockets = new Set();

    for (const encoding of ["identity", "gzip", "identity"]) {
      const headers = { accept: "application/x-ndjson", "accept-encoding": encoding };
      const [response] = await once(http.get(gateway.base + at("ranges", "/events"), { agent, headers }), "response");
      sockets.add(response.socket);
      const body = await buffer(response);
      const lines = `${encoding === "gzip" ? gunzipSync(body) : body}`.trimEnd().split("\n");
      assertSequences(lines.map(JSON.parse), 1, 2500);
    }

    assert.equal(sockets.size, 1);
  });

  test("serves the next request after each SSE response that ends", async (t) => {
    const connection = await connect(t, gateway);

    for (let round = 0; round < 20; round += 1) {
      await subscribe(connection, `job-${round}`);
      await closeStream(gateway, `job-${round}`);
      assert.match(`${await connection.takeThrough(lastChunk)}`, /"n":0/);
    }

    assert.equal(await statusOf(connection, "/healthz"), 200);
  });

  for (const [stream, field] of [
    ["closing", "Connection: close"],
    ["unsent-body", "Content-Length: 100"], // The rest of the body would be taken for a request.
  ]) {
    test(`closes after an SSE response to a request with ${field}`, async (t) => {
      const connection = await connect(t, gateway);
      await subscribe(connection, stream, field);

      await closeStream(gateway, stream);

      assert.ok(`${await connection.takeAll()}`.endsWith(lastChunk));
    });
  }

  test("closes after an SSE response if it has discarded a pipelined request", async (t) => {
    await closeStream(gateway, "pipelined");
    const connection = await connect(t, gateway);

    connection.write(requestHead(at("pipelined", "/events?after=0"), "Accept: text/event-stream") + requestHead("/healthz"));

    assert.ok(`${await connection.takeAll()}`.endsWith(lastChunk));
  });

  test("keeps its admission after an SSE response, although the gateway has become crowded", async (t) => {
    const limited = await startGateway(t, { args: ["--shards", "1", "--max-connections", "2"] });
    const [admitted, publisher] = [await connect(t, limited), await connect(t, limited)];
    await subscribe(admitted, "job");
    await statusOf(publisher, "/streams");
    const surplus = await connect(t, limited);
    surplus.write("GET /streams");

    publisher.write(`POST ${at("job", "/events?close=true")} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n1`);
    await admitted.takeThrough(lastChunk);

    assert.equal(await statusOf(admitted, "/streams"), 200);
  });

  test("of a proxy does not count for a client whose SSE response has ended", async (t) => {
    const limited = await startGateway(t, { args: ["--max-connections-per-address", "1", "--trusted-proxy", "127.0.0.1", "--insecure-open"] });
    const client = "X-Forwarded-For: 192.0.2.1";
    const pooled = await connect(t, limited);
    await subscribe(pooled, "job", client);
    assert.equal(await statusOf(await connect(t, limited), "/streams", client), 429);

    await closeStream(limited, "job");
    await pooled.takeThrough(lastChunk);
    // The gateway has left the SSE session once it answers. This route does not count for any address.
    await statusOf(pooled, "/healthz");

    assert.equal(await statusOf(await connect(t, limited), "/streams", client), 200);
  });

  test("closes after an SSE response that a shutdown ends", async (t) => {
    const stopping = await startGateway(t, { args: unhurriedDrain });
    const finishPublish = await holdDrain(t, stopping);
    const connection = await connect(t, stopping);
    await subscribe(connection, "interrupted");

    await beginDrain(stopping);
    assert.match(`${await connection.takeThrough(lastChunk)}`, /"reason":"shutdown"/);
    connection.write(requestHead("/healthz"));

    assert.equal(`${await connection.takeAll()}`, "");
    finishPublish();
    await stopping.exited;
  });
});
