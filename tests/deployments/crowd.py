"""crowd.py ADDRESS CGROUP CROWD...: during each crowd, a publisher and a healthy subscriber must be served.

The crowd `phones` makes all clients use TLS. With RETRY_503 in the environment, the publisher repeats a request after
that status.
"""

import asyncio
import os
import re
import ssl
import sys
from collections import Counter
from pathlib import Path

ADDRESS, CGROUP, *CROWDS = sys.argv[1:]
TLS = ssl.create_default_context(cafile="tls/certificate.pem") if "phones" in CROWDS else None
SUBSCRIBERS = 1500
EVENTS_EACH = 700  # More than the buffers of a connection hold.
EVENT = b'"' + b"x" * 500 + b'"\n'
NDJSON = "Content-Type: application/x-ndjson"
counts = Counter()


async def begin_request(line, header, length=0):
    reader, writer = await asyncio.open_connection(ADDRESS, 8080, limit=4096, ssl=TLS)
    writer.write(f"{line} HTTP/1.0\r\n{header}\r\nContent-Length: {length}\r\n\r\n".encode())
    return reader, writer


async def read_status(reader):
    return int((await reader.readuntil(b"\r\n\r\n")).split()[1])


async def request(line, header, body=b""):
    reader, writer = await begin_request(line, header, len(body))
    writer.write(body)
    return await read_status(reader), reader, writer


async def publish(stream, events, event=EVENT):
    status, _, writer = await request(f"POST /streams/{stream}/events", NDJSON, event * events)
    writer.close()
    if status == 503 and "RETRY_503" in os.environ:
        counts["retries"] += 1
        return await publish(stream, events, event)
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


async def history():
    await publish("history", 10_000)
    await crowd("history", range(0, 3 * SUBSCRIBERS, 3), 0)


async def live():
    await crowd("live", [0] * SUBSCRIBERS, EVENTS_EACH)


async def finish(reader, writer):
    """Returns the status and the body of a response. The status is 0 after a reset."""
    try:
        return await read_status(reader), await reader.read()
    except (ConnectionError, asyncio.IncompleteReadError):
        return 0, b""
    finally:
        writer.close()


async def uploads():
    """Each device pauses in the middle of a batch of 150 KB."""
    body = EVENT * 300
    devices = [await begin_request(f"POST /streams/device.{n}/events", NDJSON, len(body)) for n in range(1500)]
    for part in body[:100_000], body[100_000:]:
        for _, writer in devices:
            writer.write(part)
        await asyncio.sleep(3)
    statuses = Counter(status for status, _ in await asyncio.gather(*(finish(*device) for device in devices)))
    print("uploads:", dict(statuses))
    assert statuses[201] >= 20


async def polls():
    """One event of 60 KB ends 2,000 long-polls."""
    waiting = [await begin_request("GET /streams/board/events?after=0&wait=60", "Accept: */*") for _ in range(2000)]
    await publish("board", 1, b'"' + b"x" * 60_000 + b'"')
    pages = await asyncio.gather(*(finish(*poll) for poll in waiting))
    outcomes = Counter((status, len(body) > 60_000) for status, body in pages)
    print("polls, by status and whether they have the event:", dict(outcomes))
    assert outcomes[200, True] >= 1000


async def phones():
    """Three batches of 150 KB arrive for subscribers that read nothing for a while."""
    subscribers = [await subscribe("feed", 0) for _ in range(SUBSCRIBERS)]
    for _ in range(3):
        await publish("feed", 300)
    await asyncio.sleep(5)
    reads = await asyncio.gather(*(reader.readexactly(10_000) for _, reader, _ in subscribers), return_exceptions=True)
    served = sum(isinstance(read, bytes) for read in reads)
    print("phones that got events:", served)
    assert served >= 1000
    for _, _, writer in subscribers:
        writer.transport.abort()


async def main():
    by_name = {each.__name__: each for each in (history, live, uploads, polls, phones)}
    async with asyncio.TaskGroup() as tasks:
        healthy = tasks.create_task(stay_healthy())
        for name in CROWDS:
            await by_name[name]()
            print(name, dict(counts))
        healthy.cancel()


asyncio.run(main())
