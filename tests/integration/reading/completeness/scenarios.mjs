// What happens to the streams before and during the reads. The seed chooses the events and the extent of each loss.

import { searchLimit } from "./checker.mjs";

/**
 * @typedef {(world: import("./world.mjs").World) => Promise<void>} Step
 *
 * @typedef {object} Scenario
 * @property {string} name
 * @property {Step[]} before
 * @property {Step[][]} [during] The readers are held during each list of steps, and advance between two lists.
 * @property {(request: import("./model.mjs").Request) => boolean} [accepts]
 * @property {string[]} [readers] The names of the readers, if using all would take too long.
 * @property {number} [readsPerReader]
 * @property {number} [streamCount] The default is 2.
 * @property {boolean} [isLong] Its stream is so long that the mirror is stopped, and the readers start one at a time.
 */

/** Some keys change often, and most rarely, so that a table is nearly as large as its log. */
function randomEvent({ chance, between }) {
  const key = chance(0.9) ? `${chance(0.6) ? "a" : "b"}${between(1, chance(0.3) ? 2 : 200)}` : undefined;
  if (key && chance(0.08)) return { key, deleted: true };
  return { key, color: chance(0.6) ? "red" : "blue", isSnapshot: chance(0.03) };
}

/** @returns {Step} The second stream gets fewer events. */
const publish = (count) => async (world) => {
  for (const [index, stream] of world.streams.entries()) {
    const events = Array.from({ length: index === 0 ? count : world.random.between(1, 5) }, () => randomEvent(world.random));
    await world.publish(stream, events);
  }
};

/** @returns {Step} Removes between `low` and `high` percent of the first stream, and sometimes of the second. */
const remove = (operation, low, high) => async (world) => {
  for (const stream of world.streams.slice(0, world.random.between(1, 2))) await world.remove(operation, stream, world.random.between(low, high));
};

const trim = (low, high) => remove("trim", low, high);
const compact = (low, high) => remove("compact", low, high);
const snapshot = (world) => world.publish(world.streams[0], [{ key: "a1", color: "red", isSnapshot: true }]);
const bookmark = (world) => world.setBookmark();
const backUp = (world) => world.backUp();
const restore = (world) => world.restore();
const deleteStream = (world) => world.delete(world.streams[0]);
const dropTable = (world) => world.dropTable(world.streams[0]);
const filler = (world) => world.publishFiller(world.streams[0], searchLimit + 5000);

async function capture(world) {
  await world.capture(world.streams[0], ["a1", "a2", "b2"]);
  await world.publish(world.streams[1], [randomEvent(world.random)]);
}

async function randomSteps(world) {
  const choices = [[trim(1, 110)], [compact(1, 110)], [publish(9)], [deleteStream, publish(9)]];
  for (let count = 0; count < 2; count += 1) for (const step of choices[world.random.between(0, 3)]) await step(world);
}

/** @returns {Step} Each event has its own journal entry. Two large events of the third stream exceed the bytes of a page. */
const interleave = (rounds) => (world) => {
  const paddingOf = (index) => "x".repeat(index === 2 && world.random.chance(0.7) ? 70_000 : 10);
  const round = () => world.streams.map((stream, index) => [{ ...randomEvent(world.random), stream, padding: paddingOf(index) }]);
  return world.publishRounds(Array.from({ length: rounds }, round).flat());
};

async function removeFromFleet(world) {
  await world.remove("trim", world.streams[1], world.random.between(60, 100));
  await world.remove("trim", world.streams[2], world.random.between(20, 70));
  await world.remove("compact", world.streams[4], world.random.between(30, 90));
  await world.delete(world.streams[5]);
}

// A mirror copies each stream separately, so its last events of a pattern can differ from the model's.
const fleet = { streamCount: 8, accepts: ({ match, start }) => Boolean(match) && start !== "last", readsPerReader: 1 };
const interleaved = [interleave(3), bookmark, interleave(9)];
const isWholeTable = ({ start, filter }) => start === "latest" && filter === "none";
const small = [snapshot, publish(12), bookmark, publish(12)];
const large = [snapshot, publish(12), bookmark, publish(48)];

/** @type {Scenario[]} Restores come first, while the store is small. */
export const scenarios = [
  { name: "a restore before the read", before: [publish(9), backUp, publish(5), bookmark, restore, publish(12)] },
  { name: "a restore during the read", before: [...large, backUp, publish(5)], during: [[restore, publish(9)]] },
  { name: "untouched streams", before: small },
  { name: "publishes during the read", before: small, during: [[publish(9)]] },
  { name: "a trim of older events", before: [...small, trim(5, 45)] },
  { name: "a trim of most events", before: [...small, trim(60, 105)] },
  { name: "a trimmed snapshot", before: [...small, trim(100, 100)], accepts: ({ start }) => start === "snapshot", readsPerReader: 1 },
  { name: "compaction before the read", before: [...small, compact(40, 105)] },
  { name: "a trim and compaction before the read", before: [...small, trim(5, 60), compact(20, 90), publish(3)] },
  { name: "a deletion before the read", before: [...small, deleteStream, publish(12)] },
  { name: "a trim during the read", before: large, during: [[trim(85, 100), publish(5)]] },
  { name: "a trim during the load of a table", before: large, during: [[trim(85, 100)]], accepts: isWholeTable, readsPerReader: 2 },
  { name: "compaction during the read", before: large, during: [[publish(12), compact(75, 105)]] },
  { name: "a deletion during the read", before: large, during: [[deleteStream, publish(9)]] },
  {
    name: "a deletion during the load of a pattern",
    before: [...large, publish(30)],
    during: [[deleteStream, publish(2)]],
    accepts: ({ match, start, filter }) => Boolean(match) && ["zero", "latest"].includes(start) && ["none", "conflate"].includes(filter),
    readers: ["range", "WebSocket until CaughtUp", "streamld read"],
    readsPerReader: 6,
  },
  { name: "random changes before and during the read", before: [...small, randomSteps, publish(40)], during: [[publish(5), randomSteps]] },
  {
    name: "a table that is trimmed continuously",
    before: [...large, publish(120), trim(2, 5)],
    during: Array(3).fill([publish(2), (world) => world.remove("trim", world.streams[0], 33)]),
    accepts: isWholeTable,
    readsPerReader: 2,
  },
  { name: "a stale stream", before: [capture, bookmark, dropTable], readsPerReader: 2 },
  { name: "a stream that becomes stale", before: [capture, bookmark], during: [[dropTable]], readsPerReader: 2 },
  { name: "interleaved streams with losses before the read", ...fleet, before: [...interleaved, removeFromFleet, interleave(2)] },
  { name: "interleaved streams with losses during the read", ...fleet, before: interleaved, during: [[removeFromFleet, interleave(1)]] },
  {
    name: "a long search",
    before: [...small, filler, snapshot],
    accepts: ({ start, filter, count }) => start === "last" && filter === "prefix" && count > 1,
    readsPerReader: 1,
    readers: [
      "pages by next links",
      "range",
      "WebSocket until CaughtUp",
      "client.read",
      "streamld read",
      "Python subscribe",
      "client.subscribe over SSE",
    ],
    isLong: true,
  },
];
