"""Reads and signs tokens, and builds the stream names for their grants."""

import base64
import hmac
import json
import math
import re
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from ._wire import encode_json

SECRET_BYTES_MIN = 32
RENEWAL_SECONDS = 30


def clean_token(token: object) -> str | None:
    """Removes what a file adds to a token. httpx would quote an invalid token in its error, and so in the log."""
    if token is None:
        return None
    if isinstance(token, str) and (match := re.fullmatch(r"\ufeff?\s*([!-~]*)\s*", token)):
        return match[1] or None
    raise ValueError("a token must be a string of visible ASCII characters")


def renewal_time(token: str) -> float:
    """Returns a Unix time shortly before a JWT expires, or infinity for any other token."""
    try:
        expiry = float(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["exp"])
    except (LookupError, TypeError, ValueError):
        return math.inf
    return expiry - min(RENEWAL_SECONDS, (expiry - time.time()) / 2)


def read_secret(secret: str | bytes | Path) -> bytes:
    """Interprets the content of a key file as the gateway does."""
    if isinstance(secret, Path):
        secret = secret.read_bytes()
    key = secret.encode() if isinstance(secret, str) else secret
    with suppress(UnicodeDecodeError):  # A binary secret is used as it is.
        text = key.decode("utf-8-sig")
        if "-----BEGIN " in text or text.lstrip().startswith("{"):
            raise ValueError("sign_token needs a shared secret; use a JWT library for a PEM key or a JWK")
        key = text.rstrip("\r\n").encode()
    if len(key) < SECRET_BYTES_MIN:
        raise ValueError(f"the secret must have at least {SECRET_BYTES_MIN} bytes; to read a file, pass a pathlib.Path")
    return key


def base64url(content: bytes) -> bytes:
    return base64.urlsafe_b64encode(content).rstrip(b"=")


def sign_token(
    secret: str | bytes | Path,
    *,
    subject: str | None = None,
    subscribe: str | Iterable[str] = (),
    publish: str | Iterable[str] = (),
    consumers: str | Iterable[str] = (),
    expires_in: int = 300,
    claims: Mapping[str, object] | None = None,
) -> str:
    """Returns an HS256 JWT that grants only the listed streams and consumers, for `expires_in` seconds."""
    lists = {"subscribe": subscribe, "publish": publish, "consumers": consumers}
    grant = {name: [value] if isinstance(value, str) else list(value) for name, value in lists.items()}
    now = int(time.time())
    payload = {"iat": now, "exp": now + expires_in, "streamld": grant, **(claims or {})}
    if subject is not None:
        payload["sub"] = str(subject)
    message = base64url(b'{"alg":"HS256","typ":"JWT"}') + b"." + base64url(encode_json(payload))
    return (message + b"." + base64url(hmac.digest(read_secret(secret), message, "sha256"))).decode()


def stream_name(template: str, /, **values: object) -> str:
    """Fills placeholders as `--jwt-grant` does, so that one user's ID cannot match another user's streams."""
    def fill(match: re.Match[str]) -> str:
        value = values.get(match[1])
        if value is None or value == "":
            raise ValueError(f"{match[0]} has no value")
        reserved = "%*" + template[:match.start()][-1:] + template[match.end():][:1]
        return "".join(f"%{ord(c):02X}" if c in reserved and c.isascii() else c for c in str(value))

    return re.sub(r"\{(.+?)\}", fill, template)
