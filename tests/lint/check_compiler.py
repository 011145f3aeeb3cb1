#!/usr/bin/env python3
"""check_compiler.py COMPILER: checks that another GCC accepts the product's sources.

It repeats the commands of the release build with -fsyntax-only. GCC transforms coroutines in its
front end, so this also finds the crashes that they cause. The headers of the libraries are this machine's.
"""

import json
import os
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from result_cache import run_cached
from sources import ROOT, finish

BUILD = ROOT / "build/release"
TARGETS = tuple(f"CMakeFiles/{target}.dir/" for target in ("streamld", "streamld_gateway", "streamld_store"))


def product_commands() -> dict[str, list[str]]:
    """The compiler's options for each source of the executable."""
    commands: dict[str, list[str]] = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        output = words.index("-o")
        if words[output + 1].startswith(TARGETS) and "/generated/" not in words[output + 1]:
            commands[entry["file"]] = words[1:output]
    return commands


def main() -> None:
    multiarch = subprocess.check_output(["g++", "-print-multiarch"], text=True).strip()
    compiler = [sys.argv[1], "-fsyntax-only", "-Werror", "--sysroot=/", "-idirafter", f"/usr/include/{multiarch}"]
    commands = product_commands()

    def check(source: str) -> str:
        command = [*compiler, *commands[source], source]
        errors = run_cached(command, command, BUILD)
        return errors and f"{source}:\n{errors}"

    with ThreadPoolExecutor(int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", "1"))) as pool:
        finish("check_compiler", commands, list(filter(None, pool.map(check, commands))))


if __name__ == "__main__":
    main()
