"""The base class of the tests. STREAMLD_TEST_CLIENT selects the client: `sync` or `asyncio`."""

import logging
import os
import unittest
from contextlib import contextmanager

import streamld
from blocking import Blocking
from servers import Gateway, Proxy

IS_ASYNC = os.environ.get("STREAMLD_TEST_CLIENT") == "asyncio"
logger = logging.getLogger("streamld")
logger.addHandler(logging.NullHandler())


def new_client(url, **options):
    return Blocking(streamld.AsyncClient(url, **options)) if IS_ASYNC else streamld.Client(url, **options)


def payloads(events):
    return [event.payload for event in events]


class ClientCase(unittest.TestCase):
    """The tests of a class share a gateway and a client. Each test has its own stream."""

    gateway_options = ()

    @classmethod
    def setUpClass(cls):
        cls.gateway = Gateway(*cls.gateway_options)
        cls.addClassCleanup(cls.gateway.close)
        cls.client = new_client(cls.gateway.url)
        cls.addClassCleanup(cls.client.close)

    def setUp(self):
        self.stream = self.id()

    def closing(self, resource):
        self.addCleanup(resource.close)
        return resource

    def connect(self, server, **options):
        return self.closing(new_client(server.url, **options))

    def proxy(self, *faults):
        return self.closing(Proxy(self.gateway, faults))

    def stored(self):
        return payloads(self.client.subscribe(self.stream, after=0, follow=False))

    def at_next_retry(self, action):
        def run_once(record):
            logger.removeFilter(run_once)
            action()

        logger.addFilter(run_once)
        self.addCleanup(logger.removeFilter, run_once)

    def kill_until_retry(self):
        self.gateway.kill()
        self.at_next_retry(self.gateway.start)

    @contextmanager
    def fails_with(self, code):
        with self.assertRaises(streamld.StreamldError) as caught:
            yield caught
        self.assertEqual(caught.exception.code, code, caught.exception)
