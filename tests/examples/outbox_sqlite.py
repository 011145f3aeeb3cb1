"""Transactional outbox on SQLite: writes an order and its event in one transaction.

The program also contains a consumer that updates a revenue table and its cursor in one transaction.
Each event is therefore counted exactly once, even after a crash or with several processes running.

The consumer stops with an error if events were trimmed before it processed them, or if the stream
was deleted or restored. To recover, rebuild the revenue table, and store the stream's current head
as the cursor together with its current epoch.

    python3 outbox_sqlite.py data/streamld.db http://127.0.0.1:8080
"""

import json
import sqlite3
import sys
from urllib.request import urlopen

database, gateway = sys.argv[1:]
db = sqlite3.connect(database, timeout=10)  # Seconds to wait while another connection is writing.
db.executescript("""
    CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer TEXT, total INTEGER);
    CREATE TABLE IF NOT EXISTS revenue (customer TEXT PRIMARY KEY, total INTEGER);
    CREATE TABLE IF NOT EXISTS progress (consumer TEXT PRIMARY KEY, position INTEGER, epoch TEXT);
    INSERT OR IGNORE INTO progress VALUES ('revenue', 0, NULL);
""")


def place_order(customer, total):
    event = json.dumps({"customer": customer, "total": total})
    with db:  # The row and the event are committed together.
        db.execute("INSERT INTO orders (customer, total) VALUES (?, ?)", [customer, total])
        db.execute("INSERT INTO streamld_publish (stream, payload) VALUES ('orders', ?)", [event])


def read_progress() -> tuple[int, str]:
    return db.execute("SELECT position, epoch FROM progress WHERE consumer = 'revenue'").fetchone()


def require_no_gap(page: dict, position: int, epoch: str) -> None:
    """The read has `strict=false`, because only the transaction knows the position at which to check for a gap."""
    if (epoch and page["epoch"] != epoch) or page["after"] > page["head"]:
        sys.exit("gap: the stream was deleted or restored; rebuild the revenue table")
    trimmed = page.get("oldestAvailable", page["head"] + 1) - 1
    if trimmed > position:
        sys.exit(f"gap: events {position + 1} to {trimmed} were deleted; rebuild the revenue table")


def count_revenue() -> int:
    """Processes the next page of events, and returns how many there were."""
    position, _ = read_progress()
    with urlopen(f"{gateway}/streams/orders/events?after={position}&strict=false") as response:
        page = json.load(response)
    with db:
        db.execute("BEGIN IMMEDIATE")
        position, epoch = read_progress()  # Another process may have advanced it.
        require_no_gap(page, position, epoch)
        db.executemany(
            "INSERT INTO revenue VALUES (:customer, :total)"
            " ON CONFLICT DO UPDATE SET total = total + excluded.total",
            [event["payload"] for event in page["events"] if event["sequence"] > position],
        )
        db.execute(
            "UPDATE progress SET position = max(position, ?), epoch = ? WHERE consumer = 'revenue'",
            [page["next"], page["epoch"]],
        )
    return len(page["events"])


place_order("ada", 20)
while count_revenue():  # A service would loop forever, with `&wait=30` in the URL.
    pass
for customer, total in db.execute("SELECT customer, total FROM revenue"):
    print(f"{customer} has paid {total}")
