"""The logic of a subscription.

It uses long-polling. No request is open while the caller handles an event, so a slow loop is never disconnected, and a
loop that ends early leaves nothing to clean up.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from datetime import datetime, timezone
from functools import lru_cache
from typing import Literal

from ._errors import AbandonedError
from ._records import Event, Key
from ._session import Operation, Session, logger
from ._wire import JsonObject, encode_key, events_path, read_event, read_reasons

PAGE_EVENTS_MAX = 1000
WAIT_SECONDS_MAX = 20  # Below the idle timeout of common proxies.
SEARCH_SECONDS_MAX = 600  # The gateway sends nothing while it searches for the last matching events.


def find_table_end(events: Iterable[Event], page_end: int) -> int:
    """Returns `latestThrough` for a table that fits one page. That page omits it, and can contain later changes."""
    keys = set()
    for event in events:
        if event.key is None or event.key in keys:
            return event.sequence - 1
        keys.add(event.key)
    return page_end


def needs_search(parameters: JsonObject) -> bool:
    """The store can locate the last events of a stream or of one key. Any other filter needs a search."""
    keys = parameters.get("key")
    has_several_keys = isinstance(keys, list) and len(keys) > 1
    has_filter = parameters.get("where") or parameters.get("key-prefix") or has_several_keys
    return bool(parameters.get("last") and has_filter)


@lru_cache(maxsize=1000)  # Each name is reported once.
def warn_of_literal_star(stream: str) -> None:
    logger.warning(
        "streamld reads only the stream with the exact name %r, because the Python client has no patterns; "
        "to process the rows of all tenants, capture the table into one more stream",
        stream,
    )


class Reader:
    """Its state changes only after a complete response, so an interrupted read can be repeated."""

    def __init__(
        self, session: Session, stream: str, start: JsonObject, filters: JsonObject, epoch: str | None, follow: bool
    ) -> None:
        self._session = session
        self._start = start
        self._filters = filters
        self._follow = follow
        self._events: deque[Event] = deque()
        self._first_head = 0
        self._table_end: int | None = start.get("latestThrough")
        self.stream = stream
        self.epoch = epoch
        self.position: int | None = None
        self.incomplete: tuple[str, ...] = ("rows-lost",) if start.get("allowLostRows") else ()
        self.page: JsonObject = {}  # The newest page, without its events.
        if "*" in stream:
            warn_of_literal_star(stream)

    @property
    def latest_through(self) -> int | None:
        return None if self._table_end is None else max(self._table_end, self.position or 0)

    def open(self) -> Operation[None]:
        """Resolves the start option to a cursor without waiting, so that a later retry cannot move the start."""
        if not self.page:
            yield from self._fetch(self._start, wait=0)

    def next(self) -> Operation[Event | None]:
        """Returns None at the end."""
        yield from self.open()
        while not self._events:
            self.position = self.page["next"]
            yield from self._finish_page()
            if self.page.get("reason") == "abandoned":
                raise AbandonedError(self.stream)
            is_caught_up = self.page["next"] >= self._first_head and "latestThrough" not in self.page
            if self.page.get("closed") or (is_caught_up and not self._follow):
                return None
            cursor = {
                "after": self.position,
                "latestThrough": self.latest_through,
                "allowLostRows": "rows-lost" in self.incomplete,
            }
            wait = max(1, int(min(self._session.timeout, WAIT_SECONDS_MAX)))
            yield from self._fetch(cursor, wait if self._follow else 0)
        self.position = self._events[0].sequence
        return self._events.popleft()

    def begin_loop(self) -> None:
        """Called when a `for` loop starts."""

    def leave(self, error: BaseException | None) -> Operation[None]:
        """Called at the end of a `with` block."""
        yield from ()

    def _finish_page(self) -> Operation[None]:
        """Called when the caller has handled all events of a page."""
        yield from ()

    def _fetch(self, cursor: JsonObject, wait: int) -> Operation[None]:
        parameters = {**cursor, **self._filters, "epoch": self.epoch, "wait": wait, "limit": PAGE_EVENTS_MAX}
        page = yield from self._get_page(parameters, wait)
        self._events = deque(map(read_event, page.pop("events")))
        self.epoch = page.get("epoch", self.epoch)
        self.position = page["after"]
        if not self.page:
            self._first_head = page["head"]
        if cursor.get("from") == "latest":
            self._table_end = page.get("latestThrough") or find_table_end(self._events, page["next"])
        self._update_reasons(read_reasons(page))
        self.page = page

    def _get_page(self, parameters: JsonObject, wait: int) -> Operation[JsonObject]:
        path = events_path(self.stream, parameters)
        silence = SEARCH_SECONDS_MAX if needs_search(parameters) else wait
        return self._session.retry(lambda: self._session.get(path, "events", silence), forever=wait > 0)

    def _update_reasons(self, reported: list[str]) -> None:
        """A loss is reported only once but lasts, whereas each page says whether the stream is stale."""
        added = [reason for reason in reported if reason not in self.incomplete]
        if added:
            logger.warning("streamld reports that the read of %r is incomplete: %s", self.stream, ", ".join(added))
        kept = [reason for reason in self.incomplete if reason != "stale" or reason in reported]
        self.incomplete = (*kept, *added)


class ReaderState:
    """The attributes of a subscription in both clients."""

    _reader: Reader

    @property
    def position(self) -> int | None:
        """The sequence number of the last delivered event, or the starting point."""
        return self._reader.position

    @property
    def epoch(self) -> str | None:
        """The stream's epoch, or None until it is known."""
        return self._reader.epoch

    @property
    def latest_through(self) -> int | None:
        """The value with which to resume a table after `position`, or None if this is not a table."""
        return self._reader.latest_through

    @property
    def incomplete(self) -> tuple[str, ...]:
        """The reasons why the read may omit something, such as `trimmed`. It is empty if the read is complete."""
        return self._reader.incomplete

    @property
    def stale(self) -> bool:
        """True while the stream may differ from the table that it captures or the stream that it mirrors."""
        return "stale" in self.incomplete

    @property
    def snapshot_trimmed(self) -> bool:
        """True if the snapshot was trimmed, and `allow_missing_snapshot` let the subscription start without it."""
        return "snapshot-trimmed" in self.incomplete


