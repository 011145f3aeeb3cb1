"""Runs a Writer with asyncio tasks. The source stays in the caller's task, so that cancellation reaches it."""

import asyncio
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable, Sequence

from ._cancellation import join
from ._session import Operation
from ._writer import LEASE_RENEWAL_SECONDS, Writer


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
        self._error: Exception | None = None

    async def publish(self, source: Iterable[object] | AsyncIterable[object]) -> None:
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
            await self._run(self._writer.finish())
        except (Exception, asyncio.CancelledError, KeyboardInterrupt) as error:
            sender.cancel()
            await join(sender)
            await self._run(self._writer.fail(error))
            raise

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

    async def _take(self) -> list[bytes] | None:
        if not self._writer.can_take():
            # Before Python 3.12, asyncio.wait_for drops a cancellation that coincides with the result.
            renewal = asyncio.get_running_loop().call_later(LEASE_RENEWAL_SECONDS, self._changed.set)
            self._changed.clear()
            await self._changed.wait()
            renewal.cancel()
        self._changed.set()
        return self._writer.take()

    async def _send(self) -> None:
        try:
            lines: list[bytes] | None = []
            while lines is not None:
                await self._run(self._writer.send(lines))
                lines = await self._take()
        except Exception as error:
            self._error = error
        finally:
            self._writer.has_sender_ended = True
            self._changed.set()
