#!/usr/bin/env python3
"""reference_pages.py PROGRAM DIRECTORY: writes the generated pages of the reference. `./dev docs` runs it."""

import posixpath
import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

from help_text import Block, Command, Row, commands_of, help_of
from metric_families import Family, metric_families, request, temporary_gateway

NOTICE = "<!-- Generated from the program by `./dev docs`. Do not edit. -->"
ROOT = Path(__file__).resolve().parents[3]
ERRORS_NOTICE = "<!-- The rest is generated from the program by `./dev docs`. Do not edit it. -->"

SETTINGS_INTRODUCTION = """\
This page lists every setting of `streamld serve`. You can give a setting as an option (`--max-payload 2MB`), as an
environment variable (`STREAMLD_MAX_PAYLOAD=2MB`), or as a line in the config file (`max-payload = 2MB`).
[Configuration](../operations/configuration.md) explains which source takes precedence, how to write
[sizes and durations](../operations/configuration.md#sizes-and-durations), and how to
[reload the settings](../operations/configuration.md#reload-the-settings).

A setting without a default is not set. A change requires a restart, unless the setting is marked as reloadable. If an
option takes no value, use the value `on` in the config file or the environment."""
FLAG_NOTE = " In the config file or the environment, use the value `on`."

COMMANDS_INTRODUCTION = """\
This page lists every command of the `streamld` program with its options. `streamld COMMAND --help` prints the same
text with examples. For an introduction, see the [command-line guide](../guides/command-line.md). All options that
accept a size or a duration use [the same units](../operations/configuration.md#sizes-and-durations).

Unless a command says otherwise, its exit status is 0 on success, 2 if it rejects its arguments or settings, and 1
after any other failure. The gateway checks some values, such as that of `--since`, so an invalid one gives 1."""

STORE_INTRODUCTION = """\
The argument `STORE` is `sqlite:PATH` or `postgres://USER@HOST/DB`. You can also give it as `--store STORE`."""

# These commands accept all options of another command.
INHERITS_OPTIONS = {"tail": "read", "token sign": "token make"}

METRICS_INTRODUCTION = """\
This page lists every metric that a gateway exports at `GET /metrics`, in the Prometheus text format. Each gateway
reports its own values. A metric whose name ends in `_total` is a counter, which restarts from 0 with the process. A
metric with buckets is a histogram, and all others are gauges.
[Monitoring](../operations/monitoring.md) explains how to collect the metrics and which alerts to set up."""

# Title, pattern for the names after "streamld_", and introduction. A metric belongs to the first section that matches.
METRIC_SECTIONS = [
    ("Connections", "connections|accepts|tls_handshake|refused|sen[dt]|http", ""),
    ("Publishing", "events_published|publish", ""),
    ("Reading", "readers|events_delivered|gaps|commit_to_wire|tail", ""),
    ("Store", "store", ""),
    ("Streams and consumers", "stream|consumer|metrics_streams",
     "These metrics are present only with [`--metrics-stream`](settings.md#--metrics-stream)."),
    ("Retention", "retention", ""),
    ("JSON Schema", "schema", ""),
    ("Table capture", "capture", ""),
    ("Mirror", "mirror", "These metrics are present only on a [mirror](../operations/mirrors.md)."),
    ("Read replica", "replica", "These metrics are 0 except on a [read replica](../operations/replicas.md)."),
    ("Login providers", "jwks",
     "These metrics are present only with [keys from a URL](jwt.md#keys-from-a-url)."),
    ("Revocations", "revocations", "These metrics are present only with [`--revocations`](settings.md#--revocations)."),
    ("Process and configuration", "", ""),
]
OPEN_LABELS = {
    "stream": "the name of the stream",
    "consumer": "the name of the consumer",
    "problem": "the [name of the problem](capture.md#find-problems)",
    "rule": "the prefix of the rule, followed by `*`",
    "source": "the value of `--oidc-issuer`, or the URL in `--jwt-keys`",
    "version": "the version number",
}
REASONS = {
    "client_left": "the client disconnected or unsubscribed",
    "finished": "the response was complete",
    "gap": "a gap ended the subscription",
    "replaced": "the same connection subscribed to the stream again",
    "unauthorized": "a WebSocket client sent no valid token",
    "reconfigured": "a reload changed the grants in the settings",
    "stuck": "the client stopped reading",
    "shutdown": "the gateway shut down",
    "store_failed": "the store could not be read",
    "expired": "the token expired or was revoked",
    "protocol_error": "the client violated the WebSocket protocol",
    "timed_out": "the client did not respond to pings",
    "trimmed": "events after the cursor were deleted",
    "ahead": "the cursor is greater than the head of the stream",
    "epoch": "the cursor belongs to another epoch of the stream",
}

