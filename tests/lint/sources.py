"""Which C++ files the lints look at, how they read them, and how they report."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
IGNORED = re.compile(
    r'//[^\n]*|/\*.*?\*/|R"(?P<mark>[^\s()\\]{0,16})\(.*?\)(?P=mark)"'
    r'|"(?:\\.|[^"\\\n])*"|(?<![0-9A-Fa-f])\'(?:\\.|[^\'\\\n])+\'',
    re.DOTALL)


def source_files():
    """Tracked files and new ones that are not ignored, as paths relative to the root."""
    listing = subprocess.run(
        ["git", "-C", str(ROOT), "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        capture_output=True, text=True)
    if listing.returncode == 0:
        names = {name for name in listing.stdout.split("\0") if name}
    else:  # not a git checkout, for example an unpacked archive
        names = {str(path.relative_to(ROOT)) for path in ROOT.rglob("*")
                 if not {"build", "dist", "node_modules"} & set(path.relative_to(ROOT).parts)}
    return sorted(name for name in names if (ROOT / name).is_file())


def cpp_files(*folders):
    return [name for name in source_files() if name.endswith((".cpp", ".hpp")) and name.split("/")[0] in folders]


def blank(text):
    """Comments and literals become spaces; line numbers stay."""
    return IGNORED.sub(lambda match: re.sub(r"[^\n]", " ", match.group(0)), text)


def require_llvm(tool, version):
    """Other versions format and judge the same code differently, so the lint is skipped with them, except in CI."""
    if shutil.which(tool) and f"version {version}." in subprocess.check_output([tool, "--version"], text=True):
        return
    print(f"skipped: this check needs version {version} of {tool}, which Debian 12 has")
    sys.exit(1 if os.environ.get("STREAMLD_REQUIRE_TOOLS") == "1" else 0)


def finish(lint, files, faults):
    """Prints the faults and ends the process; a lint that saw no file has failed."""
    for fault in faults:
        print(fault)
    print(f"{lint}: {len(files)} files, {len(faults)} faults")
    sys.exit(1 if faults or not files else 0)
