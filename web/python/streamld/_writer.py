"""The logic of `publish_each`.

The caller reads the source and adds its items. Meanwhile, a sender publishes whatever has accumulated, one idempotent
batch at a time. If the stream is to be closed, a third thread or task holds a lease on it.
"""

import uuid
from collections.abc import Callable, Mapping
from typing import Any

from ._errors import StreamldError
from ._publishing import close_stream, post
from ._records import StoredRange
from ._session import Content, Operation, Session, logger
from ._wire import ENVELOPES, encode_envelope, events_path

BATCH_EVENTS_MAX = 1000
BATCH_BYTES_MAX = 512 * 1024
LEASE_INTERVAL_SECONDS = 0.25
LEASE_TIMEOUT_SECONDS = 5
# httpx reads no response while it sends a body, and a server may discard a rejected body for 30 seconds. A new request
# therefore replaces the lease's request after this many intervals, well before the gateway would abandon the stream.
LEASE_INTERVALS_MAX = 40

EventKey = str | Callable[[Any], str | None] | None


class LeaseReleased(Exception):
    """Breaks off the body of the lease's request. Completing that body would close the stream as complete."""


def check_source(source: object) -> None:
    if isinstance(source, (str, bytes, Mapping)):
        raise TypeError(f"the source must be an iterable of payloads, not {type(source).__name__}")


class Writer:
    """Holds at most two batches: one that is being sent, and the next. The client serializes `add` and `take`."""

    def __init__(self, session: Session, stream: str, key: EventKey) -> None:
        self._session = session
        self._stream = stream
        self._path = events_path(stream, {})
        self._key = key
        self._id = uuid.uuid4().hex
        self._lines: list[bytes] = []
        self._bytes = 0
        self._request_events_max = BATCH_EVENTS_MAX
        self.stored = StoredRange(stream)
        self.has_source_ended = False
        self.has_sender_ended = False
        self.is_complete = False

    def encode(self, payload: object) -> bytes:
        return encode_envelope(payload, key=self._key(payload) if callable(self._key) else self._key)

    def can_add(self) -> bool:
        return self.has_sender_ended or (len(self._lines) < BATCH_EVENTS_MAX and self._bytes < BATCH_BYTES_MAX)

    def add(self, line: bytes) -> None:
        self._lines.append(line)
        self._bytes += len(line)

    def can_take(self) -> bool:
        return self.has_source_ended or bool(self._lines)

    def take(self) -> list[bytes]:
        lines, self._lines, self._bytes = self._lines, [], 0
        return lines

    def send(self, lines: list[bytes]) -> Operation[None]:
        """Splits a rejected batch, to fit the gateway's limits or to store the events before an invalid one."""
        while lines:
            batch, stored = lines[:self._request_events_max], self.stored
            key = f"{self._id}-{stored.count}"
            try:
                body = yield from post(self._session, self._path, b"".join(batch), ENVELOPES, key, "last")
            except StreamldError as error:
                if len(batch) == 1 or error.status not in (400, 413, 422):
                    error.stored = stored
                    raise
                self._request_events_max = len(batch) // 2
                continue
            first = stored.first or body["first"]
            self.stored = StoredRange(self._stream, stored.count + len(batch), first, body["last"])
            lines = lines[len(batch):]

    def close(self) -> Operation[None]:
        try:
            yield from close_stream(self._session, self._stream)
        except StreamldError as error:
            error.stored = self.stored
            raise
        self.is_complete = True

    def hold_lease(self, blank_lines: Content) -> Operation[None]:
        """Sends a streaming publish without events. If it breaks off for good, the gateway abandons the stream."""
        path = events_path(self._stream, {"each": "line", "close": True})
        try:
            yield from self._session.send("POST", path, blank_lines, {"Content-Type": ENVELOPES}, LEASE_TIMEOUT_SECONDS)
        except LeaseReleased:
            pass
        except (StreamldError, ValueError) as error:
            logger.debug("the lease on %r was interrupted: %s", self._stream, error)  # The sender reports failures.
