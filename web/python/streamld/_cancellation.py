"""Makes sure that a cancellation ends a step of the asyncio client, and leaves no task or socket behind."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, TypeVar

import httpx

T = TypeVar("T")

CANCEL_AGAIN_SECONDS = 0.1


def cancel_until_done(task: asyncio.Future[Any]) -> None:
    if task.cancel():
        task.get_loop().call_later(CANCEL_AGAIN_SECONDS, cancel_until_done, task)


async def join(task: asyncio.Future[Any], cancel: Callable[[asyncio.Future[Any]], None] = cancel_until_done) -> None:
    """Waits for a task. If the caller is cancelled, however often, it cancels the task and still waits for its end."""
    outcome = asyncio.gather(task, return_exceptions=True)  # Keeps asyncio from logging an error after a cancellation.
    try:
        await asyncio.shield(outcome)
    except asyncio.CancelledError:
        cancel(task)
        while not outcome.done():
            with suppress(asyncio.CancelledError):
                await asyncio.wait([outcome])
        raise


async def run_cancellably(step: Awaitable[T], cancel: Callable[[asyncio.Future[T]], None] = cancel_until_done) -> T:
    """Uses a separate task, because anyio, which httpx uses, drops a cancellation that coincides with its own."""
    task = asyncio.ensure_future(step)
    await join(task, cancel)
    return task.result()


class CancellableRequest:
    """Follows a request with httpcore's `trace` extension, and briefly defers a cancellation that would do damage.

    anyio 3.6 and 4.8 leak the socket if they are cancelled just as it connects. An interrupted HTTP/2 write breaks the
    other requests on that connection.
    """

    def __init__(self) -> None:
        self._is_cancelled = False
        self._must_defer = False
        self._socket: Any = None

    async def send(self, http: httpx.AsyncClient, request: httpx.Request) -> httpx.Response:
        request.extensions = {**request.extensions, "trace": self._trace}
        return await run_cancellably(http.send(request), self._cancel)

    def _cancel(self, task: asyncio.Future[Any]) -> None:
        self._is_cancelled = True
        if self._must_defer:
            task.get_loop().call_later(CANCEL_AGAIN_SECONDS, cancel_until_done, task)
        else:
            cancel_until_done(task)

    async def _trace(self, event: str, details: dict[str, Any]) -> None:
        self._must_defer = event.startswith("http2.send_") or event.endswith(".connect_tcp.started")
        if event.endswith((".connect_tcp.complete", ".connect_unix_socket.complete")):
            self._socket = details["return_value"]
            if self._is_cancelled:
                await self._socket.aclose()
                raise asyncio.CancelledError
        elif event.endswith(".start_tls.failed") and self._socket:  # httpcore does not close it after a cancellation.
            await self._socket.aclose()
        elif self._is_cancelled and event.endswith(("request_headers.started", "response_headers.started")):
            raise asyncio.CancelledError
