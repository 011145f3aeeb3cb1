// engines: sqlite
// builds: broad release
//
// A stream as a store of views, as frameworks take it.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createStreamStore } from "../../web/client/dist/store.js";
import { connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { assertDense, at, call, fill, publish, subscriptionCount } from "../support/http.mjs";
import { renewEpochs } from "../support/restore.mjs";
import { until } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

const numbers = ({ events }) => events.map(({ sequence }) => sequence);

/** Listens until the test ends, and writes down each view. */
function listen(t, store) {
  const views = [];
  const leave = store.subscribe((view) => views.push(view));
  t.after(leave);
  return { views, leave, last: () => views.at(-1) };
}

/** A client that gives what the test feeds it, at once. */
function fedClient(pages = []) {
  const fed = { asked: [], closed: 0, state: "connecting", position: 0 };
  fed.subscribe = (stream, { onEvent, onGap, onState, onStale, onIncomplete, ...start }) => {
    fed.asked.push(start);
    fed.state = "connecting";
    fed.events = (from, to) => {
      for (let sequence = from; sequence <= to; sequence += 1) onEvent({ stream, sequence });
    };
    fed.gap = onGap;
    fed.isIn = (state) => {
      fed.state = state;
      onState(state);
    };
    const over = new Promise((_, reject) => {
      fed.fail = (error) => {
        fed.state = "closed";
        reject(error);
      };
    });
    return Object.defineProperties({ closed: over, close: () => (fed.closed += 1) }, { state: { get: () => fed.state }, position: { value: 0 } });
  };
  fed.read = () => pages.shift();
  return fed;
}

const range = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => ({ sequence: from + i }));

describe("a store", () => {
  it("tells a burst once, and shows the same view until then", (t) => {
    const clock = new Clock(t);
    const client = fedClient();
    const store = createStreamStore("s", { client });
    const { views, last } = listen(t, store);
    const blank = store.getSnapshot();

    client.isIn("live");
    client.events(1, 500);
    assert.equal(store.getSnapshot(), blank);
    clock.advance(20);

    assert.equal(views.length, 2, "at once, and after the burst");
    assert.deepEqual(views[0], { events: [], state: "connecting", error: undefined, hasOlder: false });
    assertDense(numbers(last()), 1, 500);
    assert.equal(last().state, "live");
    assert.equal(store.getSnapshot(), last());
    client.isIn("connecting");
    clock.advance(20);
    assert.equal(last().events, views[1].events, "a list that did not change is the same one");
  });

  it("keeps the newest, however many come between two looks", (t) => {
    const clock = new Clock(t);
    const client = fedClient();
    const { last } = listen(t, createStreamStore("s", { client, max: 50 }));

    client.events(1, 30);
    clock.advance(20);
    client.events(31, 70);
    clock.advance(20);
    assertDense(numbers(last()), 21, 70);
    client.events(71, 10_000);
    clock.advance(20);

    assertDense(numbers(last()), 9951, 10_000);
    assert.equal(last().hasOlder, true);
    assert.deepEqual(client.asked, [{ last: 50 }]);
  });

  it("keeps the whole stream with after: 0, and as many events as last asks for", (t) => {
    const clock = new Clock(t);
    for (const start of [{ after: 0 }, { last: 2500 }]) {
      const client = fedClient();
      const { last } = listen(t, createStreamStore("s", { client, ...start }));

      client.events(1, 2500);
      clock.advance(20);

      assertDense(numbers(last()), 1, 2500);
      assert.equal(last().isTruncated, undefined);
    }
  });

  it("is truncated from when it drops an event until that event is loaded again", async (t) => {
    const client = fedClient([Promise.resolve(range(1, 15))]);
    const store = createStreamStore("s", { client, after: 10, max: 5 });
    const { last } = listen(t, store);
    const startsAt = (sequence) => until(() => last().events[0]?.sequence === sequence, `a list from ${sequence}`);

    client.events(11, 15);
    await startsAt(11);
    assert.equal(last().isTruncated, undefined);
    client.events(16, 20);
    await startsAt(16);
    assert.equal(last().isTruncated, true);
    await store.loadOlder();
    await startsAt(1);
    assert.equal(last().isTruncated, undefined);
  });

  it("begins a new list behind a gap, which older events of the former one do not join", async (t) => {
    let give;
    const client = fedClient([new Promise((resolve) => (give = resolve))]);
    const store = createStreamStore("s", { client, after: 10 });
    const { last } = listen(t, store);
    client.events(11, 12);
    await until(() => last().events.length === 2, "two events");

    const loaded = store.loadOlder();
    client.gap();
    client.events(5, 7);
    give(range(1, 10));
    await loaded;
    await until(() => last().events.length !== 2, "the new list");

    assert.deepEqual(numbers(last()), [5, 6, 7]);
  });

  it("lets go of its stream when nobody has listened for a while", (t) => {
    const clock = new Clock(t);
    const client = fedClient();
    const store = createStreamStore("s", { client, consumer: "c" });

    store.subscribe(() => {})();
    clock.advance(500);
    const again = [store.subscribe(() => {}), store.subscribe(() => {})];
    clock.advance(5000);
    assert.equal(client.closed, 0);
    assert.deepEqual(client.asked, [{ consumer: "c" }], "one subscription for all of them");
    for (const leave of again) leave();
    clock.advance(5000);

    assert.equal(client.closed, 1);
    listen(t, store);
    assert.equal(client.asked.length, 2);
  });

  it("shows what ended its subscription, and tries anew for who comes then", async (t) => {
    const client = fedClient();
    const store = createStreamStore("s", { client });
    const { last } = listen(t, store);

    client.fail(new Error("forbidden"));
    await until(() => last().error, "the error");

    assert.deepEqual([last().state, last().error.message], ["closed", "forbidden"]);
    const second = listen(t, store);
    await until(() => second.last().error === undefined, "another try");
    assert.equal(client.asked.length, 2);
  });
});

