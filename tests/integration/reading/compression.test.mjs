// engines: sqlite postgres
// builds: broad asan
//
// gzip for pages and NDJSON ranges.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import { finished } from "node:stream/promises";
import { before, describe, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch, subscriptionCount, tokens } from "../../support/http.mjs";
import { until, within } from "../../support/wait.mjs";

const gzip = { "accept-encoding": "gzip" };
const ndjson = { accept: "application/x-ndjson" };

describe("compression", () => {
  const gateway = sharedGateway({ unixSocket: true });
  const get = (path, headers) => call(gateway, "GET", path, { headers });
  const randomPayloads = Array.from({ length: 60 }, () => `"${randomBytes(30_000).toString("base64")}"`);
  before(async () => {
    await fill(gateway, "orders", 1100);
    await publishBatch(gateway, "random", randomPayloads);
  });

  test("pages and ranges decode to the uncompressed response", async () => {
    for (const [path, headers] of [
      ["/streams/orders/events?limit=1000"],
      ["/streams/orders/events?format=ld%2Bjson"],
      ["/streams/orders/events?format=cloudevents"],
      ["/streams/orders/events?after=0&wait=60"],
      ["/events?prefix=ord"],
      ["/events?prefix=ord&after=0&wait=60"],
      ["/streams/orders/events", ndjson],
      ["/streams/orders/events?limit=600", ndjson],
      ["/events?prefix=ord", ndjson],
    ]) {
      const plain = await get(path, headers);
      const compressed = await get(path, { ...headers, ...gzip });
      const head = await call(gateway, "HEAD", path, { headers: { ...headers, ...gzip } });

      assert.equal(plain.headers["content-encoding"], undefined, path);
      assert.equal(compressed.headers["content-encoding"], "gzip", path);
      assert.equal(gunzipSync(compressed.bytes).toString(), plain.text, path);
      assert.ok(compressed.bytes.length < plain.bytes.length / 5, path);
      assert.equal(compressed.linkHeader, plain.linkHeader, path);
      for (const answer of [plain, compressed]) assert.deepEqual(tokens(answer.headers.vary), ["accept", "accept-encoding"], path);
      for (const name of ["content-encoding", "content-length", "etag", "vary"]) assert.equal(head.headers[name], compressed.headers[name], path);
    }
  });

  test("an empty range is valid gzip", async () => {
    const answer = await get("/streams/orders/events?key=unused", { ...ndjson, ...gzip });
    assert.ok(answer.bytes.length > 0);
    assert.equal(gunzipSync(answer.bytes).length, 0);
  });

  test("concurrent responses stay separate, and fetch decodes them", async () => {
    const read = async (after) => {
      const isRange = after % 2 === 0;
      const response = await fetch(`${gateway.base}/streams/random/events?after=${after}&limit=5`, { headers: isRange ? ndjson : {} });
      assert.equal(response.headers.get("content-encoding"), "gzip");
      const text = await response.text();
      const events = isRange
        ? text
            .trim()
            .split("\n")
            .map((line) => JSON.parse(line))
        : JSON.parse(text).events;
      assert.deepEqual(
        events.map(({ payload }) => `"${payload}"`),
        randomPayloads.slice(after, after + 5),
      );
    };
    await Promise.all([0, 1, 2, 3, 4, 5].map(read));
  });

  test("Accept-Encoding selects the coding of pages, ranges and the dashboard", async () => {
    const accepting = ["GZip", "x-gzip", "*", "br, gzip ; q=0.001", "identity, gzip", "identity;q=0.4, *;q=0.5", ["br", "gzip"]];
    const declining = ["", "br", "identity", "gzip;q=0", "gzip;q=0.5, identity", "gzip;q=0.5, *", "*;q=0", "gzip;q=2", ["*", "gzip;q=0"]];
    for (const [path, headers] of [["/streams/orders/events?limit=20"], ["/streams/orders/events?last=1", ndjson], ["/"]]) {
      for (const value of [...accepting, ...declining]) {
        const answer = await get(path, { ...headers, "accept-encoding": value });
        assert.deepEqual(
          [answer.status, answer.headers["content-encoding"]],
          [200, accepting.includes(value) ? "gzip" : undefined],
          `${path} ${value}`,
        );
      }
    }
  });

  test("a small page is compressed only if the client refuses identity", async () => {
    const plain = await get("/streams/orders/events?limit=1", gzip);
    const compressed = await get("/streams/orders/events?limit=1", { "accept-encoding": "gzip, identity;q=0" });
    assert.equal(gunzipSync(compressed.bytes).toString(), plain.text);
  });

  test("tickets, errors and SSE are never compressed", async () => {
    await publish(gateway, "closed", randomPayloads[0], { query: "?close=true" });
    for (const [status, method, path] of [
      [201, "POST", "/tickets"],
      [404, "GET", "/streams/missing/events"],
      [409, "GET", "/streams/orders/events?epoch=0123456789abcdef"],
      [200, "GET", "/events?stream=closed&after=0"],
    ]) {
      const answer = await call(gateway, method, path, { headers: { "accept-encoding": "gzip, identity;q=0" } });
      assert.deepEqual([answer.status, answer.headers["content-encoding"]], [status, undefined], path);
    }
  });

  /** Opens a range and reads nothing. It uses the Unix socket, which buffers far less than TCP does. */
  async function openStalledRange(t, stream) {
    const request = http.get({ socketPath: gateway.socketPath, path: at(stream, "/events"), headers: { ...ndjson, ...gzip } });
    t.after(() => request.destroy());
    const [response] = await within(once(request, "response"), "the response");
    // Without backpressure, the first range would end before this one does.
    const whole = await get(at(stream, "/events"), { ...ndjson, ...gzip });
    const parts = [];
    const resume = () => within(finished(response.on("data", (part) => parts.push(part))), "the end of the range");
    return { request, parts, resume, whole };
  }

  test("a slow reader pauses its range, and then receives all of it", async (t) => {
    const { parts, resume, whole } = await openStalledRange(t, "random");
    const { subscriptions } = (await get("/subscriptions?stream=random")).json;
    assert.ok(
      subscriptions.some(({ cursor }) => cursor < randomPayloads.length / 2),
      JSON.stringify(subscriptions),
    );

    await resume();

    assert.ok(gunzipSync(Buffer.concat(parts)).equals(gunzipSync(whole.bytes)));
  });

  test("a range ends when its reader disconnects", async (t) => {
    const { request } = await openStalledRange(t, "random");
    request.destroy();
    await until(async () => (await subscriptionCount(gateway, "random")) === 0, "the end of the subscription");
  });

  test("a range that a trim overtakes is incomplete both as HTTP and as gzip", async (t) => {
    await publishBatch(gateway, "trimmed", randomPayloads);
    const { parts, resume } = await openStalledRange(t, "trimmed");

    await call(gateway, "DELETE", "/streams/trimmed/events?through=59");

    await assert.rejects(resume(), { code: "ECONNRESET" });
    assert.throws(() => gunzipSync(Buffer.concat(parts)), { code: "Z_BUF_ERROR" });
  });

  test("over HTTP/2, a stalled range does not block another one, and a trim resets it", async (t) => {
    await publishBatch(gateway, "multiplexed", randomPayloads);
    const session = http2.connect(gateway.base);
    t.after(() => session.destroy());
    const open = () => session.request({ ":path": "/streams/multiplexed/events", ...ndjson, ...gzip });
    const stalled = open();
    await within(once(stalled, "readable"), "the first bytes");

    const whole = Buffer.concat(await within(open().toArray(), "the second range"));
    await call(gateway, "DELETE", "/streams/multiplexed/events?through=59");

    assert.equal(gunzipSync(whole).toString().match(/\n/g).length, randomPayloads.length);
    await assert.rejects(within(stalled.toArray(), "the reset"), /NGHTTP2_INTERNAL_ERROR/);
  });
});

test("--http-compression off leaves pages and ranges uncompressed", async (t) => {
  const gateway = await startGateway(t, { args: ["--http-compression", "off"] });
  await fill(gateway, "orders", 100);
  for (const headers of [gzip, { ...ndjson, ...gzip }]) {
    const answer = await call(gateway, "GET", "/streams/orders/events", { headers });
    assert.equal(answer.headers["content-encoding"], undefined);
    assert.match(answer.text, /"sequence":100,/);
  }
});
