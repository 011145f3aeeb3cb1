"""The asyncio client, which awaits the steps of the shared operations."""

from __future__ import annotations

import asyncio
import functools
import inspect
from collections.abc import AsyncIterable, Awaitable, Callable, Coroutine, Iterable
from typing import Any, Concatenate, ParamSpec, TypeVar, cast

import httpx

from . import _consumer, _publishing, _reader
from ._async_publish_each import AsyncPublish
from ._cancellation import CancellableRequest, run_cancellably
from ._pools import isolate_connections
from ._records import Event, StoredRange
from ._session import POOL_LIMITS, Call, Operation, Session, Sleep, Step
from ._writer import EventKey, Writer, check_source

P = ParamSpec("P")
T = TypeVar("T")
S = TypeVar("S", bound="AsyncSubscription")


class AsyncSubscription(_reader.ReaderState):
    """An asynchronous iterator of events. It starts at `async with`, or else at the first iteration."""

    def __init__(self, client: AsyncClient, reader: _reader.Reader) -> None:
        self._client = client
        self._reader = reader

    async def __aenter__(self: S) -> S:
        await self._client._run(self._reader.open())
        return self

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        await self._client._run(self._reader.leave(error))

    def __aiter__(self: S) -> S:
        self._reader.begin_loop()
        return self

    async def __anext__(self) -> Event:
        event = await self._client._run(self._reader.next())
        if event is None:
            raise StopAsyncIteration
        return event


class AsyncConsumer(AsyncSubscription):
    """A subscription that saves an event's offset when the loop requests the next event."""

    _reader: _consumer.ConsumerReader

    async def save(self) -> None:
        """Marks the current event as processed, and saves the offset now."""
        await self._client._run(self._reader.save())


def operation_method(
    operation: Callable[Concatenate[Session, P], Operation[T]]
) -> Callable[Concatenate[AsyncClient, P], Coroutine[Any, Any, T]]:
    @functools.wraps(operation)
    async def method(client: AsyncClient, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return await client._run(operation(client._session, *args, **kwargs))

    return method


def reader_method(
    make_reader: Callable[Concatenate[Session, P], _reader.Reader], iterator: type[S]
) -> Callable[Concatenate[AsyncClient, P], S]:
    @functools.wraps(make_reader)
    def method(client: AsyncClient, /, *args: P.args, **kwargs: P.kwargs) -> S:
        return iterator(client, make_reader(client._session, *args, **kwargs))

    return method


class AsyncClient:
    """An asyncio client of one gateway. Tasks, event loops and forked processes can share it."""

    def __init__(
        self,
        url: str,
        *,
        token: str | Callable[[], str | None | Awaitable[str | None]] | None = None,
        timeout: float = 20,
        retry_for: float = 60,
        http_client: httpx.AsyncClient | None = None,
    ) -> None:
        self._owns_http = http_client is None
        self._http = http_client or httpx.AsyncClient(limits=POOL_LIMITS)
        isolate_connections(self._http)
        self._session = Session(self._http, url, token, timeout, retry_for)

    publish = operation_method(_publishing.publish)
    publish_many = operation_method(_publishing.publish_many)
    delete_key = operation_method(_publishing.delete_key)
    close_stream = operation_method(_publishing.close_stream)
    save_offset = operation_method(_consumer.save_offset)
    subscribe = reader_method(_reader.subscribe, AsyncSubscription)
    consume = reader_method(_consumer.consume, AsyncConsumer)

    async def publish_each(
        self,
        stream: str,
        source: Iterable[object] | AsyncIterable[object],
        *,
        key: EventKey = None,
        close: bool = False,
    ) -> StoredRange:
        """Publishes JSON values while the source produces them, each once and in order."""
        check_source(source)
        writer = Writer(self._session, stream, key, close)
        await AsyncPublish(writer, self._run).publish(source)
        return writer.stored

    async def aclose(self) -> None:
        """Closes the connections. Later requests fail with the code `closed`."""
        self._session.is_closed = True
        if self._owns_http:
            await self._http.aclose()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    async def _run(self, operation: Operation[T]) -> T:
        try:
            step = next(operation)
            while True:
                try:
                    result = await self._perform(step)
                except Exception as error:
                    step = operation.throw(error)
                else:
                    step = operation.send(result)
        except StopIteration as end:
            return cast(T, end.value)

    async def _perform(self, step: Step) -> object:
        if isinstance(step, Sleep):
            return await asyncio.sleep(step.seconds, None)
        if isinstance(step, Call):
            result = step.function()
            return await run_cancellably(result) if inspect.isawaitable(result) else result
        return await CancellableRequest().send(self._http, step)
