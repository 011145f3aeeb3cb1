// engines: sqlite postgres
// builds: release
//
// Pattern reads on a store with many deleted streams, after the sweeper has made it possible to skip them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { untilSkippable } from "../../support/deletions.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { call, publish, streamInfo } from "../../support/http.mjs";
import { brief, patternReaders } from "../../support/pattern_readers.mjs";
import { psqlOk } from "../../support/postgres.mjs";
import { sqliteOk } from "../../support/process.mjs";
import { eventsFor, publishMany } from "../../support/publish_many.mjs";
import { bySql, deleteStream } from "../../support/retention.mjs";
import { move } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";

const jobs = Array.from({ length: 1500 }, (_, n) => `job.${n}`);
const page = async (gateway, query, limit = 10) => JSON.parse((await call(gateway, "GET", `/events?match=job.*&limit=${limit}&${query}`)).text);

function expireJobs({ engine, store, path }) {
  const rows = `FROM (VALUES ${jobs.map((job) => `('${job}')`).join(",")}) AS jobs;`;
  if (engine === "postgres") return psqlOk(store, `SELECT streamld.publish(column1, '1'), streamld.delete_stream(column1) ${rows}`);
  return sqliteOk(
    path,
    `INSERT INTO streamld_publish (stream, payload) SELECT column1, '1' ${rows}
    INSERT INTO streamld_delete (stream) SELECT column1 ${rows}`,
  );
}

async function assertStory(gateway, after, expected) {
  for (const [name, read] of Object.entries(patternReaders)) {
    const { items } = await read(gateway, "job.*", after);
    assert.deepEqual(items.map(brief).sort(), [...expected].sort(), name);
  }
}

test("after 1,500 streams have been deleted", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "job.first", 1);
  const { next: before } = await page(gateway, "after=0");
  await expireJobs(gateway);
  await publish(gateway, "job.last", 1);
  await untilSkippable(gateway, 1601);
  const missed = [...jobs.map((job) => `${job}:deleted`), "job.last:1"];

  await t.test("a reader from before is told of each one", () => assertStory(gateway, before, missed));

  await t.test("a new reader gets only the events, in its first page", async () => {
    await assertStory(gateway, "0", ["job.first:1", "job.last:1"]);
    for (const start of ["after=0", "last=10"]) {
      const { events, signals, caughtUp } = await page(gateway, start);
      assert.deepEqual([events.map(brief), signals, caughtUp], [["job.first:1", "job.last:1"], [], true]);
    }
  });

  await t.test("an export keeps their positions, and a running gateway sweeps the imported ones", async (t) => {
    const copy = await startGateway(t);
    await move(gateway, copy);
    await publish(copy, "other", 1);

    await untilSkippable(copy, 1601);
    await assertStory(copy, before, missed);
  });

  await t.test("a reader that is skipping them is told of a later deletion", async () => {
    const { next: position } = await page(gateway, "after=0", 1);
    await deleteStream(gateway, "job.first");
    await publish(gateway, "job.last", 2);

    await assertStory(gateway, position, ["job.last:1", "job.first:deleted", "job.last:2"]);
  });

  await t.test("a reused name continues after its old head", async () => {
    await publish(gateway, "job.7", 1);

    assert.equal((await streamInfo(gateway, "job.7")).head, 2);
  });
});

test("streams that are deleted right after their events do not fill the journal", async (t) => {
  const gateway = await startGateway(t);
  const isSwept = {
    sqlite: "SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM streamld_spare_id WHERE NOT is_swept);",
    postgres: "SELECT 1;",
  };
  for (let first = 0; first < 48; first += 8) {
    const streams = jobs.slice(first, first + 8);
    for (let commit = 0; commit < 20; commit += 1) await publishMany(gateway, eventsFor(streams));
    for (const stream of streams) await deleteStream(gateway, stream);
    await until(() => bySql(gateway, isSwept), "the sweep");
  }

  const count = { sqlite: "SELECT count(*) FROM streamld_journal;", postgres: "SELECT count(*) FROM streamld.journal;" };
  await until(async () => Number(await bySql(gateway, count)) < 300, "most of the 960 entries are swept");
});
