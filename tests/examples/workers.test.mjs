// engines: postgres
// builds: release
// tools: python
//
// Runs docs/guides/workers.md and locked_worker.py. Only the advisory lock uses Postgres; the store is SQLite.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { assertExcerpts } from "../support/named_block.mjs";
import { freshDatabase } from "../support/postgres.mjs";
import { python } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";
import { openGuideWithFiles } from "./support/guide_with_files.mjs";
import { usePythonClient } from "./support/python_client.mjs";

const offset = async (page, stream) => (await (await fetch(`${page.url()}/streams/${stream}/consumers/receipts`)).json()).offset;
const saved = (page, sequence) => until(async () => (await offset(page, "orders")) === sequence, `offset ${sequence}`);
const prints = (page, name, pattern) => until(() => pattern.test(page.output(name)), `${pattern} from ${name}`);

/** The reader presses Ctrl-C after the worker has saved this offset. */
async function stopAt(page, sequence) {
  await saved(page, sequence);
  await page.stop("worker");
}

test("the guide's excerpt is in worker.py", () => assertExcerpts("docs/guides/workers.md", "tests/examples"));

test("the workers guide", async (t) => {
  const page = await openGuideWithFiles(t, "docs/guides/workers.md", "worker.py", { replace: { "python3 ": `${python} ` } });
  await usePythonClient(page);

  const receipts = `${python} worker.py orders receipts`;
  await page.run({ until: "Handle a gap" });
  await stopAt(page, 2);
  await page.run({ until: "Run one active worker with a standby" });

  await t.test("the worker resumes after its saved offset", async () => {
    await page.shell(`streamld publish orders '{"id":103}'`);
    await page.start("worker", receipts);
    await prints(page, "worker", /^starting after event 2\nevent 3: order 103/);
    await stopAt(page, 3);
  });

  await t.test("the worker stops at a gap, and continues after a reset", async () => {
    await page.shell(`streamld publish orders '{"id":104}' '{"id":105}'; streamld trim orders --keep 1 --even-unhandled --yes`);
    assert.match(await page.shell(receipts, { fails: true }), /^gap: .*reason: trimmed, oldest available: 5,/);
    await page.shell("streamld consumers orders receipts --reset 4");
    await page.start("worker", receipts);
    await prints(page, "worker", /^starting after event 4\nevent 5: order 105/);
  });

  await t.test("two workers with the same consumer name both receive a new event", async () => {
    await page.start("second", receipts);
    await prints(page, "second", /starting after/);
    await page.shell(`streamld publish orders '{"id":106}'`);
    for (const name of ["worker", "second"]) await prints(page, name, /event 6: order 106/);
    await page.stop("second");
  });

  await t.test("a worker that is killed while processing receives the event again", async () => {
    // Opening a FIFO blocks the worker inside process().
    await page.shell(`mkfifo receipt-302.txt; streamld publish jobs '{"id":301}' '{"id":302}' --close`);
    const killed = await page.shell(`
      mkfifo output; ${python} worker.py jobs receipts >output & worker=$!
      head -n 3 output; kill -KILL $worker; wait $worker 2>/dev/null || rm receipt-302.txt`);
    assert.match(killed, /event 2: order 302/);
    assert.equal(await page.shell(`${python} worker.py jobs receipts`), "starting after event 1\nevent 2: order 302\n");
  });

  await t.test("the worker exits with status 3 at a trimmed event and after a deletion", async () => {
    await page.shell(`streamld delete jobs --yes; streamld publish jobs '{"id":303}'`);
    const worker = `${python} worker.py`;
    assert.match(await page.shell(`${worker} orders late || echo "status $?"`), /reason: trimmed.*\s+status 3\n$/);
    assert.match(await page.shell(`${worker} jobs receipts || echo "status $?"`), /reason: trimmed.*\s+status 3\n$/);
  });

  await t.test("the worker retries while the gateway is down", async () => {
    await page.stop("gateway");
    await prints(page, "worker", /retrying/);
    await page.start("gateway", "streamld serve");
    await page.shell(`streamld publish orders '{"id":107}'`);
    await prints(page, "worker", /event 7: order 107/);
    await stopAt(page, 7);
  });

  await t.test("a worker saves no stale offset after a restore, and continues from the restored one", async () => {
    // The FIFO holds the worker inside process() for event 2, while the restore reuses that sequence number.
    const output = await page.shell(`
      streamld publish mail '{"id":401}'; streamld consumers mail receipts --reset 1
      streamld backup streamld.db backup.db; streamld publish mail '{"id":402}'
      mkfifo receipt-402.txt progress; ${python} worker.py mail receipts >progress & worker=$!
      head -n 2 progress
      streamld restore streamld.db backup.db; streamld publish mail '{"id":403}' --close
      cat receipt-402.txt; wait $worker || echo "status $?"
      streamld consumers mail --store backup.db --json`);
    assert.match(output, /status 3\n.*"offset":1,/);
    assert.equal(await offset(page, "mail"), 1);
    assert.equal(await page.shell(`${python} worker.py mail receipts`), "starting after event 1\nevent 2: order 403\n");
  });
});

