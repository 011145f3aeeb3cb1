#!/usr/bin/env python3
"""Runs shellcheck and flake8 on all scripts, and mypy on the Python sources outside tests/."""

import re
import shutil
import subprocess
import sys

from sources import ROOT, source_files

SHELLCHECK = ["shellcheck"]
FLAKE8 = ["flake8", "--max-line-length=120"]
MYPY = ["mypy", "--strict", "--no-error-summary", "--cache-dir=/dev/null"]


def is_shell(name):
    with open(ROOT / name, "rb") as file:
        return re.match(rb"#!.*\b(ba)?sh\b", file.readline(100)) is not None


def self_check():
    for command, planted in [([*SHELLCHECK, "--shell=bash", "-"], "rm $1\n"), ([*FLAKE8, "-"], "import os\n")]:
        found = subprocess.run(command, input=planted, capture_output=True, text=True)
        assert found.returncode != 0, f"{command[0]} accepted a planted fault"


def main():
    for command, *_ in (SHELLCHECK, FLAKE8, MYPY):
        if shutil.which(command) is None:
            sys.exit(f"check_scripts: {command} is missing (./dev setup installs it)")
    self_check()
    files = source_files()
    shell = [name for name in files if is_shell(name)]
    python = [name for name in files if name.endswith(".py")]
    typed = [name for name in python if not name.startswith("tests/")]
    checks = (SHELLCHECK, shell), (FLAKE8, python), (MYPY, typed)
    ended = [subprocess.run([*command, *names], cwd=ROOT) for command, names in checks]
    is_clean = all(one.returncode == 0 for one in ended)
    print(f"check_scripts: {len(shell)} shell, {len(python)} Python, {'clean' if is_clean else 'see above'}")
    sys.exit(0 if is_clean else 1)


main()
