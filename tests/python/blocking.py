"""Gives the asyncio client the interface of the synchronous one, so that the same tests cover both."""

import asyncio
import inspect
import threading

import streamld

loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()


def wait(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, loop).result(60)


class Blocking:
    def __init__(self, target):
        self.target = target

    def __getattr__(self, name):
        member = getattr(self.target, "aclose" if name == "close" else name)

        def call(*args, **kwargs):
            result = member(*args, **kwargs)
            if isinstance(result, streamld.AsyncSubscription):
                return Blocking(result).__enter__()
            return wait(result)

        return call if inspect.ismethod(member) else member

    def __enter__(self):
        wait(self.target.__aenter__())
        return self

    def __exit__(self, *exception):
        wait(self.target.__aexit__(*exception))

    def __iter__(self):
        aiter(self.target)
        return self

    def __next__(self):
        try:
            return wait(anext(self.target))
        except StopAsyncIteration:
            raise StopIteration from None
