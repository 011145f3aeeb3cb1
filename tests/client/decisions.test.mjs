// engines: sqlite
// builds: broad release
//
// The tables of the client's pure decisions: where a reader goes, what a connection does next, and what a token means.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { jwt } from "../support/credentials.mjs";
import { importSource } from "./support/sources.mjs";

const { place } = await importSource("subscriptions/placement.ts");
const { chooseTransport } = await importSource("connection/transport_choice.ts");
const { judgeToken } = await importSource("auth/token_change.ts");
const { begin } = await importSource("readers/subscription_state.ts");

function reader({ start = { last: 5 }, view = {}, subject = { stream: "s" }, staleness = "", filter, sharesEagerly = false, ...progress } = {}) {
  return { subject, view, staleness, filter, sharesEagerly, nextStart: start, progress: { ...begin(start), ...progress } };
}
const live = (options) => reader({ state: "live", isAccepted: true, ref: 1, cursor: 10, epoch: "e", ...options });
const keyed = (key, options, make = live) => make({ view: { key }, filter: {}, ...options });
const chart = (view, options) => reader({ view, filter: {}, sharesEagerly: true, cursor: 7, epoch: "e", ...options });
const on = (...readers) => ({ readers, isMerged: false, isFull: false, usesHttp: false });
const merged = (...readers) => ({ ...on(...readers), isMerged: true });
const overSse = (connection) => ({ ...connection, usesHttp: true });
const keys = (count, make) => Array.from({ length: count }, (_, index) => on(keyed(`${index}`, {}, make)));

describe("a new reader", () => {
  for (const [title, own, connections, expected] of [
    ["uses a free connection", reader(), [on(live()), on()], "connect 1"],
    ["skips a full connection", reader(), [{ ...on(), isFull: true }], "connect 1"],
    ["joins a pending request with its start and view", reader(), [on(), on(reader({ ref: 1 }))], "join 1"],
    ["does not join another start", reader(), [on(reader({ start: { last: 6 } }))], "connect 1"],
    ["does not join another view", reader(), [on(keyed("a", {}, reader))], "connect 1"],
    ["for new events does not join a request that was sent", reader({ start: {} }), [on(reader({ start: {}, ref: 1 }))], "connect 1"],
    ["with a filter loads beside 15 others", keyed("a", {}, reader), keys(15, reader), "connect 15"],
    ["with a filter waits while 16 others load", keyed("a", {}, reader), keys(16, reader), "wait 0"],
    ["without a filter does not wait", reader(), keys(16, reader), "connect 16"],
    ["of a chart widens another chart's subscription", chart({ key: "a" }), [on(), on(chart({}))], "widen 1"],
    ["of a chart leaves other readers alone", chart({}), [on(keyed("a"))], "connect 1"],
    ["of a chart does not share with another epoch", chart({}), [on(chart({}, { epoch: "f" }))], "connect 1"],
    ["of a chart shares an equal inexact filter", chart({ where: "x" }, { filter: undefined }), [on(chart({ where: "x" }))], "widen 0"],
    ["of a chart does not apply an inexact filter", chart({ where: "x" }, { filter: undefined }), [merged(chart({ where: "x" }))], "connect 1"],
  ])
    it(title, () => assert.equal(place(own, connections).join(" "), expected));
});

describe("a live reader", () => {
  const pattern = (after) => live({ subject: { match: "*" }, start: { after }, cursor: undefined });
  const conflated = () => live({ view: { where: "x", conflate: "1s" } });
  for (const [title, own, others, expected, wrap = (connection) => connection] of [
    ["joins an earlier one with its view", live(), [on(live())], "join 0"],
    ["does not join one that is ahead", live(), [on(live({ cursor: 11 }))], "wait 1"],
    ["does not join one with other staleness", live(), [on(live({ staleness: "stale" }))], "wait 1"],
    ["of a table does not join a list", live({ latestThrough: 0 }), [on(live())], "wait 1"],
    ["of a pattern joins at the same position", pattern("p"), [on(pattern("p"))], "join 0"],
    ["of a pattern does not join at another position", pattern("p"), [on(pattern("q"))], "wait 1"],
    ["with a conflated condition stays alone", conflated(), [on(conflated())], "wait 1"],
    ["keeps its filter on the 15th connection", keyed("a"), keys(14), "wait 14"],
    ["merges its filter on the 16th connection", keyed("a"), keys(15), "widen 0"],
    ["merges its filter on the fourth over SSE", keyed("a"), keys(3), "widen 0", overSse],
    ["prefers a merged subscription", keyed("a"), [on(keyed("b")), merged(keyed("c"))], "widen 1"],
    ["with a key does not receive the whole stream", keyed("a"), [merged(live({ view: { where: "x" }, filter: {} }))], "wait 1"],
    ["does not merge with another epoch", keyed("a"), [merged(keyed("b", { epoch: "f" }))], "wait 1"],
    ["stays in a merged subscription", keyed("a"), [on(keyed("a"))], "wait 1", (connection) => ({ ...connection, isMerged: true })],
  ])
    it(title, () => assert.equal(place(own, [...others, wrap(on(own))]).join(" "), expected));

  it("does not move to a later connection", () => {
    const own = live();
    assert.deepEqual(place(own, [on(own), on(live())]), ["wait", 0]);
  });
});

