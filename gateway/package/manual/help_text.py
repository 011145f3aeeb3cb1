"""Runs `streamld COMMAND --help` and splits the text into blocks, for the man page and the reference pages."""

import re
import subprocess
from dataclasses import dataclass, field
from typing import Literal

# A row is a term and its text, separated by two spaces. The text can continue, or start, on lines that are indented
# further. A row without text on its first line must be an option.
ROW = re.compile(r"  (\S.*?)  +(\S.*)|  (--\S.*)()")
TITLE = re.compile(r"([A-Za-z][\w ]{,40}):")


@dataclass
class Row:
    term: str
    text: str


@dataclass
class Block:
    kind: Literal["code", "prose", "rows"]
    title: str = ""
    lines: list[str] = field(default_factory=list)
    rows: list[Row] = field(default_factory=list)


@dataclass
class Command:
    name: str  # For example "publish" or "token sign".
    summary: str
    blocks: list[Block]


def run(program: str, *arguments: str) -> str:
    return subprocess.run([program, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def parse_rows(lines: list[str]) -> list[Row]:
    rows: list[Row] = []
    for line in lines:
        if match := ROW.fullmatch(line):
            rows.append(Row(match[1] or match[3], match[2] or ""))
        else:
            rows[-1].text = f"{rows[-1].text} {line.strip()}".strip()
    return rows


def parse_indented(title: str, lines: list[str]) -> Block:
    is_example = title.lower().startswith("example") or lines[0].startswith("  streamld ")
    if ROW.fullmatch(lines[0]) and not is_example:
        return Block("rows", title, rows=parse_rows(lines))
    return Block("code", title, [line.removeprefix("  ") for line in lines])


def parse_paragraph(paragraph: str) -> list[Block]:
    lines = paragraph.splitlines()
    if lines[0].startswith("usage: "):
        return [Block("code", "usage", [line[len("usage: "):] for line in lines])]
    start = next((index for index, line in enumerate(lines) if line.startswith(" ")), len(lines))
    prose, indented = lines[:start], lines[start:]
    if not indented or paragraph.lower().startswith("exit status"):
        return [Block("prose", lines=[line.strip() for line in lines])]
    title = prose.pop().removesuffix(":") if prose and TITLE.fullmatch(prose[-1]) else ""
    return [*([Block("prose", lines=prose)] if prose else []), parse_indented(title, indented)]


def help_of(program: str, *command: str) -> list[Block]:
    paragraphs = re.split(r"\n\n+", run(program, *command, "--help").strip("\n"))
    return [block for paragraph in paragraphs for block in parse_paragraph(paragraph)]


def commands_of(program: str, *parent: str) -> list[Command]:
    """Every command in the order of the help, each followed by its subcommands."""
    commands = []
    for row in (row for block in help_of(program, *parent) for row in block.rows):
        if not re.match(r"[a-z]", row.term):
            continue
        words = [*parent, row.term.split()[0]]
        commands.append(Command(" ".join(words), row.text, help_of(program, *words)))
        if re.match(r"\S+ [a-z]+\|", row.term):  # "token make|sign|explain"
            commands += commands_of(program, *words)
    return commands
