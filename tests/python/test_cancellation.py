import asyncio
import gc
import random
import unittest
import warnings
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from functools import partial
from unittest.mock import patch

import anyio
import httpx
from case import IS_ASYNC, ClientCase
from streamld import AsyncClient, StreamldError

CALLS = [
    lambda client: client.publish("a", 1),
    lambda client: client.publish_many([("a", 1)]),
    lambda client: client.publish_each("a", [1]),
    lambda client: client.delete_key("a", "k"),
    lambda client: client.close_stream("a"),
    lambda client: client.save_offset("a", "worker", 1),
    lambda client: anext(client.subscribe("a")),
    lambda client: anext(client.consume("a", "worker")),
]


async def pass_turns(turns: int) -> None:
    for _ in range(turns):
        await asyncio.sleep(0)


async def drop_cancellation(*arguments: object) -> None:
    with suppress(asyncio.CancelledError):
        await asyncio.Future()
    await asyncio.Future()


@unittest.skipUnless(IS_ASYNC, "only the asyncio client can be cancelled")
class Cancellation(ClientCase):
    async def cancel_after(self, turns: int, call: Awaitable[object]) -> None:
        """Cancels the call after this many iterations of the event loop, unless it has finished."""
        task = asyncio.ensure_future(call)
        await pass_turns(turns)
        if task.cancel():
            await asyncio.wait([task], timeout=60)
            self.assertTrue(task.cancelled(), f"after {turns} turns: {task}")

    def cancel_at_every_turn(self, call: Callable[[AsyncClient], Awaitable[object]], **options: object) -> None:
        async def run() -> None:
            async with httpx.AsyncClient(**options) as http:
                client = AsyncClient(self.gateway.url, http_client=http, retry_for=0)
                for turns in range(40):
                    await self.cancel_after(turns, call(client))
                    await client.publish("still-usable", 1)

        asyncio.run(run())

    def test_a_subscription_ends_while_it_replaces_a_connection(self) -> None:
        def subscribe(client: AsyncClient) -> Awaitable[object]:
            clock.monotonic.return_value += 60  # The idle connection expires.
            return anext(client.subscribe(self.stream))

        with patch("httpcore._async.http11.time") as clock:
            clock.monotonic.return_value = 0
            self.cancel_at_every_turn(subscribe)

    def test_publish_each_ends_between_batches(self) -> None:
        async def source() -> AsyncIterator[int]:
            for number in range(3):
                await asyncio.sleep(0)
                yield number

        transport = httpx.MockTransport(lambda request: httpx.Response(201, json={"stream": "", "first": 1, "last": 1}))
        self.cancel_at_every_turn(lambda client: client.publish_each(self.stream, source()), transport=transport)

    def test_every_method_ends_if_the_request_or_the_token_function_drops_the_cancellation(self) -> None:
        async def run(client: AsyncClient) -> None:
            await asyncio.gather(*(self.cancel_after(20, call(client)) for call in CALLS))
            self.assertEqual(asyncio.all_tasks(), {asyncio.current_task()})

        http = httpx.AsyncClient(transport=httpx.MockTransport(drop_cancellation))
        for token in None, drop_cancellation:
            asyncio.run(run(AsyncClient(self.gateway.url, http_client=http, token=token)))

    def test_a_request_that_coincides_with_aclose_reports_the_closed_client(self) -> None:
        async def run(client: AsyncClient) -> None:
            await asyncio.gather(client.publish(self.stream, 1), client.aclose())

        with self.fails_with("closed"):
            asyncio.run(run(AsyncClient(self.gateway.url)))


