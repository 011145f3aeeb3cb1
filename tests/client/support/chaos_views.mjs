// The views of a seeded run. `difference` compares a view with the stored events, and is empty if they agree.

import { createStreamCollection } from "../../../web/client/dist/collection.js";
import { createStreamStore, watchStreams } from "../../../web/client/dist/store.js";

const compare = (actual, expected) => (`${actual}` === `${expected}` ? "" : `it has ${actual} instead of ${expected}`);
const describeEvents = (events) => events.map(({ sequence, payload }) => `${sequence}:${payload}`);
const compareWithTail = (events, log) => compare(describeEvents(events), describeEvents(log.slice(-events.length || -1)));

function subscription(client, stream) {
  let events = [];
  let error;
  const view = { received: [], error: () => error, difference: (log) => compareWithTail(events, log) };
  const subscribed = client.subscribe(stream, {
    onEvent(event) {
      events.push(event);
      view.received.push(event.payload);
    },
    onGap() {
      events = [];
      view.hasGap = true;
    },
  });
  subscribed.closed.catch((reason) => (error = reason));
  return Object.assign(view, { state: () => subscribed.state, close: () => subscribed.close() });
}

function watch(store, valuesOf, difference) {
  const received = [];
  const close = store.subscribe((snapshot) => received.push(...valuesOf(snapshot)));
  const { getSnapshot } = store;
  const values = () => [...valuesOf(getSnapshot())];
  return {
    received,
    values,
    close,
    state: () => getSnapshot().state,
    error: () => getSnapshot().error,
    difference: (log) => difference(getSnapshot(), log),
  };
}

const list = (client, stream) =>
  watch(
    createStreamStore(stream, { client, last: 3 }),
    ({ events }) => events.map(({ payload }) => payload),
    ({ events }, log) => compareWithTail(events, events.length < Math.min(3, log.length) ? [] : log),
  );

function table(client, source) {
  const newest = (log) => new Map(log.filter(({ key }) => key).map(({ streamId, key, payload }) => [`${streamId} ${key}`, payload]));
  return watch(
    createStreamCollection(source, { client }),
    ({ rows }) => rows.values(),
    ({ rows }, log) => compare([...rows.values()].sort(), [...newest(log).values()].sort()),
  );
}

/** `readLog` stands for the application's API. */
function query(client, stream, readLog) {
  let events = [];
  let status = { state: "connecting" };
  let calls = 0;
  const refresh = async ({ signal }) => {
    calls += 1;
    const log = await readLog();
    signal.throwIfAborted();
    events = log;
  };
  return {
    received: [],
    calls: () => calls,
    close: watchStreams(stream, refresh, { client, interval: 20, onStatus: (next) => (status = next) }),
    state: () => status.state,
    error: () => status.state === "closed" && status.error,
    difference: (log) => compare(describeEvents(events), describeEvents(log)),
  };
}

export const viewKinds = { subscription, list, table, pattern: (client) => table(client, { match: "room.*" }), watch: query };
