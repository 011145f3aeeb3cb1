// engines: sqlite
// builds: broad release
//
// The pure parts of the client, without any connection.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { importSource } from "./support/sources.mjs";

const state = await importSource("readers/subscription_state.ts");
const { explain, unreachable } = await importSource("errors.ts");
const { retryDelay } = await importSource("connection/backoff.ts");
const { renewalDelay } = await importSource("auth/credentials.ts");
const { shareOut } = await importSource("transports/event_stream_request.ts");
const { eventStreamParser, readId, writeId } = await importSource("transports/event_stream_parser.ts");

/** As it is sent: what is undefined is not said. */
const nextStart = (progress) => JSON.parse(JSON.stringify(state.nextStart(progress)));

/** Accepted behind 10 of a log, with request 1. */
const accepted = () => state.accept(state.ask(state.begin({ after: 10 }), 1), { after: 10, epoch: "e1" });

describe("how a subscription moves on", () => {
  it("asks as it was told until it stands somewhere, then for what is behind its cursor", () => {
    const begun = state.begin({ last: 5 });
    const running = state.accept(state.ask(begun, 1), { after: 95, epoch: "e1" });

    assert.deepEqual(nextStart(begun), { last: 5 });
    assert.deepEqual(nextStart(state.stop(begun, "connecting")), { last: 5 }, "never accepted");
    assert.deepEqual(nextStart(state.stop(state.advance(running, 96), "connecting")), { after: 96, epoch: "e1" });
  });

  it("takes the next event, drops a repeated one, and notices a missing one", () => {
    const progress = state.advance(accepted(), 11);

    assert.equal(state.judge(progress, 12, false), "next");
    assert.equal(state.judge(progress, 11, false), "stale");
    assert.equal(state.judge(progress, 13, false), "missing");
    assert.equal(state.judge(progress, 13, true), "next", "a filter leaves numbers out");
  });

  it("drops what an earlier request still brings", () => {
    const askedAgain = state.ask(accepted(), 2);

    assert.equal(state.judge(askedAgain, 11, false), "stale");
    assert.equal(state.advance(askedAgain, 11).cursor, 10);
    assert.equal(state.catchUp(askedAgain, 11), askedAgain);
  });

  it("tells where it is", () => {
    const begun = state.begin({});
    const caughtUp = state.catchUp(accepted(), 10);

    assert.equal(begun.state, "connecting");
    assert.equal(accepted().state, "catching-up");
    assert.equal(caughtUp.state, "live");
    assert.equal(state.accept(state.ask(caughtUp, 2), { after: 10 }).state, "live", "asked again while live");
    assert.equal(state.stall(caughtUp).state, "connecting");
    assert.equal(state.accept(state.stall(caughtUp), { after: 10 }).state, "catching-up");
  });

  it("starts anew behind a gap, in the log that the gap named", () => {
    const gap = { reason: "epoch", epoch: "e2", head: 7, oldestAvailable: 5 };
    const met = state.stop(accepted(), "recovering");
    const recovering = state.goOn(met, "recover", gap);

    assert.deepEqual(nextStart(recovering), { from: "snapshot" });
    assert.deepEqual(nextStart(state.goOn(met, "oldest", gap)), { after: 4, epoch: "e2" });
    assert.deepEqual(nextStart(state.goOn(met, "oldest", { epoch: "e2", head: 7 })), { after: 7, epoch: "e2" }, "none is left");
    assert.deepEqual(nextStart(state.goOn(met, { after: 3 }, gap)), { after: 3, epoch: "e2" });
    assert.equal(state.accept(state.ask(recovering, 2), { after: 2, epoch: "e2" }).state, "recovering");
    assert.equal(state.accept(state.ask(recovering, 2), { after: 2, epoch: "e2" }).cursor, 2, "back before 10");
  });

  it("takes part in a request for the same that is not answered", () => {
    const asked = (start) => state.ask(state.begin(start), 1);

    assert.equal(state.canAskAlong(state.begin({ last: 5 }), asked({ last: 5 })), true);
    assert.equal(state.canAskAlong(state.begin({}), state.begin({})), true);
    assert.equal(state.canAskAlong(state.begin({}), asked({})), false, "it may have begun before now");
    assert.equal(state.canAskAlong(state.begin({ after: 10 }), accepted()), false);
    assert.equal(state.askAlong(state.begin({ last: 5 }), asked({ last: 5 })).ref, 1);
  });

  it("joins another subscription only where it misses nothing", () => {
    const at = (cursor, epoch = "e1") => state.catchUp({ ...accepted(), epoch }, cursor);

    assert.equal(state.canJoin(at(20), at(20)), true);
    assert.equal(state.canJoin(at(21), at(20)), true, "it drops 21 when it comes again");
    assert.equal(state.canJoin(at(19), at(20)), false);
    assert.equal(state.canJoin(at(20, "e2"), at(20)), false);
    assert.equal(state.canJoin(accepted(), at(10)), false, "not live yet");
    assert.equal(state.canJoin(at(20), state.ask(at(20), 9)), false, "nobody knows what that one gets");
  });
});

