#!/usr/bin/env python3
"""Tests the commands that need the endpoint or PostgreSQL, in a 'localhsm' program that was built without both.
It also checks two properties of the ordinary build: which programs need libseccomp, and the fortification level.

usage: omitted_parts.py PROGRAM
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import lab

PROGRAM = sys.argv.pop(1)
DATABASE = "postgresql:///lab?host=/nonexistent"


class OmittedPartsTest(lab.LabTest):
    def setUp(self):
        shutil.copy(PROGRAM, self.lab.program("localhsm"))
        self.estate = lab.Estate(self.lab, self.id())

    def localhsm(self, *words):
        """Runs a command. Estate.run() would skip the test when the command asks for the endpoint."""
        return subprocess.run([self.lab.program("localhsm"), *words], env=self.estate.environment(), text=True,
                              cwd=self.estate.work, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)

    def assertAsksFor(self, advice, done, status=1):
        self.assertEqual(status, done.returncode, done.stdout)
        self.assertRegex(" ".join(done.stdout.split()), advice)

    def test_a_command_that_needs_the_endpoint_starts_nothing_and_creates_nothing(self):
        for line, status in (("serve", 1), ("run -- touch ran", 125), ("run --network -- touch ran", 125),
                             ("run --fresh -- touch ran", 125), ("drill -- touch ran", 1)):
            with self.subTest(line):
                done = self.localhsm(*line.split())
                self.assertAsksFor("libmicrohttpd-dev, libcbor-dev, and libseccomp-dev.*-Dendpoint=enabled",
                                   done, status)
                self.assertEqual(["work"], [path.name for path in pathlib.Path(self.estate.dir).rglob("*")])

    def test_share_leaves_the_estate_local(self):
        cluster = self.estate.up("source")["cluster-id"]
        files = sorted(os.listdir(self.estate.home))
        done = self.localhsm("share", "--database", DATABASE, "--invitation", "team.json")
        self.assertAsksFor("libpq-dev.*-Dpostgres=enabled", done)
        self.assertEqual((files, []), (sorted(os.listdir(self.estate.home)), os.listdir(self.estate.work)))
        self.assertIn(cluster, self.estate.lab_command("status").stdout)

    def test_share_creates_no_estate(self):
        done = self.localhsm("share", "--database", DATABASE, "--invitation", "team.json")
        self.assertAsksFor("libpq-dev.*-Dpostgres=enabled", done)
        self.assertFalse(os.path.exists(self.estate.home))

    def test_a_shared_estate_asks_for_the_driver(self):
        self.estate.up("source")
        os.remove(self.estate.database())
        pathlib.Path(self.estate.home, "estate.shared").write_text(f"localhsm shared 1\nteam\n0\n{DATABASE}")
        for command in "status", "upgrade", "doctor":
            with self.subTest(command):
                self.assertAsksFor("libpq-dev.*-Dpostgres=enabled", self.localhsm(command))

    def test_doctor_only_warns_about_the_endpoint(self):
        self.estate.up("source")
        self.assertAsksFor("-Dendpoint=enabled", self.localhsm("doctor"), status=0)


class OrdinaryBuildTest(lab.LabTest):
    def test_only_localhsm_needs_libseccomp(self):
        for name in set(lab.PROGRAMS) - {"localhsm"}:
            self.assertFalse(b"libseccomp.so" in pathlib.Path(self.lab.program(name)).read_bytes(), name)

    def test_an_optimized_build_has_fortification_level_3(self):
        def read(name):
            return json.loads(pathlib.Path(lab.BUILD, name).read_bytes())

        options = {option["name"]: option["value"] for option in read("meson-info/intro-buildoptions.json")}
        command = next(entry["command"] for entry in read("compile_commands.json") if "src/base/" in entry["file"])
        if options["optimization"] not in ("2", "3") or options["c_args"] or "-fsanitize" in command:
            self.skipTest("it needs an optimized build without sanitizers or extra compiler options")
        self.assertEqual(["3"], re.findall(r"-D_FORTIFY_SOURCE=(\d)", command))


if __name__ == "__main__":
    lab.main()
