"""The short form, and the tests of the simulation itself. STREAMLD_SIMULATION names the program."""

import os
import re
import subprocess
import unittest
from pathlib import Path

from mutations import MUTATIONS

HERE = Path(__file__).resolve().parent


def simulate(*words, plan="", **environment):
    return subprocess.run([os.environ["STREAMLD_SIMULATION"], *map(str, words)],
                          input=plan, capture_output=True, text=True, env={**os.environ, **environment})


def digest_of(done):
    return re.search(r"digest (\w+)$", done.stdout)[1]


class Seeds(unittest.TestCase):
    def test_everything_happens_and_every_invariant_holds(self):
        done = simulate("search", 1, 50, 3000)

        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        counts = dict(re.findall(r"^  (\w+) (\d+)$", done.stdout, re.MULTILINE))
        self.assertNotEqual(min(map(int, counts.values())), 0, counts)


class Findings(unittest.TestCase):
    def test_plans_that_once_failed_pass(self):
        paths = sorted(HERE.glob("findings/*.plan"))
        self.assertTrue(paths)
        for path in paths:
            with self.subTest(path.name):
                done = simulate("replay", plan=path.read_text())

                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Replay(unittest.TestCase):
    def test_a_seed_its_plan_and_its_trace_have_one_digest(self):
        searched = simulate("search", 1, 1, 1000)
        replayed = simulate("replay", plan=simulate("plan", 1, 1000).stdout)
        again = simulate("replay", plan=replayed.stdout)

        self.assertEqual(digest_of(replayed), digest_of(searched))
        self.assertEqual(again.stdout, replayed.stdout)

    def test_addresses_do_not_count(self):
        usual = simulate("search", 1, 5, 2000)
        moved = simulate("search", 1, 5, 2000, GLIBC_TUNABLES="glibc.malloc.tcache_count=0:glibc.malloc.mxfast=0",
                         ASAN_OPTIONS="quarantine_size_mb=0:thread_local_quarantine_size_kb=0")

        self.assertEqual(digest_of(moved), digest_of(usual))

    def test_another_order_has_another_digest(self):
        one = simulate("replay", plan="connect 0 0\nconnect 1 0\n")
        other = simulate("replay", plan="connect 1 0\nconnect 0 0\n")

        self.assertNotEqual(digest_of(one), digest_of(other))

    def test_a_damaged_plan_is_refused(self):
        for line in ("conect 0 0", "connect 0", "connect 0 0 0", "limits many"):
            self.assertEqual(simulate("replay", plan=line).returncode, 2, line)


class Shrinker(unittest.TestCase):
    # A reader waits, and the store keeps a commit from the gateway.
    FAULT = ["connect 0 0", "settle 0 0", "commit_elsewhere 0 0", "conceal 0 0"]

    def test_only_the_steps_of_the_fault_are_left(self):
        noise = ["publish 1 77", "commit 0 5", "pass_time 0 3", "trim 1 0"] * 25
        plan = "\n".join(line for step in self.FAULT for line in (*noise, step))
        plan = plan.replace("commit_elsewhere 0 0", "commit_elsewhere 0 4711")

        short = simulate("shrink", plan=plan, ASAN_OPTIONS="detect_leaks=0").stdout

        self.assertEqual(short.splitlines(), ["limits 0", *self.FAULT])
        for failing in (plan, short):
            done = simulate("replay", plan=failing)
            self.assertEqual((done.returncode, done.stderr), (1, "live: events do not come\nat reader 0 of a.x\n"))

    def test_it_keeps_to_the_violation(self):
        # Without the commit this fails, too, but for the end.
        plan = ["limits 0", *self.FAULT[:3], "close 0 0", "conceal 0 0"]

        short = simulate("shrink", plan="\n".join(plan), ASAN_OPTIONS="detect_leaks=0").stdout

        self.assertEqual(short.splitlines(), ["limits 0", *self.FAULT])

    def test_a_plan_that_passes_is_refused(self):
        self.assertEqual(simulate("shrink", plan="connect 0 0").returncode, 2)


class Mutations(unittest.TestCase):
    def test_each_applies_to_the_sources(self):
        for mutation in MUTATIONS:
            with self.subTest(mutation.name):
                self.assertNotIn(mutation.right, mutation.source())


unittest.main()
