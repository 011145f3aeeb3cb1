"""Runs a Writer with threads. The source stays on the caller's thread, which a database cursor may require."""

import threading
from collections.abc import Callable, Iterable, Iterator

from ._session import Operation
from ._writer import LEASE_INTERVAL_SECONDS, LEASE_INTERVALS_MAX, LeaseReleased, Writer


class ThreadedPublish:
    def __init__(self, writer: Writer, run: Callable[[Operation[None], threading.Event | None], None]) -> None:
        self._writer = writer
        self._run = run
        self._changed = threading.Condition()
        self._stopped = threading.Event()
        self._error: BaseException | None = None

    def publish(self, source: Iterable[object], close: bool) -> None:
        sender = threading.Thread(target=self._send, name="streamld-sender", daemon=True)
        lease = threading.Thread(target=self._hold_lease, name="streamld-lease", daemon=True)
        try:
            if close:
                lease.start()
            sender.start()
            try:
                self._read(source)
            except Exception:  # A KeyboardInterrupt does not wait for the remaining events.
                sender.join()
                raise
            sender.join()
            if self._error:
                raise self._error
            if close:
                self._run(self._writer.close(), None)
        finally:
            self._stopped.set()
            if lease.is_alive():
                lease.join()

    def _read(self, source: Iterable[object]) -> None:
        try:
            for payload in source:
                line = self._writer.encode(payload)
                with self._changed:
                    self._writer.add(line)
                    self._changed.notify()
                    self._changed.wait_for(self._writer.can_add)
                if self._writer.has_sender_ended:
                    return
        finally:
            with self._changed:
                self._writer.has_source_ended = True
                self._changed.notify()

    def _take(self) -> list[bytes]:
        with self._changed:
            self._changed.wait_for(self._writer.can_take)
            self._changed.notify()
            return self._writer.take()

    def _send(self) -> None:
        try:
            while lines := self._take():
                self._run(self._writer.send(lines), self._stopped)
        except BaseException as error:
            self._error = error
            self._stopped.set()
        with self._changed:
            self._writer.has_sender_ended = True
            self._changed.notify()

    def _hold_lease(self) -> None:
        while not self._writer.is_complete:
            self._run(self._writer.hold_lease(self._blank_lines()), None)
            if self._stopped.is_set():
                return
            # One more attempt follows a failure during this pause, because the stream may have no lease yet.
            self._stopped.wait(LEASE_INTERVAL_SECONDS)

    def _blank_lines(self) -> Iterator[bytes]:
        for _ in range(LEASE_INTERVALS_MAX):
            if self._stopped.wait(LEASE_INTERVAL_SECONDS):
                break
            yield b"\n"
        if not self._writer.is_complete:
            raise LeaseReleased
