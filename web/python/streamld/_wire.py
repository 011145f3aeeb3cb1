"""Converts between Python values and the gateway's URLs, payloads and responses."""

import base64
import json
import time
from collections.abc import Iterable, Mapping, Sized
from contextlib import suppress
from datetime import datetime, timezone
from email.utils import parsedate_to_datetime
from typing import Any
from urllib.parse import quote, urlencode

import httpx

from ._errors import GapError, StreamldError
from ._records import Event, Gap, StreamResult

JSON = "application/json"
ENVELOPES = "application/x-ndjson; profile=envelope"
JsonObject = dict[str, Any]


def path_of(*segments: str) -> str:
    for segment in segments:
        if segment in ("", ".", ".."):  # URL normalization would remove these before the gateway could reject them.
            raise StreamldError("invalid-name", f"{segment!r} is not a valid name")
    return "".join("/" + quote(segment, safe="") for segment in segments)


def events_path(stream: str, parameters: Mapping[str, object]) -> str:
    """Omits parameters that are None or False, and repeats a parameter for each element of a list."""
    given = {
        name: "true" if value is True else value
        for name, value in parameters.items()
        if value is not None and value is not False
    }
    query = "?" + urlencode(given, doseq=True, quote_via=quote) if given else ""
    return path_of("streams", stream, "events") + query


def encode_key(key: object) -> object:
    """Converts a key to text, and a collection of keys, which only a filter accepts, to a list."""
    if key is None:
        return None
    if isinstance(key, str):
        return str.__str__(key)  # For a member of a string enumeration, str() would return the name.
    if isinstance(key, bytes):
        return key.decode()
    if isinstance(key, Iterable) and isinstance(key, Sized):
        return [encode_key(each) for each in key]
    return json.dumps(key) if isinstance(key, bool) else str(key)


def encode_json(value: object) -> bytes:
    text = json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    return text.encode(errors="backslashreplace")  # An unpaired surrogate becomes a JSON escape.


def encode_envelope(payload: object, **fields: object) -> bytes:
    given = {name: value for name, value in fields.items() if value is not None}
    return encode_json({**given, "payload": payload}) + b"\n"


def is_json(content_type: str) -> bool:
    media_type = content_type.partition(";")[0].strip().lower()
    return media_type == JSON or media_type.endswith("+json")


def encode_payload(payload: object, content_type: str | None) -> tuple[bytes, str]:
    """Returns the body and its content type."""
    if isinstance(payload, (bytes, bytearray, memoryview)):
        return bytes(payload), content_type or "application/octet-stream"
    if content_type is None or is_json(content_type):
        return encode_json(payload), content_type or JSON
    if isinstance(payload, str):
        return payload.encode(), content_type
    raise TypeError(f"a payload of type {content_type} must be str or bytes, not {type(payload).__name__}")


def decode_payload(payload: Any, content_type: str) -> Any:
    if is_json(content_type) or not isinstance(payload, dict) or payload.get("@type") != "xsd:base64Binary":
        return payload
    content = base64.b64decode(payload["@value"])
    if content_type.startswith("text/"):
        with suppress(UnicodeDecodeError):
            return content.decode()
    return content


def read_event(fields: JsonObject) -> Event:
    content_type = fields.get("contentType", JSON)
    return Event(
        stream=fields["streamId"],
        sequence=fields["sequence"],
        payload=decode_payload(fields["payload"], content_type),
        key=fields.get("key"),
        deleted=fields.get("deleted", False),
        is_snapshot=fields["isSnapshot"],
        content_type=content_type,
        created_at=datetime.fromtimestamp(fields["createdAtMs"] / 1000, timezone.utc),
    )


def read_reasons(page: JsonObject) -> list[str]:
    """Returns why a page is incomplete."""
    return list(page.get("incomplete", ()))


def read_gap(fields: JsonObject) -> Gap:
    return Gap(
        stream=fields["stream"],
        reason=fields["reason"],
        head=fields["head"],
        oldest_available=fields.get("oldestAvailable"),
        epoch=fields.get("epoch"),
        deleted=fields.get("deleted", False),
    )


def read_code(fields: JsonObject) -> str | None:
    return str(fields.get("type")).partition("/problems/")[2] or None


def read_results(body: JsonObject) -> list[StreamResult]:
    return [
        StreamResult(result["stream"], result.get("first"), result.get("last"), read_code(result))
        for result in body.get("results", [])
    ]


def read_retry_after(header: str) -> float:
    try:
        return float(header) if header.isdigit() else parsedate_to_datetime(header).timestamp() - time.time()
    except ValueError:
        return 0


def read_body(response: httpx.Response) -> JsonObject:
    try:
        parsed = json.loads(response.content)
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}


def read_response(response: httpx.Response, required_field: str) -> JsonObject:
    """Returns the body of a successful response. `required_field` distinguishes it from another server's response."""
    if response.is_success and required_field in (body := read_body(response)):
        return body
    raise read_error(response)


def read_confirmation(response: httpx.Response, *fields: str) -> JsonObject:
    """Returns the body of the response to a publish or a close, in which one of `fields` must have a value."""
    if response.is_success and any(map((body := read_body(response)).get, fields)):
        return body
    raise read_error(response)


def read_error(response: httpx.Response) -> StreamldError:
    body = read_body(response)
    if body.get("@type") == "GapSignal":
        return GapError(read_gap(body))

    status, host = response.status_code, response.url.netloc.decode()
    if code := read_code(body):
        error = StreamldError(code, body.get("detail", ""))
        error.errors = body.get("errors", [])
        error.results = read_results(body)
    elif response.is_redirect and (location := response.headers.get("Location")):
        target = location.partition("?")[0]
        error = StreamldError(f"http-{status}", f"{host} redirects the request to {target}; check the URL and proxy")
    else:
        error = StreamldError(f"http-{status}", f"the response from {host} is not a gateway's; check the URL and proxy")
    error.status = status
    error.retry_after = read_retry_after(response.headers.get("Retry-After", ""))
    return error
