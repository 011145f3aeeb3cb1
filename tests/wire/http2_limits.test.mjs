// engines: sqlite
// builds: broad asan
// load: light
//
// The limits of HTTP/2 and their metrics. A client on a gateway's Unix socket is a trusted proxy.

import assert from "node:assert/strict";
import { before, beforeEach, describe, test } from "node:test";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { assertDense, at, publish, publishBatch } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import { openSqlPublisher } from "../support/sql_publisher.mjs";
import { until } from "../support/wait.mjs";
import { connectSilently, openHttp2 } from "./support/http2_client.mjs";
import {
  bytes,
  data,
  defaultWindow,
  END_HEADERS,
  END_STREAM,
  frame,
  headerBlock,
  headers,
  healthFields,
  hpack,
  hpackString,
  int31Max,
  PADDED,
  ping,
  preface,
  priority,
  publishFields,
  repeat,
  requestFields,
  reset,
  settings,
  windowUpdate,
} from "./support/http2_frames.mjs";
import { expectGauge, expectIdle, expectLimits, expectStreams, limitsReachedBy } from "./support/http2_metrics.mjs";
import { mayEscalateErrors } from "./support/http2_rows.mjs";

const withProxy = (...args) => ({ args: ["--shards", "1", "--trusted-proxy", "unix", "--insecure-open", ...args], unixSocket: true });
const expectHealthy = (client) => client.get("/healthz").expectResponse(200);
/** Starts a publish, and resolves when its handler waits for the body. */
const holdStream = (client) => client.request(publishFields("held", { expect: "100-continue" })).expect(100);

