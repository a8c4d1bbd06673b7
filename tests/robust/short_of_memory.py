#!/usr/bin/env python3
"""Injects an allocation failure at many points in each command, and checks that the error blames memory.

The error must never say that the estate was altered or damaged, because users would then restore a backup needlessly.

usage: short_of_memory.py BREAKER     (the library built from breaker.c)
"""

import json
import os
import signal
import subprocess
import sys

import lab
import lists
from lab import ALICE, LabTest

BREAKER = ""
SAMPLE = 40
BLAME = ("altered", "damaged", "cannot be read", "copy")


class ShortOfMemoryTest(LabTest):
    def run_short(self, at, program, *words):
        env = self.estate.environment(ALICE, {
            "LD_PRELOAD": BREAKER, "BREAK_AT": str(at), "BREAK_WITH": "memory",
            "BREAK_COUNT": self.estate.path("count")})
        return subprocess.run([self.lab.program(program), *words], env=env, timeout=60, cwd=self.estate.work,
                              stdin=subprocess.DEVNULL, check=False, capture_output=True, encoding="utf-8")

    def check_command(self, *words):
        whole = self.run_short(0, *words)
        self.assertEqual(whole.returncode, 0, whole)
        count = int(self.estate.read("count"))
        self.assertGreater(count, 100, "the calls were not seen: is the breaker preloaded?")
        refused = 0
        for number in range(SAMPLE):
            at = 1 + count * number // SAMPLE
            with self.subTest(words=words, at=at):
                done = self.run_short(at, *words)
                said = done.stdout + done.stderr
                # SIGSEGV is allowed because OpenSSL 3.0 crashes if an allocation fails during its initialization.
                self.assertIn(done.returncode, (0, 1, 2, -signal.SIGSEGV), done)
                if done.returncode:
                    self.assertFalse([word for word in BLAME if word in said], said)
                refused += "Out of memory" in said
        self.assertGreater(refused, SAMPLE // 10)

    def test_allocation_failure_is_not_reported_as_corruption(self):
        self.estate = self.lab.estate("keys")
        self.check_command("localhsm", "status")
        self.check_command("cloudhsm-cli", "user", "list")
        self.check_command("cloudhsm-cli", "key", "list", "--verbose")

    def test_allocation_failure_is_not_blamed_on_the_write_ahead_log(self):
        self.estate = self.lab.estate("keys")
        self.estate.lab_command("status")
        database = os.path.join(self.estate.home, "estate.db")
        self.assertGreater(os.path.getsize(database + "-wal"), 0)
        # If the database is newer than its log, every command begins with an integrity check. That check reads about
        # 100 pages in a row, with one allocation for each page.
        os.utime(database)
        self.run_short(0, "localhsm", "status")
        for at in range(1, int(self.estate.read("count")), 60):
            os.utime(database)
            done = self.run_short(at, "localhsm", "status")
            self.assertNotIn("write-ahead log", done.stdout + done.stderr, at)

    def test_an_inventory_is_read_completely_or_not_at_all(self):
        self.estate = self.lab.estate("none")
        users = [lists.user("admin", "admin"), lists.user("alice", "crypto-user")]
        keys = [lists.key(hex(0x40000 + number), f"key{number}") for number in range(3)]
        lists.write(self.estate.path("lists"), lists.collected(lists.CLUSTER, users, keys))
        words = "localhsm", "check", "--inventory", "lists"
        whole = json.loads(self.run_short(0, *words).stdout)
        count = int(self.estate.read("count"))
        for at in range(1, count, 1 if os.environ.get("LOCALHSM_TEST_FULL_SIZE") else count // (4 * SAMPLE)):
            done = self.run_short(at, *words)
            if '"findings"' in done.stdout:
                self.assertEqual(json.loads(done.stdout), whole, at)
            else:
                self.assertNotEqual(done.returncode, 0, at)
                self.assertNotIn("damaged", done.stdout + done.stderr, at)


if __name__ == "__main__":
    BREAKER = os.path.abspath(sys.argv.pop(1))
    lab.main()
