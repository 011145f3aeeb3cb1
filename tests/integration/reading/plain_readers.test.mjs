// engines: sqlite postgres
// builds: release
// extended: postgres
// tools: python
//
// A reader without options has exactly the stream's events, or has received a signal or an error. This test crosses every
// way to read with everything that can happen to a stream. It waits for the real retry intervals of EventSource.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { after, describe, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, streamInfo } from "../../support/http.mjs";
import { startAgain } from "../../support/mirrors.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { until } from "../../support/wait.mjs";
import { Observation } from "./completeness/observation.mjs";
import { stopPython } from "./completeness/python_readers.mjs";
import { World } from "./completeness/world.mjs";
import { readers } from "./plain/readers.mjs";

const [first, second] = ["s_a", "s_b"];
const subjects = { stream: { stream: first }, streams: { stream: [first, second] }, pattern: { match: "s_*" } };

/** Each stream has three events, which all readers have received. The backup has two. */
const changes = {
  async trim({ world }) {
    await publish(world, 2);
    await world.remove("trim", first, 80);
  },
  async restore({ world }) {
    await world.restore();
    await publish(world, 2);
  },
  async "replaced store"(site) {
    site.world = await createWorld(site.t);
    site.world.model.lastId = 100;
    await publish(site.world, 4);
  },
  async "recreation after the last event was read"({ world }) {
    await world.delete(first);
  },
  async "recreation with an unread event"({ world }) {
    await publish(world, 1);
    await world.delete(first);
  },
  async abandonment({ world }) {
    await publish(world, 1);
    for (const stream of world.streams) await call(world.upstream, "PUT", at(stream, "/lease?ttl=1"));
    for (const stream of world.streams) await until(async () => (await streamInfo(world.upstream, stream)).closed, "the end of the lease");
  },
  async restart({ world }) {
    await world.upstream.stop();
    await startAgain(world.upstream);
  },
};

/** A connected reader has all events before a trim or a deletion can remove them, and cannot reach another store. */
const scenarios = [
  ...["trim", "restore", "replaced store", "recreation after the last event was read", "recreation with an unread event", "abandonment"].map(
    (change) => ({ change, isOffline: true }),
  ),
  ...["restore", "recreation after the last event was read", "abandonment", "restart"].map((change) => ({ change, isOffline: false })),
];

/** The readers that can be misled. The test fails if one of them is not, so that this table lists no more than it must. */
const exceptions = [
  {
    reason: "a cursor without an epoch cannot identify a history",
    changes: ["restore", "replaced store", "recreation after the last event was read"],
    applies: ({ name, kind }, { isOffline }) => /bare cursor|read --after|WebSocket \(stream\)/.test(name) && (isOffline || kind === "resumes"),
  },
  {
    reason: "a deletion does not stop a pattern, because expiry causes deletions constantly",
    changes: ["recreation after the last event was read", "recreation with an unread event"],
    applies: ({ name, of }) => of === "pattern" && /^(EventSource|JavaScript|tail)/.test(name),
  },
];

const createWorld = async (t) => new World([await startGateway(t, { args: ["--poll-interval", "100ms"] })], { name: "s", payloadBytes: 0 });

async function publish(world, count, fields = {}) {
  for (const stream of world.streams) await world.publish(stream, Array(count).fill(fields));
}

const idsOf = (events, streams) => streams.map((stream) => events.filter((event) => event.stream === stream).map(({ id }) => id));

/** The events of the streams as they are now. This includes trimmed events, which no reader may skip silently. */
const historyOf = ({ model }) => model.events.filter(({ loss }) => loss !== "deleted");

function startRead(reader, context) {
  const subject = subjects[reader.of];
  const streams = reader.of === "stream" ? [first] : [first, second];
  const read = { reader, streams, seen: new Observation({ streams }), hasEnded: false };
  const tell = (signal) => {
    read.signal ??= signal;
    read.eventsBeforeSignal ??= [...read.seen.events];
  };
  (reader.kind === "once" ? context.changed : Promise.resolve())
    .then(() => reader.read({ ...context, subject, seen: read.seen, tell }))
    .catch((error) => (read.error = error))
    .finally(() => (read.hasEnded = true));
  return read;
}

