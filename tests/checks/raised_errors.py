#!/usr/bin/env python3
"""Checks that every error in errors.def is raised by at least one test.

It reads the records that tests/runner/record-errors.c wrote during the last full run of scripts/test, and during any
later runs of the 'thorough' and 'postgres' parts.

usage: raised_errors.py BUILD_DIRECTORY
"""

import os
import re
import sys

import tree

# These errors may go untested, because their tests need root or an OpenSSL version without ML-DSA.
OPTIONAL = {"ACCESS", "LIBRARY", "SUDO_DROPPED"}
SKIPPED = 77
OF_SHARING = re.compile(r"DATABASE(_\w+)?|SHARE")


def main(build):
    record = os.path.join(build, "raised-errors")
    if not {"complete", "complete-thorough"} <= set(os.listdir(record) if os.path.isdir(record) else []):
        print("it needs a whole run of `sh scripts/test gcc thorough` first")
        return SKIPPED
    names = set(re.findall(r"^(?:ERROR|GUESS)\(\d+, (\w+),", tree.read("include/base/errors.def"), re.M))
    assert OPTIONAL <= names
    if not os.path.exists(os.path.join(record, "complete-postgres")):
        print("skipped: the errors of shared estates need `sh scripts/test postgres` first")
        names = {name for name in names if not OF_SHARING.fullmatch(name)}
    return tree.report([f"no test raises ERR_{name}" for name in sorted(names - OPTIONAL - set(os.listdir(record)))])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