describe("HTTP/2 limits of one connection", () => {
  const streamsMax = 60;
  const gateway = sharedGateway(withProxy("--max-http2-streams", String(streamsMax)));
  beforeEach(() => expectIdle(gateway));

  test("streams: a request beyond the limit is refused, and can be repeated later", async (t) => {
    const client = await connectSilently(t, gateway);
    await expectLimits(gateway, { streams: 1 }, async () => {
      const streams = client.batch(() => {
        client.send(preface, settings({ HEADER_TABLE_SIZE: 0 }));
        return repeat(streamsMax + 1, () => client.subscribe("silent"));
      });
      await streams.pop().expect("REFUSED_STREAM");
      for (const stream of streams) await stream.expect(200);
    });
    assert.equal(client.serverSettings.MAX_CONCURRENT_STREAMS, streamsMax);
    await expectGauge(gateway, "streamld_http2_connections", 1);
    await expectStreams(gateway, streamsMax);
    client.send(reset(1));
    await expectHealthy(client);
  });

  test("streams: exceeding a limit that the client has acknowledged ends the connection", async (t) => {
    const client = await openHttp2(t, gateway);
    await expectLimits(gateway, { streams: 1 }, async () => {
      repeat(streamsMax + 1, () => client.subscribe("silent"));
      await client.expectClose("PROTOCOL_ERROR");
    });
  });

  test("streams: a proxy can replace a reader on a full connection", async (t) => {
    const proxy = await openHttp2(t, gateway, { isUnix: true });
    await Promise.all(repeat(streamsMax, () => proxy.subscribe("silent").expect(200)));
    const replaceReader = () => {
      proxy.send(reset(1));
      return proxy.subscribe("silent");
    };
    await expectLimits(gateway, {}, () => proxy.batch(replaceReader).expect(200));
  });

  test("streams: a reset stream counts until its work has ended", async (t) => {
    const client = await openHttp2(t, gateway);
    const writer = await openSqlPublisher(gateway);
    t.after(() => writer.close());
    await writer.hold("locked");
    const publishes = repeat(streamsMax, (i) => client.publish("locked", i));
    await expectGauge(gateway, "streamld_store_waiting_appends", streamsMax);
    const countWaits = () => metric(gateway, "streamld_http2_limits_total", { limit: "streams" });
    const waitsBefore = await countWaits();
    await expectLimits(gateway, { streams: 1 }, async () => {
      client.send(publishes.map(({ id }) => reset(id)));
      const waiting = client.get("/healthz");
      await until(async () => (await countWaits()) > waitsBefore, "the waiting request is counted");
      await expectHealthy(await openHttp2(t, gateway));
      await client.roundTrip();
      assert.deepEqual(waiting.history, []);
      await writer.release();
      await waiting.expectResponse(200);
    });
  });

  const withCount = (count) => hpack([...healthFields, ...repeat(count - healthFields.length, () => ["x", ""])]);
  const withKiB = (count) => hpack([...healthFields, ...repeat(count / 2, () => ["x", "x".repeat(2048)])]);
  /** Each further 2 KiB take one byte, which refers to the dynamic table. */
  const expandingToKiB = (count) =>
    bytes(hpack(healthFields), 0x40, hpackString("x"), hpackString("x".repeat(2048)), Buffer.alloc(count / 2 - 1, 0x80 + 62));

  for (const [description, block, history, limits] of [
    ["header_count: 500 fields are accepted", withCount(500), [200, "END_STREAM"], {}],
    ["header_count: 501 fields get 431", withCount(501), [431, "END_STREAM"], { header_count: 1 }],
    ["header_count: 1,001 fields reset the stream", withCount(1001), ["ENHANCE_YOUR_CALM"], { header_count: 1 }],
    ["header_size: 62 KiB of values are accepted", withKiB(62), [200, "END_STREAM"], {}],
    ["header_size: 64 KiB of values get 431", withKiB(64), [431, "END_STREAM"], { header_size: 1 }],
    ["header_size: the size after decompression counts", expandingToKiB(64), [431, "END_STREAM"], { header_size: 1 }],
    ["header_size: 128 KiB of values reset the stream", expandingToKiB(128), ["ENHANCE_YOUR_CALM"], { header_size: 1 }],
  ]) {
    test(description, async (t) => {
      const client = await openHttp2(t, gateway);
      assert.equal(client.serverSettings.MAX_HEADER_LIST_SIZE, 65_536);
      await expectLimits(gateway, limits, async () => {
        const stream = client.nextStream();
        client.send(headerBlock(stream.id, block, END_STREAM));
        await stream.expect(...history);
        await expectHealthy(client);
      });
    });
  }

  test("a single field above 64 KiB ends the connection, because nghttp2 does not decode it", async (t) => {
    const client = await openHttp2(t, gateway);
    client.get("/healthz", { cookie: "x".repeat(65_537) });
    await client.expectClose("COMPRESSION_ERROR");
  });

  test("header_count: trailers are limited too", async (t) => {
    const client = await openHttp2(t, gateway);
    await expectLimits(gateway, { header_count: 1 }, async () => {
      const stream = client.request(publishFields("trailers"));
      client.send(data(stream.id, "hello"), headers(stream.id, Array(1001).fill(["x", ""]), END_STREAM));
      await stream.expect("ENHANCE_YOUR_CALM");
    });
    await client.get(at("trailers")).expectResponse(404);
  });

  test("header_size: a ninth CONTINUATION frame ends the connection", async (t) => {
    const client = await openHttp2(t, gateway);
    const continued = (id, count) => [
      frame("HEADERS", END_STREAM, id, hpack(healthFields)),
      repeat(count, (i) => frame("CONTINUATION", i === count - 1 ? END_HEADERS : 0, id)),
    ];
    await expectLimits(gateway, { header_size: 1 }, async () => {
      client.send(continued(1, 8));
      await client.stream(1).expectResponse(200);
      client.send(continued(3, 9));
      await client.expectClose("ENHANCE_YOUR_CALM");
    });
    assert.deepEqual(client.stream(3).history, []);
  });

  // Each function returns frames that use one unit of a budget. Stream 1 is an unfinished publish.
  const onNewStream = (framesOf) => (client) => framesOf(client.nextStream().id);
  const budgets = [
    ["resets_received", "canceled requests", onNewStream((id) => [headers(id, publishFields("canceled")), reset(id)])],
    ["resets_sent", "malformed requests", onNewStream((id) => headers(id, [...healthFields, ["a b", ""]], END_STREAM))],
    ["resets_sent", "window overflows", onNewStream((id) => [headers(id, publishFields("overflow")), windowUpdate(id, int31Max)])],
    ["useless_frames", "empty DATA frames", () => data(1, "")],
    ["useless_frames", "DATA frames with only padding", () => data(1, [1, 0], PADDED)],
    ["useless_frames", "PING frames", () => ping()],
    ["useless_frames", "SETTINGS frames", () => settings()],
    ["useless_frames", "PRIORITY frames", () => priority(1)],
    ["useless_frames", "WINDOW_UPDATE frames", () => windowUpdate(1, 1)],
    ["useless_frames", "unknown frames", () => frame(0x50, 0, 0)],
  ];
  const budget = 1000;
  const step = 50;
  const refillPerMs = 0.1;

  for (const [limit, subject, framesOf] of budgets) {
    if (subject === "window overflows" && mayEscalateErrors) continue; // The first one can end the connection.

    /** Uses a little more than the budget and its refill. Returns how many units the gateway accepted. */
    async function exceedBudget(client) {
      await holdStream(client);
      const start = performance.now();
      let accepted = 0;
      while (accepted < Math.min(1.2 * budget + (performance.now() - start) * refillPerMs, 10 * budget)) {
        const acks = client.pingAcks.length;
        client.send(
          repeat(step, () => framesOf(client)),
          ping("step end"),
        );
        await client.until(() => client.isEnded || client.pingAcks.includes("step end", acks), "the end of a step");
        if (client.isEnded) break;
        accepted += step;
      }
      return accepted;
    }

    test(`${limit}: too many ${subject} end only their own connection`, async (t) => {
      const [client, bystander] = [await openHttp2(t, gateway), await openHttp2(t, gateway)];
      // Requests may also have to wait for the handlers of streams that were reset.
      const { streams: _, ...reached } = await limitsReachedBy(gateway, async () => {
        const accepted = await exceedBudget(client);
        assert.ok(client.isEnded && accepted >= 0.9 * budget, `the gateway accepted ${accepted}`);
        await client.expectClose("ENHANCE_YOUR_CALM");
      });
      assert.deepEqual(reached, { [limit]: 1 });
      await expectHealthy(bystander);
    });

    test(`${limit}: a trusted proxy can send more ${subject}`, async (t) => {
      const proxy = await openHttp2(t, gateway, { isUnix: true });
      const reached = await limitsReachedBy(gateway, () => exceedBudget(proxy));
      await expectHealthy(proxy);
      assert.deepEqual([reached[limit], proxy.goaways], [undefined, []]);
    });
  }

  test("no connection or stream remains after these cases", () => expectIdle(gateway));
});

