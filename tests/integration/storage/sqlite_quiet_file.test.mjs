// engines: sqlite
// builds: broad asan
// load: light
//
// The database file of a quiet store has every commit and no deleted event, and an idle gateway leaves it alone.

import assert from "node:assert/strict";
import { copyFileSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { at, call, publish, publishBatch } from "../../support/http.mjs";
import { run, sqlite, sqliteOk } from "../../support/process.mjs";
import { startWithClock } from "../../support/test_clock.mjs";
import { command } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";

const idleUntil = (gateway, condition, what) => until(() => gateway.advance(1).then(condition), what);

/** Waits until a copy of the database without its log gives that result. */
const copyHas = (gateway, sql, result) =>
  idleUntil(
    gateway,
    async () => {
      const copy = join(gateway.dir, "copy.db");
      copyFileSync(gateway.path, copy);
      const { stdout } = await sqlite(copy, sql);
      for (const suffix of ["", "-wal", "-shm"]) rmSync(copy + suffix, { force: true });
      return stdout.trim() === result;
    },
    `${result} in a copy`,
  );

test("a copy of a quiet file has the events and the application's rows", async (t) => {
  const gateway = await startWithClock(t);

  await publish(gateway, "s", 1);
  await copyHas(gateway, "SELECT head FROM streamld_stream", "1");

  await sqliteOk(gateway.path, "CREATE TABLE orders (id); INSERT INTO orders VALUES (7);");
  await copyHas(gateway, "SELECT id FROM orders", "7");
});

test("deleted and trimmed events are erased from the file and from a new backup", async (t) => {
  const gateway = await startWithClock(t);
  const events = (word) => [...Array(500).fill(`"${word}"`), ...Array(3).fill(`"${word.repeat(5000)}"`)];
  const wordsIn = (file) => ["deleted", "trimmed", "kept"].filter((word) => readFileSync(file).includes(`${word}-event`)).join();
  await publishBatch(gateway, "a", events("deleted-event"));
  const { last } = await publishBatch(gateway, "b", events("trimmed-event"));
  await publish(gateway, "b", '"kept-event"');
  await idleUntil(gateway, () => wordsIn(gateway.path) === "deleted,trimmed,kept", "the events in the file");

  for (const path of [at("a"), at("b", `/events?through=${last}`)]) assert.ok((await call(gateway, "DELETE", path)).status < 300);

  await idleUntil(gateway, () => wordsIn(gateway.path) === "kept", "the erasure");
  await command(["backup", gateway.path, `${gateway.path}.backup`]);
  assert.equal(wordsIn(`${gateway.path}.backup`), "kept");
});

for (const isWritable of [true, false])
  test(`an idle gateway writes nothing${isWritable ? "" : ", even if it cannot write the restore marker"}`, async (t) => {
    const gateway = await startWithClock(t);
    const marker = `${gateway.path}-seen`;
    await publish(gateway, "s", 1);
    await idleUntil(gateway, () => readFileSync(marker, "utf8").includes('"s"'), "the event in the marker");
    if (!isWritable) await until(async () => (await run("sh", ["-c", 'rm "$0"; mkdir "$0"', marker])).code === 0, "a directory in its place");
    // The store has the marker's ID only while the marker can be written.
    await copyHas(
      gateway,
      "SELECT head, (SELECT count(*) FROM streamld_meta WHERE key = 'restore_marker') FROM streamld_stream",
      `1|${Number(isWritable)}`,
    );
    // Readers change the shared memory.
    const files = () => [".", ...readdirSync(gateway.dir)].filter((name) => !name.endsWith("-shm"));
    const times = () => files().map((name) => [name, statSync(join(gateway.dir, name), { bigint: true }).mtimeNs]);
    const before = times();

    for (let second = 0; second < 10; second += 1) await gateway.advance(1);

    assert.deepEqual(times(), before);
  });
