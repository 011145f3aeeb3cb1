"""The publishing operations that consist of one request. Both clients expose them as methods."""

import uuid
from collections.abc import Iterable

from ._errors import AbandonedError, StreamldError
from ._records import Key, NewEvent, Published, StreamResult
from ._session import Operation, Session
from ._wire import (
    ENVELOPES, JSON, JsonObject, encode_envelope, encode_json, encode_key, encode_payload, events_path,
    read_confirmation, read_results,
)


def post(
    session: Session, path: str, content: bytes, content_type: str, idempotency_key: str | None, *fields: str
) -> Operation[JsonObject]:
    """Sends the same idempotency key with every attempt. Adds the field `replayed` to the response."""
    key = uuid.uuid4().hex if idempotency_key is None else str(idempotency_key)
    if not key.isascii():
        raise ValueError("an idempotency key must consist of visible ASCII characters")
    headers = {"Content-Type": content_type, "Idempotency-Key": key}

    def attempt() -> Operation[JsonObject]:
        response = yield from session.send("POST", path, content, headers)
        return {**read_confirmation(response, *fields), "replayed": "Idempotency-Replayed" in response.headers}

    return session.retry(attempt)


def publish(
    session: Session,
    stream: str,
    payload: object,
    *,
    key: Key | None = None,
    is_snapshot: bool = False,
    ttl: int | None = None,
    on_expiry: object = None,
    close: bool = False,
    content_type: str | None = None,
    idempotency_key: str | None = None,
) -> Operation[Published]:
    """Publishes one event, and returns when it is stored. Retries never create duplicates."""
    content, content_type = encode_payload(payload, content_type)
    if not content:  # With `close`, the gateway would close the stream without an event.
        raise StreamldError("invalid-payload", "a text or binary payload must not be empty")
    parameters = {"key": encode_key(key), "snapshot": is_snapshot, "ttl": ttl, "close": close, "each": "body"}
    if on_expiry is not None:
        parameters["on-expiry"] = encode_json(on_expiry).decode()
    path = events_path(stream, parameters)
    body = yield from post(session, path, content, content_type, idempotency_key, "sequence", "last")
    return Published(stream, body.get("sequence") or body["last"], body["replayed"])  # NDJSON results in a batch.


def publish_many(
    session: Session, events: Iterable[NewEvent | tuple[str, object]], *, idempotency_key: str | None = None
) -> Operation[list[StreamResult]]:
    """Publishes to many streams in one request. If only some streams fail, the error has `results`."""
    lines = []
    for event in events:
        if not isinstance(event, tuple):
            raise TypeError(f"an event must be a NewEvent or a (stream, payload) tuple, not {type(event).__name__}")
        stream, payload, key, is_snapshot = NewEvent(*event)
        lines.append(encode_envelope(payload, streamId=stream, key=encode_key(key), isSnapshot=is_snapshot or None))
    if not lines:
        return []
    body = yield from post(session, "/events", b"".join(lines), ENVELOPES, idempotency_key, "results")
    return read_results(body)


def delete_key(session: Session, stream: str, key: Key, *, idempotency_key: str | None = None) -> Operation[Published]:
    """Publishes a tombstone, which marks the key as deleted."""
    path = events_path(stream, {"key": encode_key(key), "tombstone": True})
    body = yield from post(session, path, b"", JSON, idempotency_key, "sequence")
    return Published(stream, body["sequence"], body["replayed"])


def close_stream(session: Session, stream: str) -> Operation[int]:
    """Closes a stream permanently, and returns its last sequence number."""
    def attempt() -> Operation[JsonObject]:
        response = yield from session.send("POST", events_path(stream, {"close": True}))
        return read_confirmation(response, "closed")

    body = yield from session.retry(attempt)
    if body.get("reason") == "abandoned":
        raise AbandonedError(stream)
    return int(body["head"])
