// A fleet: many streams whose events alternate in the journal.

import assert from "node:assert/strict";
import { at, call } from "../../support/http.mjs";
import { publishMany, streamNames } from "../../support/publish_many.mjs";
import { until } from "../../support/wait.mjs";

/** Each round adds one journal entry for each stream. `eventsOf(stream, round)` returns an event or a batch. */
export async function publishRounds(gateway, streams, rounds, eventsOf) {
  for (let round = 0; round < rounds; round += 1) {
    const lines = streams.flatMap((streamId) => [eventsOf(streamId, round)].flat().map((event) => ({ streamId, ...event })));
    const { status, text } = await publishMany(gateway, lines);
    assert.ok(status < 300, text);
  }
}

export async function trim(gateway, stream, through, keepsLatest = false) {
  const { status, text } = await call(gateway, "DELETE", at(stream, `/events?through=${through}&keep-latest=${keepsLatest}`));
  assert.equal(status, 200, text);
}

/** Publishes more entries than a page has, and reads their chart. Postgres has a separate query for such a long slice. */
export async function assertDenseChart(writer, reader = writer) {
  const since = new Date().toISOString(); // Skips the entries of other streams, which would make the pattern sparse.
  await publishRounds(writer, streamNames("dense", 50), 20, () => ({ payload: 1 }));
  await trim(writer, "dense.7", 5);
  await publishRounds(writer, ["dense.last"], 1, () => ({ payload: 1 }));
  const newest = async () => (await call(reader, "GET", "/events?prefix=dense.&last=1")).json.events?.[0];
  await until(async () => (await newest())?.streamId === "dense.last", "the reader has the last event");

  const { status, json, text } = await until(async () => {
    const response = await call(reader, "GET", `/events/buckets?match=dense.*&since=${since}`);
    return response.status !== 503 && response; // A standby can cancel the read.
  }, "the chart");

  assert.equal(status, 200, text);
  const total = json.series[0].buckets.reduce((sum, { count }) => sum + count, 0);
  assert.deepEqual([total, json.incomplete], [50 * 20 - 5 + 1, ["trimmed"]]);
}
