// engines: sqlite
// builds: broad asan
//
// Flow control, fairness between streams, aborted responses and shutdown over HTTP/2.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { holdDrain, unhurriedDrain } from "../support/drain.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { assertDense, at, call, publish, publishBatch, readAll, subscriptionCount } from "../support/http.mjs";
import { metric } from "../support/metrics.mjs";
import { openSqlPublisher } from "../support/sql_publisher.mjs";
import { until, within } from "../support/wait.mjs";
import { connectSilently, openHttp2 } from "./support/http2_client.mjs";
import {
  data,
  defaultWindow,
  END_STREAM,
  int31Max,
  preface,
  priority,
  publishFields,
  repeat,
  requestFields,
  reset,
  settings,
  windowUpdate,
} from "./support/http2_frames.mjs";
import { expectGauge, expectIdle, expectLimits, expectStreams } from "./support/http2_metrics.mjs";

const eventBytes = 10_000;
const largeEvents = (count) => repeat(count, (i) => `"${String(i).padEnd(eventBytes, "x")}"`);
const lineUpload = (name) => requestFields("POST", at(name, "/events?each=line"));
const payloadsOf = async (gateway, name) => (await readAll(gateway, name)).map((event) => event.payload);

describe("HTTP/2 flow control", () => {
  const gateway = sharedGateway({ args: ["--shards", "1"], unixSocket: true });
  const delivered = () => metric(gateway, "streamld_events_delivered_total", { transport: "sse" });
  let largeRange;

  before(async () => {
    await publishBatch(gateway, "large", largeEvents(400));
    largeRange = (await call(gateway, "GET", at("large", "/events"), { headers: { accept: "application/x-ndjson" } })).text;
  });

  test("RFC 9113 6.9.1: a response uses exactly the window of its stream", async (t) => {
    const client = await openHttp2(t, gateway, { streamWindow: 0 });
    const expected = (await call(gateway, "GET", at("large", "/events/1"))).text;
    const stream = await client.get(at("large", "/events/1")).expect(200);
    await stream.expectBytes(0);
    for (const total of [1, 2, 5000, expected.length - 1, expected.length]) {
      client.send(windowUpdate(stream.id, total - stream.text.length));
      await stream.expectBytes(total);
    }
    await stream.expectResponse(200);
    assert.equal(stream.text, expected);
  });

  test("RFC 9113 6.9.1: streams share the window of the connection", async (t) => {
    const client = await openHttp2(t, gateway, { streamWindow: int31Max, connectionWindow: defaultWindow });
    const first = client.range("large");
    await first.expectBytes(defaultWindow);
    const second = await client.range("large").expect(200);
    await second.expectBytes(0);
    client.send(windowUpdate(0, int31Max));
    for (const stream of [first, second]) assert.ok((await stream.expectResponse(200)).text === largeRange, "the range is intact");
  });

  test("RFC 9113 6.9.2: SETTINGS changes the window of an open stream, even to below zero", async (t) => {
    const client = await openHttp2(t, gateway, { streamWindow: 100 });
    const stream = client.range("large");
    await stream.expectBytes(100);
    client.send(settings({ INITIAL_WINDOW_SIZE: 40 }), windowUpdate(stream.id, 61));
    await stream.expectBytes(101);
    client.send(settings({ INITIAL_WINDOW_SIZE: 50 }));
    await stream.expectBytes(111);
  });

  test("a slow subscriber is held back without a queue, and then gets every event in order", async (t) => {
    const client = await openHttp2(t, gateway, { streamWindow: 1000 });
    const [slow, fast] = [await client.subscribe("paced").expect(200), await client.subscribe("paced").expect(200)];
    client.send(windowUpdate(fast.id, 2 ** 30));
    const deliveredBefore = await delivered();
    for (let batch = 0; batch < 10; batch += 1) await publishBatch(gateway, "paced", largeEvents(10));
    await publish(gateway, "paced", '"backlog ends"');
    await fast.expectText("backlog ends");
    await slow.expectBytes(1000);
    const queued = (await delivered()) - deliveredBefore - 101;
    assert.ok(queued * eventBytes <= (64 + 128) * 1024 + eventBytes, `${queued} events are queued for the slow subscriber`);

    // The window opens in steps that end within events, while more events arrive.
    for (let step = 1; step <= 10; step += 1) {
      client.send(windowUpdate(slow.id, 77_777));
      await client.publish("paced", step).expectResponse(201);
      await slow.expectBytes(1000 + step * 77_777);
    }
    client.send(windowUpdate(slow.id, 2 ** 30));
    await publish(gateway, "paced", '"last"', { query: "?close=true" });
    for (const stream of [slow, fast]) assertDense((await stream.expectResponse(200)).eventIds, 1, 112);
    assert.deepEqual(slow.text.match(/^data:.*/gm), fast.text.match(/^data:.*/gm));
  });

  test("stalled downloads do not block other streams", async (t) => {
    const client = await openHttp2(t, gateway);
    const stalled = [client.range("large"), client.subscribe("large"), client.get(at("large", "/events"))];
    for (const stream of stalled) await stream.expectBytes(defaultWindow);
    const live = client.subscribe("beside-downloads");
    await client.publish("beside-downloads", "not blocked").expectResponse(201);
    await live.expectText("not blocked");
  });

  test("stalled uploads do not block other streams", async (t) => {
    const client = await openHttp2(t, gateway);
    await client.upload(client.request(publishFields("unfinished")), "x".repeat(500_000));
    // A long-poll never reads its body. Together, these bodies fill the initial window of the connection.
    await client.roundTrip();
    for (let left = defaultWindow + client.stream(0).credit; left > 0;) {
      const unread = client.request(requestFields("GET", at("silent", "/events?after=0&wait=60")));
      const length = Math.min(left, client.serverSettings.INITIAL_WINDOW_SIZE ?? defaultWindow);
      await client.upload(unread, "x".repeat(length));
      left -= length;
    }
    const stream = client.request(requestFields("POST", at("beside-uploads", "/events")));
    const payload = repeat(100_000, (i) => i).join();
    await client.upload(stream, `"${payload}"`, END_STREAM);
    await stream.expectResponse(201);
    assert.deepEqual(client.stream(3).history, [], "the long-polls are still waiting");
    assert.deepEqual(await payloadsOf(gateway, "beside-uploads"), [payload]);
  });

  test("rejected and canceled uploads return their share of the connection's window", async (t) => {
    const client = await openHttp2(t, gateway);
    await client.roundTrip();
    const window = defaultWindow + client.stream(0).credit;
    for (const path of ["/nowhere", at("canceled", "/events")]) {
      for (let sent = 0; sent <= window; sent += defaultWindow) {
        const stream = client.request(requestFields("POST", path));
        await client.upload(stream, "1".repeat(defaultWindow));
        client.send(reset(stream.id));
      }
    }
    await client.get(at("canceled")).expectResponse(404);
  });

  // A Unix socket buffers about 200 KB, whereas TCP could buffer the whole replay.
  test("a large replay does not starve a live stream, whatever the client's priorities", async (t) => {
    const client = await openHttp2(t, gateway, { streamWindow: int31Max, isUnix: true });
    const live = await client.subscribe("beside-replay", "", { priority: "u=7" }).expect(200);
    const replay = client.get(at("large", "/events"), { accept: "application/x-ndjson", priority: "u=0" });
    client.send(priority(live.id, replay.id));
    await client.until(() => replay.text.length > 0, "the start of the replay");
    client.socket.pause();
    const [bytesBefore, deliveredBefore] = [replay.text.length, await delivered()];
    await publish(gateway, "beside-replay", '"overtakes"');
    await until(async () => (await delivered()) > deliveredBefore, "the live event is queued");
    client.socket.resume();
    await live.expectText("overtakes");
    assert.ok(replay.text.length - bytesBefore < 1_000_000, `the event waited for ${replay.text.length - bytesBefore} bytes of the replay`);
    assert.ok((await replay.expectResponse(200)).text === largeRange, "the range is intact");
  });

  test("a response that a trim overtakes is reset, unless it can report the gap", async (t) => {
    await publishBatch(gateway, "trimmed", largeEvents(400));
    const client = await openHttp2(t, gateway);
    const [range, silent, told] = [client.range("trimmed"), client.subscribe("trimmed", "&position=id"), client.subscribe("trimmed", "&gap=event")];
    for (const stream of [range, silent, told]) await stream.expectBytes(defaultWindow);
    assert.equal((await call(gateway, "DELETE", at("trimmed", "/events?through=399"))).status, 200);
    await expectLimits(gateway, {}, async () => {
      client.send(settings({ INITIAL_WINDOW_SIZE: int31Max }));
      for (const stream of [range, silent]) await stream.expect(200, "INTERNAL_ERROR");
    });
    assert.ok(silent.eventIds.length > defaultWindow / eventBytes, "the queued events precede the reset");
    assertDense(silent.eventIds, 1, silent.eventIds.length);
    assert.match((await told.expectResponse(200)).text, /^event: gap$/m);
  });

  const departures = {
    RST_STREAM: (client, streams) => client.send(streams.map(({ id }) => reset(id))),
    "a connection error": (client) => client.send(data(0, "")),
    "a half-close": (client) => client.end(),
    "a TCP reset": (client) => client.socket.resetAndDestroy(),
  };
  for (const [i, [cause, leave]] of Object.entries(departures).entries()) {
    test(`${cause} ends the work of every kind of request`, async (t) => {
      const name = `left-${i}`;
      const client = await openHttp2(t, gateway);
      const stalled = [client.range("large"), client.subscribe("large"), client.get(at("large", "/events?limit=10"))];
      const [live, lines, whole] = [client.subscribe(name), client.request(lineUpload(name)), client.request(publishFields(name))];
      const poll = client.get(at("silent", "/events?after=0&wait=60"));
      client.send(data(lines.id, "complete\npartial"), data(whole.id, "partial"));
      await live.expectText("complete");
      for (const stream of stalled) await stream.expectBytes(defaultWindow);
      await expectStreams(gateway, 7);
      leave(client, [...stalled, live, lines, whole, poll]);
      await within(expectStreams(gateway, 0), "the end of the handlers before the long-poll's own timeout", 30);
      assert.deepEqual([await subscriptionCount(gateway, name), await subscriptionCount(gateway, "large")], [0, 0]);
      assert.deepEqual(await payloadsOf(gateway, name), ["complete"]);
    });
  }

  test("no connection or stream remains after these cases", () => expectIdle(gateway));
});

