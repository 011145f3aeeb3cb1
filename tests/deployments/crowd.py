"""crowd.py ADDRESS CGROUP: subscribers stall and return, while a publisher and a healthy subscriber must be served."""

import asyncio
import re
import sys
from collections import Counter
from pathlib import Path

ADDRESS, CGROUP = sys.argv[1:]
SUBSCRIBERS = 1500
EVENTS_EACH = 700  # More than the buffers of a connection hold.
EVENT = b'"' + b"x" * 500 + b'"\n'
counts = Counter()


async def request(line, header, body=b""):
    reader, writer = await asyncio.open_connection(ADDRESS, 8080, limit=4096)
    writer.write(f"{line} HTTP/1.0\r\n{header}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
    return int((await reader.readuntil(b"\r\n\r\n")).split()[1]), reader, writer


async def publish(stream, events):
    header = "Content-Type: application/x-ndjson"
    status, _, writer = await request(f"POST /streams/{stream}/events", header, EVENT * events)
    writer.close()
    assert status == 201, status


def subscribe(stream, cursor):
    return request(f"GET /streams/{stream}/events?after={cursor}", "Accept: text/event-stream")


async def stall_and_return(stream, cursor, returns):
    end = cursor + EVENTS_EACH
    while cursor < end:
        status, reader, writer = await subscribe(stream, cursor)
        counts[f"status {status}"] += 1
        await returns.wait()
        rest = b""
        try:
            while status == 200 and cursor < end and (chunk := await reader.read(1 << 20)):
                whole, _, rest = (rest + chunk).rpartition(b"\n\n")
                numbers = list(map(int, re.findall(rb'"sequence":(\d+)', whole)))
                assert numbers == list(range(cursor + 1, cursor + 1 + len(numbers))), (cursor, numbers)
                cursor += len(numbers)
        except ConnectionResetError:
            counts["resets"] += 1
        writer.close()
        await asyncio.sleep(1)


async def stay_healthy():
    _, reader, _writer = await subscribe("healthy", 0)
    while True:
        await publish("healthy", 1)
        counts["live events"] += 1
        await asyncio.wait_for(reader.readuntil(b'"sequence":%d,' % counts["live events"]), 120)
        stat = dict(line.split() for line in Path(CGROUP, "memory.stat").read_text().splitlines())
        for name in "anon", "sock":
            counts[f"MiB of {name}"] = max(counts[f"MiB of {name}"], int(stat[name]) >> 20)
        await asyncio.sleep(0.2)


async def crowd(stream, cursors, live_events):
    returns = asyncio.Event()
    async with asyncio.TaskGroup() as subscribers:
        for cursor in cursors:
            subscribers.create_task(stall_and_return(stream, cursor, returns))
        await asyncio.sleep(20)  # The stall needs real time.
        for _ in range(live_events // 10):
            await publish(stream, 10)
        await asyncio.sleep(30)
        returns.set()
    print(stream, dict(counts))


async def main():
    await publish("history", 10_000)
    async with asyncio.TaskGroup() as tasks:
        healthy = tasks.create_task(stay_healthy())
        await crowd("history", range(0, 3 * SUBSCRIBERS, 3), 0)
        await crowd("live", [0] * SUBSCRIBERS, EVENTS_EACH)
        healthy.cancel()


asyncio.run(main())
