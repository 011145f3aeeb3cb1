// The service of docs/guides/sse-service.md. It adds up each customer's orders in totals.db, and counts each event once.
// Reads STREAMLD_URL and STREAMLD_TOKEN. Exits with status 3 if events are missing, and with 0 if the stream is closed.

import { DatabaseSync } from "node:sqlite";
import { EventSource } from "eventsource";

const { STREAMLD_URL = "http://127.0.0.1:8080", STREAMLD_TOKEN } = process.env;
const db = new DatabaseSync("totals.db");
db.exec(`
  PRAGMA busy_timeout = 5000;
  CREATE TABLE IF NOT EXISTS total (customer TEXT PRIMARY KEY, amount INTEGER NOT NULL);
  CREATE TABLE IF NOT EXISTS progress AS SELECT '0' AS last_id; -- 0 is the start of the stream.
`);

function handle({ data, lastEventId }) {
  const { sequence, payload } = JSON.parse(data).event;
  db.exec("BEGIN IMMEDIATE");
  db.prepare("INSERT INTO total VALUES (?, ?) ON CONFLICT DO UPDATE SET amount = amount + excluded.amount").run(payload.customer, payload.amount);
  db.prepare("UPDATE progress SET last_id = ?").run(lastEventId);
  db.exec("COMMIT");
  console.log(`handled event ${sequence}`);
}

async function fetchWithToken(url, init) {
  const headers = { ...init.headers, Authorization: `Bearer ${STREAMLD_TOKEN}` };
  const response = await fetch(url, { ...init, headers });
  if (!response.ok) console.error(response.status, await response.text());
  return response;
}

function subscribe() {
  const { last_id } = db.prepare("SELECT last_id FROM progress").get();
  const url = `${STREAMLD_URL}/streams/orders/events?lastEventId=${encodeURIComponent(last_id)}`;
  const source = new EventSource(url, { fetch: fetchWithToken });

  source.onmessage = (message) => {
    try {
      handle(message);
    } catch (error) {
      // Exit at once, because the library would continue after this event.
      console.error(error);
      process.exit(1);
    }
  };
  source.onerror = ({ code, message }) => {
    if (source.readyState !== EventSource.CLOSED) console.error("reconnecting", message ?? "");
    else if (code >= 500 || code === 429) setTimeout(subscribe, 2000);
    else if (code === 204) process.exit(0);
    else process.exit(code === 409 ? 3 : 1);
  };
}

// The library's reconnection timer does not keep Node running. Without this one, a lost connection ends the service.
setInterval(() => {}, 60_000);
subscribe();
