// engines: sqlite
// builds: release
// load: long
//
// What the dashboard works out without a browser.

import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, mock, test } from "node:test";
import { load } from "./support/sources.mjs";

const { EventWindow } = await load("events/event_window.ts");
const { Tail } = await load("events/tail.ts");
const { contentOf, hexDump, sizeOf } = await load("events/content.ts");
const { layOut } = await load("events/json_text.ts");
const { parsePlace } = await load("events/place.ts");
const { searchFor } = await load("events/search.ts");
const { envelopesOf, quotePayload, readEnvelope, readPage } = await load("gateway/event_text.ts");
const { quantile, parseMetrics, total } = await load("activity/metrics.ts");
const { progressOf } = await load("consumers/movement.ts");
const { advance, short } = await load("gateway/pace.ts");
const { Catalogue, compareNames } = await load("streams/catalogue.ts");
const { named } = await load("dom/format.ts");
const { formatRoute, parseRoute } = await load("route.ts");

const event = (sequence, text = "{}") => ({ kind: "event", sequence, createdAt: 0, isSnapshot: false, text });
const events = (first, last, text) => Array.from({ length: last - first + 1 }, (_, i) => event(first + i, text));
const shown = (rows) => rows.map((row) => (row.kind === "event" ? row.sequence : row.text));

describe("a window onto a stream", () => {
  test("says which events are missing, and why", () => {
    const window = new EventWindow(true);

    window.append(events(1, 2));
    window.setOldestAvailable(5);
    window.append([event(5), event(7)]);

    const expected = [1, 2, "Events 3 to 4: trimmed", 5, "Event 6: not received", 7];
    assert.deepEqual(shown(window.rows), expected);
  });

  test("keeps the newest events within its limits", () => {
    const window = new EventWindow(true, { rows: 100, text: 1000 });

    window.append(events(1, 500));
    assert.equal(window.last.sequence, 500);
    assert.ok(window.rows.length <= 110, `${window.rows.length} rows`);
    window.append(events(501, 520, "x".repeat(300)));

    assert.equal(window.last.sequence, 520);
    assert.ok(window.rows.length <= 4, `${window.rows.length} rows of 300 characters`);
  });

  test("lets the newest go for older ones that somebody scrolls back to", () => {
    const window = new EventWindow(true, { rows: 100, text: 1_000_000 });
    window.append(events(201, 300));

    const added = window.prepend(events(151, 200));

    assert.equal(added, 50);
    assert.deepEqual([window.from, window.to, window.last.sequence, window.rows.length], [151, 250, 250, 100]);
  });
});

