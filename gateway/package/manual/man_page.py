#!/usr/bin/env python3
"""man_page.py PROGRAM: prints the man page. It is generated from the program's help, so the two cannot differ."""

import sys
from collections.abc import Iterator

from help_text import Block, commands_of, help_of, run

OPENING = r"""
.TH STREAMLD 1 "" "{version}" ""
.ad l
.nh
.SH NAME
streamld \- durable event gateway
.SH DESCRIPTION
"""
ENDING = r"""
.SH FILES
.TP
.I /etc/streamld/streamld.conf
The config file of the systemd service.
.TP
.I /etc/streamld/tokens
The tokens that the service accepts.
.TP
.I /etc/streamld/admin.token
The administrator's token, which only root can read. Commands take it with \-\-token\-file.
.TP
.I /var/lib/streamld/
The directory of the SQLite store. Members of the group streamld can publish to the store with SQL.
.TP
.I /usr/share/doc/streamld/
The manual. Start with README.md. Paths on this page that begin with docs/ are relative to this directory.
.SH SEE ALSO
.BR systemctl (1),
.BR journalctl (1),
.BR sqlite3 (1)
"""


def escaped(text: str) -> str:
    text = text.replace("\\", r"\e").replace("-", r"\-")
    return r"\&" + text if text.startswith((".", "'")) else text


def formatted(blocks: list[Block]) -> Iterator[str]:
    for block in blocks:
        if block.title:
            yield from (".PP", escaped(block.title[0].upper() + block.title[1:] + ":"))
        if block.kind == "rows":
            for row in block.rows:
                yield from (".TP", rf"\fB{escaped(row.term)}\fR", escaped(row.text))
        elif block.kind == "code":
            yield from (".IP", ".nf", *map(escaped, block.lines), ".fi")
        else:
            yield from (".PP", *map(escaped, block.lines))


def main(program: str) -> None:
    version = run(program, "version").splitlines()[0]
    page = [OPENING.strip().format(version=version), *formatted(help_of(program)), ".SH COMMANDS"]
    for command in commands_of(program):
        page += [f".SS streamld {command.name}", *formatted(command.blocks)]
    print("\n".join([*page, ENDING.strip()]))


if __name__ == "__main__":
    main(sys.argv[1])
