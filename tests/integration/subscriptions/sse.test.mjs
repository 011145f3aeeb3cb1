// engines: sqlite postgres
// builds: quick asan
//
// Server-sent events: what comes first, what the ids are, and what a client resumes from.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EventSource } from "eventsource";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, at, call, fill, publish, streamInfo, subscriptionCount, tokens } from "../../support/http.mjs";
import { exchangeRaw, RawConnection } from "../../support/raw.mjs";
import { openSse, withoutEpochs, withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";

describe("server-sent events", () => {
  const gateway = sharedGateway();
  const sse = { accept: "text/event-stream" };
  const refused = (path, headers = {}) => call(gateway, "GET", path, { headers: { ...sse, ...headers } });
  const cursors = async (stream, count) => (await stream.messages(count)).map(({ frame }) => frame.cursor);

  test("the head and the first block come before any event exists", async () => {
    await withSse(gateway, at("quiet", "/events"), {}, async (stream) => {
      const position = await stream.next();

      assert.equal(stream.status, 200);
      assert.match(stream.headers["content-type"], /^text\/event-stream\b/);
      assert.match(stream.headers["cache-control"], /no-store/);
      assert.equal(stream.headers["x-accel-buffering"], "no");
      assert.equal(stream.headers["content-encoding"], undefined);
      assert.equal(position.event, "position");
      assert.equal(position.id, "0");
      assert.deepEqual(JSON.parse(position.data), { "@type": "Position", cursor: 0, head: 0 });
      assert.ok(stream.retry >= 1500 && stream.retry <= 2500, `${stream.retry}`);
    });
  });

  test("retry differs from connection to connection within its bounds", async () => {
    const values = new Set();
    for (let i = 0; i < 20; i += 1) {
      await withSse(gateway, at("quiet", "/events"), {}, async (stream) => {
        await stream.named("position");
        assert.ok(Number.isInteger(stream.retry) && stream.retry >= 1500 && stream.retry <= 2500, `${stream.retry}`);
        values.add(stream.retry);
      });
    }
    assert.ok(values.size > 5, [...values].join(" "));
  });

  test("nothing is compressed, whatever the client offers", async () => {
    await withSse(gateway, at("quiet", "/events"), { headers: { "accept-encoding": "gzip, br, deflate, zstd" } }, async (stream) => {
      assert.equal(stream.headers["content-encoding"], undefined);
      await stream.named("position");
    });
  });

  test("an event is an id, one data line and no name", async () => {
    await publish(gateway, "shape", '{"a": 1}');
    await withSse(gateway, at("shape", "/events?after=0"), {}, async (stream) => {
      await stream.message();
      const block = stream.text.slice(stream.text.indexOf("id: 1."));
      assert.match(
        block,
        /^id: 1\.[0-9a-f]{16}\ndata: \{"@type":"ReplicationFrame","cursor":1,"event":\{"@type":"EventEnvelope","streamId":"shape","sequence":1,"isSnapshot":false,"createdAt":\d+,"createdAtMs":\d+,"payload":\{"a": 1\}\}\}\n\n$/,
      );
    });
  });

  test("without a start it is a live tail, and every event has its id", async () => {
    await fill(gateway, "tail", 3);
    await withSse(gateway, at("tail", "/events"), {}, async (stream) => {
      assert.equal(withoutEpochs((await stream.named("position")).id), "3");
      for (const n of [4, 5]) {
        await publish(gateway, "tail", { n });
        const event = await stream.message();
        assert.deepEqual([withoutEpochs(event.id), event.frame.cursor], [`${n}`, n]);
      }
    });
  });

  test("after, last, from, consumer and key choose the start", async () => {
    for (let n = 1; n <= 6; n += 1) {
      await publish(gateway, "starts", { n }, { query: `?key=${n % 2 ? "odd" : "even"}${n === 4 ? "&snapshot=true" : ""}` });
    }
    await call(gateway, "PUT", at("starts", "/consumers/c"), { body: '{"offset":5}' });
    for (const [query, position, first] of [
      ["after=2", "2", 3],
      ["last=2", "4", 5],
      ["last=2&key=odd", undefined, 3],
      ["from=snapshot", "3", 4],
      ["consumer=c", "5", 6],
      ["consumer=new", "0", 1],
      ["after=0&key=even", "0", 2],
    ]) {
      await withSse(gateway, at("starts", `/events?${query}`), {}, async (stream) => {
        const start = await stream.named("position");
        if (position) assert.equal(withoutEpochs(start.id), position, query);
        assert.equal((await cursors(stream, 1))[0], first, query);
      });
    }
  });

  test("the header goes before the parameter, the parameter before the start options", async () => {
    await fill(gateway, "precedence", 10);
    for (const [query, header, first] of [
      ["?lastEventId=5", undefined, 6],
      ["?Last-Event-ID=5", undefined, 6],
      ["?after=5", undefined, 6],
      ["?after=3", "7", 8],
      ["?lastEventId=3", "7", 8],
      ["?lastEventId=3&after=1", "7", 8],
      ["?lastEventId=3&after=1", undefined, 4],
      ["?last=1", "2", 3],
      ["?from=snapshot", "4", 5],
      ["?after=3", "", 4],
      ["?after=3&lastEventId=", "", 4],
    ]) {
      const headers = header === undefined ? {} : { "last-event-id": header };
      await withSse(gateway, at("precedence", `/events${query}`), { headers }, async (stream) => {
        assert.equal(withoutEpochs((await stream.named("position")).id), `${first - 1}`, query);
        assert.equal((await cursors(stream, 1))[0], first, `${query} ${header}`);
      });
    }
    assertProblem(await refused(at("precedence", "/events?after=3&after=9")), 400, "invalid-parameter");
    assertProblem(await refused(at("precedence", "/events?lastEventId=3&Last-Event-ID=4")), 400, "invalid-parameter");
    assertProblem(await refused(at("precedence", "/events?lasteventid=3")), 400, "invalid-parameter");
  });

  test("an id outlives a restart", async (t) => {
    const own = await startGateway(t);
    await fill(own, "kept", 5);
    await own.kill9();
    await own.start();

    await withSse(own, at("kept", "/events"), { headers: { "last-event-id": "3" } }, async (stream) => {
      assert.deepEqual(await cursors(stream, 2), [4, 5]);
    });
  });

  test("IDs have the epoch unless the request has id=sequence, and both forms resume", async () => {
    await fill(gateway, "epochs", 3);
    const { epoch } = await streamInfo(gateway, "epochs");
    await withSse(gateway, at("epochs", "/events?after=1"), {}, async (stream) => {
      assert.equal((await stream.named("position")).id, `1.${epoch}`);
      assert.deepEqual(
        (await stream.messages(2)).map(({ id }) => id),
        [`2.${epoch}`, `3.${epoch}`],
      );
    });
    for (const id of ["2", `2.${epoch}`]) {
      for (const query of ["", "?id=epoch", "?id=sequence"]) {
        await withSse(gateway, at("epochs", `/events${query}`), { headers: { "last-event-id": id } }, async (stream) => {
          const event = await stream.message();
          assert.equal(event.frame.cursor, 3);
          assert.equal(event.id, query === "?id=sequence" ? "3" : `3.${epoch}`);
        });
      }
    }
    const foreign = await refused(at("epochs", "/events"), { "last-event-id": "2.0000000000000000" });
    assert.deepEqual([foreign.status, foreign.json.reason], [409, "epoch"]);
  });

  test("the first position has the head", async () => {
    await fill(gateway, "heads a", 5);
    await fill(gateway, "heads/b", 3);
    const told = (path) => withSse(gateway, path, {}, async (stream) => (await stream.named("position")).body);

    const one = await told(at("heads a", "/events?after=2"));
    const several = await told("/events?stream=heads+a&stream=heads%2Fb&after=1");

    assert.deepEqual(one, { "@type": "Position", cursor: 2, head: 5 });
    assert.deepEqual(several.cursors, { "heads a": 1, "heads/b": 1 });
    assert.deepEqual(several.heads, { "heads a": 5, "heads/b": 3 });
  });

  test("behind events that a key hides the position is told at the head, not with a heartbeat", async () => {
    await fill(gateway, "hidden", 5);
    await withSse(gateway, at("hidden", "/events?after=0&key=rare"), {}, async (stream) => {
      assert.equal(withoutEpochs((await stream.named("position")).id), "0");
      assert.equal(withoutEpochs((await stream.named("position")).id), "5");
    });
  });

  test("over several streams an id is the position in all of them", async () => {
    await fill(gateway, "multi a", 2);
    await fill(gateway, "multi/b", 3);
    const path = "/events?stream=multi+a&stream=multi%2Fb";
    await withSse(gateway, `${path}&after=1`, {}, async (stream) => {
      const position = await stream.named("position");
      assert.deepEqual(position.body, { "@type": "Position", cursors: { "multi a": 1, "multi/b": 1 }, heads: { "multi a": 2, "multi/b": 3 } });
      assert.deepEqual(Object.fromEntries(new URLSearchParams(withoutEpochs(position.id))), { "multi a": "1", "multi/b": "1" });

      const expected = { "multi a": 1, "multi/b": 1 };
      for (const event of await stream.messages(3)) {
        expected[event.frame.event.streamId] += 1;
        assert.equal(event.frame.cursor, expected[event.frame.event.streamId]);
        const id = Object.fromEntries([...new URLSearchParams(withoutEpochs(event.id))].map(([name, n]) => [name, Number(n)]));
        assert.deepEqual(id, expected);
      }
      await publish(gateway, "multi/b", {});
      const last = await stream.message();
      assert.deepEqual(Object.fromEntries(new URLSearchParams(withoutEpochs(last.id))), { "multi a": "2", "multi/b": "4" });
    });
    await withSse(gateway, path, { headers: { "last-event-id": "multi+a=1&multi%2Fb=3" } }, async (stream) => {
      const frames = (await stream.messages(2)).map(({ frame }) => [frame.event.streamId, frame.cursor]);
      assert.deepEqual(frames.sort(), [
        ["multi a", 2],
        ["multi/b", 4],
      ]);
    });
  });

  test("over several streams an ID has the epoch of each", async () => {
    await fill(gateway, "me-a", 1);
    await fill(gateway, "me-b", 1);
    const epochs = { "me-a": (await streamInfo(gateway, "me-a")).epoch, "me-b": (await streamInfo(gateway, "me-b")).epoch };
    const path = "/events?stream=me-a&stream=me-b";
    let id;
    await withSse(gateway, `${path}&after=0`, {}, async (stream) => {
      id = (await stream.messages(2)).at(-1).id;
      assert.deepEqual(Object.fromEntries(new URLSearchParams(id)), { "me-a": `1.${epochs["me-a"]}`, "me-b": `1.${epochs["me-b"]}` });
    });
    await publish(gateway, "me-b", {});
    await withSse(gateway, path, { headers: { "last-event-id": id } }, async (stream) => {
      const { frame } = await stream.message();
      assert.deepEqual([frame.event.streamId, frame.cursor], ["me-b", 2]);
    });
    const foreign = await refused(path, { "last-event-id": id.replace(epochs["me-b"], "0000000000000000") });
    assert.deepEqual([foreign.status, foreign.json.stream, foreign.json.reason], [409, "me-b", "epoch"]);
  });

  test("a stream that the id leaves out starts as if there were no id", async () => {
    await fill(gateway, "left-a", 2);
    await fill(gateway, "left-b", 2);
    await withSse(gateway, "/events?stream=left-a&stream=left-b", { headers: { "last-event-id": "left-a=0" } }, async (stream) => {
      const position = await stream.named("position");
      assert.deepEqual(position.body.cursors, { "left-a": 0, "left-b": 2 });
      assert.deepEqual(await cursors(stream, 2), [1, 2]);
    });
  });

  test("one event stream carries fifty streams", async () => {
    const streams = Array.from({ length: 50 }, (_, i) => `fifty-${i}`);
    await Promise.all(streams.map((stream) => fill(gateway, stream, 3)));
    const query = streams.map((stream) => `stream=${stream}`).join("&");
    await withSse(gateway, `/events?${query}&after=0`, {}, async (stream) => {
      const seen = new Map(streams.map((name) => [name, []]));
      for (const { frame } of await stream.messages(150)) seen.get(frame.event.streamId).push(frame.cursor);
      for (const [name, numbers] of seen) assertDense(numbers, 1, 3, name);
    });
  });

  test("a start that is not resolvable is a 409, or a gap event and the end", async () => {
    await fill(gateway, "gone", 6, 3);
    const answer = await refused(at("gone", "/events?after=1"));
    assert.equal(answer.status, 409);
    assert.match(answer.headers["content-type"], /^application\/json\b/);
    assert.match(answer.headers["cache-control"], /no-store/);

    const stream = await openSse(gateway, at("gone", "/events?after=1&gap=event"));
    const gap = await stream.named("gap");
    assert.equal(stream.status, 200);
    assert.match(stream.headers["content-type"], /^text\/event-stream\b/);
    assert.deepEqual(gap.body, answer.json);
    assert.equal(await within(stream.ended, "the end"), "end");
  });

  test("the native client that meets a gap event can go on by it", async (t) => {
    await fill(gateway, "gone-native", 6, 3);
    const url = (query) => `${gateway.base}${at("gone-native", `/events?${query}`)}`;
    const first = new EventSource(url("after=1&gap=event"));
    t.after(() => first.close());
    const gap = await within(new Promise((resolve) => first.addEventListener("gap", (event) => resolve(JSON.parse(event.data)))), "a gap event");
    first.close();
    const second = new EventSource(url(`after=${gap.oldestAvailable - 1}&gap=event`));
    t.after(() => second.close());
    const seen = [];
    second.onmessage = (event) => seen.push(JSON.parse(event.data).cursor);
    await until(() => seen.length === 3, "three events");
    assert.deepEqual(seen, [4, 5, 6]);
  });

  test("HEAD gives the headers and ends", async () => {
    await fill(gateway, "head", 3, 1);
    for (const [path, status] of [
      [at("head", "/events"), 200],
      [at("head", "/events?after=1"), 200],
      [at("unborn-head", "/events"), 200],
      ["/events?stream=head", 200],
      [at("head", "/events?after=0"), 409],
      [at("head", "/events?after=x"), 400],
    ]) {
      const connection = await RawConnection.open(gateway.port);
      connection.write(
        `HEAD ${path} HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\nGET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n`,
      );
      const head = await connection.readAnswer({ isHead: true });
      assert.equal(head.status, status, path);
      if (status === 200) assert.match(head.headers["content-type"], /^text\/event-stream\b/, path);
      if (!/close/i.test(head.headers.connection ?? "")) assert.equal((await connection.readAnswer()).status, 200, path);
      connection.destroy();
    }
    assert.equal(await subscriptionCount(gateway, "head"), 0);
  });

  test("a client that leaves is noticed without an event", async () => {
    await publish(gateway, "leaver", {});
    const stream = await openSse(gateway, at("leaver", "/events"));
    await stream.named("position");
    assert.equal(await subscriptionCount(gateway, "leaver"), 1);

    stream.close();

    await until(async () => (await subscriptionCount(gateway, "leaver")) === 0, "the subscription is gone");
  });

  test("JSON-LD frames are whole documents", async () => {
    await publish(gateway, "linked", '{"a":1}');
    await withSse(gateway, at("linked", "/events?after=0&format=ld%2Bjson"), {}, async (stream) => {
      const { frame } = await stream.message();
      assert.match(frame["@context"], /^https?:\/\/[^/]+\/streamld\/context\.jsonld$/);
      assert.deepEqual(frame.event.payload, { "@type": "@json", "@value": { a: 1 } });
    });
  });

  test("a page and an event stream of one path say that Accept decides", async () => {
    await publish(gateway, "vary", {});
    assert.ok(tokens((await call(gateway, "GET", at("vary", "/events"))).headers.vary).includes("accept"));
    await withSse(gateway, at("vary", "/events"), {}, async (stream) => {
      assert.match(stream.headers["content-type"], /^text\/event-stream/);
    });
    const browser = await withSse(gateway, at("vary", "/events?after=0"), { headers: { accept: "text/event-stream, */*;q=0.1" } }, (stream) =>
      stream.message(),
    );
    assert.equal(browser.frame.cursor, 1);
  });

  test("the text an event stream is made of is UTF-8 whatever was published", async () => {
    await publish(gateway, "utf8", Buffer.from([0xff, 0xfe, 0x00, 0x0d, 0x0a]), { headers: { "content-type": "application/octet-stream" } });
    await publish(gateway, "utf8", '"caf\u00e9 \u{1f600} \u2028"');
    const answer = await exchangeRaw(
      gateway,
      `GET ${at("utf8", "/events?after=0")} HTTP/1.1\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n\r\n`,
    );
    assert.doesNotThrow(() => new TextDecoder("utf-8", { fatal: true }).decode(answer.bytes));
    await withSse(gateway, at("utf8", "/events?after=0"), {}, async (stream) => {
      const [bytes, text] = await stream.messages(2);
      assert.equal(bytes.frame.event.payload["@value"], "//4ADQo=");
      assert.equal(text.frame.event.payload, "caf\u00e9 \u{1f600} \u2028");
    });
  });
});
