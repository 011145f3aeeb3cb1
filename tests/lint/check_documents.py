#!/usr/bin/env python3
"""Checks the documents: links and mentioned pages exist, the index lists every page, lines fit, and there are no dates.

CONTRIBUTING.md has the rules.
"""

import re
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from markdown_text import anchors, without_code
from sources import ROOT, finish, source_files

COLUMNS = 120
INDEX = "docs/README.md"
# The target of an inline link or image, of an HTML element, or of a link definition.
LINK = re.compile(r"""(?:\]\(|\b(?:src|href)="|^\[[^\]^]+\]: +)(?![a-z]+:)([^)#\s"]*)(?:#([^)\s"]*))?""")
MENTIONED_PAGE = re.compile(r"(?:(?<![\w/.-])|(?<=/doc/streamld/))(docs/[\w/-]+\.md)(?:#([\w-]+))?")


def target_error(target: Path, name: str, anchor: str) -> str | None:
    if not target.exists():
        return f"{name} does not exist"
    if anchor and target.suffix == ".md" and anchor not in anchors(target):
        return f"{target.name} has no heading #{anchor}"
    return None


def document_errors(root: Path, name: str) -> Iterator[str]:
    path = root / name
    for number, line in enumerate(without_code(path.read_text()).split("\n"), start=1):
        if len(line) > COLUMNS and line.strip() and not line.startswith(("|", "![")):
            yield f"{name}:{number}: longer than {COLUMNS} columns"
        if re.search(r"\b20\d\d-\d\d-\d\d\b", line):
            yield f"{name}:{number}: a date; documents state the present, commits have the history"
        for link, anchor in LINK.findall(line):
            if error := target_error(path.parent / unquote(link) if link else path, link, anchor):
                yield f"{name}:{number}: {error}"


def mention_errors(root: Path, name: str) -> Iterator[str]:
    """Help texts, comments and config files refer to pages by their path from the repository root."""
    for number, line in enumerate((root / name).read_text(errors="replace").split("\n"), start=1):
        for page, anchor in MENTIONED_PAGE.findall(line):
            if error := target_error(root / page, page, anchor):
                yield f"{name}:{number}: {error}"


def errors_in(root: Path, files: list[str]) -> Iterator[str]:
    indexed = {f"docs/{link}" for line in without_code((root / INDEX).read_text()).split("\n")
               for link, _ in LINK.findall(line)}
    for name in files:
        if not name.endswith(".md"):
            yield from mention_errors(root, name)
            continue
        yield from document_errors(root, name)
        if name.startswith("docs/") and name not in indexed | {INDEX}:
            yield f"{INDEX}: no link to {name}"


def self_check() -> None:
    page, unlisted = (f"docs/{name}.md" for name in ("page", "unlisted"))
    files = {
        "README.md": f"[a]({page}#twice-1) `[b](code.md)`\n[c]({page}#twice-2)\n[d]({page}#comment)\n"
                     "![e](missing.png)\n[`f`](missing.md)\n- list\n    - [g](nested.md)\n",
        page: "# Twice\n\n```sh\n# comment\n```\n\n## Twice\n",
        INDEX: "[a](page.md)\n",
        unlisted: "",
        "help.cpp": f"// See {page}#twice.\n// See {page.replace('page', 'missing')}.\n",
    }
    with tempfile.TemporaryDirectory() as directory:
        (Path(directory) / "docs").mkdir()
        for name, text in files.items():
            (Path(directory) / name).write_text(text)
        found = [error.split(": ")[0] for error in errors_in(Path(directory), list(files))]
    expected = [*(f"README.md:{line}" for line in (2, 3, 4, 5, 7)), INDEX, "help.cpp:2"]
    assert found == expected, f"the planted errors were not found: {found}"


if __name__ == "__main__":
    self_check()
    sources = source_files()
    finish("check_documents", sources, list(errors_in(ROOT, sources)))
