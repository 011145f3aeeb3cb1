"""The logic of a consumer: a subscription that saves the offset of the events that its caller has processed."""

from ._errors import GapError, StreamldError
from ._reader import Reader
from ._records import Event
from ._session import Operation, Session, logger
from ._wire import JsonObject, encode_json, path_of, read_response


def try_save(session: Session, stream: str, consumer: str, offset: int, epoch: str | None) -> Operation[int]:
    body: JsonObject = {"offset": offset} if epoch is None else {"offset": offset, "epoch": epoch}
    response = yield from session.send("PUT", path_of("streams", stream, "consumers", consumer), encode_json(body))
    return int(read_response(response, "advanced")["offset"])


def save_offset(
    session: Session, stream: str, consumer: str, offset: int, *, epoch: str | None = None
) -> Operation[int]:
    """Advances a consumer's offset, and returns the saved offset. Raises GapError if `epoch` is no longer current."""
    return session.retry(lambda: try_save(session, stream, consumer, offset, epoch))


class ConsumerReader(Reader):
    """An event counts as processed when the caller requests the next one, or calls `save`."""

    def __init__(
        self, session: Session, stream: str, consumer: str, epoch: str | None, follow: bool, save_every: int
    ) -> None:
        super().__init__(session, stream, {"consumer": consumer}, {}, epoch, follow)
        self._consumer = consumer
        self._save_every = save_every
        self._current: Event | None = None
        self._processed = 0
        self._unsaved_count = 0
        self._is_registered = False

    def next(self) -> Operation[Event | None]:
        self._acknowledge()
        if self._unsaved_count >= self._save_every:
            yield from self._flush(forever=self._follow)
        self._current = yield from super().next()
        return self._current

    def save(self) -> Operation[None]:
        self._acknowledge()
        yield from self._flush()

    def begin_loop(self) -> None:
        """Delivers the event again at which an earlier loop ended, because its processing may have failed."""
        if self._current:
            self._events.appendleft(self._current)
            self._current = None

    def leave(self, error: BaseException | None) -> Operation[None]:
        if error is None:
            yield from self._flush()
        elif self._unsaved_count and not isinstance(error, GapError):
            try:  # One attempt only, which must not hide the caller's exception.
                yield from self._try_save()
            except StreamldError as failure:
                logger.warning("streamld could not save the offset of %r: %s", self._consumer, failure)

    def _acknowledge(self) -> None:
        if self._current:
            self._processed = self._current.sequence
            self._unsaved_count += 1
            self._current = None

    def _fetch(self, cursor: dict[str, object], wait: int) -> Operation[None]:
        yield from super()._fetch(cursor, wait)
        if self.epoch and not self._is_registered:
            # Retention rules protect only consumers that have an offset. Saving 0 never changes an existing one.
            yield from self._session.retry(self._try_save, forever=wait > 0)

    def _finish_page(self) -> Operation[None]:
        return self._flush(forever=self._follow)

    def _flush(self, forever: bool = False) -> Operation[None]:
        if self._unsaved_count:
            yield from self._session.retry(self._try_save, forever)

    def _try_save(self) -> Operation[None]:
        yield from try_save(self._session, self.stream, self._consumer, self._processed, self.epoch)
        self._unsaved_count = 0
        self._is_registered = True


def consume(
    session: Session, stream: str, consumer: str, *, save_every: int = 1, epoch: str | None = None, follow: bool = True
) -> ConsumerReader:
    """Iterates over the events after a consumer's offset, and saves the offset as the loop advances."""
    return ConsumerReader(session, stream, consumer, epoch, follow, save_every)
