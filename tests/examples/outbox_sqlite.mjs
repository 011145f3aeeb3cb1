// Outbox with SQLite: an order and its event in one transaction.
//
// And a consumer whose effect and position are one transaction, too. So each event counts exactly
// once, whatever breaks off, and however many processes of it run.
//
// It stops with an error if events were trimmed before it handled them, or if the stream was deleted
// or restored. To recover, rebuild the revenue table and store the current position and epoch.
//
//   node outbox_sqlite.mjs data/streamld.db http://127.0.0.1:8080
//
// node:sqlite comes with Node 22.13. For Node 20, the package @photostructure/sqlite (1.x) has the
// same interface.

import { DatabaseSync } from "node:sqlite";

const [database, gateway] = process.argv.slice(2);
const db = new DatabaseSync(database);
db.exec(`
  PRAGMA busy_timeout = 10000; -- Milliseconds to wait while somebody else writes.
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

/** All that `work` writes is committed, or nothing of it. */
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

/** A page starts at the oldest available event, so its reader must check for a gap. */
function requireNoGap(page, position, epoch) {
  if ((epoch && page.epoch !== epoch) || page.after > page.head) {
    throw new Error("gap: the stream was deleted or restored; rebuild the revenue table");
  }
  const trimmed = (page.oldestAvailable ?? page.head + 1) - 1;
  if (trimmed > position) throw new Error(`gap: events ${position + 1} to ${trimmed} were deleted; rebuild the revenue table`);
}

/** Handles the next page of events, and returns how many there were. */
async function countRevenue() {
  const response = await fetch(`${gateway}/streams/orders/events?after=${findProgress.get().position}`);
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
while (await countRevenue()); // A service never ends; `&wait=30` in the URL waits for the next event.
for (const { customer, total } of db.prepare("SELECT customer, total FROM revenue").all()) {
  console.log(`${customer} has paid ${total}`);
}
