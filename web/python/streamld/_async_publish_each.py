"""Runs a Writer with asyncio tasks. The source stays in the caller's task, so that cancellation reaches it."""

import asyncio
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable, Sequence
from contextlib import suppress

from ._session import Operation
from ._writer import LEASE_INTERVAL_SECONDS, LEASE_INTERVALS_MAX, LeaseReleased, Writer


async def iterate(source: Iterable[object]) -> AsyncIterator[object]:
    """Reads anything but a sequence on a thread, because it might block the event loop."""
    if isinstance(source, Sequence):
        for item in source:
            yield item
        return
    items, end = await asyncio.to_thread(lambda: iter(source)), object()
    while (item := await asyncio.to_thread(lambda: next(items, end))) is not end:
        yield item


class AsyncPublish:
    def __init__(self, writer: Writer, run: Callable[[Operation[None]], Awaitable[None]]) -> None:
        self._writer = writer
        self._run = run
        self._changed = asyncio.Event()
        self._stopped = asyncio.Event()
        self._error: Exception | None = None

    async def publish(self, source: Iterable[object] | AsyncIterable[object], close: bool) -> None:
        leases = [asyncio.create_task(self._hold_lease())] if close else []
        sender = asyncio.create_task(self._send())
        try:
            try:
                await self._read(source if isinstance(source, AsyncIterable) else iterate(source))
            except Exception:  # A cancelled task does not wait for the remaining events.
                await sender
                raise
            await sender
            if self._error:
                raise self._error
            if close:
                await self._run(self._writer.close())
        finally:
            self._stopped.set()
            sender.cancel()
            await asyncio.gather(sender, *leases, return_exceptions=True)

    async def _wait_for(self, condition: Callable[[], bool]) -> None:
        while not condition():
            self._changed.clear()
            await self._changed.wait()

    async def _read(self, source: AsyncIterable[object]) -> None:
        try:
            async for payload in source:
                self._writer.add(self._writer.encode(payload))
                self._changed.set()
                await self._wait_for(self._writer.can_add)
                if self._writer.has_sender_ended:
                    return
        finally:
            self._writer.has_source_ended = True
            self._changed.set()

    async def _take(self) -> list[bytes]:
        await self._wait_for(self._writer.can_take)
        self._changed.set()
        return self._writer.take()

    async def _send(self) -> None:
        try:
            while lines := await self._take():
                await self._run(self._writer.send(lines))
        except Exception as error:
            self._error = error
            self._stopped.set()
        finally:
            self._writer.has_sender_ended = True
            self._changed.set()

    async def _stops_within(self, seconds: float) -> bool:
        with suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._stopped.wait(), seconds)
        return self._stopped.is_set()

    async def _hold_lease(self) -> None:
        while not self._writer.is_complete:
            await self._run(self._writer.hold_lease(self._blank_lines()))
            if self._stopped.is_set():
                return
            # One more attempt follows a failure during this pause, because the stream may have no lease yet.
            await self._stops_within(LEASE_INTERVAL_SECONDS)

    async def _blank_lines(self) -> AsyncIterator[bytes]:
        for _ in range(LEASE_INTERVALS_MAX):
            if await self._stops_within(LEASE_INTERVAL_SECONDS):
                break
            yield b"\n"
        if not self._writer.is_complete:
            raise LeaseReleased
