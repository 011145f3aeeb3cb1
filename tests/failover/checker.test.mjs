// engines: sqlite
// builds: release
//
// The failover test's checker must accept correct histories and reject each kind of incorrect one.

import assert from "node:assert/strict";
import { test } from "node:test";
import { check } from "./checker.mjs";

const failovers = [
  { killedAt: 10, promotedAt: 15 },
  { killedAt: 30, promotedAt: 35 },
];
const first = { sequence: 1, id: 1, createdAtMs: 1 };
const lost = { sequence: 2, id: 2, createdAtMs: 9 };
const second = { sequence: 2, id: 3, createdAtMs: 20 };
const third = { sequence: 3, id: 4, createdAtMs: 21 };
const all = [first, second, third];

const segment = (events, gapAt) => ({ after: 0, events: new Map([["s", events]]), gap: gapAt && { reason: "epoch", at: gapAt } });

const checkHistory = ({ segments = [segment(all)], acknowledged = all, stored = all, ...rest }) =>
  check({
    failovers,
    stored: new Map([["s", stored]]),
    acknowledgements: acknowledged.map((event) => ({ ...event, stream: "s", at: event.createdAtMs })),
    subscribers: [{ name: "subscriber", streams: ["s"], segments }],
    ...rest,
  });

test("accepts a history without loss", () => {
  assert.deepEqual(checkHistory({ isSynchronous: true }).violations, []);
});

test("accepts and counts a signalled loss", () => {
  const { violations, outcomes } = checkHistory({ acknowledged: [lost, ...all], segments: [segment([first, lost], 16), segment(all)] });
  assert.deepEqual(violations, []);
  assert.deepEqual(outcomes[0], { lostEvents: 1, lostDeliveries: 1, gaps: 1, damagedStreams: new Set(["s"]) });
});

for (const [name, history, expected] of [
  ["a skipped event", { segments: [segment([first, third])] }, /s\/3 after 1/],
  ["a repeated event", { segments: [segment([first, ...all])] }, /s\/1 after 1/],
  ["a missing last event", { segments: [segment([first, second])] }, /never received s\/3/],
  ["a loss in synchronous mode", { isSynchronous: true, acknowledged: [lost] }, /acknowledged event s\/2 was lost/],
  ["a gap in synchronous mode", { isSynchronous: true, segments: [segment([first], 16), segment(all)] }, /false gap/],
  ["two gaps for one failover", { segments: [segment([first], 16), segment([first], 17), segment(all)] }, /false gap/],
  ["a lost delivery without a gap", { segments: [segment([first, lost, third])] }, /was lost, and no gap/],
  ["a gap after events of the new primary", { segments: [segment([first, lost, third], 22), segment(all)] }, /after a lost event/],
  ["a gap that belongs to a later failover", { acknowledged: [lost], segments: [segment(all, 36), segment(all)] }, /not told .* failover 1/],
  ["a retry that was stored twice", { stored: [...all, { ...third, sequence: 4 }] }, /stored twice/],
  ["a hole in the database", { stored: [first, third] }, /hole/],
  ["a run that failed to lose events", { failovers: [{ ...failovers[0], holdsReplication: true }] }, /intended loss/],
]) {
  test(`rejects ${name}`, () => assert.match(checkHistory(history).violations.join("\n"), expected));
}
