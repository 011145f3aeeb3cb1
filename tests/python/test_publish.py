import time
from enum import Enum
from uuid import UUID

import httpx

from case import IS_ASYNC, ClientCase, new_client
from servers import html_page, lose_response
from streamld import NewEvent, Published, StreamResult


class Publish(ClientCase):
    def test_payloads_arrive_unchanged(self):
        lookalike = {"@type": "xsd:base64Binary", "@value": "AA=="}
        values = [None, "", 2**70, [{"a": 1.5}], "a\u2028b\x85c\r\n😀", "\ud83d", b"\x00\xff", lookalike]
        for value in values:
            self.client.publish(self.stream, value)
        for content_type in "text/html", "text/event-stream":
            self.client.publish(self.stream, "é\r\n", content_type=content_type)
        self.assertEqual(self.stored(), [*values, "é\r\n", "é\r\n"])

    def test_on_expiry_replaces_the_tombstone(self):
        self.client.publish(self.stream, "running", key="job", ttl=1, on_expiry={"state": "lost & gone"})
        self.assertEqual(next(iter(self.client.subscribe(self.stream, after=1))).payload, {"state": "lost & gone"})

    def test_invalid_payloads_store_nothing(self):
        self.assertRaises(ValueError, self.client.publish, self.stream, [float("nan")])
        self.assertRaises(TypeError, self.client.publish, self.stream, {1})
        self.assertRaises(TypeError, self.client.publish, self.stream, {}, content_type="text/plain")
        with self.fails_with("invalid-payload"):
            self.client.publish(self.stream, b"", close=True)
        with self.fails_with("payload-too-large"):
            self.client.publish(self.stream, bytes(20_000_000))
        self.assertEqual(self.stored(), [])

    def test_names_and_keys_can_contain_any_character(self):
        for name in "a/../b", "...", "100%", "a%2Fb", "%2E", "é 日本+?#&=*":
            self.client.publish(name, 1, key=name, close=True)
            events = [*self.client.subscribe(name, after=0, key=name), *self.client.consume(name, name)]
            self.assertEqual([(event.stream, event.key) for event in events], [(name, name)] * 2)
        for name in "", ".", "..", "a\n":
            with self.fails_with("invalid-name"):
                self.client.publish(name, 1)

    def test_every_method_converts_a_key_to_the_same_text(self) -> None:
        uuid, member = UUID(int=2**127), Enum("Color", {"RED": "red"}, type=str).RED
        for key, text in (0, "0"), (uuid, str(uuid)), (member, "red"), (b"bytes", "bytes"), (False, "false"):
            self.client.publish(self.stream, 1, key=key)
            self.client.publish_many([NewEvent(self.stream, 2, key)])
            self.client.publish_each(self.stream, [3], key=key)
            self.client.publish_each(self.stream, [4], key=lambda item: key)
            self.client.delete_key(self.stream, key)
            for options in {"key": key}, {"key": [key, "other"]}, {"key_prefix": key}:
                events = self.client.subscribe(self.stream, after=0, follow=False, **options)
                self.assertEqual([event.key for event in events], [text] * 5, options)

    def test_retries_are_logged_and_store_the_event_once(self):
        client = self.connect(self.proxy(lose_response, html_page(502)))
        with self.assertLogs("streamld") as log:
            self.assertEqual(client.publish(self.stream, 1, close=True), Published(self.stream, 1, replayed=True))
        self.assertRegex(" ".join(log.output), "unreachable.*http-502")

    def test_a_retry_waits_for_retry_after(self):
        client = self.connect(self.proxy(html_page(429, {"Retry-After": "1"})))
        start = time.monotonic()
        client.publish(self.stream, 1)
        self.assertGreaterEqual(time.monotonic() - start, 1)

    def test_a_wrong_url_is_an_error(self):
        self.assertRaisesRegex(ValueError, "URL", new_client, self.gateway.address)
        client = self.connect(self.proxy(*map(html_page, (200, 301, 404))))
        for status in 200, 301, 404:
            with self.fails_with(f"http-{status}"):
                client.publish(self.stream, 1)

    def test_only_the_gateway_confirms_a_write(self):
        writes = [
            lambda client: client.publish(self.stream, 1),
            lambda client: client.publish_many([(self.stream, 1)]),
            lambda client: client.publish_each(self.stream, [1], close=True),
            lambda client: client.delete_key(self.stream, "key"),
            lambda client: client.close_stream(self.stream),
            lambda client: client.save_offset(self.stream, "worker", 0),
        ]
        foreign = b'{"stream":"a","head":1,"offset":1,"results":[]}'
        for status, content in (200, b""), (204, b""), (200, foreign):
            client = self.connect(self.proxy(*[lambda handler: handler.respond(status, {}, content)] * 20))
            for write in writes:
                with self.fails_with(f"http-{status}"):
                    write(client)

    def test_a_redirect_is_an_error_unless_the_http_client_repeats_the_write(self):
        self.client.publish(self.stream, 1)
        target = f"{self.gateway.url}/streams/{self.stream}/events"
        following = (httpx.AsyncClient if IS_ASYNC else httpx.Client)(follow_redirects=True)
        for status, http_client in (308, None), (301, following), (303, following):
            client = self.connect(self.proxy(html_page(status, {"Location": target})), http_client=http_client)
            with self.fails_with(f"http-{status}") as caught:
                client.publish(self.stream, "lost")
            self.assertIn(target, caught.exception.message)
        self.connect(self.proxy(html_page(307, {"Location": target})), http_client=following).publish(self.stream, 2)
        self.assertEqual(self.stored(), [1, 2])

    def test_calls_give_up_after_retry_for(self):
        client = self.connect(self.gateway, retry_for=0.3)
        self.gateway.kill()
        self.addCleanup(self.gateway.start)
        with self.fails_with("unreachable"):
            client.publish_each(self.stream, [1], close=True)
        with self.fails_with("unreachable"):
            client.subscribe(self.stream)
        client.close()
        with self.fails_with("closed"):
            client.publish(self.stream, 1)

    def test_publish_many_stores_each_event_once(self):
        events = [(self.stream, 1), NewEvent("b/é", None, key="k", is_snapshot=True), (self.stream, 2)]
        results = self.connect(self.proxy(lose_response)).publish_many(iter(events))
        self.assertEqual(results, [StreamResult(self.stream, 1, 2), StreamResult("b/é", 1, 1)])
        event = next(self.client.subscribe("b/é", after=0))
        self.assertEqual((event.payload, event.key, event.is_snapshot), (None, "k", True))
        self.assertEqual(self.client.publish_many([]), [])
        self.assertRaises(TypeError, self.client.publish_many, [{"stream": "a", "payload": 1}])

    def test_publish_many_reports_which_streams_failed(self):
        self.client.close_stream("ended")
        with self.fails_with("stream-closed") as caught:
            self.client.publish_many([("ended", 1), (self.stream, 2)])
        self.assertEqual([result.code for result in caught.exception.results], ["stream-closed", None])
        self.assertEqual(self.stored(), [2])
