// How long a small tenant's edits take to arrive while a gateway repairs a large table on Postgres:
//   STREAMLD_BIN=... STREAMLD_TEST_STORE=postgres STREAMLD_TEST_POSTGRES=... node tests/bench/tenant_repair.mjs [ROWS]
// A migration changes every row without the triggers. The small tenant then edits its row every 100 ms.

import { setTimeout as pause } from "node:timers/promises";
import { captureTools } from "../support/capture.mjs";
import { Gateway } from "../support/gateway.mjs";
import { at, streamInfo } from "../support/http.mjs";
import { withSql } from "../support/postgres.mjs";
import { withSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";

const [rows = 1_000_000] = process.argv.slice(2).map(Number);
const gateway = await new Gateway().start();
const isStale = async () => (await streamInfo(gateway, "orders.small")).stale;

async function timeEdits(session, reader) {
  const delays = [];
  for (const end = performance.now() + 1_800_000; (await isStale()) && performance.now() < end; await pause(100)) {
    const started = performance.now();
    await session.run("UPDATE orders SET total = total + 1 WHERE id = 0");
    await reader.message();
    delays.push(Math.round(performance.now() - started));
  }
  return delays.sort((a, b) => a - b);
}

try {
  await withSql(gateway.store, async (session) => {
    await session.run(`CREATE TABLE orders (id int PRIMARY KEY, tenant text, total int, note text);
      INSERT INTO orders VALUES (0, 'small', 0, '')`);
    await captureTools(gateway).capture("orders", "--stream", "orders.{tenant}", "--columns", "*");
    await session.client.query(`INSERT INTO orders SELECT n, 'large' || n % 10, 0, md5(n::text) FROM generate_series(1, ${rows}) AS n`);
    await until(() => session.value("SELECT NOT EXISTS (TABLE streamld.capture_queue)"), "the first rows", 900);
    await session.client.query(`ALTER TABLE orders DISABLE TRIGGER USER; UPDATE orders SET total = 1 WHERE id > 0;
      ALTER TABLE orders ENABLE TRIGGER USER`);
    await until(isStale, "the stale state");
    const started = performance.now();
    const delays = await withSse(gateway, at("orders.small", "/events"), {}, (reader) => timeEdits(session, reader));
    console.log(`Repair of ${rows} rows: ${Math.round((performance.now() - started) / 1000)} s`);
    console.log(`${delays.length} edits arrived after ${delays[delays.length >> 1]} ms (${delays[0]} to ${delays.at(-1)} ms)`);
  });
} finally {
  await gateway.discard();
}