SETTING = re.compile(r"--(?P<name>\S+)(?: (?P<value>[^\s(\[]+))?(?: \(default: (?P<default>.*)\))?(?: \[\w+\])*")
# A span that is already code or in quotes, an option with its placeholder, or a word without surrounding punctuation.
WORD = re.compile(r"`[^`]*`|(?<!\w)'[^']*'(?!\w)|--[a-z-]+ [A-Z]+\b|[^\s(]+?(?=[.,;:)]*(?:\s|$))")
LOOKS_LIKE_CODE = re.compile(r"^(--?[a-z]|/|')|[*_<>=&\\|\[]|\w:[\w/]|^\d{4}-\d\d")


def inline(text: str) -> str:
    """Converts help text to Markdown: options, paths and patterns become code, and manual pages become links."""
    def convert(match: re.Match[str]) -> str:
        word = match[0]
        if re.fullmatch(r"docs/[\w/-]+\.md(#[\w-]+)?", word):
            return f"[{word}]({posixpath.relpath(word, 'docs/reference')})"
        return f"`{word}`" if not word.startswith("`") and LOOKS_LIKE_CODE.search(word) else word
    return WORD.sub(convert, text)


def capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def paragraph(text: str) -> str:
    # A line break inside a code span or before a number would change how the text renders.
    protected = re.sub(r"`[^`]*`| (?=\d+[.)] |[-+#] )", lambda match: match[0].replace(" ", "\0"), inline(text))
    return textwrap.fill(protected, 120, break_long_words=False, break_on_hyphens=False).replace("\0", " ")


