"""Usage: forking.py URL [CERTIFICATE]. Forks with an open connection to a PortServer.

This is a separate program so that its children can exit normally, which runs their finalizers.
"""

import asyncio
import os
import signal
import ssl
import sys
import threading

import httpx
import streamld
from blocking import wait
from case import IS_ASYNC
from streamld._session import POOL_LIMITS


class Wrapper(httpx.BaseTransport, httpx.AsyncBaseTransport):
    def __init__(self, certificate: str) -> None:
        transport = httpx.AsyncHTTPTransport if IS_ASYNC else httpx.HTTPTransport
        self.inner = transport(verify=ssl.create_default_context(cafile=certificate), limits=POOL_LIMITS)
        for name in ("handle_async_request", "aclose") if IS_ASYNC else ("handle_request", "close"):
            setattr(self, name, getattr(self.inner, name))


def port() -> int:
    result = client.publish("a", 1)
    return (run(result) if IS_ASYNC else result).sequence


def close() -> None:
    for each in filter(None, (client, http)):
        run(each.aclose()) if IS_ASYNC else each.close()


def publish() -> None:
    assert port() != parent_port, "the child used the connection of the parent"


def hold_cookie_lock() -> None:
    with client._http.cookies.jar._cookies_lock:
        barrier.wait()
        barrier.wait()


POOL_LIMITS.keepalive_expiry = None  # A slow machine must not make the parent reconnect.
url, *certificates = sys.argv[1:]
http = None
if certificates:
    http = (httpx.AsyncClient if IS_ASYNC else httpx.Client)(mounts={"https://127.0.0.1": Wrapper(*certificates)})
client = (streamld.AsyncClient if IS_ASYNC else streamld.Client)(url, http_client=http, retry_for=0)
run, barrier = wait, threading.Barrier(2)
parent_port = port()

for actions in [publish], [close], [publish, close]:
    threading.Thread(target=hold_cookie_lock, daemon=True).start()
    barrier.wait()
    if os.fork() == 0:
        signal.alarm(60)
        run = asyncio.run
        for action in actions:
            action()
        sys.exit()
    barrier.wait()
    assert os.wait()[1] == 0, "the child failed"
    assert port() == parent_port, "the parent lost its connection"