test("one worker serves all tenants, with a guard and a visible lag", async (t) => {
  const replace = {
    "python3 ": `${python} `,
    "```sh background=worker": "```sh skip",
    "```text output=worker": "```text",
    "streamld consumers orders": ":",
  };
  const page = await openGuideWithFiles(t, "docs/guides/workers.md", "worker.py", { replace });
  await usePythonClient(page);
  const consumer = async () => JSON.parse(await page.shell("streamld consumers all-invoices --json"));

  await page.run();
  await until(async () => (await consumer()).offset === 2, "the saved offset");
  await page.stop("invoices");
  await page.shell(`sqlite3 -cmd '.timeout 5000' streamld.db "UPDATE invoices SET total = 0"`);

  assert.equal((await consumer()).lag, 2);
  assert.match(await page.shell("curl -f $STREAMLD_URL/streams/all-invoices/retention"), /"guardConsumers":true/);
  assert.equal(await page.shell(`sqlite3 -cmd '.timeout 5000' streamld.db "SELECT count(*) FROM streamld_capture_problems"`), "0\n");
});

test("standby workers", async (t) => {
  const database = await freshDatabase();
  const replace = { "postgres://shop@127.0.0.1/shop": database.url, "python3 ": `${python} ` };
  const page = await openGuideWithFiles(t, "docs/guides/workers.md", "worker.py", { replace });
  t.after(() => database.drop());
  await usePythonClient(page);
  const lockedWorker = await readFile(new URL("locked_worker.py", import.meta.url), "utf8");
  await writeFile(join(page.dir, "locked_worker.py"), lockedWorker.replace("TAKEOVER_DELAY = 10", "TAKEOVER_DELAY = 0"));

  await page.run({ until: "Handle a gap" });
  await stopAt(page, 2);
  await page.run({ until: "On several hosts: a Postgres advisory lock" });
  await prints(page, "worker", /starting after event 2/);
  await page.start("second", `flock --no-fork receipts.lock ${python} worker.py orders receipts`);
  await page.shell('until grep -q -- "-> FLOCK.*:$(stat -c %i receipts.lock) " /proc/locks; do sleep 0.05; done');
  assert.equal(page.output("second"), "", "the standby waits for the lock");
  await stopAt(page, 2);
  await prints(page, "second", /starting after event 2/);
  await page.stop("second");
  await page.run({ until: "Serve all tenants with one worker" });
  await prints(page, "worker", /acquired the lock\nstarting after event 2/);
  await page.start("second", `LOCK_DATABASE_URL='${database.url}' ${python} locked_worker.py orders receipts`);
  await prints(page, "second", /^waiting for the lock\n$/);

  await page.shell(`psql '${database.url}' -c "
    SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_database ON database = pg_database.oid
    WHERE locktype = 'advisory' AND datname = current_database()"`);
  await prints(page, "worker", /lost the lock: /);
  await prints(page, "second", /acquired the lock\nstarting after event 2/);
});
