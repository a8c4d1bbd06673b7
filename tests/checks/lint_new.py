#!/usr/bin/env python3
"""Asks more of new files than lint.py asks of all: clang-tidy on C files, the tests' own too, with cppcheck on
those, and flake8 on Python. unlinted.txt names the files that are older than these checks.

usage: lint_new.py BUILD_DIRECTORY
"""

import concurrent.futures
import functools
import json
import os
import subprocess
import sys

import lint
import tree

TIDY = ["clang-tidy", "--quiet",
        # It turns snprintf and fprintf into macros, which hide them from the checks.
        "--extra-arg=-U_FORTIFY_SOURCE",
        # clang 14 refuses the build's value unless it is given another option, too.
        "--extra-arg=-ftrivial-auto-var-init=uninitialized", "--extra-arg=-Wno-unknown-warning-option"]
# Tests add tests/lib to the path before they import from it.
FLAKE8 = ["flake8", "--isolated", "--max-line-length=120", "--extend-ignore=E402"]


def older():
    lines = tree.read("tests/checks/unlinted.txt").splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def compiled(build):
    """The C files that the build compiles, relative to the root."""
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as file:
        commands = json.load(file)
    paths = {os.path.realpath(os.path.join(entry["directory"], entry["file"])) for entry in commands}
    return {os.path.relpath(path, tree.ROOT) for path in paths} & set(tree.files(".c", folders=tree.C_FOLDERS))


@functools.cache
def workarounds():
    """Version 19 takes the function names of cert-err33-c for prefixes: `time` matches timer_delete."""
    version = subprocess.check_output(["clang-tidy", "--version"], encoding="utf-8")
    return ["--checks=-cert-err33-c"] if "version 19." in version else []


def tidy(build, path):
    """clang-tidy counts the warnings of system headers on standard error: only its findings matter."""
    done = subprocess.run([*TIDY, *workarounds(), "-p", build, path], cwd=tree.ROOT, capture_output=True,
                          check=False, encoding="utf-8")
    if done.stdout.strip():
        return [f"clang-tidy:\n{done.stdout.strip()}"]
    return [f"clang-tidy:\n{done.stderr.strip()}"] if done.returncode else []


def main(build):
    old = older()
    sources = [path for path in sorted(compiled(build)) if path not in old]
    scripts = [path for path in tree.files(".py", folders=("scripts", "tests")) if path not in old]
    faults = [f"unlinted.txt names {path}, which is not there" for path in sorted(old)
              if not os.path.exists(os.path.join(tree.ROOT, path))]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for found in pool.map(lambda path: tidy(build, path), sources):
            faults += found
    tests = [path for path in sources if path.startswith("tests/")]
    if tests:
        faults += lint.run(*lint.CPPCHECK, *(f"-I{folder}" for folder in [*tree.INCLUDE_PATH, "tests/unit/fixtures"]), *tests)
    if scripts:
        faults += lint.run(*FLAKE8, *scripts)
    print(f"{len(sources)} C files and {len(scripts)} scripts were read")
    return tree.report(faults)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
