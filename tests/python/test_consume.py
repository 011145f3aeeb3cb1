import shutil

from case import ClientCase, payloads
from servers import html_page


class Consume(ClientCase):
    def setUp(self):
        super().setUp()
        self.client.publish_each(self.stream, [1, 2, 3, 4])

    def offset(self):
        return self.client.save_offset(self.stream, "worker", 0)

    def test_the_offset_follows_the_processed_events(self):
        events = self.client.consume(self.stream, "worker", follow=False)
        self.assertEqual([self.offset() for _ in events], [0, 1, 2, 3])
        self.assertEqual(self.offset(), 4)

    def test_each_event_costs_one_request(self):
        proxy = self.proxy()
        events = self.connect(proxy).consume(self.stream, "worker", follow=False)
        counts = [proxy.request_count for _ in events]
        self.assertEqual([count - counts[0] for count in counts], [0, 1, 2, 3])

    def test_an_offset_of_another_epoch_is_not_saved(self):
        epoch = self.client.subscribe(self.stream).epoch
        self.assertEqual(self.client.save_offset(self.stream, "worker", 1, epoch=epoch), 1)
        with self.fails_with("gap") as caught:
            self.client.save_offset(self.stream, "worker", 2, epoch="0123456789abcdef")
        self.assertEqual((caught.exception.gap.reason, self.offset()), ("epoch", 1))

    def test_save_every_also_saves_at_the_end_of_a_page(self):
        events = self.client.consume(self.stream, "worker", follow=False, save_every=3)
        self.assertEqual([self.offset() for _ in events], [0, 0, 0, 3])
        self.assertEqual(self.offset(), 4)

    def test_break_leaves_the_current_event_unsaved(self):
        with self.client.consume(self.stream, "worker", save_every=100) as events:
            for event in events:
                if event.payload == 3:
                    break
        self.assertEqual(self.offset(), 2)
        events.save()
        self.assertEqual(next(self.client.consume(self.stream, "worker")).payload, 4)

    def test_an_event_that_raised_is_delivered_again(self):
        events = self.client.consume(self.stream, "worker", save_every=100, follow=False)
        with self.assertRaises(LookupError), events:
            for event in events:
                if event.payload == 3:
                    raise LookupError
        self.assertEqual(self.offset(), 2)
        self.assertEqual(payloads(events), [3, 4])

    def test_a_consumer_waits_for_its_stream_and_notices_a_deletion(self):
        events = self.client.consume("later", "worker")
        self.client.publish("later", 1)
        self.assertEqual(next(events).payload, 1)
        self.gateway.command("delete", "later", "--even-unhandled", "--yes")
        with self.fails_with("gap"):
            events.save()

    def test_a_restarted_worker_continues_from_the_offset_in_a_copied_backup(self):
        self.client.save_offset(self.stream, "worker", 2)
        self.gateway.command("backup", "streamld.db", "copy.db")
        self.client.publish(self.stream, "lost")
        events = self.client.consume(self.stream, "worker")
        self.assertEqual([next(events).payload for _ in range(3)], [3, 4, "lost"])

        self.gateway.stop()
        shutil.copyfile(self.gateway.path / "copy.db", self.gateway.path / "streamld.db")
        self.gateway.start()
        self.client.publish(self.stream, "new")

        with self.fails_with("gap"):
            events.save()
        self.assertEqual(payloads(self.client.consume(self.stream, "worker", follow=False)), [3, 4, "new"])

    def test_a_retried_save_does_not_reach_a_restored_stream(self):
        def restore():
            self.gateway.kill()
            self.gateway.command("restore", "streamld.db", "backup.db")
            self.gateway.start()

        self.gateway.command("backup", "streamld.db", "backup.db")
        proxy = self.proxy()
        with self.fails_with("gap"), self.connect(proxy).consume(self.stream, "worker") as events:
            next(events)
            proxy.faults = [html_page(502)]
            self.at_next_retry(restore)
            next(events)
        self.assertEqual(self.offset(), 0)
