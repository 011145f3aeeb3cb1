// engines: sqlite postgres
// builds: quick asan
//
// Reading back: pages, ranges and single events.

import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, assertSequences, at, call, epochPattern, fill, publish, readAll, tokens } from "../../support/http.mjs";
import { within } from "../../support/wait.mjs";

describe("pages", () => {
  const gateway = sharedGateway();

  test("a page has its members, its Link to the next and its cache rules", async () => {
    await fill(gateway, "paged", 7);

    const first = await call(gateway, "GET", at("paged", "/events?limit=3"));
    const numbers = first.json.events.map((event) => event.sequence);
    let answer = first;
    let requests = 1;
    while (answer.link("next")) {
      const next = new URL(answer.link("next"), `${gateway.base}${at("paged", "/events")}`);
      answer = await call(gateway, "GET", next.pathname + next.search);
      numbers.push(...answer.json.events.map((event) => event.sequence));
      requests += 1;
    }

    assert.deepEqual(Object.keys(first.json), ["stream", "epoch", "events", "after", "next", "head", "oldestAvailable"]);
    assert.match(first.json.epoch, epochPattern);
    const { stream, after, next, head, oldestAvailable } = first.json;
    assert.deepEqual({ stream, after, next, head, oldestAvailable }, { stream: "paged", after: 0, next: 3, head: 7, oldestAvailable: 1 });
    assert.ok(tokens(first.headers.vary).includes("accept"), first.headers.vary);
    assert.equal(first.headers["cache-control"], "no-cache");
    assert.match(first.headers["content-type"], /^application\/json\b/);
    assert.equal(first.link("http://www.w3.org/ns/json-ld#context"), "/streamld/context.jsonld");
    assertDense(numbers, 1, 7);
    assert.equal(requests, 3);
    assert.equal(answer.json.next, 7);
  });

  test("a page begins at the first surviving event, and with strict=false accepts a cursor beyond the head", async () => {
    await fill(gateway, "trimmed-page", 100, 80);

    const seen = [];
    let after = 0;
    let page;
    do {
      page = (await call(gateway, "GET", at("trimmed-page", `/events?after=${after}&limit=10`))).json;
      assert.equal(page.after, after);
      assert.equal(page.oldestAvailable, 81);
      seen.push(...page.events.map((event) => event.sequence));
      after = page.next;
    } while (page.next < page.head);
    const beyond = (await call(gateway, "GET", at("trimmed-page", "/events?after=500&strict=false"))).json;

    assertDense(seen, 81, 100);
    assert.deepEqual([beyond.events, beyond.after, beyond.next, beyond.head], [[], 500, 500, 100]);
  });

  test("a page of a stream without events has no oldestAvailable", async () => {
    await call(gateway, "PUT", at("page-of-none"));
    await fill(gateway, "page-of-trimmed", 3, 3);

    const none = (await call(gateway, "GET", at("page-of-none", "/events"))).json;
    const trimmed = (await call(gateway, "GET", at("page-of-trimmed", "/events"))).json;

    assert.deepEqual({ ...none, epoch: "" }, { stream: "page-of-none", epoch: "", events: [], after: 0, next: 0, head: 0 });
    assert.deepEqual(
      { ...trimmed, epoch: "" },
      { stream: "page-of-trimmed", incomplete: ["trimmed"], epoch: "", events: [], after: 3, next: 3, head: 3 },
    );
  });

  test("the last event is the head's, whatever is published meanwhile", async () => {
    await publish(gateway, "newest", 1, { query: "?key=k" });
    let isOver = false;
    const writers = Array.from({ length: 4 }, async () => {
      while (!isOver) await publish(gateway, "newest", 1, { query: "?key=k" });
    });
    try {
      for (let n = 0; n < 300; n += 1) {
        const query = ["last=1", "last=1&key=k&wait=5", "last=1&wait=0"][n % 3];
        const { events, head, next } = (await call(gateway, "GET", at("newest", `/events?${query}`))).json;
        assert.deepEqual([events.at(-1).sequence, next], [head, head], query);
      }
    } finally {
      isOver = true;
      await Promise.all(writers);
    }
  });

  test("last, from, key, consumer and limit choose what a page shows", async () => {
    for (let n = 1; n <= 10; n += 1) {
      await publish(gateway, "chosen", { n }, { query: `?key=${n % 2 ? "odd" : "even"}${n === 4 || n === 6 ? "&snapshot=true" : ""}` });
    }
    await call(gateway, "PUT", at("chosen", "/consumers/c"), { body: '{"offset":7}' });
    const numbers = async (query) => (await call(gateway, "GET", at("chosen", `/events?${query}`))).json.events.map((event) => event.sequence);

    assert.deepEqual(await numbers("last=3"), [8, 9, 10]);
    assert.deepEqual(await numbers("last=5&limit=2"), [6, 7]);
    assert.deepEqual(await numbers("last=50"), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    assert.deepEqual(await numbers("last=2&key=odd"), [7, 9]);
    assert.deepEqual(await numbers("key=even"), [2, 4, 6, 8, 10]);
    assert.deepEqual(await numbers("key=nobody"), []);
    assert.deepEqual(await numbers("after=4&key=even&limit=2"), [6, 8]);
    assert.deepEqual(await numbers("from=snapshot"), [6, 7, 8, 9, 10]);
    // The newest snapshot of that key: what rebuilds it. No snapshot: from its oldest event.
    assert.deepEqual(await numbers("from=snapshot&key=even"), [6, 8, 10]);
    assert.deepEqual(await numbers("from=snapshot&key=odd"), [1, 3, 5, 7, 9]);
    assert.deepEqual(await numbers("consumer=c"), [8, 9, 10]);
    assert.deepEqual(await numbers("consumer=new"), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    assert.deepEqual(await numbers("limit=5000"), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  test("from=snapshot without a snapshot begins at the oldest event", async () => {
    await fill(gateway, "no-snapshot", 5, 2);

    const page = (await call(gateway, "GET", at("no-snapshot", "/events?from=snapshot"))).json;

    assert.deepEqual(
      page.events.map((event) => event.sequence),
      [3, 4, 5],
    );
  });

  test("a page that a key filters scans to the head where it is not full", async () => {
    for (let n = 1; n <= 6; n += 1) await publish(gateway, "scanned", { n }, { query: n === 2 ? "?key=rare" : "" });

    const page = (await call(gateway, "GET", at("scanned", "/events?key=rare"))).json;
    const full = (await call(gateway, "GET", at("scanned", "/events?key=rare&limit=1"))).json;

    assert.deepEqual([page.events.length, page.next, page.head], [1, 6, 6]);
    assert.deepEqual([full.events.length, full.next, full.head], [1, 2, 6]);
  });

  test("without a limit a page has 100 events, and at most 1000", async () => {
    await fill(gateway, "long", 1100);

    const plain = (await call(gateway, "GET", at("long", "/events"))).json;
    const most = (await call(gateway, "GET", at("long", "/events?limit=1001"))).json;
    const last = (await call(gateway, "GET", at("long", "/events?last=300"))).json;

    assert.deepEqual([plain.events.length, plain.next], [100, 100]);
    assert.deepEqual([most.events.length, most.next], [1000, 1000]);
    assert.deepEqual([last.events.length, last.events[0].sequence], [300, 801]);
  });

  test("NDJSON gives the whole range, one envelope a line, with or without bounds", async () => {
    await fill(gateway, "range", 2500, 20);

    const answer = await call(gateway, "GET", at("range", "/events"), { headers: { accept: "application/x-ndjson" } });
    const lines = answer.text.split("\n");
    const some = await readAll(gateway, "range", { after: 2490, query: "&limit=4" });
    const newest = await readAll(gateway, "range", { query: "last=1200" });

    assert.match(answer.headers["content-type"], /^application\/x-ndjson\b/);
    assert.ok(tokens(answer.headers.vary).includes("accept"));
    assert.equal(lines.pop(), "", "the last line ends too");
    assertDense(
      lines.map((line) => JSON.parse(line).sequence),
      21,
      2500,
    );
    assert.match(lines[0], /^\{"streamId":"range","sequence":21,"isSnapshot":false,"createdAt":\d+,"createdAtMs":\d+,"payload":\{"n":21\}\}$/);
    assertSequences(some, 2491, 2494);
    assertSequences(newest, 1301, 2500);
  });

  test("one event is a 200, a 404 where it never was, a 410 where it was trimmed", async () => {
    await fill(gateway, "single", 5, 2);
    const get = (n, stream = "single") => call(gateway, "GET", at(stream, `/events/${n}`));

    assert.equal((await get(3)).json.sequence, 3);
    assertProblem(await get(0), 404, "unknown-event");
    assertProblem(await get(6), 404, "unknown-event");
    assertProblem(await get(1), 410, "event-gone");
    assertProblem(await get(2), 410, "event-gone");
    assertProblem(await get(1, "single-never"), 404, "unknown-stream");
  });

  test("pages and events as JSON-LD carry a context and wrap plain payloads", async () => {
    await publish(gateway, "linked", '{"a":1}');
    await publish(gateway, "linked", '{"@context":{"b":"urn:b"},"b":2}', { headers: { "content-type": "application/ld+json" } });
    await publish(gateway, "linked", "raw", { headers: { "content-type": "text/plain" } });

    const page = await call(gateway, "GET", at("linked", "/events"), { headers: { accept: "application/ld+json" } });
    const single = await call(gateway, "GET", at("linked", "/events/1"), { headers: { accept: "application/ld+json" } });

    assert.match(page.headers["content-type"], /^application\/ld\+json\b/);
    assert.ok(page.json["@context"], page.text);
    assert.deepEqual(
      page.json.events.map((event) => event.payload),
      [
        { "@type": "@json", "@value": { a: 1 } },
        { "@context": { b: "urn:b" }, b: 2 },
        { "@type": "xsd:base64Binary", "@value": "cmF3" },
      ],
    );
    assert.ok(single.json["@context"], single.text);
  });
});

test("a client that ends its own side gets a whole range all the same", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "range", 5000);
  const socket = net.connect({ port: gateway.port, host: "127.0.0.1", allowHalfOpen: true });
  let received = "";
  socket.on("data", (bytes) => (received += bytes.toString("latin1")));

  socket.end(`GET ${at("range", "/events")} HTTP/1.1\r\nHost: 127.0.0.1:${gateway.port}\r\nAccept: application/x-ndjson\r\n\r\n`);

  await within(once(socket, "end"), "the end of the answer");
  assert.match(received, /"sequence":5000,/);
  assert.ok(received.endsWith("\r\n0\r\n\r\n"), "the last chunk");
});