describe("HTTP/2 in normal use reaches no limit", () => {
  const gateway = sharedGateway(withProxy());

  async function expectNoLimit(client, action) {
    await expectLimits(gateway, {}, action);
    await expectHealthy(client);
    assert.deepEqual(client.goaways, []);
  }

  test("a browser opens and closes 1,200 event streams", async (t) => {
    const browser = await openHttp2(t, gateway);
    await expectNoLimit(browser, async () => {
      for (let page = 0; page < 12; page += 1) {
        const streams = browser.batch(() => repeat(100, () => browser.subscribe("silent")));
        browser.send(
          ping(),
          streams.map(({ id }) => [priority(id), windowUpdate(id, 12_000_000)]),
        );
        for (const stream of streams) await stream.expect(200);
        browser.send(streams.map(({ id }) => reset(id)));
      }
    });
  });

  test("a client responds to each DATA frame with two WINDOW_UPDATE frames and a PING", async (t) => {
    await publish(gateway, "acknowledged", `"${"x".repeat(1000)}"`);
    const client = await openHttp2(t, gateway, { streamWindow: 1 });
    await expectNoLimit(client, async () => {
      const stream = client.subscribe("acknowledged");
      for (let received = 1; received <= 600; received += 1) {
        await client.until(() => stream.text.length === received, "the next byte");
        client.send(windowUpdate(0, 1), windowUpdate(stream.id, 1), ping());
      }
      client.send(settings({ INITIAL_WINDOW_SIZE: defaultWindow }));
    });
  });

  for (const [path, status] of [
    [at("lines", "/events?each=line"), 201],
    ["/nowhere", 404],
  ]) {
    test(`an upload that gets ${status} has 2,000 small DATA frames`, async (t) => {
      const client = await openHttp2(t, gateway);
      await expectNoLimit(client, async () => {
        const stream = client.request(requestFields("POST", path));
        client.send(
          repeat(2000, () => data(stream.id, "1\n")),
          data(stream.id, "", END_STREAM),
        );
        await stream.expectResponse(status);
      });
    });
  }

  test("a proxy carries 1,000 readers on one connection, and they all leave at once", async (t) => {
    const proxy = await openHttp2(t, gateway, { isUnix: true });
    await expectNoLimit(proxy, async () => {
      const readers = proxy.batch(() => repeat(1000, (i) => proxy.subscribe("crowd", "", { "x-forwarded-for": `192.0.2.${i % 250}` })));
      for (const reader of readers) await reader.expect(200);
      await publishBatch(gateway, "crowd", [1, '"for all"']);
      for (const reader of readers) {
        await proxy.until(() => reader.eventIds.length >= 2, "both events");
        assertDense(reader.eventIds, 1, 2);
      }
      proxy.send(readers.map(({ id }) => reset(id)));
      await expectStreams(gateway, 0);
    });
  });
});

