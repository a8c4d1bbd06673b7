#!/usr/bin/env python3
"""Checks that each test declares a dependency on every build target that it refers to. Otherwise, `meson test` might
run the test before the target is built.

usage: depends.py BUILD_DIRECTORY
"""

import json
import os
import sys

import tree


def described(build, what):
    with open(os.path.join(build, "meson-info", f"intro-{what}.json"), encoding="utf-8") as file:
        return json.load(file)


def named(test):
    """Yields the test's arguments and environment values, split at colons so that search paths are covered."""
    for word in [*test["cmd"], *test["env"].values()]:
        yield from word.split(":")


def faults_of(test, targets):
    for word in sorted(set(named(test))):
        if word in targets and targets[word] not in test["depends"]:
            yield f"{test['name']}: it runs {os.path.basename(word)}, and does not depend on it"


def main(build):
    targets = {path: target["id"] for target in described(build, "targets") for path in target["filename"]}
    tests = described(build, "tests") + described(build, "benchmarks")
    return tree.report([fault for test in tests for fault in faults_of(test, targets)])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
