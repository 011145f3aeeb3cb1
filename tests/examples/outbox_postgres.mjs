// Transactional outbox on Postgres: writes an order and its event in one transaction.
//
// The program also contains a consumer that updates a revenue table and its offset in one transaction.
// Each event is therefore counted exactly once, even after a crash or with several processes running.
//
// The consumer stops with an error if events were trimmed before it processed them, or if the stream
// was deleted or restored. To recover, rebuild the revenue table, and store the stream's current head
// as the offset together with its current epoch.
//
//   npm install pg
//   node outbox_postgres.mjs postgres://streamld@127.0.0.1/streamld

import pg from "pg";

const db = new pg.Client(process.argv[2]);
await db.connect();
await db.query(`
  CREATE TABLE IF NOT EXISTS orders (id SERIAL PRIMARY KEY, customer TEXT, total INTEGER);
  CREATE TABLE IF NOT EXISTS revenue (customer TEXT PRIMARY KEY, total INTEGER);
  CREATE TABLE IF NOT EXISTS consumer_epoch (consumer TEXT PRIMARY KEY, epoch TEXT);
`);

/** Runs `work` in a transaction, and rolls back if it throws. */
async function inTransaction(work) {
  await db.query("BEGIN");
  try {
    const result = await work();
    await db.query("COMMIT");
    return result;
  } catch (error) {
    await db.query("ROLLBACK");
    throw error;
  }
}

function placeOrder(customer, total) {
  return inTransaction(async () => {
    await db.query("INSERT INTO orders (customer, total) VALUES ($1, $2)", [customer, total]);
    // Publish last, because the stream stays locked until the commit.
    await db.query("SELECT streamld.publish('orders', $1::json)", [{ customer, total }]);
  });
}

/** streamld.events omits trimmed events, so its reader must check for a gap after each read. */
async function requireNoGap(position, events) {
  const stream = await db.query("SELECT epoch, horizon FROM streamld.stream WHERE name = 'orders'");
  const { epoch, horizon } = stream.rows[0];
  await db.query("INSERT INTO consumer_epoch VALUES ('revenue', $1) ON CONFLICT DO NOTHING", [epoch]);
  const saved = await db.query("SELECT epoch FROM consumer_epoch WHERE consumer = 'revenue'");
  if (saved.rows[0].epoch !== epoch) throw new Error("gap: the stream was deleted or restored; rebuild the revenue table");
  const trimmed = events.length > 0 ? Number(events[0].sequence) - 1 : Number(horizon);
  if (trimmed > position) throw new Error(`gap: events ${position + 1} to ${trimmed} were deleted; rebuild the revenue table`);
}

/** Processes up to 100 new events, and returns how many there were. */
function countRevenue() {
  return inTransaction(async () => {
    // Saving 0 returns the current offset and locks it, so other processes wait for this commit.
    const saved = await db.query("SELECT streamld.save_offset('orders', 'revenue', 0) AS position");
    const position = Number(saved.rows[0].position); // pg returns bigint as a string.
    const { rows: events } = await db.query(
      `SELECT sequence, payload_text::json AS payload
       FROM streamld.events
       WHERE stream = 'orders' AND sequence > $1
       ORDER BY sequence
       LIMIT 100`,
      [position],
    );
    await requireNoGap(position, events);
    for (const { payload } of events) {
      await db.query(
        `INSERT INTO revenue VALUES ($1, $2)
         ON CONFLICT (customer) DO UPDATE SET total = revenue.total + excluded.total`,
        [payload.customer, payload.total],
      );
    }
    if (events.length > 0) {
      const [last] = events.slice(-1);
      await db.query("SELECT streamld.save_offset('orders', 'revenue', $1)", [last.sequence]);
    }
    return events.length;
  });
}

await placeOrder("ada", 20);
while (await countRevenue()); // A service would repeat this loop every second.
const { rows } = await db.query("SELECT customer, total FROM revenue");
for (const { customer, total } of rows) console.log(`${customer} has paid ${total}`);
await db.end();