describe("a tail", () => {
  const tailOf = (of = {}) => {
    const asked = [];
    const client = {
      subscribe(stream, options) {
        const subscription = { state: "catching-up", closed: new Promise(() => {}), close() {} };
        asked.push({ stream, options, subscription });
        return subscription;
      },
    };
    const tail = new Tail(client, { stream: "orders", key: "", search: undefined, ...of }, () => {}, new AbortController().signal);
    const receive = (...sequences) => {
      for (const sequence of sequences) asked.at(-1).options.onEvent({ ...event(sequence), payload: `{"n":${sequence}}` });
    };
    return { tail, asked, receive };
  };

  test("begins with the last events, and goes on behind them after a pause", () => {
    const { tail, asked, receive } = tailOf();

    tail.follow(0);
    receive(51, 52);
    tail.pause("reader");
    tail.follow(60);

    assert.equal(asked[0].options.last, 50);
    assert.equal(asked[1].options.after, 52);
  });

  test("searched for a text goes on behind all that it has seen", () => {
    const { tail, asked, receive } = tailOf({ search: searchFor('"n": 52') });

    tail.follow(0);
    receive(51, 52, 53);
    tail.pause("reader");
    tail.follow(60);

    assert.deepEqual(shown(tail.window.rows), [52]);
    assert.equal(asked[1].options.after, 53);
  });

  test("says that its log is gone, when that was said twice", () => {
    const { tail, asked, receive } = tailOf();
    tail.follow(0);
    Object.assign(asked[0].subscription, { state: "live", epoch: "first" });
    asked[0].options.onState("live");
    receive(1);

    tail.checkLog(undefined);
    assert.deepEqual(shown(tail.window.rows), [1]);
    tail.checkLog(undefined);

    assert.match(shown(tail.window.rows)[0], /was deleted/);
    assert.equal(tail.window.rows.length, 1);
  });

  test("begins anew at the end where it is too far behind", () => {
    const { tail, asked, receive } = tailOf();
    tail.follow(0);
    receive(1, 2);

    tail.keepUp(40_000);
    assert.equal(asked.length, 1, "it catches up with that");
    tail.keepUp(4_000_000);

    assert.equal(asked[1].options.last, 50);
    assert.equal(tail.window.rows.length, 0);
  });

  test("goes on at the oldest event after a gap, and at the end of a log that was replaced", () => {
    const { tail, asked, receive } = tailOf();
    tail.follow(0);
    receive(1);
    const { gap } = asked[0].options;

    assert.deepEqual(gap({ reason: "trimmed", after: 1, oldestAvailable: 9, head: 10 }), { after: 8 });
    receive(9);
    assert.deepEqual(shown(tail.window.rows), [1, "Events 2 to 8: trimmed", 9]);
    assert.deepEqual(gap({ reason: "epoch", after: 9, oldestAvailable: 1, head: 80 }), { after: 30 });
    assert.match(shown(tail.window.rows)[0], /was replaced/);
  });
});

describe("the text of a payload", () => {
  const laidOut = (json) =>
    layOut(json)
      .map(({ text }) => text)
      .join("");

  test("is laid out without a change to its values", () => {
    const json = '{"a":1.0,"a":12345678901234567890,"list":[],"none":{},"text":"{\\"b\\": [1,2]}","deep":[{"x":null}]}';

    const lines = laidOut(json);

    assert.equal(lines.replace(/\n */g, "").replaceAll('": ', '":').replace('\\":[', '\\": ['), json);
    assert.match(lines, /^\{\n {2}"a": 1\.0,\n {2}"a": 12345678901234567890,\n {2}"list": \[\],\n {2}"none": \{\},\n/);
    assert.match(lines, /\n {2}"deep": \[\n {4}\{\n {6}"x": null\n {4}\}\n {2}\]\n\}$/);
  });

  test("is its own text, whatever the key and what is in it are called", () => {
    const envelope = '{"streamId":"s","sequence":1,"key":"\\"payload\\":","createdAt":1,"payload":{"payload":1.10}}';

    assert.equal(readEnvelope(`${envelope}\n`).payload, '{"payload":1.10}');
    const frame = JSON.parse(quotePayload(`{"@type":"ReplicationFrame","cursor":1,"event":${envelope}}`, 2));
    assert.equal(frame.event.payload, '{"payload":1.10}');
  });

  test("is told from those beside it on a page", () => {
    const events = ['{"sequence":1,"payload":"}],\\"after\\":{\\\\"}', '{"sequence":2,"payload":{"a":[{"sequence":3}]}}'];
    const page = readPage(`{"stream":"\\"events\\":[","events":[${events}],"after":0,"next":2,"head":9}`);

    assert.deepEqual(envelopesOf(page.events), events);
    assert.deepEqual([page.next, page.head], [2, 9]);
    assert.deepEqual(envelopesOf(readPage('{"stream":"s","events":[],"after":0,"next":0,"head":0}').events), []);
  });
});

describe("what an event holds", () => {
  const carried = (bytes) => `{"@type":"xsd:base64Binary","@value":"${Buffer.from(bytes).toString("base64")}"}`;

  test("is shown as text where it is one, however long", () => {
    const text = `<a>${"é".repeat(9000)}</a>`;

    assert.deepEqual(contentOf(carried(text)), { form: "text", text });
    assert.deepEqual(contentOf('{"a":1}'), { form: "json", text: '{"a":1}' });
  });

  test("is bytes else, with the letters among them", () => {
    const content = contentOf(carried([0, 1, 0xff, ...Buffer.from("orders")]));

    assert.equal(content.form, "bytes");
    assert.equal(sizeOf(content), 9);
    const dump = hexDump(Buffer.from(content.text, "base64"));
    assert.equal(dump, "000000  00 01 ff 6f 72 64 65 72  ···order\n000008  73                       s");
  });
});