describe("a connection", () => {
  const transports = ["shared", "websocket", "sse", "polling"];
  const usual = { transports, retry: { minimum: 100, maximum: 5000 }, canShare: false, canRenew: true, random: 0.5 };
  const lost = (end) => ({ type: "lost", reason: "", ...end });
  const [start, served, blocked] = [{ type: "start" }, { type: "served" }, lost({ mayBeBlocked: true })];
  // A state is its transport, failures and tests.
  for (const [title, before, event, context, after, action] of [
    ["starts with the best transport", "polling 0 2", start, {}, "websocket 0 0", "open"],
    ["starts with the worker if it may", "sse 0 0", start, { canShare: true, lastTransport: "sse" }, "shared 0 0", "open"],
    ["starts with the fallback that has worked", "sse 2 0", start, { lastTransport: "polling" }, "polling 2 0", "open"],
    ["starts over after three failures", "polling 3 0", start, { lastTransport: "polling" }, "websocket 3 0", "open"],
    ["leaves a blocked transport at once", "websocket 0 0", blocked, {}, "sse 0 0", "open"],
    ["retries a WebSocket that has worked", "websocket 2 0", blocked, { lastTransport: "websocket" }, "websocket 3 0", "wait 300"],
    ["leaves that WebSocket after three failures", "websocket 3 0", blocked, { lastTransport: "websocket" }, "sse 3 0", "open"],
    ["leaves blocked SSE although a publish has worked", "sse 0 0", blocked, { lastTransport: "sse" }, "polling 0 0", "open"],
    ["waits after the last transport", "polling 0 0", blocked, {}, "polling 1 0", "wait 50"],
    ["waits as long as the gateway asks", "sse 0 0", lost({ mayBeBlocked: true, retryAfter: 2000 }), {}, "sse 1 0", "wait 2000"],
    ["waits at most the maximum", "sse 0 0", lost({ retryAfter: 9000 }), {}, "sse 1 0", "wait 5000"],
    ["waits the maximum while offline", "sse 0 0", lost(), { isOffline: true }, "sse 1 0", "wait 5000"],
    ["keeps its transport after a refusal", "sse 0 0", lost({ mayBeBlocked: true, isRefused: true }), {}, "sse 1 0", "wait 50"],
    ["closes if it cannot renew a refused credential", "sse 0 0", lost({ isRefused: true }), { canRenew: false }, "sse 0 0", "close"],
    ["does not reconnect without work", "sse 0 0", blocked, { isIdle: true }, "sse 0 0", "idle"],
    ["does not test the worker", "websocket 2 0", served, {}, "websocket 0 0", "keep"],
    ["tests the better transports soon", "polling 2 0", served, {}, "polling 0 0", "test 1000 websocket,sse"],
    ["tests them less often after a failure", "sse 0 0", { type: "tested" }, {}, "sse 0 1", "test 30000 websocket"],
    ["finally tests them every ten minutes", "sse 0 8", { type: "tested" }, {}, "sse 0 9", "test 600000 websocket"],
    ["switches to one that has passed", "polling 0 0", { type: "tested", transport: "sse" }, {}, "sse 0 1", "open"],
  ])
    it(title, () => {
      const [transport, failures, tests] = before.split(" ");
      const result = chooseTransport({ transport, failures: Number(failures), tests: Number(tests) }, event, { ...usual, ...context });
      assert.deepEqual(
        result.map((part) => Object.values(part).join(" ")),
        [after, action],
      );
    });
});

describe("a new token", () => {
  // Each row lists the results of the token function in order. `-` stands for a missing token, and `x1` for an opaque
  // token. Any other word is a JWT, and its letters are the `sub`. A trailing `!` means that `renewToken()` made the call.
  function tokenOf(word) {
    const [, sub] = /^([a-z]*)/.exec(word);
    if (word === "-") return undefined;
    return sub === "x" ? word : jwt("HS256", "key", { sub: sub || undefined, jti: word });
  }
  const [writes, views, watches, links, presence] = ["rejectsWrites", "resetsViews", "refreshesWatches", "replacesLinks", "endsPresence"];
  for (const [title, results, expected] of [
    ["is a logout", "ann -!", [writes, views, watches, links, presence]],
    ["is a logout after the token has lapsed", "x1 - -!", [writes, views, watches]],
    ["is no second logout", "ann -! -!", []],
    ["is no logout for a visitor", "- -!", []],
    ["is no logout if the client has asked by itself", "ann -", [links, presence]],
    ["has another sub", "ann bob", [writes, views, watches, links, presence]],
    ["has another sub after a logout", "ann -! bob!", [writes, views, watches, links]],
    ["has another sub after an opaque token", "ann x1 bob", [writes, views, watches, links]],
    ["is the first after a logout", "ann -! - ann2", [views, watches, links]],
    ["is opaque and requested", "x1 x2!", [views, watches, links]],
    ["lacks a sub and is requested", "1 2!", [views, watches]],
    ["follows one without a sub and is requested", "1 ann!", [views, watches, links, presence]],
    ["is opaque and automatic", "x1 x2", [links]],
    ["is unchanged", "x1 x1!", []],
    ["has the same sub", "ann ann2!", []],
    ["has the same sub after a lapse", "ann - ann2", [watches, links]],
    ["is a visitor's first login", "- ann!", [watches, links]],
    ["is the first result", "ann!", []],
  ])
    it(title, () => {
      let [change, history] = [];
      for (const word of results.split(" ")) [change, history] = judgeToken(tokenOf(word.replace("!", "")), word.endsWith("!"), history);
      assert.deepEqual(
        Object.keys(change).filter((effect) => change[effect]),
        expected,
      );
    });
});
