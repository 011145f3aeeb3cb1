#!/usr/bin/env python3
"""Checks that docs/reference/ covers every setting, command, option, metric, endpoint, message and error.

It finds the names in the sources and needs no build. Options that a command takes from a table, such as the limits of
a retention rule, are not found; tests/examples/generated_reference.test.mjs covers them through the help.
"""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass

from markdown_text import headings
from sources import ROOT, finish, source_files

REFERENCE = ROOT / "docs/reference"
INTERNAL_PATHS = re.compile(r"/doctor/.*|/streamld/mirror")  # http.md says only that these are internal.
SOURCES = {name: (ROOT / name).read_text() for name in source_files() if re.fullmatch(r"gateway/.*\.cpp", name)}


@dataclass
class Subject:
    noun: str
    in_sources: set[str]
    documented: set[str]
    count_min: int  # Fewer names than this mean that the search of the sources no longer works.
    remedy: str


def find(prefix: str, pattern: str) -> list[str]:
    """The pattern's group, in all sources whose path starts with the prefix."""
    return [found for name, text in SOURCES.items() if name.startswith(prefix) for found in re.findall(pattern, text)]


def in_headings(pages: str, pattern: str) -> set[str]:
    return {found for page in REFERENCE.glob(pages) for text in headings(page) for found in re.findall(pattern, text)}


def commands() -> set[str]:
    return set(find("gateway/cli/", r'\.name = "([a-z ]+)"'))


def command_options() -> set[str]:
    lists = find("gateway/cli/", r"\.(?:options|lists|flags)(?: =|\.insert\([^{;]*)\s*\{([^}]*)\}")
    return {f"--{name}" for name in re.findall(r'"([a-z-]+)"', " ".join(lists))}


def without_placeholder_names(endpoint: str) -> str:
    return re.sub(r"\{\w*\}", "{}", endpoint)


def endpoints() -> set[str]:
    sources = "".join(file.read_text() for file in (ROOT / "gateway/api/resources").glob("*.cpp"))
    rows = re.findall(r'\broute\(\s*("[A-Z]+",\s*"[^"]+")', sources)
    routes = [json.loads(f"[{row}]") for row in rows]
    # The manual shows the Durable Streams routes under the path /ds.
    return {without_placeholder_names(f"{method} {path}".replace("{durable}", "/ds"))
            for method, path in routes if not INTERNAL_PATHS.fullmatch(path)}


def documented_endpoints() -> set[str]:
    """The endpoints that have a heading or start a table row. A link, as in the list in http.md, does not count."""
    pages = REFERENCE.glob("*.md")
    titles = [title for page in pages for title in headings(page) + re.findall(r"\n\| (`[^|]*)", page.read_text())]
    return {without_placeholder_names(found) for title in titles for found in re.findall(r"`([A-Z]+ /[^`?]*)", title)}


def documented_problems() -> set[str]:
    first_cells = re.findall(r"\n\| (`[^|]*)", (ROOT / "docs/operations/monitoring.md").read_text())
    return set(re.findall(r"`([a-z-]+)`", " ".join(first_cells)))


def messages() -> set[str]:
    description = json.loads((ROOT / "gateway/api/site/documents/asyncapi.json").read_text())
    described = {entry["examples"][0]["payload"]["@type"] for entry in description["components"]["messages"].values()}
    return described | set(find("gateway/api/websocket/websocket_message.cpp", r'\{"([A-Z]\w+)", \w+_members\}'))


def subjects() -> list[Subject]:
    settings = find("gateway/config/", r'(?:one_value|_setting(?:<[\w:]+>)?)\(\s*\{?"([a-z-]+)"')
    metrics = find("gateway/", r'(?:\.(?:counter|gauge|family)\(|write_histogram\([\w\s,]*)\s*"([a-z_]+)"')
    slugs = find("gateway/api/http/problem_kinds.cpp", r'kind::\w+,\s*"([a-z-]+)"')
    commands_text = "".join(page.read_text() for page in REFERENCE.glob("commands.md"))
    sse_events = {name.capitalize() for name in in_headings("sse.md", r"^`(\w+)`$")}
    regenerate = "run ./dev docs"
    return [
        Subject("setting", {f"--{name}" for name in settings}, in_headings("settings.md", r"^`(.*)`$"), 45, regenerate),
        Subject("command", commands(), in_headings("commands.md", r"^streamld (.*)"), 22, regenerate),
        Subject("option", command_options(), set(re.findall(r"--[a-z-]+", commands_text)), 35,
                "describe it in the command's help and run ./dev docs"),
        Subject("metric", {f"streamld_{name}" for name in metrics}, in_headings("metrics.md", r"^`(.*)`$"), 50,
                "run ./dev docs; if it is optional, first enable it in gateway/package/manual/metric_families.py"),
        Subject("endpoint", endpoints(), documented_endpoints(), 45,
                "add a heading with `METHOD /path` to a page, or a table row that starts with it"),
        Subject("WebSocket message", messages(), in_headings("websocket.md", r"\w+") | sse_events, 15,
                "add a heading with its @type to websocket.md, or with its event name to sse.md"),
        Subject("problem type", set(re.findall(r'\{"([a-z-]+)"', (ROOT / "gateway/base/problem_type.hpp").read_text())),
                documented_problems(), 25, "add a row to the table in docs/operations/monitoring.md"),
        Subject("error", set(slugs), in_headings("errors.md", r"^`?([a-z-]+)`?$"), 22, regenerate),
    ]


def errors_of(subject: Subject) -> Iterator[str]:
    if len(subject.in_sources) < subject.count_min:
        yield (f"tests/lint/check_reference.py: found only {len(subject.in_sources)} {subject.noun}s in the sources, "
               f"but expected at least {subject.count_min}; adapt the search to the sources")
    for name in sorted(subject.in_sources - subject.documented):
        yield f"docs/reference/: the {subject.noun} {name} is missing; {subject.remedy}"


if __name__ == "__main__":
    finish("check_reference", SOURCES, [error for subject in subjects() for error in errors_of(subject)])