describe("what people look for", () => {
  test("is found whatever its capitals, spaces and escapes", () => {
    const payload = '{"Name":"Jos\\u00e9 Maria","id" : 18,"tags":["a","b"]}';
    const finds = (text) => searchFor(text)(payload);

    assert.deepEqual(["josé", '"id": 18', '["A", "b"]', "José maria"].map(finds), [true, true, true, true]);
    assert.deepEqual(["jose", '"id": 19', "josémaria"].map(finds), [false, false, false]);
    assert.equal(searchFor("  "), undefined);
  });

  test("may be a number or a time, also as the page shows them", () => {
    const now = new Date(2026, 2, 10, 12, 0, 0);
    const from = (start, length = 1000) => ({ start, end: start + length });
    const time = (...parts) => from(new Date(2026, ...parts).getTime());
    const expected = {
      1204: { number: 1204 },
      "1,204": { number: 1204 },
      "11:30": time(2, 10, 11, 30),
      "14:05:09": time(2, 9, 14, 5, 9), // Today that is still to come.
      "2 h ago": from(time(2, 10, 10).start, 1),
      "90 min": from(time(2, 10, 10, 30).start, 1),
      "2026-01-31": time(0, 31),
      "2026-01-31 14:05": time(0, 31, 14, 5),
      "31 Jan 14:05": time(0, 31, 14, 5),
      "31 Jan 2026, 14:05:09": time(0, 31, 14, 5, 9),
      "10 Mar 23:00": time(2, 10, 23),
      "11 Sept": time(8 - 12, 11),
      "2026-01-31T14:05Z": from(Date.UTC(2026, 0, 31, 14, 5)),
      "2026-01-31T14:05:09.25+0100": from(Date.UTC(2026, 0, 31, 13, 5, 9, 250), 1),
    };

    for (const [text, place] of Object.entries(expected)) assert.deepEqual(parsePlace(text, now), place, text);
    assert.throws(() => parsePlace("the end", now), /Enter a sequence number/);
  });
});

describe("figures", () => {
  test("quantiles come from what was measured in between", () => {
    const text = (fast, slow) =>
      `streamld_t_bucket{le="0.001"} ${fast}\nstreamld_t_bucket{le="0.002"} ${fast + slow}\nstreamld_t_bucket{le="+Inf"} ${fast + slow}\nstreamld_t_count ${fast + slow}\n`;
    const before = parseMetrics(text(1000, 0));
    const now = parseMetrics(text(1050, 50));

    assert.ok(Math.abs(quantile(before, now, "t", 0.5) - 0.001) < 1e-9);
    assert.ok(Math.abs(quantile(before, now, "t", 0.75) - 0.0015) < 1e-9);
    assert.equal(quantile(now, now, "t", 0.5), undefined);
  });

  test("a metric's labels are added up, but not another metric's", () => {
    const metrics = parseMetrics('# HELP x y\nstreamld_x{by="a"} 1\nstreamld_x{by="b"} 2\nstreamld_x_total 9\n');

    assert.equal(total(metrics, "x"), 3);
  });

  test("a consumer's movement is told from its own and the head's", () => {
    const pace = (perSecond) => ({ perSecond });

    assert.equal(progressOf(0, pace(0), pace(5)).movement, "at-head");
    assert.equal(progressOf(900, pace(0), pace(5)).movement, "standing-still");
    assert.equal(progressOf(900, pace(5), pace(50)).words, "Lag growing by 45 events/s");
    assert.equal(progressOf(900, pace(15), pace(5)).words, "Catching up, 2 min left");
    assert.equal(progressOf(9, pace(100), pace(100)).movement, "keeping-up");
  });

  test("a pace forgets what was long ago", () => {
    let pace = advance(undefined, 0, 0);
    for (let at = 1000; at <= 10_000; at += 1000) pace = advance(pace, at, at); // 1000 a second
    assert.equal(pace.perSecond, 1000);

    for (let at = 11_000; at <= 25_000; at += 1000) pace = advance(pace, 10_000, at); // Silence.

    assert.equal(pace.perSecond, 0);
  });

  test("the pace of events is that of the last two seconds", () => {
    let pace;
    for (let at = 0; at <= 10_000; at += 2000) pace = advance(pace, at, at, short);
    assert.equal(pace.perSecond, 1000);

    assert.equal(advance(pace, 10_000, 12_000, short).perSecond, 0);
  });
});

