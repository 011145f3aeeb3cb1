"""A pool of httpcore connections that stays consistent wherever a request is cancelled.

In the pools of httpcore 0.16 and 1.0, a cancelled request can keep its place in the queue or its connection forever.
This pool never awaits while it changes its state, and reuses a connection only after a complete response. It can be
removed when all supported versions of httpcore pass test_cancellation.py without it.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from functools import partial
from typing import Any

import httpcore
from httpcore import AsyncConnectionInterface as Connection


class ResponseBody:
    """Calls `release` when it is closed, with a flag that says whether the response was complete."""

    def __init__(self, stream: Any, release: Callable[[bool], Awaitable[None]]) -> None:
        self._stream = stream
        self._release = release
        self._is_complete = False

    async def __aiter__(self) -> AsyncIterator[bytes]:
        try:
            async for chunk in self._stream:
                yield chunk
        except BaseException:
            await self.aclose()
            raise
        self._is_complete = True

    async def aclose(self) -> None:
        try:
            if hasattr(self._stream, "aclose"):
                await self._stream.aclose()
        finally:
            await self._release(self._is_complete)


class AsyncPool:
    """Belongs to one event loop, and assigns connections to requests in order of arrival."""

    def __init__(self, connect: Callable[[httpcore.Origin], Connection], connections_max: int, idle_max: int) -> None:
        self._connect = connect
        self._connections_max = connections_max
        self._idle_max = idle_max
        self._waiting: dict[asyncio.Event, httpcore.Origin] = {}  # Each request has an event, which is its ticket.
        self._assigned: dict[asyncio.Event, Connection] = {}
        self._connections: list[Connection] = []
        self._retired: set[Connection] = set()  # These take no new requests, and do not count toward the limit.
        self._is_closed = False

    async def handle_async_request(self, request: httpcore.Request) -> httpcore.Response:
        if request.url.scheme not in (b"http", b"https", b"ws", b"wss"):
            raise httpcore.UnsupportedProtocol("the URL must start with http:// or https://")
        while True:
            ticket = asyncio.Event()
            try:
                connection = await self._acquire(ticket, request)
                response = await connection.handle_async_request(request)
            except httpcore.ConnectionNotAvailable:  # For example, the server has chosen HTTP/1.1 over HTTP/2.
                await self._release(ticket, can_reuse=True)
            except BaseException:
                await self._release(ticket, can_reuse=False)
                raise
            else:
                response.stream = ResponseBody(response.stream, partial(self._release, ticket))
                return response

    async def aclose(self) -> None:
        self._is_closed = True
        self._retired.update(self._connections)
        self._connections.clear()
        self._assign()
        for connection in list(self._retired):
            await connection.aclose()

    async def _acquire(self, ticket: asyncio.Event, request: httpcore.Request) -> Connection:
        self._waiting[ticket] = request.url.origin
        self._assign()
        await self._close_retired()
        timeout = request.extensions.get("timeout", {}).get("pool")
        timer = None if timeout is None else asyncio.get_running_loop().call_later(timeout, ticket.set)
        try:
            await ticket.wait()
        finally:
            if timer:
                timer.cancel()
        if self._is_closed:
            raise RuntimeError("the HTTP client is closed")
        if ticket not in self._assigned:
            raise httpcore.PoolTimeout()
        return self._assigned[ticket]

    async def _release(self, ticket: asyncio.Event, can_reuse: bool) -> None:
        self._waiting.pop(ticket, None)
        connection = self._assigned.pop(ticket, None)
        if connection and not can_reuse:
            self._retire(connection)
        self._assign()
        await self._close_retired()

    def _assign(self) -> None:
        for connection in self._unused():
            if not connection.is_available() or connection.has_expired():
                self._retire(connection)
        while self._waiting:
            ticket, origin = next(iter(self._waiting.items()))
            if not self._is_closed:
                if not (found := self._find_connection(origin)):
                    break
                self._assigned[ticket] = found
            del self._waiting[ticket]
            ticket.set()
        for connection in self._unused()[self._idle_max:]:
            self._retire(connection)

    def _find_connection(self, origin: httpcore.Origin) -> Connection | None:
        unused = self._unused()
        for connection in self._connections:
            if connection.is_available() and connection.can_handle_request(origin):
                # An HTTP/1.1 connection still counts as available until its assigned request starts.
                if connection in unused or "HTTP/1.1" not in connection.info():
                    return connection
        if len(self._connections) >= self._connections_max:
            if not unused:
                return None
            self._retire(unused[0])
        self._connections.append(self._connect(origin))
        return self._connections[-1]

    def _unused(self) -> list[Connection]:
        used = set(self._assigned.values())
        return [connection for connection in self._connections if connection not in used]

    def _retire(self, connection: Connection) -> None:
        if connection in self._connections:
            self._connections.remove(connection)
            self._retired.add(connection)

    async def _close_retired(self) -> None:
        """An HTTP/2 connection stays open until its other requests have ended."""
        while unused := self._retired.difference(self._assigned.values()):
            connection = unused.pop()
            self._retired.remove(connection)
            await connection.aclose()