describe("a store of a gateway's stream", () => {
  const gateway = sharedGateway();

  it("begins with the newest events, goes on live, and pages back to the first one", async (t) => {
    await fill(gateway, "s", 250);
    const store = createStreamStore("s", { client: connect(t, gateway) });
    const { last } = listen(t, store);
    await until(() => last().state === "live", "the head");
    assertDense(numbers(last()), 151, 250);

    await store.publish({ n: 251 });
    await until(() => last().events.at(-1)?.payload.n === 251, "its own event");
    await Promise.all([store.loadOlder(), store.loadOlder()]);
    await until(() => last().events.length > 101, "older events");
    assertDense(numbers(last()), 51, 251);
    assert.equal(last().hasOlder, true);
    await store.loadOlder();
    await until(() => !last().hasOlder, "the first event");

    assertDense(numbers(last()), 1, 251);
    assert.equal(await subscriptionCount(gateway, "s"), 1);
  });

  it("pages back among the events of one key, as far as they were not trimmed", async (t) => {
    await fill(gateway, "keys", 30);
    for (const key of ["a", "b", "a", "b"]) await publish(gateway, "keys", 1, { query: `?key=${key}` });
    await fill(gateway, "keys", 3000);
    await publish(gateway, "keys", 1, { query: "?key=a" });
    const store = createStreamStore("keys", { client: connect(t, gateway), last: 1, key: "a" });
    const { last } = listen(t, store);
    await until(() => last().state === "live", "the head");
    assert.deepEqual(numbers(last()), [3035]);

    await store.loadOlder();
    await until(() => last().events.length > 1, "older events");
    assert.deepEqual(numbers(last()), [31, 33, 3035]);
    await call(gateway, "DELETE", at("keys", "/events?through=20"));
    await store.loadOlder();

    await until(() => !last().hasOlder, "the end of the past");
    assert.deepEqual(numbers(last()), [31, 33, 3035]);
  });

  it("shows the gap of a trimmed or deleted stream, and none for a stream that does not exist yet", async (t) => {
    await fill(gateway, "trimmed", 5, 3);
    await fill(gateway, "deleted", 2);
    await call(gateway, "DELETE", at("deleted"));
    const client = connect(t, gateway);
    const liveView = async (stream) => {
      const { last } = listen(t, createStreamStore(stream, { client, after: 0 }));
      await until(() => last().state === "live", `${stream} is live`);
      return last();
    };

    const [trimmed, deleted, future] = await Promise.all(["trimmed", "deleted", "future"].map(liveView));

    assert.deepEqual([numbers(trimmed), trimmed.gap.reason, trimmed.gap.oldestAvailable, trimmed.isTruncated], [[4, 5], "trimmed", 4, undefined]);
    assert.deepEqual([numbers(deleted), deleted.gap.deleted], [[], true]);
    assert.deepEqual([numbers(future), future.gap], [[], undefined]);
  });

  it("reloads a short list from its start after a gap, unless it has a gap policy", async (t) => {
    await fill(gateway, "restored", 300);
    const client = connect(t, gateway);
    const starts = [{ last: 20 }, {}, { since: "-1h", max: 500 }, { last: 20, gap: "oldest" }, { after: 290 }];
    const lists = starts.map((start) => listen(t, createStreamStore("restored", { client, ...start })));
    await until(() => lists.every(({ last }) => last().state === "live"), "the lists");

    await renewEpochs(gateway);

    await until(() => lists.every(({ last }) => last().gap && last().state === "live"), "the lists after the gap");
    assert.equal(`${lists.map(({ last }) => last().events.length)}`, "20,100,300,300,300");
    assert.ok(lists.every(({ last }) => !last().error && last().gap.reason === "epoch"));
  });

  it("says why older events do not come", async (t) => {
    await fill(gateway, "broken", 200);
    const isPage = (url) => new URL(url).searchParams.has("limit");
    const request = (url, init) => (isPage(url) ? Promise.reject(new TypeError("Failed to fetch")) : fetch(url, init));
    const store = createStreamStore("broken", { client: connect(t, gateway, { fetch: request }) });
    const { last } = listen(t, store);
    await until(() => last().state === "live", "the head");

    await store.loadOlder();
    await until(() => last().error, "the error");

    assert.deepEqual([last().error.code, last().state, last().events.length], ["unreachable", "live", 100]);
  });
});
