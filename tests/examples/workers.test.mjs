// engine: postgres
// Runs docs/guides/workers.md. Only the advisory lock uses Postgres; the gateway's store is SQLite.

import assert from "node:assert/strict";
import { test } from "node:test";
import { freshDatabase } from "../integration/support/postgres.mjs";
import { python } from "../integration/support/tools.mjs";
import { until } from "../integration/support/wait.mjs";
import { openManualPage } from "./support/manual_page.mjs";

test("the workers guide", async (t) => {
  const database = await freshDatabase();
  const replace = { "postgres://shop@127.0.0.1/shop": database.url, "python3 ": `${python} `, "TAKEOVER_DELAY = 10": "TAKEOVER_DELAY = 0" };
  const page = await openManualPage(t, "docs/guides/workers.md", { replace });
  t.after(() => database.drop());

  const offset = async (stream, consumer) => (await (await fetch(`${page.url()}/streams/${stream}/consumers/${consumer}`)).json()).offset;
  /** The reader presses Ctrl-C after the worker has saved this offset. */
  const stopAt = async (sequence, ...names) => {
    await until(async () => (await offset("orders", "receipts")) === sequence, `offset ${sequence}`);
    for (const name of names) await page.stop(name);
  };

  await page.run({ until: "Resume after a restart" });
  await stopAt(3, "worker");
  await page.run({ until: "Handle a gap" });
  await stopAt(4, "worker");
  await page.run({ until: "On one host: flock" });
  await stopAt(7, "second", "worker");
  await page.run({ until: "Try a takeover with flock" });
  await page.shell('until grep -q -- "-> FLOCK.*:$(stat -c %i receipts.lock) " /proc/locks; do sleep 0.05; done');
  assert.equal(page.output("second"), "", "the standby waits for the lock");
  await page.stop("worker");
  await page.run({ until: "On several hosts: a Postgres advisory lock" });
  await stopAt(8, "second");
  await page.run({ until: "When the lock's connection is lost" });
  assert.equal(page.output("second").trim(), "waiting for the lock");
  await page.run();

  await t.test("a worker that is killed while processing receives the event again", async () => {
    // Opening a FIFO blocks the worker inside process().
    await page.shell(`mkfifo receipt-302.txt; streamld publish jobs '{"id":301}' '{"id":302}' --close`);
    const killed = await page.shell(`
      mkfifo output; ${python} worker.py jobs receipts >output & worker=$!
      head -n 3 output; kill -KILL $worker; wait $worker 2>/dev/null || rm receipt-302.txt`);
    assert.match(killed, /event 2: order 302/);
    assert.equal(await page.shell(`${python} worker.py jobs receipts`), "starting after event 1\nevent 2: order 302\n");
  });

  await t.test("both workers exit with status 3 at a trimmed event and at a new epoch", async () => {
    await page.shell(`streamld delete jobs --yes; streamld publish jobs '{"id":303}'`);
    for (const worker of [`${python} worker.py`, "bash worker.sh"]) {
      assert.match(await page.shell(`${worker} orders late || echo "status $?"`), /"reason":"trimmed"\}\s+status 3\n$/);
      assert.match(await page.shell(`${worker} jobs receipts || echo "status $?"`), /"reason":"epoch"\}\s+status 3\n$/);
    }
  });

  await t.test("both workers retry while the gateway is down", async () => {
    await page.stop("gateway");
    await until(() => /retrying/.test(page.output("worker")) && /curl: /.test(page.output("shell")), "failed requests");
    await page.shell(`
      streamld serve >gateway.log 2>&1 & gateway=$!
      trap 'kill -KILL $gateway; wait $gateway || true' EXIT
      streamld publish orders.0 '{"id":206}' --store sqlite:streamld.db
      for consumer in receipts audit; do
        until curl -s $STREAMLD_URL/streams/orders.0/consumers/$consumer | grep -q '"offset":3'; do sleep 0.05; done
      done`);
    for (const name of ["worker", "shell"]) await until(() => /event 3: order 206/.test(page.output(name)), `the event in ${name}`);
  });

  await t.test("the offset in the backup recovers a worker that saved a stale offset after a restore", async () => {
    await page.start("gateway", "streamld serve");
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
    assert.equal(await offset("mail", "receipts"), 2);

    await page.shell("streamld consumers mail receipts --reset 1; rm mail.receipts.epoch");
    assert.equal(await page.shell(`${python} worker.py mail receipts`), "starting after event 1\nevent 2: order 403\n");
  });
});
