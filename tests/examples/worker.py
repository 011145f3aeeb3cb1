"""The worker of docs/guides/workers.md.

python3 worker.py STREAM CONSUMER

STREAMLD_URL is the gateway's address, and STREAMLD_TOKEN is an optional token. At a gap, the exit status is 3.
"""

import os
import sys
from pathlib import Path

import streamld

GATEWAY = os.environ.get("STREAMLD_URL", "http://127.0.0.1:8080")
EXIT_GAP = 3


def process(event: streamld.Event) -> None:
    """Replace this with your own work."""
    order_id = int(event.payload["id"])
    print(f"event {event.sequence}: order {order_id}", flush=True)
    Path(f"receipt-{order_id}.txt").write_text(f"Thank you for order {order_id}.\n")


def run(stream: str, consumer: str) -> None:
    client = streamld.Client(GATEWAY, token=os.environ.get("STREAMLD_TOKEN"))
    try:
        with client, client.consume(stream, consumer) as events:
            print(f"starting after event {events.position}", flush=True)
            for event in events:
                process(event)
    except streamld.GapError as error:
        print(error, file=sys.stderr)
        sys.exit(EXIT_GAP)


if __name__ == "__main__":
    run(*sys.argv[1:])
