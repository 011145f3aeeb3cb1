// engines: sqlite
// builds: quick asan
//
// The requirements of RFC 9113 for a server.

import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { describe, test } from "node:test";
import { at, call, publish, readAll } from "../support/http.mjs";
import { RawConnection } from "../support/raw.mjs";
import { within } from "../support/wait.mjs";
import * as controlFrames from "./http2/control_frames.mjs";
import * as framing from "./http2/framing.mjs";
import * as headerBlocks from "./http2/header_blocks.mjs";
import * as requests from "./http2/requests.mjs";
import * as streams from "./http2/streams.mjs";
import { connectSilently, openHttp2 } from "./support/http2_client.mjs";
import { bytes, data, END_STREAM, goaway, headers, hello, ping, preface, publishFields, requestFields, settings } from "./support/http2_frames.mjs";
import { expectIdle } from "./support/http2_metrics.mjs";
import { playFrames } from "./support/http2_rows.mjs";
import { Tables } from "./support/tables.mjs";

describe("HTTP/2", () => {
  const tables = new Tables();
  const { gateway } = tables;

  tables.add("framing", framing, playFrames);
  tables.add("header blocks", headerBlocks, playFrames);
  tables.add("control frames", controlFrames, playFrames);
  tables.add("streams", streams, playFrames);
  tables.add("requests", requests, playFrames);

  describe("exchanges", { concurrency: true }, () => {
    test("RFC 9113 3.4: the preface can arrive one byte at a time", async (t) => {
      const [client, bystander] = [await connectSilently(t, gateway), await openHttp2(t, gateway)];
      client.acknowledges = false;
      for (const byte of preface) {
        client.send(byte);
        await bystander.roundTrip();
      }
      client.send(settings());
      await client.get("/healthz").expectResponse(200);
    });

    test("RFC 9113 3.4: a request can arrive together with the preface", async (t) => {
      const client = await connectSilently(t, gateway);
      client.send(preface, settings(), hello(1, publishFields("eager")));
      await client.stream(1).expectResponse(201);
    });

    test("RFC 9113 3.4: the first frame must be SETTINGS", async (t) => {
      const client = await connectSilently(t, gateway);
      client.send(preface, ping());
      await client.expectClose("PROTOCOL_ERROR");
    });

    test("RFC 9113 3.4: an invalid preface closes the connection", async (t) => {
      const connection = await RawConnection.open(gateway.port);
      t.after(() => connection.destroy());
      connection.write(bytes(preface.replace("SM", "XX"), settings(), hello(1, publishFields("no-preface"))));
      await connection.ended();
      assert.equal((await call(gateway, "GET", at("no-preface"))).status, 404);
    });

    test("RFC 9113 6.8: a request completes after the client's GOAWAY", async (t) => {
      const client = await openHttp2(t, gateway);
      client.send(headers(1, publishFields("leaving")), goaway());
      await client.roundTrip();
      client.send(data(1, "hello", END_STREAM));
      await client.stream(1).expectResponse(201);
      await client.ended();
    });

    test("RFC 9110 10.1.1: a client that withholds its body gets a 100", async (t) => {
      const client = await openHttp2(t, gateway);
      for (const query of ["", "?each=line"]) {
        const stream = await client.request(requestFields("POST", at("awaited", `/events${query}`), { expect: "100-continue" })).expect(100);
        client.send(data(stream.id, "7", END_STREAM));
        await stream.expect(100, 201, "END_STREAM");
      }
      assert.deepEqual(
        (await readAll(gateway, "awaited")).map((event) => event.payload),
        [7, 7],
      );
    });

    test("RFC 9113 8.1: an early response is complete, and RST_STREAM(NO_ERROR) then ends the request", async (t) => {
      const client = await openHttp2(t, gateway);
      const stream = await client.request(requestFields("POST", "/nowhere")).expect(404, "END_STREAM", "NO_ERROR");
      assert.equal(JSON.parse(stream.text).status, 404);
      assert.ok(client.sendWindow(stream) > 10_000_000, "a client can finish a large body before it reads the response");
      client.send(data(stream.id, "still in transit"));
      await client.get("/healthz").expectResponse(200);
    });

    test("RFC 9110 15.5.14: a body without a length gets 413 as soon as it exceeds the limit", async (t) => {
      const client = await openHttp2(t, gateway);
      const stream = client.request(publishFields("oversized"));
      await client.upload(stream, "x".repeat(2 ** 20 + 1));
      await stream.expectResponse(413);
      await client.get(at("oversized")).expectResponse(404);
    });

    test("RFC 9113 8.2.2: responses have the fields of HTTP/1.1, except those of the connection", async (t) => {
      await publish(gateway, "compared", { n: 1 });
      const session = http2.connect(gateway.base);
      t.after(() => session.destroy());
      const connectionFields = ["connection", "keep-alive", "transfer-encoding", "upgrade"];
      for (const [method, path, accept = "*/*"] of [
        ["GET", at("compared", "/events")],
        ["HEAD", at("compared", "/events")],
        ["GET", at("compared", "/events"), "application/x-ndjson"],
        ["HEAD", at("compared", "/events"), "text/event-stream"],
        ["OPTIONS", at("compared")],
        ["GET", "/replication"],
      ]) {
        const expected = await call(gateway, method, path, { headers: { accept } });
        const [fields] = await within(once(session.request({ ":method": method, ":path": path, accept }).end(), "response"), `${method} ${path}`);
        const names = Object.keys(expected.headers).filter((name) => !connectionFields.includes(name));
        assert.deepEqual(Object.keys(fields).sort(), [":status", ...names].sort(), `${method} ${path}`);
        assert.equal(fields[":status"], expected.status);
      }
    });
  });

  test("no connection or stream remains after these cases", () => expectIdle(gateway));
});
