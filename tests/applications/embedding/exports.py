#!/usr/bin/env python3
"""Tests a shared library that is built from the engine.

The library must export only the functions marked for export. It must also open an estate from several threads of a
program that defines a function with the same name as one in the engine.

usage: exports.py LIBRARY APPLICATION
"""

import os
import re
import subprocess
import sys
import tempfile
import unittest

LIBRARY, APPLICATION = sys.argv[1:]


class Exports(unittest.TestCase):
    def test_only_the_marked_function_is_exported(self):
        listing = subprocess.run(["nm", "--dynamic", "--defined-only", "--format=just-symbols", LIBRARY],
                                 check=True, capture_output=True, encoding="utf-8").stdout
        # In a build for fuzzing or for coverage, the linker also exports symbols of the compiler's instrumentation.
        instrumentation = re.compile("__sancov_|^__gcov_|^mangle_path$")
        self.assertEqual([name for name in listing.split() if not instrumentation.search(name)], ["layers_open"])

    def test_threads_open_an_estate(self):
        with tempfile.TemporaryDirectory() as home:
            done = subprocess.run([APPLICATION, LIBRARY, os.path.join(home, "client")], check=False,
                                  capture_output=True, encoding="utf-8",
                                  env=dict(os.environ, LOCALHSM_HOME=home, LOCALHSM_CLIENT=""))
            self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))
            self.assertTrue(os.path.exists(os.path.join(home, "estate.db")))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
