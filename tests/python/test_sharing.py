"""One client in several processes and event loops."""

import asyncio
import contextlib
import gc
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
import warnings
from pathlib import Path

import httpx
from case import IS_ASYNC
from servers import PortServer
from streamld import AsyncClient


class Fork(unittest.TestCase):
    def run_program(self, url: str, *arguments: str) -> None:
        command = [sys.executable, "-B", Path(__file__).with_name("forking.py"), url, *arguments]
        result = subprocess.run(command, capture_output=True, text=True)
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_children_neither_use_nor_close_the_connection_of_the_parent(self) -> None:
        with PortServer() as server:
            self.run_program(server.url)

    def test_an_http_client_with_a_private_certificate_is_separated_too(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            command = """openssl req -x509 -newkey ed25519 -nodes -keyout key -out certificate
                -subj /CN=test -addext subjectAltName=IP:127.0.0.1"""
            subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{directory}/certificate", f"{directory}/key")
            with PortServer(context) as server:
                self.run_program(server.url, f"{directory}/certificate")


@unittest.skipUnless(IS_ASYNC, "only the asyncio client has event loops")
class EventLoops(unittest.TestCase):
    def setUp(self) -> None:
        resources = contextlib.ExitStack()
        self.addCleanup(resources.close)
        self.server = resources.enter_context(PortServer())
        self.client = AsyncClient(self.server.url)
        gc.disable()  # The collector would hide a connection that the client fails to close.
        self.addCleanup(gc.enable)

    async def port(self) -> int:
        return (await self.client.publish("a", 1)).sequence

    def assert_closed(self, *ports: int) -> None:
        self.assertCountEqual([self.server.closed_ports.get(timeout=60) for _ in ports], ports)

    def test_each_loop_closes_its_connection_when_it_ends(self) -> None:
        for _ in range(3):
            self.assert_closed(asyncio.run(self.port()))
        asyncio.run(self.client.aclose())

    def test_clients_in_different_loops_can_share_an_http_client(self) -> None:
        http = httpx.AsyncClient()
        for _ in range(3):
            self.client = AsyncClient(self.server.url, http_client=http)
            self.assert_closed(asyncio.run(self.port()))

    def test_parallel_loops_have_their_own_connections_until_the_client_is_closed(self) -> None:
        loops = [asyncio.new_event_loop() for _ in range(3)]
        for loop in loops:
            thread = threading.Thread(target=loop.run_forever, daemon=True)
            thread.start()
            self.addCleanup(loop.close)
            self.addCleanup(thread.join)
            self.addCleanup(loop.call_soon_threadsafe, loop.stop)
        ports = [asyncio.run_coroutine_threadsafe(self.port(), loop).result(60) for loop in loops]
        self.assertEqual(len(set(ports)), 3)
        asyncio.run_coroutine_threadsafe(self.client.aclose(), loops[0]).result(60)
        self.assert_closed(*ports)

    def test_a_connection_is_closed_if_a_cancellation_precedes_the_request_or_follows_the_response(self) -> None:
        ports = []

        async def cancel(event: str, details: dict) -> None:
            if event == "connection.connect_tcp.complete":
                ports.append(details["return_value"].get_extra_info("client_addr")[1])
            if event == moment:
                asyncio.current_task().cancel()

        async def trace(request: httpx.Request) -> None:
            request.extensions["trace"] = cancel

        async def run() -> None:
            with self.assertRaises(asyncio.CancelledError):
                await self.port()
            self.assert_closed(ports.pop())

        self.client = AsyncClient(self.server.url, http_client=httpx.AsyncClient(event_hooks={"request": [trace]}))
        for moment in "connection.connect_tcp.complete", "http11.response_closed.started":
            asyncio.run(run())

    def test_the_client_does_not_keep_a_discarded_loop_alive(self) -> None:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", ResourceWarning)
            port = asyncio.new_event_loop().run_until_complete(self.port())
            gc.collect()
        self.assert_closed(port)