def table(headings: tuple[str, str], rows: list[tuple[str, str]]) -> str:
    head, *body = ("| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in (headings, *rows))
    return "\n".join([head, "|---|---|", *body])


def setting_section(row: Row) -> Iterator[str]:
    setting = SETTING.fullmatch(row.term)
    if not setting:
        raise ValueError(f"cannot parse this line of `streamld serve --help`: {row.term}")
    name, value, default = setting.group("name", "value", "default")
    usage = f"`--{name} {value}`" if value else f"`--{name}`"
    facts = [f"{usage}, `STREAMLD_{name.upper().replace('-', '_')}`"]
    if default:
        facts.append(f"Default: {default}" if " " in default else f"Default: `{default}`")
    elif not value:
        facts.append("Default: `off`")
    facts += [trait.capitalize() for trait in ("repeatable", "reloadable") if f"[{trait}]" in row.term]
    yield from (f"### `--{name}`", paragraph(". ".join(facts) + "."), paragraph(row.text.removesuffix(FLAG_NOTE)))


def setting_links(group: Block) -> str:
    return ", ".join(f"[`{option}`](#{option})" for option in (row.term.split()[0] for row in group.rows))


def settings_page(program: str) -> Iterator[str]:
    groups = [block for block in help_of(program, "serve") if block.kind == "rows"]
    yield from ("# Settings", NOTICE, SETTINGS_INTRODUCTION)
    yield table(("Group", "Settings"), [(capitalized(group.title), setting_links(group)) for group in groups])
    for group in groups:
        yield f"## {capitalized(group.title)}"
        for row in group.rows:
            yield from setting_section(row)


def block_markdown(block: Block) -> Iterator[str]:
    if block.kind == "prose":
        yield paragraph(re.sub(r"^exit (status.*?)\.?$", r"Exit \1.", " ".join(block.lines)))
    elif block.title.lower() != "examples":
        yield "\n".join(["```text", *block.lines, "```"])


def options_table(rows: list[Row]) -> str:
    heading = "Option" if all(row.term.startswith("--") for row in rows) else "Argument"
    return table((heading, "Description"), [(f"`{row.term}`", inline(row.text)) for row in rows])


def command_section(command: Command, inherited: list[Row]) -> Iterator[str]:
    yield f"{'###' if ' ' in command.name else '##'} streamld {command.name}"
    for block in command.blocks:
        if block.kind != "rows":
            yield from block_markdown(block)
    if command.name == "serve":
        yield "[Settings](settings.md) lists all options of this command."
    elif rows := [row for block in command.blocks for row in block.rows if row not in inherited]:
        if base := INHERITS_OPTIONS.get(command.name):
            yield f"The options are those of {command_link(base)}, with these additions or differences:"
        yield options_table(rows)


def command_link(name: str) -> str:
    return f"[`{name}`](#streamld-{name.replace(' ', '-')})"


def commands_page(program: str) -> Iterator[str]:
    commands = commands_of(program)
    # The page prints the blocks and rows that several commands share only once.
    tables = [block for command in commands for block in command.blocks if block.kind == "rows"]
    shared = max(tables, key=tables.count)
    rows = {command.name: [row for block in command.blocks for row in block.rows] for command in commands}
    store_argument = next(row for row in rows["migrate"] if row.term == "STORE")
    subcommands = rows["token"]
    yield from ("# Commands", NOTICE, COMMANDS_INTRODUCTION, STORE_INTRODUCTION)
    yield table(("Command", "Purpose"), [(command_link(command.name), inline(command.summary)) for command in commands])
    clients = [command.name for command in commands if shared in command.blocks]
    names = ", ".join(f"`{name}`" for name in clients[:-1])
    yield "## Connection options"
    yield paragraph(f"These options select the gateway or store for {names} and `{clients[-1]}`.")
    yield options_table(shared.rows)
    for command in commands:
        base = rows[INHERITS_OPTIONS[command.name]] if command.name in INHERITS_OPTIONS else []
        connection = shared.rows if command.name in clients else []
        yield from command_section(command, [store_argument, *subcommands, *base, *connection])


def label_item(label: str, values: list[str]) -> str:
    if label == "le":
        return f"- Buckets: {float(values[0]) * 1e6:.0f} µs to {float(values[-2]):.1f} s, in powers of two"
    if label == "reason":
        return "\n".join([f"- Label `{label}`:", *(f"  - `{value}`: {REASONS[value]}" for value in values)])
    item = f"- Label `{label}`: " + OPEN_LABELS.get(label, ", ".join(f"`{value}`" for value in values))
    return textwrap.fill(item, 120, subsequent_indent="  ", break_on_hyphens=False)


def check_type(family: Family) -> None:
    """The page does not list the types, so each one must follow the rule in its introduction."""
    implied = "counter" if family.name.endswith("_total") else "histogram" if "le" in family.labels else "gauge"
    if family.type != implied:
        raise ValueError(f"{family.name} is a {family.type}, but its name and labels suggest a {implied}")


def section_of(family: Family) -> str:
    return next(title for title, names, _ in METRIC_SECTIONS if re.match(f"streamld_({names})", family.name))


def metrics_page(program: str) -> Iterator[str]:
    families = metric_families(program)
    yield from ("# Metrics", NOTICE, METRICS_INTRODUCTION)
    for title, _, introduction in METRIC_SECTIONS:
        yield from filter(None, (f"## {title}", introduction))
        for family in (family for family in families if section_of(family) == title):
            check_type(family)
            labels = "\n".join(label_item(*label) for label in family.labels.items())
            yield from filter(None, (f"### `{family.name}`", paragraph(family.help), labels))


def list_item(line: str) -> str:
    text = inline(line.removeprefix("- "))
    return textwrap.fill(text, 120, initial_indent="- ", subsequent_indent="  ", break_on_hyphens=False)


def error_section(slug: str, status: str, text: str) -> Iterator[str]:
    """`text` is the page at /problems/SLUG: a title, the explanation, and when to retry."""
    _, first, *rest, retry = text.strip().split("\n\n")
    blocks = [f"Status {status}. {first}", *rest]
    if "would fail again" not in retry:  # The page states this default once.
        blocks[-1] += f" {retry}"
    yield f"### {slug}"
    for block in blocks:
        yield "\n".join(map(list_item, block.split("\n"))) if block.startswith("- ") else paragraph(block)


def errors_page(program: str) -> Iterator[str]:
    """Keeps the written part of the page."""
    yield (ROOT / "docs/reference/errors.md").read_text().split(ERRORS_NOTICE)[0] + ERRORS_NOTICE
    source = (ROOT / "gateway/api/http/problem_kinds.cpp").read_text()
    kinds: list[tuple[str, str]] = re.findall(r'"([a-z-]+)",\s+(\d+),', source)
    with temporary_gateway(program) as directory:
        for slug, status in sorted(kinds, key=lambda kind: kind[1]):
            yield from error_section(slug, status, request(directory, "GET", f"/problems/{slug}"))


def main(program: str, directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    pages = {"settings": settings_page, "commands": commands_page, "metrics": metrics_page, "errors": errors_page}
    for name, page in pages.items():
        (directory / f"{name}.md").write_text("\n\n".join(page(program)) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]))
