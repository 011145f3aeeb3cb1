// engines: sqlite
// builds: quick asan
//
// What RFC 9112, and RFC 9110 below it, demand of a server.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { at, publish, readAll } from "../support/http.mjs";
import * as bodilessAnswers from "./http/bodiless_answers.mjs";
import * as chunks from "./http/chunks.mjs";
import * as connections from "./http/connections.mjs";
import * as expectations from "./http/expectations.mjs";
import * as fields from "./http/fields.mjs";
import * as halfClose from "./http/half_close.mjs";
import * as hosts from "./http/host.mjs";
import * as lengths from "./http/lengths.mjs";
import * as requestLine from "./http/request_line.mjs";
import { bytesOf, expectAnswer, get, head, helloChunks, host, playHalfClose, playRequest, postHead, withConnection } from "./support/requests.mjs";
import { Tables } from "./support/tables.mjs";

describe("HTTP/1.1", () => {
  const tables = new Tables();
  const { gateway } = tables;

  tables.add("request line", requestLine, playRequest);
  tables.add("fields", fields, playRequest);
  tables.add("host", hosts, playRequest);
  tables.add("lengths", lengths, playRequest);
  tables.add("chunks", chunks, playRequest);
  tables.add("expectations", expectations, playRequest);
  tables.add("connections", connections, playRequest);
  tables.add("bodiless answers", bodilessAnswers, playRequest);
  tables.add("half close", halfClose, playHalfClose);

  test("RFC 9110 10.1.1: a client that waits with its body gets a 100, each time", () =>
    withConnection(gateway, async (connection) => {
      for (const [field, body] of [
        ["Content-Length: 5", "hello"],
        ["Transfer-Encoding: chunked", helloChunks],
      ]) {
        connection.write(bytesOf(postHead("Expect: 100-continue", field), "awaited"));
        assert.equal((await connection.readHead()).status, 100);
        connection.write(body);
        await expectAnswer(connection, { status: 201 });
      }
      const events = await readAll(gateway, "awaited");
      assert.deepEqual(
        events.map(({ payload }) => atob(payload["@value"])),
        ["hello", "hello"],
      );
    }));

  test("RFC 9112 6.1: an event stream for HTTP/1.0 has no chunks", () =>
    withConnection(gateway, async (connection) => {
      await publish(gateway, "old", { n: 1 });
      connection.write(head(`GET ${at("old", "/events?after=0")} HTTP/1.0`, "Accept: text/event-stream"));
      const { status, headers } = await connection.readHead();
      assert.deepEqual([status, headers["transfer-encoding"]], [200, undefined]);
      assert.match((await connection.takeThrough('"n":1', "the event")).toString(), /^(:.*\n|retry: )/);
    }));

  test("RFC 9110 8.6: HEAD tells the length and type that GET has", () =>
    withConnection(gateway, async (connection) => {
      await publish(gateway, "measured", { n: 1 });
      for (const target of ["/", "/streamld/context.jsonld", at("measured", "/events"), at("measured", "/events/1")]) {
        connection.write(head(`HEAD ${target} HTTP/1.1`, host) + get(target));
        const told = await expectAnswer(connection, { status: 200, isHead: true });
        const given = await expectAnswer(connection, { status: 200 });
        for (const name of ["content-length", "content-type"]) assert.equal(told.headers[name], given.headers[name], `${name} of ${target}`);
      }
    }));
});