test("buffered_bytes: pages wait for memory, but other requests continue", async (t) => {
  const gateway = await startGateway(t, withProxy());
  await publishBatch(gateway, "large", Array(8).fill(`"${"x".repeat(1_000_000)}"`));
  const client = await openHttp2(t, gateway, { connectionWindow: int31Max });
  const requestPage = () => client.get(at("large", "/events"));
  for (let page = 0; page < 16; page += 1) await requestPage().expect(200);

  const cancelled = requestPage();
  const page = requestPage();
  await until(async () => (await metric(gateway, "streamld_http2_limits_total")) === 2, "two long waits");
  const batch = client.request(publishFields("batch", { "content-type": "application/json" }));

  await client.upload(batch, `"${"x".repeat(200_000)}"`, END_STREAM);
  await batch.expectResponse(201);
  await client.publish("small", "hello").expectResponse(201);
  await client.subscribe("small").expect(200);
  await client.get(at("small", "/events")).expectResponse(200);
  assert.deepEqual(page.history, []);
  client.send(reset(cancelled.id), reset(1), reset(3));
  await page.expect(200);
});

test("useless_frames: a client may return its window after every 4 KiB, as Go does", async (t) => {
  const gateway = await startGateway(t, withProxy());
  await publishBatch(gateway, "large", Array(12).fill(`"${"x".repeat(1_000_000)}"`));
  const client = await openHttp2(t, gateway, { streamWindow: 1 << 24, connectionWindow: 1 << 30 });
  const stream = await client.range("large").expectResponse(200);

  await expectLimits(gateway, {}, async () => {
    client.send(repeat(Math.floor(stream.text.length / 4096), () => [windowUpdate(0, 4096), windowUpdate(stream.id, 4096)]));
    await expectHealthy(client);
  });
});

test("a streaming publish gets a large window once it sends much", async (t) => {
  const gateway = await startGateway(t, withProxy());
  const client = await openHttp2(t, gateway);
  const stream = client.request(requestFields("POST", at("s", "/events?each=line")));

  await client.upload(stream, `"${"x".repeat(60_000)}"\n`);

  await client.until(() => client.sendWindow(stream) > 500_000, "a large window");
});

