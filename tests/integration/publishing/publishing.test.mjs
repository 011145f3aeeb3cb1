// engines: sqlite postgres
// builds: quick asan
//
// The main walk: publish, read back, watch; then each option of publishing.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EventSource } from "eventsource";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, assertRecent, at, call, payloadText, publish, readAll, streamInfo } from "../../support/http.mjs";
import { curl, curlLines } from "../../support/process.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("publishing", () => {
  const gateway = sharedGateway();
  const url = (stream, rest = "/events") => `${gateway.base}${at(stream, rest)}`;

  test("curl publishes and reads back what it published", async () => {
    const created = await curl("-i", "-d", '{"id":1}', url("orders"));
    const page = JSON.parse(await curl(url("orders")));

    assert.match(created, /^HTTP\/1\.1 201 /);
    assert.match(created, /^location: \/streams\/orders\/events\/1\r$/im);
    assert.match(created, /\r\n\r\n\{"stream":"orders","sequence":1\}\s*$/);
    assert.equal(page.events.length, 1);
    assert.deepEqual(page.events[0].payload, { id: 1 });
  });

  test("curl, EventSource and ws watch the same stream and see the same events", async (t) => {
    await publish(gateway, "watched", { n: 1 });
    const watcher = curlLines("-H", "Accept: text/event-stream", `${url("watched")}?after=0`);
    t.after(() => watcher.stop());
    const source = new EventSource(`${url("watched")}?after=0`);
    t.after(() => source.close());
    const bySource = [];
    source.onmessage = (event) => bySource.push({ id: event.lastEventId, frame: JSON.parse(event.data) });

    await withWs(gateway, "?stream=watched&after=0", async (socket) => {
      for (const n of [2, 3]) await publish(gateway, "watched", { n });
      const byWebSocket = await socket.frames("watched", 3);
      await until(() => bySource.length >= 3, "three events by EventSource");
      const byCurl = [];
      while (byCurl.length < 3) {
        const line = await watcher.lines.next("a line of curl's");
        if (line.startsWith("data: ") && line.includes('"ReplicationFrame"')) byCurl.push(JSON.parse(line.slice(6)));
      }

      assertDense(
        byWebSocket.map((frame) => frame.cursor),
        1,
        3,
      );
      assert.deepEqual(byCurl, byWebSocket);
      assert.deepEqual(
        bySource.map(({ frame }) => frame),
        byWebSocket,
      );
      const { epoch } = await streamInfo(gateway, "watched");
      assert.deepEqual(
        bySource.map(({ id }) => id),
        [`1.${epoch}`, `2.${epoch}`, `3.${epoch}`],
      );
    });
  });

  test("a publish is answered with 201, its place and its number", async () => {
    for (const expected of [1, 2]) {
      const answer = await call(gateway, "POST", at("a/b c", "/events"), { body: "{}" });

      assert.equal(answer.status, 201, answer.text);
      assert.match(answer.headers["content-type"], /^application\/json\b/);
      assert.deepEqual(answer.json, { stream: "a/b c", sequence: expected });
      assert.deepEqual(Object.keys(answer.json), ["stream", "sequence"]);
      const place = new URL(answer.headers.location, gateway.base);
      assert.equal(place.pathname, `/streams/a%2Fb%20c/events/${expected}`);
      assert.equal((await call(gateway, "GET", place.pathname)).json.sequence, expected);
    }
  });

  test("an EventEnvelope has its members in the written order and only the ones that apply", async () => {
    await publish(gateway, "order", '{"plain":true}');
    await publish(gateway, "order", "hello", {
      query: "?snapshot=true",
      headers: { "streamld-key": "k-1", "content-type": "Text/Plain; charset=utf-8" },
    });
    await publish(gateway, "order", '{"@context":{"a":"urn:a"},"a":1}', { headers: { "content-type": "application/ld+json" } });

    const plain = await call(gateway, "GET", at("order", "/events/1"));
    const full = await call(gateway, "GET", at("order", "/events/2"));
    const linked = await call(gateway, "GET", at("order", "/events/3"));
    const page = await call(gateway, "GET", at("order", "/events"));

    assert.match(
      plain.text,
      /^\{"streamId":"order","sequence":1,"isSnapshot":false,"createdAt":\d+,"createdAtMs":\d+,"payload":\{"plain":true\}\}\n?$/,
    );
    assert.match(
      full.text,
      /^\{"streamId":"order","sequence":2,"isSnapshot":true,"key":"k-1","createdAt":\d+,"createdAtMs":\d+,"contentType":"text\/plain","payload":\{"@type":"xsd:base64Binary","@value":"aGVsbG8="\}\}\n?$/,
    );
    assert.equal(linked.json.contentType, "application/ld+json");
    assert.equal(payloadText(linked.text), '{"@context":{"a":"urn:a"},"a":1}');
    assertRecent(plain.json.createdAt);
    assert.deepEqual(page.json.events, [plain.json, full.json, linked.json]);
  });

  test("a batch is one event a line, all or nothing, with consecutive numbers", async () => {
    const send = (body, type = "application/x-ndjson", query = "") =>
      call(gateway, "POST", at("batch", `/events${query}`), { headers: { "content-type": type }, body });

    const three = await send('{"a":1}\n\n[2]\n"three"');
    const bad = await send('{"a":4}\n{bad}\n{"a":5}\n');
    const none = await send("\n\n\n");
    const windows = await send('{"a":6}\r\n\r\n{"a":7}\r\n');
    const events = await readAll(gateway, "batch");

    assert.equal(three.status, 201, three.text);
    assert.deepEqual(three.json, { stream: "batch", first: 1, last: 3 });
    assert.deepEqual(Object.keys(three.json), ["stream", "first", "last"]);
    assertProblem(bad, 400, "invalid-payload");
    assert.match(bad.json.detail, /2/, "the detail names the line");
    assert.equal(none.status, 400);
    assert.deepEqual(windows.json, { stream: "batch", first: 4, last: 5 });
    assert.deepEqual(
      events.map((event) => event.payload),
      [{ a: 1 }, [2], "three", { a: 6 }, { a: 7 }],
    );
  });

  test("lines of profile=envelope carry key and snapshot mark, and the request's go for the others", async () => {
    const body = [
      '{"payload":{"n":1}}',
      '{"payload":{"n":2},"key":"own"}',
      '{"payload":{"n":3},"isSnapshot":false}',
      '{"isSnapshot":true,"key":"other","payload":null}',
    ].join("\n");
    for (const [stream, type] of [
      ["enveloped", "application/x-ndjson; profile=envelope"],
      ["enveloped-quoted", 'application/x-ndjson;profile="envelope"'],
    ]) {
      const answer = await call(gateway, "POST", at(stream, "/events?key=shared&snapshot=true"), {
        headers: { "content-type": type },
        body,
      });
      const events = await readAll(gateway, stream);

      assert.equal(answer.status, 201, answer.text);
      assert.deepEqual(
        events.map(({ payload, key, isSnapshot }) => ({ payload, key, isSnapshot })),
        [
          { payload: { n: 1 }, key: "shared", isSnapshot: true },
          { payload: { n: 2 }, key: "own", isSnapshot: true },
          { payload: { n: 3 }, key: "shared", isSnapshot: false },
          { payload: null, key: "other", isSnapshot: true },
        ],
      );
    }
    for (const line of ["{}", '{"key":"k"}', '{"payload":1,"key":""}', '{"payload":1,"key":7}', '{"payload":1,"isSnapshot":"yes"}', "[1]"]) {
      const answer = await call(gateway, "POST", at("enveloped", "/events"), {
        headers: { "content-type": "application/x-ndjson; profile=envelope" },
        body: line,
      });
      assert.equal(answer.status, 400, `${line}: ${answer.text}`);
    }
    assert.equal((await streamInfo(gateway, "enveloped")).head, 4);
    const other = await call(gateway, "POST", at("enveloped", "/events"), {
      headers: { "content-type": "application/x-ndjson; profile=other" },
      body: "{}",
    });
    assertProblem(other, 415, "unsupported-media-type");
  });

  test("a range is published elsewhere as it was read", async () => {
    const body = '{"big":12345678901234567890123, "a":1, "a":2}';
    await call(gateway, "POST", at("moved", "/events?key=k&snapshot=true"), { headers: { "content-type": "application/json" }, body });
    await call(gateway, "POST", at("moved", "/events"), { headers: { "content-type": "application/json" }, body: "2" });
    const range = await call(gateway, "GET", at("moved", "/events"), { headers: { accept: "application/x-ndjson" } });

    const headers = { "content-type": "application/x-ndjson; profile=envelope" };
    const answer = await call(gateway, "POST", at("moved-to", "/events"), { headers, body: range.text });
    const copy = await call(gateway, "GET", at("moved-to", "/events"), { headers: { accept: "application/x-ndjson" } });

    assert.equal(answer.status, 201, answer.text);
    const bare = (text) => text.replaceAll(/"streamId":"[^"]*"|"createdAt(Ms)?":\d+/g, "");
    assert.equal(bare(copy.text), bare(range.text));
    assert.match(copy.text, /"big":12345678901234567890123, "a":1, "a":2/);
  });

  test("If-Match appends only at that head, If-None-Match only to an empty stream", async () => {
    const post = (headers) => call(gateway, "POST", at("guarded", "/events"), { headers, body: "{}" });

    assert.equal((await post({ "if-none-match": "*" })).status, 201);
    const second = await post({ "if-none-match": "*" });
    const problem = assertProblem(second, 412, "precondition-failed");
    assert.equal(problem.head, 1);
    assert.equal(second.headers.etag, '"1"');
    assert.equal((await post({ "if-match": '"1"' })).json.sequence, 2);
    const stale = await post({ "if-match": '"1"' });
    assert.equal(assertProblem(stale, 412, "precondition-failed").head, 2);
    assert.equal(stale.headers.etag, '"2"');
    for (const bad of ["2", 'W/"2"', '"1","3"', '"x"', '"02"', ""]) {
      const answer = await post({ "if-match": bad });
      assert.ok(answer.status === 400 || answer.status === 412, `If-Match: ${bad}: ${answer.status}`);
    }
    assert.equal((await streamInfo(gateway, "guarded")).head, 2);
    const batch = await call(gateway, "POST", at("guarded", "/events"), {
      headers: { "if-match": '"2"', "content-type": "application/x-ndjson" },
      body: "1\n2\n",
    });
    assert.deepEqual(batch.json, { stream: "guarded", first: 3, last: 4 });
  });

  test("If-Match on a new stream means head 0", async () => {
    const post = (tag) => call(gateway, "POST", at("guarded-new", "/events"), { headers: { "if-match": tag }, body: "{}" });

    assert.equal(assertProblem(await post('"1"'), 412, "precondition-failed").head, 0);
    assert.equal((await post('"0"')).status, 201);
  });

  test("of many publishers that expect the same head exactly one wins", async () => {
    await publish(gateway, "raced", {});

    const answers = await Promise.all(
      Array.from({ length: 20 }, (_, n) => call(gateway, "POST", at("raced", "/events"), { headers: { "if-match": '"1"' }, body: `{"n":${n}}` })),
    );

    assert.equal(answers.filter((answer) => answer.status === 201).length, 1);
    assert.equal(answers.filter((answer) => answer.status === 412).length, 19);
    assert.equal((await streamInfo(gateway, "raced")).head, 2);
  });

  test("an answer comes on a connection that goes on", async () => {
    const answers = [];
    for (let n = 0; n < 5; n += 1) answers.push(await call(gateway, "GET", "/healthz"));

    assert.ok(answers.every((answer) => answer.headers.connection !== "close"));
  });
});
