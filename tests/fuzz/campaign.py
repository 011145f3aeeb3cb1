"""Builds the preset `fuzz`, lets libFuzzer drive each target, and prints executions and coverage."""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SUITE = Path(__file__).resolve().parent
ROOT = SUITE.parents[1]
BUILD = ROOT / "build/fuzz"
GROUPS = BUILD / "tests/CMakeFiles/streamld_fuzz.dir/fuzz_groups"
PLAN = json.loads((SUITE / "plan.json").read_text())
MEMORY_FOLDER = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None


def positive(text):
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def read_arguments():
    parser = argparse.ArgumentParser(prog="./dev fuzz", description=__doc__)
    parser.add_argument("targets", nargs="*", metavar="TARGET", help=f"default: all of {', '.join(PLAN)}")
    parser.add_argument("--percent", type=positive, default=100, help="of the executions in plan.json (100)")
    parser.add_argument("--seed", type=positive, default=1, help="of libFuzzer's mutations (1)")
    parser.add_argument("--jobs", type=positive, default=os.cpu_count(), help="targets at a time (one for each core)")
    parser.add_argument("--replay", type=Path, metavar="FILE", help="give one target this input, and no mutations")
    asked = parser.parse_args()
    for name in set(asked.targets) - set(PLAN):
        parser.error(f"{name} is no target")
    if asked.replay and not (len(asked.targets) == 1 and asked.replay.is_file()):
        parser.error("--replay takes a file and one target")
    return asked


def build(jobs):
    for words in (["--preset", "fuzz"], ["--build", "--preset", "fuzz", "--parallel", str(jobs)]):
        if subprocess.run(["cmake", *words], cwd=ROOT, stdout=sys.stderr).returncode != 0:
            sys.exit("the build failed")


def folder_of(name):
    folder = BUILD / "targets" / name
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def run_target(name, arguments, log=None):
    """Whether it ended well, and its seconds of CPU time."""
    counts = folder_of(name) / "counts"
    shutil.rmtree(counts, ignore_errors=True)
    with tempfile.TemporaryDirectory(dir=MEMORY_FOLDER) as scratch:
        environment = {
            "TMPDIR": scratch,
            "GCOV_PREFIX": str(counts),
            "ASAN_OPTIONS": "quarantine_size_mb=16" + (":malloc_context_size=2" if log else ""),
            "UBSAN_OPTIONS": "abort_on_error=1:print_stacktrace=1",
        }
        command = [BUILD / "tests/streamld_fuzz", name, SUITE / f"corpus/{name}.txt", "-timeout=60", *arguments]
        process = subprocess.Popen(command, cwd=folder_of(name), env=environment, stderr=log)
        _, status, usage = os.wait4(process.pid, 0)
    return status == 0, usage.ru_utime + usage.ru_stime


def reached_lines(name):
    """For each line of the target's sources that has code: did it run?"""
    patterns = PLAN[name].get("sources", []) + PLAN[name].get("unoptimised", [])
    sources = {path for pattern in patterns for path in ROOT.glob(f"{pattern}.cpp")}
    lines = {}
    for group in {"_".join(path.parent.relative_to(ROOT).parts) for path in sources}:
        for counts in (folder_of(name) / "counts").rglob(f"{group}_O?.cpp.gcda"):
            notes = counts.with_suffix(".gcno")
            notes.symlink_to(GROUPS / notes.name)
            report = subprocess.run(["gcov", "--json-format", "--stdout", counts], capture_output=True, check=True)
            for file in json.loads(report.stdout)["files"]:
                path = (BUILD / file["file"]).resolve()
                for line in file["lines"] if path in sources else []:
                    place = f"{path.relative_to(ROOT)}:{line['line_number']}"
                    lines[place] = lines.get(place, False) or line["count"] > 0
    return lines


def fuzz(name, asked):
    """Its executions, or None after a finding, and its row of the table."""
    log_path = folder_of(name) / "log"
    arguments = [
        f"-runs={PLAN[name]['long'] * asked.percent // 100}", f"-max_len={PLAN[name]['bytes']}", f"-seed={asked.seed}",
        "-dict=dictionary", "-len_control=0", "-reload=0", "-print_final_stats=1",
        "-detect_leaks=0",  # Not after each input. LeakSanitizer looks when the program ends.
        "inputs",
    ]
    with log_path.open("w") as log:
        is_clean, seconds = run_target(name, arguments, log)
    if not is_clean:
        return None, f"| `{name}` | a finding: see {log_path.relative_to(ROOT)} | | | |"
    figures = dict(re.findall(r"^stat::(\w+): +(\d+)$", log_path.read_text(errors="replace"), re.MULTILINE))
    executions = int(figures["number_of_executed_units"])
    lines = reached_lines(name)
    (folder_of(name) / "unreached").write_text("".join(f"{place}\n" for place in lines if not lines[place]))
    taken = int(figures["taken"]) / executions
    reached = sum(lines.values()) / len(lines)
    return executions, f"| `{name}` | {executions:,} | {taken:.0%} | {reached:.0%} of {len(lines):,} | {seconds:.0f} |"


def main():
    asked = read_arguments()
    build(asked.jobs)
    if asked.replay:
        is_clean, _ = run_target(asked.targets[0], [asked.replay.resolve()])
        return 0 if is_clean else 1
    print("| target | executions | taken | lines reached | CPU seconds |\n|---|--:|--:|--:|--:|")
    counts = []
    with ThreadPoolExecutor(asked.jobs) as pool:
        for executions, row in pool.map(lambda name: fuzz(name, asked), dict.fromkeys(asked.targets or PLAN)):
            counts.append(executions)
            print(row, flush=True)
    print(f"\n{sum(filter(None, counts)):,} executions, {counts.count(None)} targets with a finding")
    return 1 if None in counts else 0


sys.exit(main())
