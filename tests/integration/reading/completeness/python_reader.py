"""Runs one subscription for each line from python_readers.mjs, and prints what it receives."""

import json
import logging
import sys
import threading
import traceback
from typing import Any

import httpx

import streamld

output_lock = threading.Lock()
http_client = httpx.Client(trust_env=False)


def subscribe(read: int, url: str, stream: str, options: dict[str, Any]) -> None:
    def report(**fields: object) -> None:
        with output_lock:
            print(json.dumps({"read": read, **fields}), flush=True)

    try:
        with streamld.Client(url, http_client=http_client, timeout=300) as client:
            events = (client.consume if "consumer" in options else client.subscribe)(stream, **options)
            report(incomplete=events.incomplete)
            for event in events:
                payload = event.payload and {"id": event.payload["id"]}
                fields = {"stream": event.stream, "sequence": event.sequence, "key": event.key}
                report(incomplete=events.incomplete, event={**fields, "payload": payload})
                if event.payload and event.payload.get("isFinal"):
                    break
            report(incomplete=events.incomplete, ended=True)
    except streamld.GapError as error:
        report(gap={"stream": error.gap.stream, "reason": error.gap.reason})
    except Exception:
        report(error=traceback.format_exc())


logging.getLogger("streamld").setLevel(logging.ERROR)
for line in sys.stdin:
    threading.Thread(target=subscribe, kwargs=json.loads(line), daemon=True).start()
