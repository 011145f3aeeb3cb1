"""The synchronous client, which performs the steps of the shared operations with blocking calls."""

from __future__ import annotations

import functools
import socket
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Concatenate, ParamSpec, TypeVar, cast

import httpx

from . import _consumer, _publishing, _reader
from ._errors import StreamldError
from ._pools import isolate_connections
from ._publish_each import ThreadedPublish
from ._records import Event, StoredRange
from ._session import POOL_LIMITS, Call, Operation, Session, Sleep, Step
from ._writer import EventKey, Writer, check_source

P = ParamSpec("P")
T = TypeVar("T")
S = TypeVar("S", bound="Subscription")


class Subscription(_reader.ReaderState):
    """An iterator of events. It starts when it is created."""

    def __init__(self, client: Client, reader: _reader.Reader) -> None:
        self._client = client
        self._reader = reader
        client._run(reader.open())

    def __enter__(self: S) -> S:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._client._run(self._reader.leave(error))

    def __iter__(self: S) -> S:
        self._reader.begin_loop()
        return self

    def __next__(self) -> Event:
        event = self._client._run(self._reader.next())
        if event is None:
            raise StopIteration
        return event


class Consumer(Subscription):
    """A subscription that saves an event's offset when the loop requests the next event."""

    _reader: _consumer.ConsumerReader

    def save(self) -> None:
        """Marks the current event as processed, and saves the offset now."""
        self._client._run(self._reader.save())


def operation_method(operation: Callable[Concatenate[Session, P], Operation[T]]) -> Callable[Concatenate[Client, P], T]:
    @functools.wraps(operation)
    def method(client: Client, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return client._run(operation(client._session, *args, **kwargs))

    return method


def reader_method(
    make_reader: Callable[Concatenate[Session, P], _reader.Reader], iterator: type[S]
) -> Callable[Concatenate[Client, P], S]:
    @functools.wraps(make_reader)
    def method(client: Client, /, *args: P.args, **kwargs: P.kwargs) -> S:
        return iterator(client, make_reader(client._session, *args, **kwargs))

    return method


def disable_nagle(response: httpx.Response) -> None:
    """With httpx 0.23, each further request body would wait 40 ms. Current versions do not need this."""
    with suppress(KeyError, AttributeError, OSError):  # The transport need not have an open TCP socket.
        connection = response.extensions["network_stream"].get_extra_info("socket")
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)


class Client:
    """A synchronous client of one gateway. Threads and forked processes can share it."""

    def __init__(
        self,
        url: str,
        *,
        token: str | Callable[[], str | None] | None = None,
        timeout: float = 20,
        retry_for: float = 60,
        http_client: httpx.Client | None = None,
    ) -> None:
        self._owns_http = http_client is None
        self._http = http_client or httpx.Client(limits=POOL_LIMITS)
        isolate_connections(self._http)
        self._session = Session(self._http, url, token, timeout, retry_for)

    publish = operation_method(_publishing.publish)
    publish_many = operation_method(_publishing.publish_many)
    delete_key = operation_method(_publishing.delete_key)
    close_stream = operation_method(_publishing.close_stream)
    save_offset = operation_method(_consumer.save_offset)
    subscribe = reader_method(_reader.subscribe, Subscription)
    consume = reader_method(_consumer.consume, Consumer)

    def publish_each(
        self, stream: str, source: Iterable[object], *, key: EventKey = None, close: bool = False
    ) -> StoredRange:
        """Publishes JSON values while the source produces them, each once and in order."""
        check_source(source)
        writer = Writer(self._session, stream, key, close)
        ThreadedPublish(writer, self._run).publish(iter(source))
        return writer.stored

    def close(self) -> None:
        """Closes the connections. Later requests fail with the code `closed`."""
        self._session.is_closed = True
        if self._owns_http:
            self._http.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _run(self, operation: Operation[T], stopped: threading.Event | None = None) -> T:
        try:
            step = next(operation)
            while not (stopped and stopped.is_set()):
                try:
                    result = self._perform(step)
                except Exception as error:
                    step = operation.throw(error)
                else:
                    step = operation.send(result)
        except StopIteration as end:
            return cast(T, end.value)
        raise StreamldError("closed", "the call was interrupted")

    def _perform(self, step: Step) -> object:
        if isinstance(step, Sleep):
            time.sleep(step.seconds)
            return None
        if isinstance(step, Call):
            return step.function()
        response = self._http.send(step)
        disable_nagle(response)
        return response
