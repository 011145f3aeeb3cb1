"""Runs worker.py from docs/guides/workers.md while this process holds a Postgres advisory lock.

Postgres releases the lock as soon as the session ends, but a worker does not notice until it next uses the connection.
This program therefore checks its connection every second, and waits before it starts.

LOCK_DATABASE_URL=postgres://shop@127.0.0.1/shop python3 locked_worker.py STREAM CONSUMER
"""

import os
import signal
import sys
import threading
import time

import psycopg2

import worker

CHECK_TIMEOUT = 5  # Seconds that the active worker may run without a successful check.
TAKEOVER_DELAY = 10  # Seconds. Must be greater than CHECK_TIMEOUT.

stream, consumer = sys.argv[1:]
connection = psycopg2.connect(os.environ["LOCK_DATABASE_URL"])
connection.autocommit = True
sql = connection.cursor()
# Postgres ends the session, and so releases the lock, if this process stops responding.
sql.execute("SET idle_session_timeout = '15s'")


def try_lock() -> bool:
    sql.execute("SELECT pg_try_advisory_lock(hashtext(%s), hashtext(%s))", [stream, consumer])
    return sql.fetchone()[0]


def exit_when_lock_is_lost() -> None:
    try:
        while True:
            signal.alarm(CHECK_TIMEOUT)  # SIGALRM kills the process if the check hangs.
            sql.execute("SELECT 1")
            time.sleep(1)
    except psycopg2.Error as error:
        print(f"lost the lock: {error}", file=sys.stderr)
        os._exit(1)


print("waiting for the lock", flush=True)
while not try_lock():
    time.sleep(1)
print("acquired the lock", flush=True)
threading.Thread(target=exit_when_lock_is_lost, daemon=True).start()
time.sleep(TAKEOVER_DELAY)  # Give the previous holder time to notice that it lost the lock.
worker.run(stream, consumer)
