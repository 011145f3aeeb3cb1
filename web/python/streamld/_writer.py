"""The logic of `publish_each`.

The caller reads the source and adds its items. Meanwhile, a sender publishes whatever has accumulated, one idempotent
batch at a time. If the stream is to be closed, the sender also renews a lease on it.
"""

import time
import uuid
from collections.abc import Callable, Mapping
from typing import Any

from ._errors import StreamldError
from ._publishing import close_stream, post
from ._records import Key, StoredRange
from ._session import Operation, Session, logger
from ._wire import ENVELOPES, encode_envelope, encode_key, events_path, path_of, read_error

BATCH_EVENTS_MAX = 1000
BATCH_BYTES_MAX = 512 * 1024
LEASE_RENEWAL_SECONDS = 5
LEASE_SECONDS_MAX = 3600
LEASE_TIMEOUT_SECONDS = 5

EventKey = Key | Callable[[Any], Key | None] | None


def check_source(source: object) -> None:
    if isinstance(source, (str, bytes, Mapping)):
        raise TypeError(f"the source must be an iterable of payloads, not {type(source).__name__}")


class Writer:
    """Holds at most two batches: one that is being sent, and the next. The client serializes `add` and `take`."""

    def __init__(self, session: Session, stream: str, key: EventKey, close: bool) -> None:
        self._session = session
        self._stream = stream
        self._path = events_path(stream, {})
        self._key = key
        self._closes = close
        self._renew_at = 0.0
        self._id = uuid.uuid4().hex
        self._lines: list[bytes] = []
        self._bytes = 0
        self._request_events_max = BATCH_EVENTS_MAX
        self.stored = StoredRange(stream)
        self.has_source_ended = False
        self.has_sender_ended = False

    def encode(self, payload: object) -> bytes:
        return encode_envelope(payload, key=encode_key(self._key(payload) if callable(self._key) else self._key))

    def can_add(self) -> bool:
        return self.has_sender_ended or (len(self._lines) < BATCH_EVENTS_MAX and self._bytes < BATCH_BYTES_MAX)

    def add(self, line: bytes) -> None:
        self._lines.append(line)
        self._bytes += len(line)

    def can_take(self) -> bool:
        return self.has_source_ended or bool(self._lines)

    def take(self) -> list[bytes] | None:
        """Returns None after the last batch, and an empty batch while the source is silent."""
        if self.has_source_ended and not self._lines:
            return None
        lines, self._lines, self._bytes = self._lines, [], 0
        return lines

    def send(self, lines: list[bytes]) -> Operation[None]:
        """Call this at least every LEASE_RENEWAL_SECONDS, even without lines."""
        if self._closes and time.monotonic() >= self._renew_at:
            # The lease must outlast any outage that the retries would survive.
            seconds = int(min(self._session.retry_for + 3 * LEASE_RENEWAL_SECONDS, LEASE_SECONDS_MAX))
            yield from self._session.retry(lambda: self._lease(seconds))
            self._renew_at = time.monotonic() + LEASE_RENEWAL_SECONDS
        yield from self._store(lines)

    def _store(self, lines: list[bytes]) -> Operation[None]:
        """Splits a rejected batch, to fit the gateway's limits or to store the events before an invalid one."""
        while lines:
            batch, stored = lines[:self._request_events_max], self.stored
            key = f"{self._id}-{stored.count}"
            try:
                body = yield from post(self._session, self._path, b"".join(batch), ENVELOPES, key, "last")
            except StreamldError as error:
                if len(batch) == 1 or error.status not in (400, 413, 422):
                    raise
                self._request_events_max = len(batch) // 2
                continue
            first = stored.first or body["first"]
            self.stored = StoredRange(self._stream, stored.count + len(batch), first, body["last"])
            lines = lines[len(batch):]

    def finish(self) -> Operation[None]:
        if self._closes:
            yield from close_stream(self._session, self._stream)

    def fail(self, cause: BaseException) -> Operation[None]:
        """Makes one attempt to abandon the stream promptly, which must not hide `cause`."""
        if isinstance(cause, StreamldError):
            cause.stored = self.stored
        if self._closes:
            try:
                yield from self._lease(1)
            except (StreamldError, ValueError) as error:
                logger.warning("streamld could not abandon %r: %s", self._stream, error)

    def _lease(self, seconds: int) -> Operation[None]:
        path = f"{path_of('streams', self._stream, 'lease')}?ttl={seconds}"
        response = yield from self._session.send("PUT", path, timeout=LEASE_TIMEOUT_SECONDS)
        if response.status_code != 204:
            raise read_error(response)
