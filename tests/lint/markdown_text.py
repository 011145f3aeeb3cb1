"""Reads the Markdown of the documents for the lints."""

import re
from collections import Counter
from pathlib import Path

FENCED_CODE = re.compile(r"^ *(?P<fence>`{3,}|~{3,})[^`\n]*\n.*?^ *(?P=fence) *$", re.DOTALL | re.MULTILINE)
# Indented code follows an empty line. An indented list item is not code.
INDENTED_CODE = re.compile(r"(?<=\n\n)(?: {4}(?! *(?:[-*]|\d+\.) ).*\n)+")
CODE_SPAN = re.compile(r"(?<!`)(?P<ticks>`+)(?!`)(?:[^\n]|\n(?!\n))+?(?<!`)(?P=ticks)(?!`)")


def blank(pattern: re.Pattern[str], text: str) -> str:
    """Replaces the matches with spaces, so that line numbers stay the same."""
    return pattern.sub(lambda match: re.sub(r"[^\n]", " ", match[0]), text)


def without_code_blocks(text: str) -> str:
    return blank(INDENTED_CODE, blank(FENCED_CODE, text))


def without_code(text: str) -> str:
    return blank(CODE_SPAN, without_code_blocks(text))


def headings(path: Path) -> list[str]:
    return re.findall(r"^#{1,6} +(.*?) *$", without_code_blocks(path.read_text()), re.MULTILINE)


def anchors(path: Path) -> set[str]:
    """The anchors that GitHub creates for the headings. Repeated headings get the suffixes -1, -2 and so on."""
    result: set[str] = set()
    repeats: Counter[str] = Counter()
    for heading in headings(path):
        text = re.sub(r"\]\([^)]*\)", "", heading)
        anchor = base = re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-")
        while anchor in result:
            repeats[base] += 1
            anchor = f"{base}-{repeats[base]}"
        result.add(anchor)
    return result
