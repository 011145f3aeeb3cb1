// The time to a new pattern reader's first event, in a store with many deleted streams and in one with none:
//   STREAMLD_BIN=... node tests/bench/deleted_streams.mjs [DELETED_STREAMS [ROUNDS]]
//
// The deletions are inserted as ordinary journal entries, which the gateway then archives or records as runs. Three live
// streams follow them, so both reads must pass all deletions.

import assert from "node:assert/strict";
import { untilSkippable } from "../support/deletions.mjs";
import { Gateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { freshDatabase, psql } from "../support/postgres.mjs";
import { sqlite } from "../support/process.mjs";
import { bySql } from "../support/retention.mjs";
import { spaceInUse } from "../support/space_in_use.mjs";
import { withSse } from "../support/sse.mjs";
import { workloadSeconds } from "../support/wait.mjs";
import { withPostgres } from "./postgres.mjs";
import { spread } from "./rounds.mjs";

const [count = 1_000_000, rounds = 101] = process.argv.slice(2).map(Number);
assert.ok(Number.isInteger(count) && count >= 1000 && rounds >= 1, "DELETED_STREAMS must be at least 1000, and ROUNDS at least 1");

// Each stream has a random name of 36 bytes. It had three events, so its deletion has every fourth position.
const seeds = {
  sqlite: `
    PRAGMA cache_size = -500000;
    BEGIN;
    INSERT INTO streamld_journal (position, stream, previous, head, kind, previous_position)
    SELECT 4 * value, 'job.' || hex(randomblob(16)), 3, 3, 2, 4 * value - 1 FROM generate_series(1, ${count});
    INSERT INTO streamld_deleted (name, head, change_number, position) SELECT stream, head, position, position FROM streamld_journal;
    COMMIT;`,
  // The rows share one transaction ID, so the index deleted_stream_changed is smaller than after separate deletions.
  postgres: `
    INSERT INTO streamld.journal (position, stream_id, after, through, kind) SELECT 4 * n, n, 3, 3, 2 FROM generate_series(1, ${count}) AS n;
    INSERT INTO streamld.deleted_stream (name, head, stream_id) SELECT 'job.' || md5(n::text), 3, n FROM generate_series(1, ${count}) AS n;
    UPDATE streamld.journal_head SET head = ${4 * count};
    ALTER TABLE streamld.stream_identity ALTER id RESTART ${count + 1};
    ANALYZE;`,
};

async function addDeletions(gateway) {
  const { engine, path, store } = gateway;
  await gateway.stop();
  const seeded = await (engine === "sqlite" ? sqlite(path, seeds.sqlite, workloadSeconds) : psql(store, seeds.postgres, workloadSeconds));
  assert.equal(seeded.code, 0, seeded.stderr);

  const began = performance.now();
  await gateway.start();
  await untilSkippable(gateway, 4 * count - 1024);
  console.log(`${engine}: the gateway processed ${count} deletions in ${((performance.now() - began) / 1000).toFixed(1)} s`);
}

async function printSpace(fresh, aged) {
  const without = await spaceInUse(fresh);
  const parts = Object.entries(await spaceInUse(aged)).map(([name, bytes]) => [name, (bytes - (without[name] ?? 0)) / count]);
  const details = parts.filter(([, bytes]) => bytes >= 1).map(([name, bytes]) => `${name} ${bytes.toFixed(0)}`);
  console.log(`  ${parts.reduce((sum, [, bytes]) => sum + bytes, 0).toFixed(0)} bytes per deleted stream: ${details.join(", ")}`);
}

async function firstEventMs(gateway, start) {
  await publish(gateway, "other", 1); // A new head keeps the gateway from reusing an earlier result.
  const began = performance.now();
  return withSse(gateway, `/events?match=job.*&${start}`, {}, async (events) => {
    const message = await events.message();
    const ms = performance.now() - began;
    assert.match(message.data, /"job\.first"/);
    return ms;
  });
}

async function printTimes(gateways, start) {
  const times = [[], []];
  for (let round = 0; round < rounds; round += 1)
    for (const side of round % 2 ? [1, 0] : [0, 1]) times[side].push(await firstEventMs(gateways[side], start));
  const [fresh, aged] = times.map(spread);
  const text = ({ median, min, max }) => `${median.toFixed(2)} ms (${min.toFixed(2)} to ${max.toFixed(2)})`;
  console.log(`  ${start}: ${text(fresh)} without deletions, ${text(aged)} with them; ratio ${(aged.median / fresh.median).toFixed(2)}`);
}

async function measure(...options) {
  const gateways = options.map((each) => new Gateway({ ...each, args: ["--shards=1"] }));
  try {
    for (const gateway of gateways) await gateway.start();
    await addDeletions(gateways[1]);
    for (const gateway of gateways) {
      for (const stream of ["job.first", "job.second", "job.third"]) await publish(gateway, stream, 1);
      await bySql(gateway, { sqlite: "", postgres: "ANALYZE;" });
    }
    await printSpace(...gateways);
    for (const start of ["after=0", "last=10"]) await printTimes(gateways, start);
  } finally {
    for (const gateway of gateways) await gateway.discard();
  }
}

await measure({ engine: "sqlite" }, { engine: "sqlite" });
await withPostgres(async (url) => measure({ store: url }, { store: (await freshDatabase(url)).url }));
