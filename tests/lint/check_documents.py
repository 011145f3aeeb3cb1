#!/usr/bin/env python3
"""Checks the documents: links and mentioned pages exist, the index lists every page, lines fit, and there are no dates.

It also limits the length of the manual. CONTRIBUTING.md has the rules.
"""

import re
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from markdown_text import anchors, without_code
from sources import ROOT, finish, source_files

COLUMNS = 120
WORDS_MAX = 92_500  # For all of docs/, including the generated pages, as `wc -w` counts them.
INDEX = "docs/README.md"
INSTALLED = "usr/share/doc/streamld/"
# The target of an inline link or image, of an HTML element, or of a link definition.
LINK = re.compile(r"""(?:\]\(|\b(?:src|href)="|^\[[^\]^]+\]: +)(?![a-z]+:)([^)#\s"]*)(?:#([^)\s"]*))?""")
# A page's name, optionally with an anchor or in the form `"Heading" in PAGE`.
MENTIONED_PAGE = re.compile(r'(?:"([\w -]+)\\?" in )?(?<![\w-])((?:[\w-]+/)*[\w-]+\.md)\b(?:#([\w-]+))?')
STRING_CONTINUATION = re.compile(r'"(?: \+)?\n *(?:\+ )?"')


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
    if re.search(r"^ +EOF$", path.read_text(), re.MULTILINE):
        yield f"{name}: an indented here-document does not end if a reader copies it from the file"


def mention_errors(root: Path, name: str, files: list[str]) -> Iterator[str]:
    """Checks the pages that messages, comments, config files and code in documents name."""
    text = STRING_CONTINUATION.sub("", (root / name).read_text(errors="replace")).replace("\\n", " ")
    text = "\n".join(line for line in text.split("\n") if ".md" in line)
    if name.endswith(".md"):
        text = LINK.sub("", text)  # document_errors() checks the links.
    for heading, page, anchor in MENTIONED_PAGE.findall(text):
        if "docs/" in page:
            paths = [page[page.index("docs/"):]]
        elif name.endswith(".md") or name.startswith("tests/"):
            continue  # These files also use invented names.
        else:
            paths = [path for path in files if f"/{path}".endswith("/" + page.removeprefix(INSTALLED))] or [page]
        errors = [target_error(root / path, page, anchor or heading.lower().replace(" ", "-")) for path in paths]
        if all(errors):
            yield f"{name}: {errors[0]}"


def errors_in(root: Path, files: list[str]) -> Iterator[str]:
    indexed = {f"docs/{link}" for line in without_code((root / INDEX).read_text()).split("\n")
               for link, _ in LINK.findall(line)}
    for name in files:
        yield from mention_errors(root, name, files)
        if not name.endswith(".md"):
            continue
        yield from document_errors(root, name)
        if name.startswith("docs/") and name not in indexed | {INDEX}:
            yield f"{INDEX}: no link to {name}"


def length_errors(root: Path, files: list[str], words_max: int) -> Iterator[str]:
    words = sum(len((root / name).read_text().split()) for name in files if re.fullmatch(r"docs/.*\.md", name))
    if words > words_max:
        yield f"docs/: {words} words, but the limit is {words_max}; remove a repetition or a mechanism"


def self_check() -> None:
    page, unlisted = (f"docs/{name}.md" for name in ("page", "unlisted"))
    files = {
        "README.md": f"[a]({page}#twice-1) `[b](code.md)`\n[c]({page}#twice-2)\n[d]({page}#comment)\n"
                     "![e](missing.png)\n[`f`](missing.md)\n- list\n    - [g](nested.md)\n",
        page: "# Twice\n\n```sh\n# comment\n```\n\n## Twice\n",
        INDEX: "[a](page.md)\n",
        unlisted: "",
        "help.cpp": f"// See {page}#twice.\n// See {page.replace('page', 'missing')}.\n",
        "valid.cpp": f'"Twice" in {page}, page.md#twice, "docs/pa"\n"ge.md#tw"\n"ice"',
        "split.cpp": f'"{page}#twice"\n    "-2"',
        "heading.cpp": f'"see \\"Thrice\\" in {page}"',
        "bare.ts": "missing.md",
        "package.md": f"`{page}#thrice`",
        "indented.md": "1. Run:\n   ```sh\n   cat <<EOF\n   EOF\n   ```\n",
    }
    with tempfile.TemporaryDirectory() as directory:
        (Path(directory) / "docs").mkdir()
        for name, text in files.items():
            (Path(directory) / name).write_text(text)
        found = [error.split(": ")[0] for error in errors_in(Path(directory), list(files))]
        assert [len(list(length_errors(Path(directory), list(files), limit))) for limit in (8, 9)] == [1, 0]
    expected = [*(f"README.md:{line}" for line in (2, 3, 4, 5, 7)), INDEX,
                "help.cpp", "split.cpp", "heading.cpp", "bare.ts", "package.md", "indented.md"]
    assert found == expected, f"the planted errors were not found: {found}"


if __name__ == "__main__":
    self_check()
    sources = source_files()
    finish("check_documents", sources, [*errors_in(ROOT, sources), *length_errors(ROOT, sources, WORDS_MAX)])
