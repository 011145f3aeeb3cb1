"""Transactional outbox on Postgres: writes an order and its event in one transaction.

The program also contains a consumer that updates a revenue table and its offset in one transaction.
Each event is therefore counted exactly once, even after a crash or with several processes running.

The consumer stops with an error if events were trimmed before it processed them, or if the stream
was deleted or restored. To recover, rebuild the revenue table, and store the stream's current head
as the offset together with its current epoch.

    python3 outbox_postgres.py postgres://streamld@127.0.0.1/streamld
"""

import json
import sys

import psycopg2

db = psycopg2.connect(sys.argv[1])
with db, db.cursor() as sql:
    sql.execute("""
        CREATE TABLE IF NOT EXISTS orders (id SERIAL PRIMARY KEY, customer TEXT, total INTEGER);
        CREATE TABLE IF NOT EXISTS revenue (customer TEXT PRIMARY KEY, total INTEGER);
        CREATE TABLE IF NOT EXISTS consumer_epoch (consumer TEXT PRIMARY KEY, epoch TEXT);
    """)


def place_order(customer, total):
    event = json.dumps({"customer": customer, "total": total})
    with db, db.cursor() as sql:  # The row and the event are committed together.
        sql.execute("INSERT INTO orders (customer, total) VALUES (%s, %s)", [customer, total])
        # Publish last, because the stream stays locked until the commit.
        sql.execute("SELECT streamld.publish('orders', %s)", [event])


def require_no_gap(sql: psycopg2.extensions.cursor, position: int, events: list) -> None:
    """streamld.events omits trimmed events, so its reader must check for a gap after each read."""
    sql.execute("SELECT epoch, horizon FROM streamld.stream WHERE name = 'orders'")
    epoch, horizon = sql.fetchone()
    sql.execute("INSERT INTO consumer_epoch VALUES ('revenue', %s) ON CONFLICT DO NOTHING", [epoch])
    sql.execute("SELECT epoch FROM consumer_epoch WHERE consumer = 'revenue'")
    if sql.fetchone()[0] != epoch:
        sys.exit("gap: the stream was deleted or restored; rebuild the revenue table")
    trimmed = events[0][0] - 1 if events else horizon
    if trimmed > position:
        sys.exit(f"gap: events {position + 1} to {trimmed} were deleted; rebuild the revenue table")


def count_revenue():
    """Processes up to 100 new events, and returns how many there were."""
    with db, db.cursor() as sql:
        # Saving 0 returns the current offset and locks it, so other processes wait for this commit.
        sql.execute("SELECT streamld.save_offset('orders', 'revenue', 0)")
        [position] = sql.fetchone()
        # With LIMIT instead of an upper bound, each page would sort the whole backlog.
        sql.execute(
            "SELECT sequence, payload_text FROM streamld.events WHERE stream = 'orders'"
            " AND sequence > %(position)s AND sequence <= %(position)s + 100 ORDER BY sequence",
            {"position": position},
        )
        events = sql.fetchall()
        require_no_gap(sql, position, events)
        for _, payload in events:
            sql.execute(
                "INSERT INTO revenue VALUES (%(customer)s, %(total)s)"
                " ON CONFLICT (customer) DO UPDATE SET total = revenue.total + excluded.total",
                json.loads(payload),
            )
        if events:
            sql.execute("SELECT streamld.save_offset('orders', 'revenue', %s)", [events[-1][0]])
    return len(events)


place_order("ada", 20)
while count_revenue():  # A service would repeat this loop every second.
    pass
with db, db.cursor() as sql:
    sql.execute("SELECT customer, total FROM revenue")
    for customer, total in sql:
        print(f"{customer} has paid {total}")
