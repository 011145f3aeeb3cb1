"""Gives each process and each event loop its own connections.

Processes that share a connection read each other's responses, and an asyncio connection works only in the loop that
opened it. httpx checks neither, and has no public way to copy a client that the application has configured. This module
therefore replaces the pools inside the client. It is the only one that uses private attributes of httpx and httpcore.

Long-polls also get a pool of their own. In a common pool, they could occupy every connection. On an HTTP/2 connection,
one of them would also hold the read lock that an upload needs for flow control.

A child process never uses or closes an inherited pool. Its lock may be held, and closing an asyncio connection would
shut it down for the parent too.
"""

import asyncio
import copy
import os
import threading
from collections.abc import AsyncGenerator, Iterator
from contextlib import suppress
from typing import Any
from weakref import WeakKeyDictionary

import httpx

from ._async_pool import AsyncPool

# The lists and the lock of a pool, under their names in httpcore 0.16 and 1.0. The other attributes are settings.
POOL_STATE = {"_connections", "_optional_thread_lock", "_pool", "_pool_lock", "_requests"}
LONG_POLL = "streamld_long_poll"  # The request extension that marks a long-poll.


def empty_copy(pool: Any) -> Any:
    """The copy shares the TLS context, which is slow to create."""
    result = copy.copy(pool)
    for name in POOL_STATE.intersection(vars(pool)):
        setattr(result, name, type(getattr(pool, name))())
    return result


class ProcessLock:
    """A reentrant lock that is free in a child process, even if another thread held it during the fork."""

    def __init__(self, original: Any) -> None:
        self._locks = {os.getpid(): original}

    def acquire(self) -> None:
        self._locks.setdefault(os.getpid(), threading.RLock()).acquire()

    def release(self, *exception: object) -> None:
        self._locks[os.getpid()].release()

    __enter__, __exit__ = acquire, release


class ProcessPools:
    """Replaces a synchronous pool. It compares process IDs, because a server that forks in C may skip fork hooks."""

    def __init__(self, original: Any) -> None:
        self._original = original  # Its connections may be inherited already, so it only provides the settings.
        self._original_pid = os.getpid()
        self._pools: dict[tuple[int, bool], Any] = {}

    def handle_request(self, request: Any) -> Any:
        key = os.getpid(), LONG_POLL in request.extensions
        pool = self._pools.get(key) or self._pools.setdefault(key, empty_copy(self._original))
        return pool.handle_request(request)

    def close(self) -> None:
        for is_long_poll in (False, True):
            if pool := self._pools.pop((os.getpid(), is_long_poll), None):
                pool.close()
        if os.getpid() == self._original_pid:
            self._original.close()

    def __enter__(self) -> None:
        pass

    def __exit__(self, *exception: object) -> None:
        self.close()


async def close_when_finalized(pool: AsyncPool) -> AsyncGenerator[None, None]:
    """A loop finalizes a started generator when the loop shuts down, or when the generator loses its last reference."""
    pid = os.getpid()
    try:
        yield
    finally:
        if os.getpid() == pid:
            await pool.aclose()


class PoolKey:
    """The weak key of one client's pool in each loop."""


def pools_of_running_loop() -> WeakKeyDictionary[PoolKey, tuple[AsyncPool, AsyncGenerator[None, None]]]:
    """Connections refer to their loop, so storing them anywhere but in the loop would keep a discarded loop alive."""
    attributes: dict[str, WeakKeyDictionary[PoolKey, Any]] = vars(asyncio.get_running_loop())
    return attributes.setdefault(f"_streamld_pools_{os.getpid()}", WeakKeyDictionary())


class LoopPools:
    """Replaces an asynchronous pool. A loop's connections are closed when either the loop or the client ends."""

    def __init__(self, original: Any) -> None:
        self._original = original
        self._original_pid = os.getpid()
        self._keys = PoolKey(), PoolKey()  # The second is for long-polls.

    async def handle_async_request(self, request: Any) -> Any:
        pool = await self._current_pool(self._keys[LONG_POLL in request.extensions])
        return await pool.handle_async_request(request)

    async def aclose(self) -> None:
        entries = [pools_of_running_loop().pop(key, None) for key in self._keys]
        self._keys = PoolKey(), PoolKey()  # Dropping the keys makes the other loops finalize their pools.
        for _, finalizer in filter(None, entries):
            await finalizer.aclose()
        if os.getpid() == self._original_pid:
            with suppress(RuntimeError):  # The application may have used the pool in a loop that is now closed.
                await self._original.aclose()

    async def __aenter__(self) -> None:
        pass

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    async def _current_pool(self, key: PoolKey) -> AsyncPool:
        pools, original = pools_of_running_loop(), self._original
        if key not in pools:
            pool = AsyncPool(original.create_connection, original._max_connections, original._max_keepalive_connections)
            finalizer = close_when_finalized(pool)
            pools[key] = pool, finalizer
            await anext(finalizer)
        return pools[key][0]


def find_transports(candidates: list[object]) -> Iterator[Any]:
    """Includes the transports that other transports wrap, for example to add tracing."""
    seen = set()
    while candidates:
        candidate = candidates.pop()
        if isinstance(candidate, (httpx.BaseTransport, httpx.AsyncBaseTransport)) and id(candidate) not in seen:
            seen.add(id(candidate))
            candidates.extend(vars(candidate).values())
            yield candidate


def isolate_connections(http: httpx.Client | httpx.AsyncClient) -> None:
    """Changes the client in place. Further calls have no effect, and neither has a call with a test's mock."""
    for transport in find_transports([*vars(http).values(), *vars(http).get("_mounts", {}).values()]):
        pool = getattr(transport, "_pool", None)
        if hasattr(pool, "create_connection"):
            transport._pool = LoopPools(pool) if hasattr(pool, "aclose") else ProcessPools(pool)
            jar: Any = http.cookies.jar  # httpx locks the jar for every response.
            jar._cookies_lock = ProcessLock(jar._cookies_lock)
