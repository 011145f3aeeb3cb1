// engines: sqlite postgres
// builds: broad asan
// load: light
//
// A stream that is closed: whoever reads it, and however, has its last event and then its end.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EventSource } from "eventsource";
import { program, sharedGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { openSse, withoutEpochs, withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const gateway = sharedGateway();
const close = (stream, options) => call(gateway, "POST", at(stream, "/events?close=true"), options);
const closeWith = (stream, payload) => publish(gateway, stream, payload, { query: "?close=true" });

/** Also of a stream that does not exist yet. */
const isFollowed = async (stream) => (await call(gateway, "GET", `/subscriptions?stream=${stream}`)).json.subscriptions.length > 0;

/** Reads an event stream to its end: the numbers of its events, and what it said last. */
async function drain(events) {
  const numbers = [];
  for (;;) {
    const one = await events.next();
    if (one.event === "end") {
      assert.equal(await within(events.ended, "the end of the response"), "end");
      return { numbers, end: { id: withoutEpochs(one.lastEventId), ...JSON.parse(one.data) } };
    }
    if (one.event === undefined) numbers.push(JSON.parse(one.data).cursor);
  }
}

/** Each reads a stream from behind `after` to its end, waits where it has to, and returns the numbers and where the end is. */
const transports = {
  "event stream": (stream, after) =>
    withSse(gateway, at(stream, `/events?after=${after}`), {}, async (events) => {
      const { numbers, end } = await drain(events);
      assert.deepEqual(end, { id: `${end.cursor}`, "@type": "StreamEnded", stream, cursor: end.cursor });
      return { numbers, end: end.cursor };
    }),
  websocket: (stream, after) =>
    withWs(gateway, `?stream=${stream}&after=${after}`, async (socket) => {
      const numbers = [];
      for (;;) {
        const message = await socket.next();
        if (message["@type"] === "ReplicationFrame") numbers.push(message.cursor);
        else {
          assert.deepEqual(message, { "@type": "StreamEnded", stream, cursor: message.cursor });
          return { numbers, end: message.cursor };
        }
      }
    }),
  "long-poll": async (stream, after) => {
    const numbers = [];
    for (let next = after; ;) {
      const page = (await call(gateway, "GET", at(stream, `/events?wait=60&after=${next}`))).json;
      numbers.push(...page.events.map((event) => event.sequence));
      next = page.next;
      if (page.closed) return { numbers, end: next };
    }
  },
};

const situations = {
  "away while it was closed": { after: 1, before: 3, end: closeWith },
  "away while it was closed without an event": { after: 0, before: 3, end: (stream) => close(stream) },
  "waiting when the last event came": { after: 3, before: 3, isLive: true, end: closeWith },
  "waiting when it was closed without an event": { after: 3, before: 3, isLive: true, end: (stream) => close(stream) },
  "waiting for a stream that came closed": { after: 0, before: 0, isLive: true, end: (stream) => close(stream) },
  "beginning at the end": { after: 4, before: 3, end: closeWith },
};

for (const [transport, read] of Object.entries(transports)) {
  describe(transport, () => {
    for (const [name, { after, before, isLive = false, end }] of Object.entries(situations)) {
      test(`a reader ${name}`, async () => {
        const stream = `${transport}-${name}`.replaceAll(" ", "-");
        if (before > 0) await fill(gateway, stream, before);
        let reading;
        if (isLive) {
          reading = read(stream, after);
          await until(() => isFollowed(stream), "the reader waits");
        }
        await end(stream, { last: true });
        const { head } = await streamInfo(gateway, stream);

        const found = await within(reading ?? read(stream, after), "the end", 45); // Before a long-poll's time is over.

        assertDense(found.numbers, after + 1, head);
        assert.equal(found.end, head);
      });
    }
  });
}

describe("a closed stream", () => {
  test("takes no more events, and says so however often it is closed", async () => {
    const last = await call(gateway, "POST", at("job", "/events?close=true&key=k"), { headers: { "idempotency-key": "a" }, body: "1" });
    assert.deepEqual([last.status, last.json], [201, { stream: "job", sequence: 1, closed: true }]);

    const again = await call(gateway, "POST", at("job", "/events?close=true&key=k"), { headers: { "idempotency-key": "a" }, body: "1" });
    assert.deepEqual([again.status, again.json, again.headers["idempotency-replayed"]], [201, last.json, "true"]);
    for (const headers of [{}, { "idempotency-key": "b" }, { "idempotency-key": "b" }, { "if-match": '"1"' }]) {
      const closed = await close("job", { headers });
      assert.deepEqual([closed.status, closed.json], [200, { stream: "job", head: 1, closed: true }]);
    }
    for (const query of ["", "?close=true"]) {
      const refused = await call(gateway, "POST", at("job", `/events${query}`), { body: "2" });
      assert.equal(assertProblem(refused, 409, "stream-closed").head, 1);
    }
    assertProblem(await close("job", { headers: { "if-match": '"7"' } }), 412, "precondition-failed");
    assertProblem(await call(gateway, "POST", at("job", "/events?close=true&key=k")), 400, "invalid-parameter");
  });

  test("ends behind a batch, and behind a message", async () => {
    const headers = { "content-type": "application/x-ndjson" };
    const batch = await call(gateway, "POST", at("batch", "/events?close=true"), { headers, body: "1\n2\n" });
    assert.deepEqual([batch.status, batch.json], [201, { stream: "batch", first: 1, last: 2, closed: true }]);

    await withWs(gateway, "?stream=message&after=0", async (socket) => {
      const { ref, ...published } = await socket.ask({ "@type": "Publish", stream: "message", payload: 1, close: true });
      assert.deepEqual(published, { "@type": "Published", stream: "message", sequence: 1, closed: true }, ref);
      assert.equal((await socket.frame("message")).cursor, 1);
      assert.equal((await socket.typed("StreamEnded")).cursor, 1);
      const refused = await socket.ask({ "@type": "Publish", stream: "message", payload: 2 });
      assert.deepEqual([refused["@type"], refused.type], ["Error", "stream-closed"]);
      const closed = await socket.ask({ "@type": "Publish", stream: "message", close: true });
      assert.deepEqual([closed["@type"], closed.sequence, closed.closed], ["Published", 1, true]);
      // The connection serves others, and the end is told with the ref of who asks again.
      const subscribed = await socket.ask({ "@type": "SubscriptionRequest", stream: "message", after: 1 });
      assert.equal((await socket.typed("StreamEnded")).ref, subscribed.ref);
    });
  });

  test("is told from one that goes on", async () => {
    await fill(gateway, "told", 2);
    const open = await call(gateway, "GET", at("told"));
    assert.ok(!("closed" in open.json));

    await close("told");

    const closed = await call(gateway, "GET", at("told"), { headers: { "if-none-match": open.headers.etag } });
    assert.deepEqual([closed.status, closed.json.closed, closed.json.head], [200, true, 2]);
    const known = await call(gateway, "GET", at("told"), { headers: { "if-none-match": closed.headers.etag } });
    assert.equal(known.status, 304);
    const listed = (await call(gateway, "GET", "/streams?prefix=told")).json.streams;
    assert.deepEqual(listed, [closed.json]);
    const pages = ["limit=1", "after=1&limit=1", "after=2", "last=1", "key=none", "after=0&limit=2"];
    const ends = [];
    for (const query of pages) ends.push((await call(gateway, "GET", at("told", `/events?${query}`))).json.closed ?? false);
    assert.deepEqual(ends, [false, true, true, true, true, true]);
    const trimmed = await call(gateway, "DELETE", at("told", "/events?through=2"));
    assert.equal(trimmed.status, 200);
    assert.equal((await call(gateway, "GET", at("told", "/events"))).json.closed, true);
  });
});

describe("an event stream's end", () => {
  test("comes with each form of id and data", async () => {
    await fill(gateway, "forms", 1);
    await closeWith("forms", "2");
    const { epoch } = await streamInfo(gateway, "forms");
    for (const [query, id] of [
      ["position=none&gap=event", `2.${epoch}`],
      ["gap=event&heartbeat=event", `2.${epoch}`],
      ["id=sequence", "2"],
      ["key=none", `2.${epoch}`],
      ["format=ld%2Bjson", `2.${epoch}`],
    ]) {
      const events = await openSse(gateway, at("forms", `/events?after=0&${query}`));
      const end = await events.named("end");
      assert.deepEqual([end.id, end.body["@type"], end.body.cursor], [id, "StreamEnded", 2], query);
      assert.equal(await within(events.ended, "the end of the response"), "end");
      assert.equal("@context" in end.body, query.includes("json"));

      const back = await openSse(gateway, at("forms", `/events?${query}`), { headers: { "last-event-id": id } });
      assert.equal(back.status, 204, query);
      back.close();
    }
  });

  test("hears nothing of it where each event is taken for one of its own, and is stopped all the same", async () => {
    await fill(gateway, "plain", 2);
    await close("plain");
    for (const query of ["format=payload", "position=id", "position=none"]) {
      const events = await openSse(gateway, at("plain", `/events?after=2&${query}`));
      assert.equal(await within(events.ended, "the end of the response"), "end");
      assert.doesNotMatch(events.text, /event:|data:/, query);
      assert.equal(withoutEpochs(events.parser.lastEventId), "2");

      const back = await openSse(gateway, at("plain", `/events?${query}`), { headers: { "last-event-id": events.parser.lastEventId } });
      assert.equal(back.status, 204, query);
      back.close();
    }
  });

  test("is told of each of several streams, and the last one ends the response", async () => {
    for (const stream of ["first", "second"]) await fill(gateway, stream, 2);
    await close("first");
    await withSse(gateway, "/events?stream=first&stream=second&after=1", {}, async (events) => {
      const first = await events.named("end");
      assert.deepEqual(first.body, { "@type": "StreamEnded", stream: "first", cursor: 2 });
      await closeWith("second", "3");

      const second = await events.named("end");
      assert.deepEqual([second.body.stream, second.body.cursor, withoutEpochs(second.id)], ["second", 3, "first=2&second=3"]);
      assert.equal(await within(events.ended, "the end of the response"), "end");

      const path = "/events?stream=first&stream=second";
      const behind = await openSse(gateway, path, { headers: { "last-event-id": "first=2&second=2" } });
      assert.equal((await behind.message()).frame.cursor, 3);
      assert.equal(await within(behind.ended, "the end of the response"), "end");
      const atTheEnd = await openSse(gateway, path, { headers: { "last-event-id": second.id } });
      assert.equal(atTheEnd.status, 204);
      atTheEnd.close();
    });
  });

  test("stops a browser for good", async () => {
    await fill(gateway, "browser", 2);
    const source = new EventSource(`${gateway.base}/streams/browser/events?after=0`);
    try {
      const seen = [];
      source.addEventListener("message", (event) => seen.push(event.lastEventId));
      source.addEventListener("end", (event) => seen.push(`end ${event.lastEventId}`));
      await until(() => seen.length === 2, "the events");
      await closeWith("browser", "3");

      await until(() => source.readyState === EventSource.CLOSED, "the source has given up");

      assert.deepEqual(seen.map(withoutEpochs), ["1", "2", "3", "end 3"]);
    } finally {
      source.close();
    }
  });
});

test("commands close a stream, read it to its end, and show which have ended", async () => {
  const command = async (words, input = "") => {
    const { code, stdout, stderr } = await run(program, [...words, "--url", gateway.base], { input });
    assert.deepEqual({ code, stderr }, { code: 0, stderr: "" }, words.join(" "));
    return stdout;
  };
  await fill(gateway, "typed", 1);
  const live = command(["tail", "typed", "--after", "0", "--format", "payload"]);
  await until(() => isFollowed("typed"), "the tail begins");
  assert.equal(await command(["publish", "typed", "2", "3", "--close"]), "2\n3\n");
  assert.equal(await live, '{"n":1}\n2\n3\n');
  assert.equal(await command(["tail", "typed", "--after", "1", "--format", "payload"]), "2\n3\n");
  assert.equal(await command(["read", "typed", "--after", "1", "--format", "payload"]), "2\n3\n");
  assert.equal(await command(["publish", "typed-lines", "--ndjson", "--key", "k", "--close"], "1\n2\n3\n"), "1-3\n");
  assert.equal(await command(["publish", "typed-nothing", "--close"]), "");
  assert.equal(await command(["tail", "typed-nothing"]), "");
  await fill(gateway, "typed-open", 1);

  const rows = (await command(["streams", "typed"])).split("\n").slice(1, -1);

  assert.deepEqual(
    rows.map((row) => row.endsWith("closed")),
    [true, true, true, false],
  );
});
