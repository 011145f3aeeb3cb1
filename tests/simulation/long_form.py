"""Simulates the heart of the gateway. Ends with 1 on a finding, or if a mutation is not caught."""

import argparse
import re
import subprocess
import sys

from mutant_builder import MutantBuilder
from mutations import MUTATIONS, ROOT

BUILD = ROOT / "build/release"
PROGRAM = BUILD / "tests/streamld_simulation"


def count(text):
    if not 0 < int(text) < 2**31:
        raise ValueError(text)
    return int(text)


def read_options():
    parser = argparse.ArgumentParser(prog="./dev simulation", description=__doc__, allow_abbrev=False)
    parser.add_argument("--seed", type=count, default=1, help="the first seed (%(default)s)")
    parser.add_argument("--seeds", type=count, default=1000, help="how many seeds (%(default)s)")
    parser.add_argument("--steps", type=count, default=10000, help="steps for each seed (%(default)s)")
    instead = parser.add_mutually_exclusive_group()
    instead.add_argument("--replay", type=argparse.FileType(), metavar="PLAN", help="play and trace this file")
    instead.add_argument("--mutations", action="store_true", help="see that each mutation of the hub is caught")
    return parser.parse_args()


def search(program, first, seeds, steps):
    """The seed that failed, or None; and what the program has printed."""
    done = subprocess.run([program, "search", str(first), str(seeds), str(steps)], stdout=subprocess.PIPE, text=True)
    if done.returncode == 1:
        return int(re.match(r"seed (\d+)", done.stdout)[1]), done.stdout
    done.check_returncode()
    return None, done.stdout


def replay(plan):
    return subprocess.run([PROGRAM, "replay"], input=plan, text=True).returncode


def try_seeds(options):
    seed, report = search(PROGRAM, options.seed, options.seeds, options.steps)
    print(report, end="")
    if seed is None:
        return 0
    plan = subprocess.check_output([PROGRAM, "plan", str(seed), str(options.steps)], text=True)
    short = subprocess.check_output([PROGRAM, "shrink"], input=plan, text=True)
    kept = BUILD / f"seed_{seed}.plan"
    kept.write_text(short)
    replay(short)
    print(f"Again: ./dev simulation --replay {kept.relative_to(ROOT)}")
    return 1


def try_mutations(options):
    builder = MutantBuilder(BUILD)
    seeds = []
    for mutation in MUTATIONS:
        seed, report = search(builder.link(mutation), options.seed, options.seeds, options.steps)
        print(f"{mutation.name:26}{report.splitlines()[0] if seed else 'NOT CAUGHT'}")
        if seed:
            seeds.append(seed)
    unchanged = builder.link()
    for seed in sorted(set(seeds)):
        failed, report = search(unchanged, seed, 1, options.steps)
        if failed:
            sys.exit(f"This fails without a mutation, too: {report}")
    print(f"{len(seeds)} of {len(MUTATIONS)} mutations caught, by seeds that pass without them")
    return 0 if len(seeds) == len(MUTATIONS) else 1


def main():
    options = read_options()
    sys.stdout.reconfigure(line_buffering=True)
    subprocess.run(["cmake", "--build", BUILD, "--target", PROGRAM.name], stdout=sys.stderr, check=True)
    if options.replay:
        return replay(options.replay.read())
    return try_mutations(options) if options.mutations else try_seeds(options)


sys.exit(main())
