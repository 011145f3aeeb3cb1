"""Synchronous and asyncio clients for the streamld event gateway."""

from ._async_client import AsyncClient, AsyncConsumer, AsyncSubscription
from ._client import Client, Consumer, Subscription
from ._errors import AbandonedError, GapError, StreamldError
from ._records import Event, Gap, NewEvent, Published, StoredRange, StreamResult
from ._tokens import sign_token, stream_name

__all__ = [
    "AbandonedError",
    "AsyncClient",
    "AsyncConsumer",
    "AsyncSubscription",
    "Client",
    "Consumer",
    "Event",
    "Gap",
    "GapError",
    "NewEvent",
    "Published",
    "StoredRange",
    "StreamResult",
    "StreamldError",
    "Subscription",
    "sign_token",
    "stream_name",
]
