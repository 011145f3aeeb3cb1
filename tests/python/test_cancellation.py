import asyncio
import unittest
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import suppress
from unittest.mock import patch

import httpx
from case import IS_ASYNC, ClientCase
from streamld import AsyncClient


async def drop_cancellation(*arguments: object) -> None:
    with suppress(asyncio.CancelledError):
        await asyncio.Future()
    await asyncio.Future()


@unittest.skipUnless(IS_ASYNC, "only the asyncio client can be cancelled")
class Cancellation(ClientCase):
    async def cancel_after(self, turns: int, call: Awaitable[object]) -> None:
        """Cancels the call after this many iterations of the event loop, unless it has finished."""
        task = asyncio.ensure_future(call)
        for _ in range(turns):
            await asyncio.sleep(0)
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
            calls = [
                client.publish("a", 1),
                client.publish_many([("a", 1)]),
                client.publish_each("a", [1]),
                client.delete_key("a", "k"),
                client.close_stream("a"),
                client.save_offset("a", "worker", 1),
                anext(client.subscribe("a")),
                anext(client.consume("a", "worker")),
            ]
            await asyncio.gather(*(self.cancel_after(20, call) for call in calls))
            self.assertEqual(asyncio.all_tasks(), {asyncio.current_task()})

        http = httpx.AsyncClient(transport=httpx.MockTransport(drop_cancellation))
        for token in None, drop_cancellation:
            asyncio.run(run(AsyncClient(self.gateway.url, http_client=http, token=token)))

    def test_a_request_that_coincides_with_aclose_reports_the_closed_client(self) -> None:
        async def run(client: AsyncClient) -> None:
            await asyncio.gather(client.publish(self.stream, 1), client.aclose())

        with self.fails_with("closed"):
            asyncio.run(run(AsyncClient(self.gateway.url)))
