import pickle
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta

import httpx
from case import IS_ASYNC, ClientCase, payloads
from servers import forward, html_page, stay_silent
from streamld import Gap


class Subscribe(ClientCase):
    def test_a_waiting_subscription_leaves_the_connections_to_publishes(self):
        is_waiting, is_published = threading.Event(), threading.Event()

        def hold(handler):
            is_waiting.set()
            is_published.wait(60)
            forward(handler)

        http = (httpx.AsyncClient if IS_ASYNC else httpx.Client)(limits=httpx.Limits(max_connections=1))
        client = self.connect(self.proxy(forward, hold), http_client=http, retry_for=0)
        with ThreadPoolExecutor() as threads:
            first = threads.submit(next, client.subscribe(self.stream))
            self.assertTrue(is_waiting.wait(60))
            try:
                client.publish(self.stream, 1)
            finally:
                is_published.set()
            self.assertEqual(first.result(60).payload, 1)

    def test_start_options_and_filters(self):
        for number, key in enumerate(["a", "b", "a", "cd"], 1):
            self.client.publish(self.stream, {"n": number}, key=key, is_snapshot=number == 3)
        self.client.delete_key(self.stream, "b")
        for options, expected in [
            ({}, []),
            ({"last": 2}, [4, 5]),
            ({"since": datetime.now() - timedelta(hours=1)}, [1, 2, 3, 4, 5]),
            ({"from_": "snapshot"}, [3, 4, 5]),
            ({"from_": "latest"}, [3, 4, 5]),
            ({"after": 1, "key": ["a", "cd"]}, [3, 4]),
            ({"after": 0, "key_prefix": "c"}, [4]),
            ({"after": 0, "key": "a", "where": "/n=3"}, [3]),
        ]:
            events = self.client.subscribe(self.stream, follow=False, **options)
            self.assertEqual([event.sequence for event in events], expected, options)

    def test_a_table_spans_several_pages(self):
        self.client.publish_each(self.stream, [*range(1100), 1050], key=str)
        events = self.client.subscribe(self.stream, from_="latest", follow=False)
        self.assertEqual(payloads(events), [*range(1050), *range(1051, 1100), 1050])

    def test_a_row_that_leaves_the_filter_is_deleted(self):
        self.client.publish(self.stream, {"open": True}, key="a")
        events = self.client.subscribe(self.stream, from_="latest", where="/open=true")
        self.client.publish(self.stream, {"open": False}, key="a", close=True)
        self.assertEqual([event.deleted for event in events], [False, True])

    def test_a_filtered_table_resumes_at_any_row(self):
        for size, delivered in [(3, 1), (3, 3), (1100, 1), (1100, 1050)]:
            stream = f"{self.stream}.{size}.{delivered}"
            orders = [{"id": number, "open": True} for number in [2, 2, *range(size), size - 1]]
            self.client.publish_each(stream, orders, key=lambda order: order["id"])
            first = self.client.subscribe(stream, from_="latest", where="/open=true")
            events = [next(first) for _ in range(delivered)]
            self.client.publish(stream, {"open": False}, key=0, close=True)
            events += self.client.subscribe(
                stream, after=first.position, epoch=first.epoch, latest_through=first.latest_through, where="/open=true"
            )
            expected = [*((number, False) for number in range(size)), (0, True)]
            self.assertEqual([(int(event.key), event.deleted) for event in events], expected)

    def test_a_trim_during_a_load_is_a_gap_unless_rows_were_already_lost(self):
        self.client.publish_each(self.stream, range(1100), key=str)
        whole = self.client.subscribe(self.stream, from_="latest", follow=False)
        self.gateway.command("trim", self.stream, "--keep", "1090", "--yes")
        partial = self.client.subscribe(self.stream, from_="latest", follow=False)
        self.gateway.command("trim", self.stream, "--keep", "1", "--yes")
        saved = {"after": partial.position, "latest_through": partial.latest_through, "allow_lost_rows": True}
        resumed = self.client.subscribe(self.stream, follow=False, **saved)
        with self.fails_with("gap"):
            list(whole)
        self.assertEqual((payloads(partial), partial.incomplete), ([*range(10, 1010), 1099], ("rows-lost",)))
        self.assertEqual((payloads(resumed), resumed.incomplete), ([1099], ("rows-lost",)))

    def test_a_reason_is_logged_once_and_outlasts_its_page(self):
        self.client.publish_each(self.stream, range(1100))
        self.gateway.command("trim", self.stream, "--keep", "1090", "--yes")
        self.assertEqual(self.client.subscribe(self.stream, last=5).incomplete, ())
        with self.assertLogs("streamld") as logs:
            events = self.client.subscribe(self.stream, since="-1h", follow=False)
            self.assertEqual(len(list(events)), 1090)
        self.assertEqual((events.incomplete, len(logs.output)), (("trimmed",), 1))

    def test_a_star_is_part_of_the_name_and_is_reported_once(self):
        first, second = f"{self.stream}.*", f"*.{self.stream}"
        self.client.publish(first, 1)
        self.client.publish(f"{self.stream}.north", 2)
        with self.assertLogs("streamld") as logs:
            self.assertEqual(payloads(self.client.subscribe(first, after=0, follow=False)), [1])
            self.assertEqual(payloads(self.client.consume(first, "worker", follow=False)), [1])
            self.assertEqual(payloads(self.client.consume(second, "worker", follow=False)), [])
            self.assertEqual(payloads(self.client.subscribe(f"{self.stream}.north", after=0, follow=False)), [2])
        self.assertEqual([record.args for record in logs.records], [(first,), (second,)])

    def test_a_long_search_is_finished(self):
        self.client.publish_each(self.stream, [{"n": 1}, *[0] * 110_000])
        events = self.client.subscribe(self.stream, last=2, where="/n=1", follow=False)
        self.assertEqual((payloads(events), events.incomplete), ([{"n": 1}], ()))

    def test_a_search_may_take_longer_than_the_timeout(self):
        def respond_late(handler):
            time.sleep(1)  # The client's timeout uses real time.
            forward(handler)

        self.client.publish(self.stream, {"n": 1})
        client = self.connect(self.proxy(respond_late), timeout=0.2, retry_for=0)
        self.assertEqual(next(client.subscribe(self.stream, last=1, where="/n=1")).payload, {"n": 1})

    def test_a_trimmed_snapshot_is_a_gap_unless_it_is_allowed(self):
        self.client.publish(self.stream, "state", is_snapshot=True)
        self.client.publish(self.stream, "change")
        self.gateway.command("trim", self.stream, "--keep", "1", "--yes")
        with self.fails_with("gap"):
            self.client.subscribe(self.stream, from_="snapshot")
        events = self.client.subscribe(self.stream, from_="snapshot", allow_missing_snapshot=True, follow=False)
        self.assertEqual((payloads(events), events.snapshot_trimmed), (["change"], True))

    def test_the_start_survives_an_outage_longer_than_retry_for(self):
        self.client.publish(self.stream, "old")
        events = self.connect(self.gateway, retry_for=0).subscribe(self.stream)
        self.client.publish(self.stream, "new", close=True)
        self.kill_until_retry()
        self.assertEqual(payloads(events), ["new"])

    def test_a_dead_connection_is_replaced(self):
        events = self.connect(self.proxy(forward, stay_silent), timeout=0.5).subscribe(self.stream)
        self.client.publish(self.stream, 1)
        self.assertEqual(next(events).payload, 1)

    def test_a_subscription_outlasts_several_rejected_tokens(self):
        proxy = self.proxy(forward, html_page(401), html_page(401))
        events = self.connect(proxy, token=lambda: "short-lived").subscribe(self.stream)
        self.client.publish(self.stream, 1)
        self.assertEqual(next(events).payload, 1)

    def test_a_trim_is_a_gap(self):
        events = self.client.subscribe(self.stream)
        self.client.publish_each(self.stream, [1, 2, 3])
        self.gateway.command("trim", self.stream, "--keep", "1", "--yes")
        with self.fails_with("gap") as caught:
            next(events)
        gap = pickle.loads(pickle.dumps(caught.exception)).gap
        self.assertEqual(gap, Gap(self.stream, "trimmed", 3, 3, gap.epoch, False))

    def test_a_new_epoch_is_a_gap(self):
        events = self.client.subscribe(self.stream)
        self.client.publish(self.stream, 1)
        next(events)
        self.gateway.command("delete", self.stream, "--yes")
        self.client.publish(self.stream, 2)
        with self.fails_with("gap"):
            next(events)
        with self.fails_with("gap"):
            self.client.subscribe(self.stream, after=events.position, epoch=events.epoch)
