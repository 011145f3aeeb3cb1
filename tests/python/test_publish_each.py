import asyncio
import itertools
import threading

from blocking import wait
from case import IS_ASYNC, ClientCase, payloads
from servers import Gateway, forward, html_page, lose_response
from streamld import AbandonedError, StoredRange


class PublishEach(ClientCase):
    def test_items_arrive_while_the_source_blocks_and_across_restarts(self):
        events = self.client.subscribe(self.stream)

        def source():
            for number in range(5):
                if number % 2:
                    self.kill_until_retry()
                yield number
                self.assertEqual(next(events).payload, number)

        self.assertEqual(self.client.publish_each(self.stream, source(), close=True), StoredRange(self.stream, 5, 1, 5))
        self.assertEqual(list(events), [])

    def test_a_fast_source_is_batched_and_a_lost_response_repeats_nothing(self):
        proxy = self.proxy(forward, lose_response)
        self.connect(proxy).publish_each(self.stream, range(2500))
        self.assertEqual(self.stored(), list(range(2500)))
        self.assertLess(proxy.request_count, 250)

    def test_an_outage_pauses_the_source(self):
        counter = itertools.count()
        with self.fails_with("http-403"):
            client = self.connect(self.proxy(html_page(502), html_page(403)))
            client.publish_each(self.stream, ("x" * 100_000 for _ in counter))
        self.assertLess(next(counter), 15)

    def test_batches_fit_the_limits_and_stop_at_an_invalid_event(self):
        client = self.connect(self.closing(Gateway("--max-batch", "3", "--max-payload", "1KiB")))
        with self.fails_with("payload-too-large") as caught:
            client.publish_each("a", [*range(10), "x" * 2000, 11])
        self.assertEqual(caught.exception.stored, StoredRange("a", 10, 1, 10))
        self.assertEqual(payloads(client.subscribe("a", after=0, follow=False)), list(range(10)))

    def test_the_lease_is_renewed_while_the_source_is_silent(self):
        renewed = threading.Event()

        def record(*request):
            renewed.set()
            forward(*request)

        def source():
            yield renewed.wait(60)

        self.connect(self.proxy(forward, record)).publish_each(self.stream, source(), close=True)
        self.assertEqual(self.stored(), [True])

    def test_a_function_chooses_the_keys(self):
        self.client.publish_each(self.stream, [{"type": "a"}, {}], key=lambda item: item.get("type"), close=True)
        self.assertEqual([event.key for event in self.client.subscribe(self.stream, after=0)], ["a", None])

    def test_an_empty_source_closes_the_stream(self):
        self.assertRaises(TypeError, self.client.publish_each, self.stream, "text")
        self.assertEqual(self.client.publish_each(self.stream, [], close=True), StoredRange(self.stream))
        self.assertEqual(list(self.client.subscribe(self.stream)), [])


class FailedSource(ClientCase):
    def test_the_stream_is_abandoned_after_the_earlier_items(self):
        def source(items):
            yield from items
            raise LookupError

        self.assertRaises(LookupError, self.client.publish_each, "late", source([1, 2]), close=True)
        self.assertRaises(LookupError, self.client.publish_each, "early", source([]), close=True)
        self.assertRaises(ValueError, self.client.publish_each, "nan", [1, float("nan")], close=True)
        for stream, expected in ("late", [1, 2]), ("early", []), ("nan", [1]):
            events = self.client.subscribe(stream, after=0)
            self.assertEqual(payloads(itertools.islice(events, len(expected))), expected)
            self.assertRaises(AbandonedError, next, events)
        self.assertRaises(AbandonedError, self.client.publish_each, "late", [], close=True)

    def test_an_interrupted_call_abandons_the_stream(self):
        def interrupted():
            yield 1
            raise KeyboardInterrupt

        async def endless():
            yield 1
            await asyncio.Future()

        async def cancel(client):
            task = asyncio.create_task(client.publish_each(self.stream, endless(), close=True))
            await anext(client.subscribe(self.stream, after=0))
            task.cancel()
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())

        if IS_ASYNC:
            wait(cancel(self.client.target))
        else:
            self.assertRaises(KeyboardInterrupt, self.client.publish_each, self.stream, interrupted(), close=True)
        self.assertRaises(AbandonedError, list, self.client.subscribe(self.stream, after=0))
