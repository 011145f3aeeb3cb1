"""Compares the package's API with that of version 0.4.0. Run this file as a program to print the current API."""

import inspect
import tarfile
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

import streamld

PROTOCOLS = {f"__{prefix}{name}__" for prefix in ("", "a") for name in ("enter", "exit", "iter", "next")}
BASELINE = Path(__file__).parent.with_name("fixtures") / "91b19cb0.tar.gz"
# The lines of the baseline that have changed on purpose. If the manual shows one, add an upgrade step to CHANGELOG.md.
INTENDED_CHANGES: set[str] = set()


def describe_call(name: str, function: Callable[..., object], skipped: int = 0) -> Iterator[str]:
    """Adding an optional parameter at the end only adds a line. Any other change alters an existing line."""
    parameters = list(inspect.signature(function).parameters.values())[skipped:]
    required = ", ".join(each.name for each in parameters if each.default is each.empty)
    yield f"{name}({required})" + (" is async" if inspect.iscoroutinefunction(function) else "")
    for position, each in enumerate(parameters):
        default = "" if each.default is each.empty else f"={each.default!r}"
        place = "" if each.kind in (each.KEYWORD_ONLY, each.VAR_KEYWORD) else f" at {position}"
        yield f"{name} takes {each.name}{default} as {each.kind.description}{place}"


def describe_class(name: str, kind: type) -> Iterator[str]:
    for base in kind.__mro__[1:]:
        if base.__name__ in (*streamld.__all__, "Exception", "tuple"):
            yield f"{name} extends {base.__name__}"
    if not issubclass(kind, (streamld.Subscription, streamld.AsyncSubscription)):  # Only clients construct these.
        yield from describe_call(name, kind)
    for attribute, member in inspect.getmembers(kind):
        is_public = not attribute.startswith("_")
        if is_public and inspect.isfunction(member):
            yield from describe_call(f"{name}.{attribute}", member, skipped=1)
        elif attribute in PROTOCOLS or (is_public and isinstance(member, property)):
            yield f"{name} has {attribute}"


def describe_api() -> Iterator[str]:
    for name in streamld.__all__:
        export = getattr(streamld, name)
        yield from describe_class(name, export) if inspect.isclass(export) else describe_call(name, export)
    gap = streamld.Gap("a", "trimmed", 1, 1, None, False)
    for error in streamld.StreamldError("code", "message"), streamld.GapError(gap), streamld.AbandonedError("a"):
        yield from (f"{type(error).__name__} has {attribute}" for attribute in vars(error))


class Compatibility(unittest.TestCase):
    def test_the_api_includes_that_of_the_baseline(self) -> None:
        with tarfile.open(BASELINE) as archive:
            listing = archive.extractfile("./python-api.txt")
            assert listing
            recorded = set(listing.read().decode().splitlines())
        self.assertTrue(recorded)
        self.assertEqual(recorded - set(describe_api()), INTENDED_CHANGES)


if __name__ == "__main__":
    print(*describe_api(), sep="\n")
