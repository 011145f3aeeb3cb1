// The processor work that a capture's triggers add, for capture.mjs. No gateway runs meanwhile. On SQLite, it counts the
// instructions of the sqlite3 shell with Valgrind. On Postgres, it reads the processor time of the backend.

import assert from "node:assert/strict";
import { captureTools } from "../support/capture.mjs";
import { Gateway } from "../support/gateway.mjs";
import { usesPostgres } from "../support/postgres.mjs";
import { run } from "../support/process.mjs";

const rows = 5000;
const update = "UPDATE orders SET total = total + 1";

async function instructions(path, statements) {
  const options = ["--tool=callgrind", `--callgrind-out-file=${path}.profile`, "sqlite3", "-bail", path];
  const { code, stderr } = await run("valgrind", options, { input: `BEGIN; ${statements}; COMMIT;` });
  assert.equal(code, 0, stderr);
  return Number(/Collected : (\d+)/.exec(stderr)[1]);
}

async function sqliteCosts({ path }) {
  const updates = (count) => instructions(path, `${update} WHERE id = 1;\n`.repeat(count));
  const one = await updates(1);
  return {
    "unprepared update, instructions": Math.round(((await updates(21)) - one) / 20),
    "row of a bulk update, instructions": Math.round(((await instructions(path, update)) - one) / (rows - 1)),
    "opening with ten tables, instructions": await instructions(path, "SELECT * FROM orders LIMIT 1"),
  };
}

async function postgresCosts(gateway) {
  const now = "SELECT split_part(pg_read_file('/proc/self/schedstat'), ' ', 1)";
  const measure = async (statements) => {
    const times = [];
    while (times.length < 7) {
      const [start, end] = (await captureTools(gateway).sql(`VACUUM FULL orders; ${now}; ${statements}; ${now}`)).split("\n");
      times.push(Math.round((end - start) / 1e6));
    }
    times.sort((a, b) => a - b);
    return `${times[3]} (${times[0]} to ${times[6]})`;
  };
  return {
    [`update of ${rows} rows, ms`]: await measure(update),
    [`${rows / 5} updates of one row, ms`]: await measure(
      `BEGIN; ${Array.from({ length: rows / 5 }, (_, n) => `${update} WHERE id = ${n + 1};`).join("")} COMMIT`,
    ),
  };
}

export async function measureTriggerCosts() {
  const gateway = await new Gateway().start();
  try {
    await gateway.stop();
    const { sql, capture } = captureTools(gateway);
    const tables = ["orders", ...Array.from({ length: 9 }, (_, n) => `other${n}`)];
    for (const table of tables) await sql(`CREATE TABLE ${table} (id integer PRIMARY KEY, customer text, status text, total integer, note text)`);
    await sql(`WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < ${rows})
      INSERT INTO orders SELECT id, 'customer ' || id, 'open', id, '${"x".repeat(30)}' FROM n`);
    const measure = usesPostgres ? postgresCosts : sqliteCosts;
    const plain = await measure(gateway);
    for (const table of tables) await capture(table, "--columns", "*");
    const captured = await measure(gateway);
    for (const table of tables) {
      await capture(table, "--remove");
      await capture(table, "--stream", `${table}.{status}`, "--columns", "*");
    }
    return { plain, captured, "with a template": await measure(gateway) };
  } finally {
    await gateway.discard();
  }
}