/** Runs one scenario with all readers at once. Returns the reads, and the events before and after the change. */
async function run(t, { change, isOffline }) {
  const site = { t, world: await createWorld(t) };
  const original = site.world;
  await publish(original, 2);
  await original.backUp();
  await publish(original, 1);
  const before = structuredClone(historyOf(original));

  const nowhere = createServer((socket) => socket.destroy());
  await once(nowhere.listen(0, "127.0.0.1"), "listening");
  t.after(() => nowhere.close());
  const route = { port: original.upstream.port };
  const relay = Object.assign(await CutProxy.open(t, route), { httpVersion: 1 });
  let announceChange;
  const changed = new Promise((resolve) => (announceChange = resolve));
  const reads = readers.map((reader) => startRead(reader, { t, to: relay, changed }));
  const isReady = ({ reader, seen, streams, hasEnded }) => reader.kind === "once" || hasEnded || seen.events.length === 3 * streams.length;
  await until(() => reads.every(isReady), "all readers have the first events");
  for (const { reader, signal, error, hasEnded } of reads) assert.ok(!hasEnded && !signal, `${reader.name}: ${signal ?? error?.stack}`);

  if (isOffline) {
    route.port = nowhere.address().port;
    relay.cut();
  }
  await changes[change](site);
  if (change !== "abandonment") await publish(site.world, 1, { isFinal: true });
  route.port = site.world.upstream.port;
  announceChange();
  return { reads, before, history: historyOf(site.world) };
}

async function check(read, scenario, { before, history }) {
  const { reader, streams, seen } = read;
  const expected = idsOf(history, streams);
  // A subscription that ends normally claims that its streams are complete. That of a pattern never ends.
  const mustFail = scenario.change === "abandonment" && reader.kind === "follows" && reader.of !== "pattern";
  const hasLastEvents = () => expected.every((ids) => seen.events.some(({ id }) => id === ids.at(-1)));
  await until(() => read.hasEnded || (reader.kind === "follows" && !mustFail && hasLastEvents()), `the outcome of ${reader.name}`);
  assert.ifError(read.error);

  const received = idsOf(seen.events, streams);
  const outcome = `received ${JSON.stringify(received)} of ${JSON.stringify(expected)}, signal: ${read.signal}`;
  const isExact = isDeepStrictEqual(received, expected);
  const exception = exceptions.find(({ changes: names, applies }) => names.includes(scenario.change) && applies(reader, scenario));
  if (exception) return assert.ok(!isExact && !read.signal, `no longer an exception (${exception.reason}): ${outcome}`);
  if (scenario.change === "restart") return assert.ok(isExact && !read.signal, outcome);
  if (scenario.change === "abandonment") return assert.ok(isExact && (read.signal || !mustFail), outcome);
  if (!read.signal) return assert.ok(isExact, outcome);
  if (reader.kind === "once") return;
  // The signal must precede the first event after the loss.
  assert.deepEqual(idsOf(read.eventsBeforeSignal, [first]), idsOf(before, [first]), outcome);
}

after(stopPython);

// The relays and most readers share this process. With all scenarios at once, a busy machine lets the commands time out.
describe("a reader without options has the stream's events, or is told", { concurrency: 4 }, () => {
  for (const scenario of scenarios) {
    test(`${scenario.change}, while the reader is ${scenario.isOffline ? "offline" : "connected"}`, async (t) => {
      const result = await run(t, scenario);
      const faults = await Promise.all(
        result.reads.map((read) => check(read, scenario, result).catch((error) => `${read.reader.name}: ${error.message}`)),
      );
      assert.deepEqual(faults.filter(Boolean), []);
    });
  }
});