// These cases need real time, because the timeouts are their subject.
describe("HTTP/2 timeouts", () => {
  const gateway = sharedGateway(withProxy("--write-timeout", "500ms", "--head-timeout", "500ms", "--body-timeout", "1s"));
  before(() => publishBatch(gateway, "large", Array(8).fill(`"${"x".repeat(100_000)}"`)));

  test("zero_window: stalled responses are reset, but an idle subscriber is not", async (t) => {
    const client = await openHttp2(t, gateway);
    const idle = await client.subscribe("idle").expect(200);
    await expectLimits(gateway, { zero_window: 4 }, async () => {
      const stalled = [
        client.range("large"),
        client.subscribe("large"),
        client.subscribe("large", "&disconnect=event"),
        client.get(at("large", "/events")),
      ];
      for (const stream of stalled) await stream.expect(200, "INTERNAL_ERROR");
    });
    await expectStreams(gateway, 1);
    await client.publish("idle", "still here").expectResponse(201);
    await idle.expectText("still here");
  });

  test("zero_window: the window of the connection counts too, even for a trusted proxy", async (t) => {
    const proxy = await openHttp2(t, gateway, { streamWindow: int31Max, connectionWindow: defaultWindow, isUnix: true });
    await expectLimits(gateway, { zero_window: 1 }, () => proxy.range("large").expect(200, "INTERNAL_ERROR"));
    proxy.send(windowUpdate(0, defaultWindow));
    await expectHealthy(proxy);
  });

  test("a client that does not read its socket is disconnected", async (t) => {
    const client = await openHttp2(t, gateway, { streamWindow: int31Max, isUnix: true });
    client.socket.pause();
    const stream = client.range("large");
    await expectIdle(gateway);
    client.socket.resume();
    await client.ended();
    assert.ok(!stream.history.includes("END_STREAM"));
  });

  test("unfinished request headers close the connection, and unfinished trailers get 408", async (t) => {
    const [inBlock, inFrame, inTrailers] = await Promise.all(repeat(3, () => openHttp2(t, gateway)));
    inBlock.send(frame("HEADERS", END_STREAM, 1, hpack(healthFields)));
    inFrame.send(bytes(headers(1, healthFields)).subarray(0, -1));
    inTrailers.send(headers(1, publishFields("trailers")), data(1, "hello"), frame("HEADERS", END_STREAM, 1));
    for (const client of [inBlock, inFrame]) await client.expectClose("ENHANCE_YOUR_CALM");
    await inTrailers.stream(1).expectResponse(408);
  });

  test("a paused body gets 408, but a streaming publish can pause", async (t) => {
    const client = await openHttp2(t, gateway);
    const [lines, whole] = [client.request(requestFields("POST", at("paused", "/events?each=line"))), client.request(publishFields("paused"))];
    client.send(data(lines.id, "1\n"), data(whole.id, "hel"));
    await whole.expectResponse(408);
    client.send(data(lines.id, "2\n", END_STREAM));
    assert.deepEqual(JSON.parse((await lines.expectResponse(201)).text), { stream: "paused", count: 2, first: 1, last: 2 });
  });

  test("no connection or stream remains after these cases", () => expectIdle(gateway));
});

