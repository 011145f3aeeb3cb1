"""Runs a Writer with threads. The source stays on the caller's thread, which a database cursor may require."""

import threading
from collections.abc import Callable, Iterable

from ._session import Operation
from ._writer import LEASE_RENEWAL_SECONDS, LEASE_TIMEOUT_SECONDS, Writer


class ThreadedPublish:
    def __init__(self, writer: Writer, run: Callable[[Operation[None], threading.Event | None], None]) -> None:
        self._writer = writer
        self._run = run
        self._changed = threading.Condition()
        self._stopped = threading.Event()
        self._error: BaseException | None = None

    def publish(self, source: Iterable[object]) -> None:
        sender = threading.Thread(target=self._send, name="streamld-sender", daemon=True)
        try:
            sender.start()
            try:
                self._read(source)
            except Exception:  # A KeyboardInterrupt does not wait for the remaining events.
                sender.join()
                raise
            sender.join()
            if self._error:
                raise self._error
            self._run(self._writer.finish(), None)
        except BaseException as error:
            self._stopped.set()
            if sender.is_alive():  # A renewal in progress would replace the final lease.
                sender.join(LEASE_TIMEOUT_SECONDS)
            self._run(self._writer.fail(error), None)
            raise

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

    def _take(self) -> list[bytes] | None:
        with self._changed:
            self._changed.wait_for(self._writer.can_take, LEASE_RENEWAL_SECONDS)
            self._changed.notify()
            return self._writer.take()

    def _send(self) -> None:
        try:
            lines: list[bytes] | None = []
            while lines is not None:
                self._run(self._writer.send(lines), self._stopped)
                lines = self._take()
        except BaseException as error:
            self._error = error
        with self._changed:
            self._writer.has_sender_ended = True
            self._changed.notify()