describe("the time between tries", () => {
  const limits = { minimum: 500, maximum: 30_000 };

  it("doubles up to the maximum, and is spread over its upper half", () => {
    const ranges = [0, 1, 2, 6, 60].map((failures) => [retryDelay(failures, limits, 0), retryDelay(failures, limits, 1)]);

    assert.deepEqual(ranges, [
      [0, 500],
      [500, 1000],
      [1000, 2000],
      [15_000, 30_000],
      [15_000, 30_000],
    ]);
  });
});

describe("the renewal of a token", () => {
  const token = (claims) => `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.sig`;

  it("comes before it expires, and never for one that does not say when", () => {
    assert.equal(renewalDelay(token({ exp: 4600, name: "Zoë ÿþ?>" }), 1_000_000), 3_570_000);
    assert.equal(renewalDelay(token({ exp: 1008 }), 1_000_000), 6000);
    assert.equal(renewalDelay(token({ exp: 900 }), 1_000_000), undefined, "the gateway's clock may differ");
    assert.equal(renewalDelay(token({ exp: 1e9 }), 0), 2 ** 31 - 1, "as far as a timer goes");
    assert.equal(renewalDelay(token({}), 1_000_000), undefined);
    assert.equal(renewalDelay("opaque", 1_000_000), undefined);
  });
});

describe("a gateway that cannot be reached", () => {
  const near = "http://127.0.0.1:8080/";
  const asks = (...given) => explain(unreachable, ...given).includes("local network");

  it("may be one that Chrome asks about", () => {
    assert.ok(asks(near, "https://shop.example"));
    assert.ok(asks("http://gateway.local/", "https://shop.example"));
    assert.ok(!asks(near, "http://localhost:5173"));
    assert.ok(!asks("https://events.example/", "https://shop.example"));
    assert.ok(!asks(near, undefined), "no page");
    assert.equal(explain("closed with 1012", near, "https://shop.example"), "closed with 1012");
  });
});

describe("an event stream's text", () => {
  const text = 'retry: 1800\nevent: position\nid: 4.0123456789abcdef\ndata: {"cursor":4}\n\n:\n:\nid: 5\ndata: {"a":"b: c"}\n\n';

  it("gives the same blocks however it is cut", () => {
    const whole = eventStreamParser()(text);
    const parse = eventStreamParser();
    const pieces = [...text].flatMap((letter) => parse(letter));

    assert.deepEqual(whole, pieces);
    assert.deepEqual(whole[0], { event: "position", id: "4.0123456789abcdef", data: '{"cursor":4}', retry: 1800 });
    assert.deepEqual(whole[1], { event: "message", id: "5", data: '{"a":"b: c"}', retry: undefined });
  });

  it("has ids that say the position in one stream or in several", () => {
    const places = new Map([
      ["a/b c&d=ü", { cursor: 41, epoch: "0123456789abcdef" }],
      ["new", { cursor: 0, epoch: undefined }],
    ]);

    assert.equal(writeId([...places]), "a%2Fb+c%26d%3D%C3%BC=41.0123456789abcdef&new=0");
    assert.deepEqual(readId(writeId([...places]), [...places.keys()]), places);
    assert.equal(writeId([["s", { cursor: 41, epoch: undefined }]]), "41");
    assert.deepEqual(readId("41", ["s"]), new Map([["s", { cursor: 41, epoch: undefined }]]));
  });
});

describe("what shares an event stream", () => {
  const place = { cursor: 1, epoch: undefined };
  const names = (groups) => groups.map((group) => group.map(({ asked }) => asked.stream));

  it("has a position and the same key", () => {
    const streams = [
      { asked: { stream: "a" }, place },
      { asked: { stream: "new" }, place: undefined },
      { asked: { stream: "b", key: "k" }, place },
      { asked: { stream: "c" }, place },
      { asked: { stream: "d", key: "k" }, place },
    ];

    assert.deepEqual(names(shareOut(streams)), [["a", "c"], ["new"], ["b", "d"]]);
  });

  it("fits into the head of a request", () => {
    const streams = Array.from({ length: 30 }, (_, i) => ({ asked: { stream: `${i}${"ü".repeat(100)}` }, place }));

    const groups = shareOut(streams);

    assert.equal(groups.flat().length, 30);
    for (const group of groups) assert.ok(encodeURIComponent(names([group])[0].join("")).length < 4000);
    assert.equal(groups.length, 5);
  });
});