def subscribe(
    session: Session,
    stream: str,
    *,
    after: int | None = None,
    last: int | None = None,
    since: datetime | str | None = None,
    from_: Literal["snapshot", "latest"] | None = None,
    epoch: str | None = None,
    key: Key | Sequence[Key] | None = None,
    key_prefix: Key | None = None,
    where: str | Sequence[str] | None = None,
    follow: bool = True,
    removals: bool = False,
    latest_through: int | None = None,
    allow_lost_rows: bool = False,
    allow_missing_snapshot: bool = False,
) -> Reader:
    """Iterates over a stream's events, and resumes after failures. By default, it delivers only new events."""
    keys, prefix = encode_key(key), encode_key(key_prefix)
    if keys is not None and not keys:
        raise ValueError("key must not be empty; pass None to receive all keys")
    if isinstance(since, datetime):
        since = since.astimezone(timezone.utc).isoformat(timespec="milliseconds")
    start: JsonObject = {"after": after, "last": last, "since": since, "from": from_}
    if from_ == "snapshot" and allow_missing_snapshot:
        start["strict"] = "false"
    if latest_through is not None:
        start.update(latestThrough=latest_through, allowLostRows=allow_lost_rows)
    removals = removals or from_ == "latest" or latest_through is not None
    filters = {"key": keys, "key-prefix": prefix, "where": where, "removals": removals and bool(where)}
    return Reader(session, stream, start, filters, epoch, follow)
