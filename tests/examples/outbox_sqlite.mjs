// Transactional outbox on SQLite: writes an order and its event in one transaction.
//
// The program also contains a consumer that updates a revenue table and its cursor in one transaction.
// Each event is therefore counted exactly once, even after a crash or with several processes running.
//
// The consumer stops with an error if events were trimmed before it processed them, or if the stream
// was deleted or restored. To recover, rebuild the revenue table, and store the stream's current head
// as the cursor together with its current epoch.
//
//   node outbox_sqlite.mjs data/streamld.db http://127.0.0.1:8080

import { DatabaseSync } from "node:sqlite";

const [database, gateway] = process.argv.slice(2);
const db = new DatabaseSync(database);
db.exec(`
  PRAGMA busy_timeout = 10000; -- Milliseconds to wait while another connection is writing.
  CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer TEXT, total INTEGER);
  CREATE TABLE IF NOT EXISTS revenue (customer TEXT PRIMARY KEY, total INTEGER);
  CREATE TABLE IF NOT EXISTS progress (consumer TEXT PRIMARY KEY, position INTEGER, epoch TEXT);
  INSERT OR IGNORE INTO progress VALUES ('revenue', 0, NULL);
`);

const addOrder = db.prepare("INSERT INTO orders (customer, total) VALUES (?, ?)");
const publish = db.prepare("INSERT INTO streamld_publish (stream, payload) VALUES ('orders', ?)");
const findProgress = db.prepare("SELECT position, epoch FROM progress WHERE consumer = 'revenue'");
const saveProgress = db.prepare("UPDATE progress SET position = max(position, ?), epoch = ? WHERE consumer = 'revenue'");
const addRevenue = db.prepare(`
  INSERT INTO revenue VALUES (?, ?)
  ON CONFLICT DO UPDATE SET total = total + excluded.total
`);

/** Runs `work` in a transaction, and rolls back if it throws. */
function inTransaction(work) {
  db.exec("BEGIN IMMEDIATE");
  try {
    work();
    db.exec("COMMIT");
  } catch (error) {
    db.exec("ROLLBACK");
    throw error;
  }
}

function placeOrder(customer, total) {
  inTransaction(() => {
    addOrder.run(customer, total);
    publish.run(JSON.stringify({ customer, total }));
  });
}

/** The read has `strict=false`, because only the transaction knows the position at which to check for a gap. */
function requireNoGap(page, position, epoch) {
  if ((epoch && page.epoch !== epoch) || page.after > page.head) {
    throw new Error("gap: the stream was deleted or restored; rebuild the revenue table");
  }
  const trimmed = (page.oldestAvailable ?? page.head + 1) - 1;
  if (trimmed > position) throw new Error(`gap: events ${position + 1} to ${trimmed} were deleted; rebuild the revenue table`);
}

/** Processes the next page of events, and returns how many there were. */
async function countRevenue() {
  const response = await fetch(`${gateway}/streams/orders/events?after=${findProgress.get().position}&strict=false`);
  if (!response.ok) throw new Error(`HTTP ${response.status}: ${await response.text()}`);
  const page = await response.json();
  inTransaction(() => {
    const { position, epoch } = findProgress.get(); // Another process may have advanced it.
    requireNoGap(page, position, epoch);
    for (const { sequence, payload } of page.events) {
      if (sequence > position) addRevenue.run(payload.customer, payload.total);
    }
    saveProgress.run(page.next, page.epoch);
  });
  return page.events.length;
}

placeOrder("ada", 20);
while (await countRevenue()); // A service would loop forever, with `&wait=30` in the URL.
for (const { customer, total } of db.prepare("SELECT customer, total FROM revenue").all()) {
  console.log(`${customer} has paid ${total}`);
}