describe("the catalogue of streams", () => {
  const signal = new AbortController().signal;
  let names;

  beforeEach(() => {
    const pageOf = (url) => {
      const asked = new URL(url).searchParams;
      const [after, prefix, limit] = [asked.get("after") ?? "", asked.get("prefix") ?? "", Number(asked.get("limit"))];
      const rest = names.filter((name) => name > after && name.startsWith(prefix));
      const streams = rest.slice(0, limit).map((stream) => ({ stream, head: 1, count: 1, createdAt: 0 }));
      return { streams, ...(rest.length > limit && { next: streams.at(-1).stream }) };
    };
    mock.method(globalThis, "fetch", async (url) => Response.json(pageOf(url)));
    globalThis.document = { baseURI: "http://gateway/" };
  });

  afterEach(() => {
    mock.restoreAll();
    delete globalThis.document;
  });

  test("finds a new stream by the beginning of its name, however many there are", async () => {
    const catalogue = new Catalogue();
    names = Array.from({ length: 2500 }, (_, i) => `s${10_000 + i}`);
    for (let i = 0; i < 3; i += 1) await catalogue.readNext(signal);
    names.push("t-new");

    await catalogue.refresh([], "t-", signal);

    assert.equal(catalogue.entries.at(-1).info.stream, "t-new");
    assert.equal(catalogue.entries.length, 2501);
  });

  test("learns what is new and forgets what is gone, a page at a time", async () => {
    const catalogue = new Catalogue();
    const round = async () => {
      for (let i = 0; i < 3; i += 1) await catalogue.readNext(signal);
      return catalogue.entries.map(({ info }) => info.stream);
    };

    names = Array.from({ length: 2500 }, (_, i) => `s${10_000 + i * 2}`);
    assert.deepEqual(await round(), names);
    names = names
      .filter((_, i) => i % 5 > 0)
      .concat("s10001", "s10003", "t")
      .sort();
    await round();

    assert.deepEqual(await round(), names);
    assert.ok(catalogue.isComplete);
  });
});

describe("names and addresses", () => {
  test("streams are sorted as the gateway does it, by their bytes", () => {
    const names = ["a", "a\u{1F600}", "a\uFFFD", "a/b", "ab", "é", "z"];

    const byBytes = [...names].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));

    assert.deepEqual([...names].sort(compareNames), byBytes);
  });

  test("a name that begins or ends with a space is seen to do so", () => {
    assert.deepEqual(["a b", " ", "a "].map(named), ["a b", '" "', '"a "']);
  });

  test("an address leads back to the view that it was made for", () => {
    const routes = [
      { view: "streams", search: "a&b", order: "rate" },
      { view: "events", stream: "a/b?c#d%", key: "é&", find: '"a": 1', at: 12 },
      { view: "events", stream: "orders", key: "", find: "", at: undefined },
      { view: "consumers", stream: "100%" },
      { view: "range", stream: "orders" },
      { view: "readers", stream: "", order: "lag" },
      { view: "readers", stream: "a/b", order: "since", search: "ada & co" },
      { view: "activity" },
      { view: "overview" },
      { view: "schema", stream: "a/b" },
    ];

    for (const route of routes) assert.deepEqual(parseRoute(formatRoute(route)), route);
  });
});
