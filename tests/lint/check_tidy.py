#!/usr/bin/env python3
"""Runs clang-tidy on the C++ files that were created after commit 3046d72.

Older files are exempt, also after a move. Without --all, files that have not changed since commit
cd9e696c are left out too. Most of clang-tidy's time goes into Boost's headers, so the files that
the unity build compiles together are checked as one translation unit.
"""

import json
import os
import re
import shlex
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from result_cache import run_cached
from sources import ROOT, cpp_files, require_llvm

CLANG_TIDY = "clang-tidy-22"
BASELINE = "3046d72"
LAST_FULL_CHECK = "cd9e696c"  # Every file has passed in the form that it has in this commit.
BUILD = ROOT / "build/dev"  # The only preset without GCC's precompiled headers, which clang cannot read.
# As in tests/support/groups.cmake, a test source that adds to another namespace cannot be wrapped in its own.
ADDS_TO_NAMESPACE = re.compile(r"^(namespace [a-z_:]+ \{|BOOST_TEST_DONT_PRINT_LOG_VALUE)", re.MULTILINE)


def git(*arguments: str) -> list[str]:
    command = ["git", "-C", str(ROOT), *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()


def exempt_files() -> set[str]:
    """The files of the baseline under their current names. Following each commit finds a move despite later edits."""
    exempt = set(git("ls-tree", "-r", "--name-only", BASELINE))
    options = ["--name-status", "--find-renames", "--diff-filter=DR", "-l0"]
    history = git("log", "--reverse", "--topo-order", "--format=", *options, f"{BASELINE}..HEAD")
    for change in filter(None, history + git("diff", *options, "HEAD")):
        _, old_name, *new_name = change.split("\t")
        if old_name in exempt:
            exempt.remove(old_name)
            exempt.update(new_name)
    return exempt


def changed_files() -> set[str]:
    """The files that differ from the last full check, including uncommitted and untracked ones."""
    tracked = git("diff", "--name-only", "--no-renames", LAST_FULL_CHECK)
    return {*tracked, *git("ls-files", "--others", "--exclude-standard")}


def is_test_source(name: str) -> bool:
    return name.startswith("tests/") and name.endswith(".cpp")


def unity_groups() -> dict[str, str]:
    """The name of each directory's group, from the calls of streamld_sources() in CMakeLists.txt."""
    calls = re.findall(r"^streamld_sources\(\S+ (\S+) (\S+) (.*)\)$", (ROOT / "CMakeLists.txt").read_text(), re.M)
    return {str(Path(parent, each)): parent + level for level, parent, names in calls for each in names.split()}


def group_of(name: str) -> str:
    if name.startswith(("tests/unit/", "tests/contract/")) and not ADDS_TO_NAMESPACE.search((ROOT / name).read_text()):
        return "/".join(name.split("/")[:2])
    directory = str(Path(name).parent)
    return name if is_test_source(name) else unity_groups().get(directory, directory)


def translation_unit(names: list[str]) -> str:
    """Test sources may use the same names, so each gets a namespace, and its headers are included before that."""
    headers: list[str] = []
    bodies: list[str] = []
    for index, name in enumerate(names):
        include = f'#include "{ROOT / name}"'
        if is_test_source(name) and len(names) > 1:
            headers += re.findall(r"^#include .*$", (ROOT / name).read_text(), re.MULTILINE)
            bodies += [f"namespace source_{index} {{", include, "}"]
        else:
            headers.append(include)
    return "\n".join(["// NOLINTBEGIN", *headers, *bodies, "// NOLINTEND", ""])


def compiler_flags(name: str, commands: list[dict[str, str]]) -> list[str]:
    """The flags of the compiled source whose path has the most in common with `name`."""
    nearest = max(commands, key=lambda entry: len(os.path.commonprefix([entry["file"], str(ROOT / name)])))
    words = shlex.split(nearest["command"])[1:]
    # The fuzz targets are not part of this build, and the source nearest to them can lack their include paths.
    includes = [f"-I{ROOT / directory}" for directory in (".", "gateway", "tests")]
    return [word for word in words[:words.index("-o")] if not word.startswith("-W")] + includes


def check(group: str, names: list[str], commands: list[dict[str, str]]) -> bool:
    unit = BUILD / "tidy" / f"{group.replace('/', '.')}.cpp"
    unit.parent.mkdir(exist_ok=True)
    unit.write_text(translation_unit(names))
    header_filter = "/(" + "|".join(name.replace(".", "[.]") for name in names) + ")$"
    options = ["--quiet", f"--config-file={ROOT / '.clang-tidy'}", f"--header-filter={header_filter}"]
    flags = compiler_flags(names[0], commands)
    # By default, Clang takes the standard library of the distribution's GCC, which is older.
    library = Path(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True).strip()).parent.resolve()
    command = [CLANG_TIDY, *options, str(unit), "--", f"--gcc-install-dir={library}", *flags]
    findings = run_cached(command, ["g++", *flags, str(unit)], BUILD, (ROOT / ".clang-tidy").read_text())
    print(findings, end="", flush=True)
    return not findings


def main() -> int:
    require_llvm(CLANG_TIDY, 22)
    try:
        exempt = exempt_files()
        changed = changed_files()
    except subprocess.CalledProcessError:
        print(f"check_tidy: skipped, because the git history since {BASELINE} is missing (git fetch --unshallow)")
        return 0
    names = [name for name in cpp_files("store", "gateway", "tests") if name not in exempt]
    if sys.argv[1:] != ["--all"]:
        names = [name for name in names if name in changed]
    groups: dict[str, list[str]] = defaultdict(list)
    for name in names:
        groups[group_of(name)].append(name)
    commands = json.loads((BUILD / "compile_commands.json").read_text())
    with ThreadPoolExecutor(int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", "1"))) as pool:
        results = list(pool.map(lambda group: check(group, groups[group], commands), groups))
    print(f"check_tidy: {len(names)} files in {len(groups)} groups, {results.count(False)} groups with findings")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
