// The processor time of the whole Postgres server for a captured write, including the relay, its polls, and the reads for one
// subscriber. It starts its own server, and takes about a minute:
//   STREAMLD_BIN=... node tests/bench/capture_total_cost.mjs [WRITES_PER_SECOND [SECONDS]]

import { setTimeout as pause } from "node:timers/promises";
import { captureTools } from "../support/capture.mjs";
import { Gateway } from "../support/gateway.mjs";
import { at } from "../support/http.mjs";
import { withSql } from "../support/postgres.mjs";
import { withSse } from "../support/sse.mjs";
import { withPostgres } from "./postgres.mjs";

const [rate = 100, seconds = 10] = process.argv.slice(2).map(Number);
const rows = 2000;

/** Returns the server's milliseconds of processor time per second, while `action` runs `rate` times per second. */
async function measureLoad({ cpuSeconds }, action) {
  async function repeat(count) {
    const started = performance.now();
    for (let n = 0; n < count; n++) {
      await action(n);
      await pause(Math.max(0, started + ((n + 1) * 1000) / rate - performance.now()));
    }
  }
  await repeat(2 * rate); // The sessions plan their statements.
  const before = cpuSeconds();
  await repeat(seconds * rate);
  return ((cpuSeconds() - before) * 1000) / seconds;
}

async function report(server, gateway, { client }) {
  await client.query(`CREATE TABLE orders (id integer PRIMARY KEY, customer text, status text, total integer, note text);
    INSERT INTO orders SELECT n, 'customer ' || n, 'new', 0, repeat('x', 100) FROM generate_series(1, ${rows}) AS n; ANALYZE orders`);
  const update = (n) => client.query({ name: "update", text: "UPDATE orders SET total = total + 1 WHERE id = $1", values: [1 + (n % rows)] });
  const measure = async () => ({ idle: await measureLoad(server, () => {}), busy: await measureLoad(server, update) });

  const plain = await measure();
  await captureTools(gateway).capture("orders", "--columns", "*");
  const captured = await withSse(gateway, at("orders", "/events"), {}, measure);

  // Only the idle work without a capture is subtracted, so the relay's polls count as a cost of the writes.
  const figures = ({ idle, busy }) => ({ "idle, ms per second": Math.round(idle), "ms per write": Number(((busy - plain.idle) / rate).toFixed(2)) });
  console.log(`Processor time of Postgres at ${rate} prepared updates per second:`);
  console.table({ plain: figures(plain), captured: figures(captured) });
}

await withPostgres(
  async (url, server) => {
    const gateway = await new Gateway({ store: url }).start();
    try {
      await withSql(url, (session) => report(server, gateway, session));
    } finally {
      await gateway.discard();
    }
  },
  { fsync: "on" },
);
