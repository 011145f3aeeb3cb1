"""Runs the commands that ../frameworks.mjs sends to a Python project."""

import importlib
import json
import sys

store = sys.argv[1]


def serve(**commands):
    for line in sys.stdin:
        importlib.invalidate_caches()  # The test adds migrations while this process runs.
        name, *arguments = json.loads(line)
        print(json.dumps(commands[name](*arguments), default=str), flush=True)
