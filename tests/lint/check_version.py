#!/usr/bin/env python3
"""Compares each copy of the version with its source in CMakeLists.txt. With --fix, it updates the copies."""

import re
import sys

from sources import ROOT, finish

NUMBER = r"\d+(?:\.\d+)*"
CLIENT = r'"name": "@streamld/client",\s+"version": "'
CHANGELOG = "CHANGELOG.md"
# For each file, the text that precedes a copy.
COPIES = {
    "package.json": CLIENT,
    "web/client/package.json": CLIENT,
    "web/package-lock.json": CLIENT,
    "web/tenants-example/package-lock.json": CLIENT,
    "web/python/pyproject.toml": r'\nversion = "',
    "gateway/api/site/documents/openapi.json": r'"version": "|"StreamLD-Version": .*"example": "',
    "gateway/api/site/documents/asyncapi.json": r'"version": "',
    "docker/kubernetes.yaml": r"image: \S*streamld:",
    "docs/operations/containers.md": r" streamld:|/streamld-",
}


def main() -> None:
    (version,) = re.findall(rf"project\(streamld VERSION ({NUMBER})", (ROOT / "CMakeLists.txt").read_text())
    faults = []
    for name, before in COPIES.items():
        text = (ROOT / name).read_text()
        updated, copies = re.subn(f"({before}){NUMBER}", rf"\g<1>{version}", text)
        if copies == 0:
            faults.append(f"{name}: no version was found")
        elif updated != text and sys.argv[1:] == ["--fix"]:
            (ROOT / name).write_text(updated)
        elif updated != text:
            faults.append(f"{name}: the version is not {version}; run ./dev format")
    for heading in f"## {version}", f"### Upgrade to {version}":
        if f"\n{heading}\n" not in (ROOT / CHANGELOG).read_text():
            faults.append(f"{CHANGELOG}: add the section '{heading}'")
    finish("check_version", COPIES, faults)


if __name__ == "__main__":
    main()
