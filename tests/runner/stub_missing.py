"""Creates the stubs with which plain 'meson test' skips the tests that can't run. 'meson setup' calls this script.

usage: stub_missing.py DIRECTORY [PACKAGE...]

DIRECTORY gets the stubs of stub_packages.py for each test package that isn't installed. Each PACKAGE is the library of
an optional part that the build omits, and counts as missing even if it is installed.
"""

import pathlib
import shutil
import subprocess
import sys

import stub_packages

DEPS = pathlib.Path(__file__).resolve().parents[2] / "scripts/deps"


def main(directory, *omitted):
    problems = subprocess.check_output(["sh", DEPS, "--missing", "test"], text=True).splitlines()
    problems += [f"{package} is not used by this build" for package in omitted]
    shutil.rmtree(directory, ignore_errors=True)
    pathlib.Path(directory).parent.mkdir(parents=True, exist_ok=True)
    stub_packages.fill(pathlib.Path(directory), problems)


if __name__ == "__main__":
    main(*sys.argv[1:])
