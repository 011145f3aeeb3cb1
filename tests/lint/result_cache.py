"""Remembers which inputs have passed a slow check of C++ code. All clones share the cache."""

import hashlib
import os
import shlex
import subprocess
from pathlib import Path

from sources import ROOT

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "streamld/lint"


def run_cached(command: list[str], compilation: list[str], directory: Path, settings: str = "") -> str:
    """Returns the output of `command` if it fails. It is skipped if it has passed with the same inputs.

    The inputs are the command, its version, `settings`, and every file that the compiler call `compilation` reads.
    """
    listing = subprocess.run([*compilation, "-M"], cwd=directory, capture_output=True, text=True)
    if listing.returncode != 0:
        return listing.stderr
    files = shlex.split(listing.stdout.replace("\\\n", " "))[1:]
    inputs = [repr([command, settings, files]).encode(), subprocess.check_output([command[0], "--version"])]
    inputs += [(directory / name).read_bytes() for name in files]
    mark = CACHE / hashlib.sha256(b"\0".join(inputs).replace(bytes(ROOT), b"")).hexdigest()
    if mark.exists():
        return ""
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True)
    if result.returncode != 0:
        return result.stdout or result.stderr or f"{command[0]} ended with status {result.returncode}"
    CACHE.mkdir(parents=True, exist_ok=True)
    mark.touch()
    return ""
