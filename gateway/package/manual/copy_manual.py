#!/usr/bin/env python3
"""copy_manual.py DIRECTORY: copies README.md, CHANGELOG.md and docs/ there, for the Debian package.

The monitoring files, and the examples in docker/ and tests/examples/ that the manual links to, are copied too. A link
to any other file of the repository would be broken in the package, so it is replaced by the file's path.
"""

import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
# Code is matched as well, so that text in it that looks like a link stays as it is.
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```$|`[^`\n]*`|!?\[(?P<text>(?:[^\[\]`]|`[^`]*`)*)\]\((?![a-z]+:)(?P<path>[^)#\s]+)[^)\s]*\)",
    re.DOTALL | re.MULTILINE)


def files_in(directory: Path) -> set[Path]:
    return {path for path in directory.rglob("*") if path.is_file() and "__pycache__" not in path.parts}


def links_of(page: Path) -> set[Path]:
    matches = CODE_OR_LINK.finditer(page.read_text(encoding="utf-8"))
    return {(page.parent / match["path"]).resolve() for match in matches if match["path"]}


def shipped_files() -> set[Path]:
    manual = {ROOT / "README.md", ROOT / "CHANGELOG.md", *files_in(ROOT / "docs")}
    linked = {target for page in manual if page.suffix == ".md" for target in links_of(page)}
    examples = {path for path in linked & files_in(ROOT / "docker") if path.suffix != ".md"}
    for target in linked:
        if ROOT / "tests/examples" in target.parents:
            examples |= files_in(target) if target.is_dir() else {target}
    return manual | examples | files_in(ROOT / "docker/monitoring")


def without_broken_links(page: Path, shipped: set[Path]) -> str:
    def convert(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = (page.parent / match["path"]).resolve()
        if any(path.is_relative_to(target) for path in shipped):
            return match[0]
        path = str(target.relative_to(ROOT))
        if match["text"].strip("`/") == path:
            return f"`{path}` (in the source repository)"
        return f"{match['text']} (`{path}` in the source repository)"
    return CODE_OR_LINK.sub(convert, page.read_text(encoding="utf-8"))


def main(directory: Path) -> None:
    shipped = shipped_files()
    for source in shipped:
        copy = directory / source.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.suffix == ".md":
            copy.write_text(without_broken_links(source, shipped), encoding="utf-8")
        else:
            shutil.copyfile(source, copy)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
