"""The values that the clients accept and return."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any, NamedTuple
from uuid import UUID

Key = str | int | UUID


@dataclass(frozen=True)
class Event:
    """A stored event. Its payload is a JSON value, text, bytes, or None for a tombstone."""

    stream: str
    sequence: int
    payload: Any
    key: str | None
    deleted: bool
    is_snapshot: bool
    content_type: str
    created_at: datetime


class NewEvent(NamedTuple):
    """An event for `publish_many`."""

    stream: str
    payload: object
    key: Key | None = None
    is_snapshot: bool = False


@dataclass(frozen=True)
class Published:
    """The result of `publish`. `replayed` is true if an earlier attempt had stored the event."""

    stream: str
    sequence: int
    replayed: bool


@dataclass(frozen=True)
class StoredRange:
    """The events that `publish_each` stored. Events of other publishers can lie between them."""

    stream: str
    count: int = 0
    first: int | None = None
    last: int | None = None


@dataclass(frozen=True)
class StreamResult:
    """The result of `publish_many` for one stream: either sequence numbers or an error code."""

    stream: str
    first: int | None
    last: int | None
    code: str | None = None


@dataclass(frozen=True)
class Gap:
    """Why a read cannot continue: the reason is `trimmed`, `ahead` or `epoch`."""

    stream: str
    reason: str
    head: int
    oldest_available: int | None
    epoch: str | None
    deleted: bool