describe("HTTP/2 shutdown", { concurrency: true }, () => {
  const goaways = (lastId) => [int31Max, lastId].map((id) => ({ lastId: id, error: "NO_ERROR" }));

  test("RFC 9113 6.8: GOAWAY announces the shutdown, and requests in progress complete", async (t) => {
    const gateway = await startGateway(t, { args: unhurriedDrain });
    await publishBatch(gateway, "large", largeEvents(10));
    const [client, idle, unresponsive] = await Promise.all(repeat(3, () => openHttp2(t, gateway)));
    unresponsive.acknowledges = false;
    for (const other of [idle, unresponsive]) await other.get("/healthz").expectResponse(200);
    const poll = client.get(at("large", "/events?after=10&wait=60"));
    const live = await client.subscribe("silent", "&disconnect=event").expect(200);
    const page = await client.get(at("large", "/events")).expect(200);
    const writer = await openSqlPublisher(gateway);
    t.after(() => writer.close());
    await writer.hold("accepted");
    const accepted = client.publish("accepted", 1);
    await expectGauge(gateway, "streamld_store_waiting_appends", 1);
    const upload = await client.request(publishFields("unfinished", { expect: "100-continue" })).expect(100);

    gateway.signal("SIGTERM");
    assert.deepEqual(JSON.parse((await poll.expectResponse(200)).text).events, []);
    await writer.release();
    await accepted.expectResponse(201);
    assert.match((await live.expectResponse(200)).text, /"reason":"shutdown"/);
    for (const other of [idle, unresponsive]) {
      await other.ended();
      assert.deepEqual(other.goaways.at(-1), { lastId: 1, error: "NO_ERROR" });
    }
    await client.until(() => client.goaways.length === 2, "the final GOAWAY");
    assert.deepEqual(client.goaways, goaways(upload.id));

    const late = client.publish("late", 1);
    client.send(data(upload.id, "hello", END_STREAM), windowUpdate(page.id, 2 ** 30));
    await upload.expect(100, 503, "END_STREAM");
    assert.equal(JSON.parse((await page.expectResponse(200)).text).events.length, 10);
    await client.expectClose("NO_ERROR");
    assert.deepEqual(late.history, []);
    assert.equal((await within(gateway.exited, "the exit")).code, 0);
  });

  test("a connection that opens during the drain gets a response, and then GOAWAY", async (t) => {
    const gateway = await startGateway(t, { args: unhurriedDrain });
    const release = await holdDrain(t, gateway);
    const live = await (await openHttp2(t, gateway)).subscribe("silent").expect(200);
    gateway.signal("SIGTERM");
    await live.expect(200, "INTERNAL_ERROR");
    const client = await connectSilently(t, gateway);
    client.send(preface, settings());
    await client.publish("late", 1).expectResponse(503);
    await client.expectClose("NO_ERROR");
    release();
    assert.equal((await within(gateway.exited, "the exit")).code, 0);
  });

  test("a response that is still stalled at the end of the drain never looks complete", async (t) => {
    const gateway = await startGateway(t, { args: ["--drain", "200ms"] });
    await publishBatch(gateway, "large", largeEvents(40));
    const client = await openHttp2(t, gateway);
    const stalled = [client.range("large"), client.subscribe("large"), client.get(at("large", "/events"))];
    client.request(publishFields("unfinished"));
    for (const stream of stalled) await stream.expectBytes(defaultWindow);
    await gateway.stop();
    await client.ended();
    for (const { history } of stalled) assert.ok(!history.includes("END_STREAM") && !history.includes("NO_ERROR"), `${history}`);
  });
});
