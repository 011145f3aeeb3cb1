// The sizes and times of a run. Readers and rate are those of both engines together.

export const MiB = 2 ** 20;

/** Enough for each kind of reader on each route of each engine, and for those of the bulk stream. */
export const readersMin = 270;

export const longPlan = ({ minutes, seed, readers, rate }) => ({
  minutes,
  seed,
  readers,
  rate,
  // How much is published to the bulk stream while readers are stalled.
  floodBytes: 6 * MiB,
  disturbanceEveryMs: 30_000,
  // In turn. The second outlasts a gateway's patience with a client that does not read.
  stallsMs: [10_000, 75_000],
  holdMs: 4000,
  drain: "5s",
  // How long a restless reader stays on average, and how long any rests at most before it asks again.
  stayMs: 240_000,
  restMs: 15_000,
  sampleEveryMs: 5000,
  jobEveryMs: 500,
  jobExpiry: "5s",
});

/** No minutes: a run has at least one round, so each disturbance happens once. */
export const shortPlan = (seed) => ({
  minutes: 0,
  seed,
  readers: readersMin,
  rate: 16,
  floodBytes: MiB / 2,
  disturbanceEveryMs: 0,
  stallsMs: [0],
  holdMs: 200,
  drain: "1s",
  stayMs: 5000,
  restMs: 500,
  sampleEveryMs: 1000,
  jobEveryMs: 100,
  jobExpiry: "1s",
});
