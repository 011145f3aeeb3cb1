"""Requests, credentials and retries, without any I/O.

An operation is a generator that yields the steps it needs. Each client performs a step in its own way, and sends the
result or throws the exception back into the generator. That is how the two clients share their logic.
"""

import logging
import random
import re
import time
from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any, TypeVar

import httpx

from ._errors import StreamldError
from ._pools import LONG_POLL
from ._tokens import clean_token, renewal_time
from ._wire import JsonObject, read_response

logger = logging.getLogger("streamld")

RETRY_SECONDS_MIN = 0.25
RETRY_SECONDS_MAX = 5.0
# Each waiting subscription occupies a connection, so a limit would block further subscriptions.
POOL_LIMITS = httpx.Limits(max_connections=None, max_keepalive_connections=100)


@dataclass(frozen=True)
class Sleep:
    seconds: float


@dataclass(frozen=True)
class Call:
    function: Callable[[], object]


T = TypeVar("T")
Step = httpx.Request | Sleep | Call
Operation = Generator[Step, Any, T]


def is_temporary(error: StreamldError) -> bool:
    if error.status is not None:
        return error.status in (408, 421, 425, 429) or (error.status >= 500 and error.status != 501)
    return error.code in ("unreachable", "token-unavailable") and "CERTIFICATE_VERIFY_FAILED" not in error.message


class Session:
    """The settings and the current token of one client."""

    def __init__(
        self,
        http: httpx.Client | httpx.AsyncClient,
        url: str,
        token: str | Callable[[], object] | None,
        timeout: float,
        retry_for: float,
    ) -> None:
        if not re.fullmatch(r"(?i)https?://[^\s/?#][^\s?#]*", url.strip()):
            raise ValueError("the gateway's URL must have the form http[s]://HOST[:PORT][/PATH]")
        self._http = http
        self._url = url.strip().rstrip("/")
        self._host = httpx.URL(self._url).netloc.decode()
        self._token_function = token if callable(token) else None
        self._token = None if callable(token) else clean_token(token)
        self._renew_at = 0.0
        self.retry_for = retry_for
        self.timeout = timeout
        self.is_closed = False

    def send(
        self,
        method: str,
        path: str,
        content: bytes | None = None,
        headers: dict[str, str] | None = None,
        timeout: float | None = None,
        is_long_poll: bool = False,
    ) -> Operation[httpx.Response]:
        """Makes one attempt."""
        authorization = yield from self._authorize()
        self._check_open()
        headers = {"Accept": "application/json", **authorization, **(headers or {})}
        try:
            request = self._http.build_request(
                method, self._url + path, content=content, headers=headers, timeout=timeout or self.timeout
            )
            if is_long_poll:
                request.extensions = {**request.extensions, LONG_POLL: True}
            response: httpx.Response = yield request
        except RuntimeError:  # httpx raises this if another task or thread has closed the client meanwhile.
            self._check_open()
            raise
        except httpx.LocalProtocolError as error:
            raise ValueError(str(error)) from error
        except (httpx.RequestError, OSError) as error:
            raise StreamldError("unreachable", f"no response from {self._host}: {error!r}") from error
        if response.history and response.request.method != method:
            # The caller's http_client has followed a redirect with a GET, whose response says nothing about the write.
            return next(each for each in response.history if each.status_code not in (307, 308))
        return response

    def get(self, path: str, required_field: str, wait: float = 0) -> Operation[JsonObject]:
        response = yield from self.send("GET", path, timeout=self.timeout + wait, is_long_poll=wait > 0)
        return read_response(response, required_field)

    def retry(self, attempt: Callable[[], Operation[T]], forever: bool = False) -> Operation[T]:
        """Repeats an idempotent operation after temporary failures, and with a new token after a 401."""
        deadline = time.monotonic() + self.retry_for
        backoff = RETRY_SECONDS_MIN
        has_new_token = False
        while True:
            try:
                return (yield from attempt())
            except StreamldError as error:
                can_renew = error.status == 401 and self._token_function is not None
                if can_renew:
                    self._renew_at = 0
                has_new_token = can_renew and not has_new_token
                if has_new_token:
                    continue
                delay = max(error.retry_after, 0) + random.uniform(backoff / 2, backoff)
                if forever:  # Even a new token can expire during a long-poll.
                    will_retry = is_temporary(error) or can_renew
                else:
                    will_retry = is_temporary(error) and time.monotonic() + delay <= deadline
                if not will_retry:
                    raise
                logger.warning("streamld is retrying in %.1f s after %s", delay, error)
            yield Sleep(delay)
            backoff = min(backoff * 2, RETRY_SECONDS_MAX)

    def _check_open(self) -> None:
        if self.is_closed:
            raise StreamldError("closed", "the client is closed")

    def _authorize(self) -> Operation[dict[str, str]]:
        if self._token_function is not None and time.time() >= self._renew_at:
            try:
                result = yield Call(self._token_function)
            except Exception as error:
                raise StreamldError("token-unavailable", f"the token function raised {error!r}") from error
            self._token = clean_token(result)
            self._renew_at = renewal_time(self._token or "")
        return {"Authorization": f"Bearer {self._token}"} if self._token else {}