class SilentServer:
    """Answers only the requests for the stream `answered`, and records all that it receives."""

    def __init__(self) -> None:
        self.received = b""
        self.has_received = asyncio.Event()
        self.handlers: set[asyncio.Task] = set()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.handlers.add(asyncio.current_task())
        body = b'{"stream":"answered","sequence":1}'
        with suppress(ConnectionError):
            while chunk := await reader.read(65536):
                self.received += chunk
                self.has_received.set()
                if b"/answered" in chunk:
                    writer.write(b"HTTP/1.1 201 Created\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
        writer.close()


async def cancel_once(call: Callable[[], Awaitable[object]], turns: int) -> None:
    task = asyncio.ensure_future(call())
    await pass_turns(turns)
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task


async def cancel_repeatedly(call: Callable[[], Awaitable[object]], turns: int) -> None:
    task = asyncio.ensure_future(call())
    await pass_turns(turns)
    while task.cancel():
        await pass_turns(1)
    with suppress(asyncio.CancelledError):
        await task


async def cancel_scope(call: Callable[[], Awaitable[object]], turns: int) -> None:
    async with anyio.create_task_group() as group:
        group.start_soon(call)
        await pass_turns(turns)
        group.cancel_scope.cancel()


async def time_out(call: Callable[[], Awaitable[object]], turns: int) -> None:
    task = asyncio.ensure_future(call())
    await pass_turns(turns)
    with suppress(asyncio.TimeoutError):
        await asyncio.wait_for(task, 0)


@unittest.skipUnless(IS_ASYNC, "only the asyncio client can be cancelled")
class Connections(unittest.TestCase):
    def run_with(self, test: Callable[[AsyncClient], Awaitable[None]], limit: int | None, scheme: str = "http") -> None:
        """Also checks that the closed client leaves no task, connection or warning behind."""
        async def run() -> None:
            tasks = asyncio.all_tasks()
            self.server = SilentServer()
            async with await asyncio.start_server(self.server.serve, "127.0.0.1", 0) as listener:
                self.url = f"{scheme}://127.0.0.1:{listener.sockets[0].getsockname()[1]}"
                self.http = httpx.AsyncClient(limits=httpx.Limits(max_connections=limit)) if limit else None
                async with AsyncClient(self.url, http_client=self.http, timeout=600, retry_for=0) as client:
                    await test(client)
                self.assertEqual(asyncio.all_tasks() - self.server.handlers, tasks)
                if self.http:
                    await self.http.aclose()
                await asyncio.gather(*self.server.handlers)

        gc.collect()
        # The long delay keeps a slow machine from interrupting a TCP handshake.
        with patch("streamld._cancellation.CANCEL_AGAIN_SECONDS", 600), warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", ResourceWarning)
            asyncio.run(asyncio.wait_for(run(), 60))
            gc.collect()
        self.assertEqual([str(warning.message) for warning in caught], [])

    @asynccontextmanager
    async def unanswered_call(self, client: AsyncClient) -> AsyncIterator[None]:
        task = asyncio.create_task(client.publish("a", 1))
        await self.server.has_received.wait()
        yield
        await cancel_repeatedly(lambda: task, 0)

    def test_cancelled_calls_never_block_another_call(self) -> None:
        async def test(client: AsyncClient) -> None:
            choices = random.Random(1)
            calls = [*CALLS, *[lambda client: client.publish("answered", 1)] * 4]
            for cancel in cancel_once, cancel_repeatedly, cancel_scope, time_out:
                for turns in range(40):
                    chosen = [partial(call, client) for call in choices.sample(calls, 4)]
                    cancelled = asyncio.gather(*(cancel(call, turns + choices.randrange(4)) for call in chosen))
                    await pass_turns(3)
                    await asyncio.gather(cancelled, client.publish("answered", 1))

        for limit in 1, 2, None:
            self.run_with(test, limit)

    def test_a_publish_that_is_cancelled_in_the_queue_is_never_sent(self) -> None:
        async def test(client: AsyncClient) -> None:
            async with self.unanswered_call(client):
                await cancel_once(lambda: client.publish("withdrawn", 1), 40)
            await client.publish("answered", 1)

        self.run_with(test, 1)
        self.assertNotIn(b"withdrawn", self.server.received)

    def test_a_publish_that_is_cancelled_while_it_connects_is_never_sent(self) -> None:
        async def test(client: AsyncClient) -> None:
            async def connect(original: Callable = anyio.connect_tcp, **options: object) -> object:
                task.cancel()
                with suppress(asyncio.CancelledError):
                    await pass_turns(5)
                return await original(**options)

            with patch("anyio.connect_tcp", connect):
                task = asyncio.create_task(client.publish("withdrawn", 1))
                await asyncio.wait([task])
            await client.publish("answered", 1)

        self.run_with(test, 1)
        self.assertNotIn(b"withdrawn", self.server.received)

    def test_a_cancelled_tls_handshake_closes_its_socket(self) -> None:
        async def test(client: AsyncClient) -> None:
            async with self.unanswered_call(client):
                pass

        self.run_with(test, None, "https")

    def test_the_wait_for_a_connection_has_a_timeout(self) -> None:
        async def test(client: AsyncClient) -> None:
            async with self.unanswered_call(client):
                with self.assertRaisesRegex(StreamldError, "PoolTimeout"):
                    await AsyncClient(self.url, http_client=self.http, timeout=0.001, retry_for=0).publish("a", 1)
            await client.publish("answered", 1)

        self.run_with(test, 1)

    def test_waiting_calls_reuse_a_connection_in_order(self) -> None:
        async def test(client: AsyncClient) -> None:
            await asyncio.gather(*(client.publish(f"answered.{name}", 1) for name in "abc"))

        self.run_with(test, 1)
        self.assertRegex(self.server.received, rb"(?s)answered\.a.*answered\.b.*answered\.c")
        self.assertEqual(len(self.server.handlers), 1)

    def test_closing_the_http_client_ends_running_and_waiting_calls(self) -> None:
        async def test(client: AsyncClient) -> None:
            calls = asyncio.gather(client.publish("a", 1), client.publish("a", 2), return_exceptions=True)
            await self.server.has_received.wait()
            await client.aclose()
            await self.http.aclose()
            self.assertEqual([error.code for error in await calls], ["unreachable", "closed"])

        self.run_with(test, 1)