describe("HTTP/2 does not bypass the limits of the gateway", () => {
  const gateway = sharedGateway(withProxy("--max-connections-per-address", "3"));
  const from = (host) => ({ "x-forwarded-for": `192.0.2.${host}` });
  const subscribeAll = (client, count, more) => Promise.all(repeat(count, () => client.subscribe("silent", "", more).expect(200)));
  beforeEach(() => expectIdle(gateway));

  test("each concurrent stream counts toward --max-connections-per-address", async (t) => {
    const [client, second] = [await openHttp2(t, gateway), await openHttp2(t, gateway)];
    await expectLimits(gateway, { connections_per_address: 3 }, async () => {
      const readers = await subscribeAll(client, 3);
      await client.get("/streams", from(1)).expectResponse(429);
      await second.get("/streams").expectResponse(429);
      assert.match((await client.subscribe("silent").expect(200, "INTERNAL_ERROR")).text, /^retry: \d+\s+$/);
      await expectHealthy(client);
      client.send(reset(readers.shift().id));
      await expectStreams(gateway, 2);
      for (let i = 0; i < 5; i += 1) await client.get("/streams").expectResponse(200);
      for (const reader of readers) assert.deepEqual(reader.history, [200]);
    });
  });

  test("an idle connection counts toward --max-connections-per-address, as with HTTP/1.1", async (t) => {
    for (const status of [200, 200, 200, 429]) await (await openHttp2(t, gateway)).get("/streams").expectResponse(status);
  });

  test("a trusted proxy's streams count for their own clients", async (t) => {
    const proxy = await openHttp2(t, gateway, { isUnix: true });
    await expectLimits(gateway, { connections_per_address: 1 }, async () => {
      for (const host of [1, 2, 3]) await subscribeAll(proxy, 3, from(host));
      await proxy.get("/streams", from(1)).expectResponse(429);
      await proxy.get("/streams", from(4)).expectResponse(200);
    });
    await expectStreams(gateway, 9);
    assert.deepEqual(proxy.goaways, []);
  });

  test("each concurrent stream counts toward --max-connections", async (t) => {
    const small = await startGateway(t, { args: ["--shards", "1", "--max-connections", "5"] });
    const client = await openHttp2(t, small);
    const streams = client.batch(() => repeat(7, () => client.request(publishFields("held", { expect: "100-continue" }))));
    for (const [i, stream] of streams.entries()) await stream.expect(i < 5 ? 100 : 429);
    client.send(streams.slice(5).map(({ id }) => reset(id)));
    assert.match((await client.get("/metrics").expectResponse(200)).text, /^streamld_refused_total\{limit="connections"\} 2$/m);
    const second = await connectSilently(t, small);
    second.send(preface, settings());
    await second.get("/streams").expectResponse(429);
    await second.expectClose("NO_ERROR");
    client.send(streams.slice(0, 5).map(({ id }) => data(id, "hello", END_STREAM)));
    for (const stream of streams.slice(0, 5)) await stream.expect(100, 201, "END_STREAM");
    await client.get("/streams").expectResponse(200);
  });

  test("one address cannot fill --max-connections with responses that it does not read", async (t) => {
    const small = await startGateway(t, withProxy("--max-connections", "10", "--max-connections-per-address", "3"));
    const client = await openHttp2(t, small, { streamWindow: 0 });
    const unread = ["/nowhere", "/healthz"].flatMap((path) => repeat(10, () => client.get(path)));
    await client.until(() => unread.every(({ history }) => history.length > 0), "the response headers");
    const proxy = await openHttp2(t, small, { isUnix: true });
    await proxy.get("/streams", from(1)).expectResponse(200);
  });

  test("each stream counts toward the --publish-rate of its client", async (t) => {
    const limited = await startGateway(t, withProxy("--publish-rate", "2"));
    const [client, proxy] = [await openHttp2(t, limited), await openHttp2(t, limited, { isUnix: true })];
    const publishAll = (sender) => sender.batch(() => repeat(30, (i) => sender.publish("rated", i, from(i))));
    const start = performance.now();
    let streams;
    const reached = await limitsReachedBy(limited, async () => {
      streams = publishAll(client);
      await client.until(() => streams.every((stream) => stream.isEnded), "all responses");
      for (const stream of publishAll(proxy)) await stream.expectResponse(201);
    });
    const count = (status) => streams.filter(({ history }) => history[0] === status).length;
    assert.ok(count(201) >= 2 && count(201) <= 2 + (performance.now() - start) / 500, `${count(201)} publishes were accepted`);
    assert.deepEqual([reached, count(201) + count(429)], [{ publish_rate: count(429) }, 30]);
  });
});
