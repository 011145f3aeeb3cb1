"""The exceptions. Each keeps its constructor's arguments in `args`, so that task queues can pickle it."""

from ._records import Gap, StoredRange, StreamResult


class StreamldError(Exception):
    """An error from the gateway or the client. Check `code`, because the message may change."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message
        self.status: int | None = None
        self.retry_after = 0.0
        self.errors: list[dict[str, str]] = []
        self.results: list[StreamResult] = []
        self.stored: StoredRange | None = None

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class GapError(StreamldError):
    """The reader would miss events if it continued."""

    def __init__(self, gap: Gap) -> None:
        bounds = f"oldest available: {gap.oldest_available}, head: {gap.head}"
        super().__init__("gap", f"cannot continue in {gap.stream!r} (reason: {gap.reason}, {bounds})")
        self.args = (gap,)
        self.gap = gap


class AbandonedError(StreamldError):
    """The gateway closed the stream because its writer failed or fell silent."""

    def __init__(self, stream: str) -> None:
        super().__init__("abandoned", f"the gateway closed {stream!r} before its writer had finished")
        self.args = (stream,)
        self.stream = stream
