#!/usr/bin/env python3
"""Runs one linter, which must find nothing. Every file gets every linter of its language, tests too. The files in
unlinted.txt are older than the checks: of those, cppcheck reads the product's, and no other linter of C or Python any.

usage: lint.py LINTER BUILD_DIRECTORY [FILE...]      (default: all files)
"""

import concurrent.futures
import json
import os
import re
import subprocess
import sys

import tree

# Input for the fuzzers, which is odd on purpose.
FUZZ_SEEDS = os.path.join(tree.ROOT, "tests", "fuzz", "seeds")
CPPCHECK = ["cppcheck", "--quiet", "--std=c23", "--language=c", "--inline-suppr", "-D_GNU_SOURCE",
            "--enable=warning,performance,portability", "--error-exitcode=1",
            '-DLOCALHSM_VERSION="0"', '-DSDK_VERSION="0"',
            "--suppressions-list=tests/checks/cppcheck-suppressions.txt"]
TIDY = ["clang-tidy-22", "--quiet",
        # It turns snprintf and fprintf into macros, which hide them from the checks.
        "--extra-arg=-U_FORTIFY_SOURCE",
        # Otherwise it prints the number of warnings in system headers.
        "--extra-arg=-fno-caret-diagnostics",
        "--extra-arg=-Wno-unknown-warning-option"]
# Despite --quiet, clang-tidy reports its progress for a file that the build compiles several times.
TIDY_PROGRESS = re.compile(r"^\[1/1\] \(\d+/\d+\) Processing file .*\n", re.M)
# A fifteenth of the analyzer's usual steps for each function, which takes a quarter of the time.
SHORT_ANALYSIS = [f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=15000")]
# The linters spend much of their time on allocating memory. Turn off the filling of memory that Meson requests for
# every test, and let glibc use huge pages and keep more freed blocks.
FAST_MALLOC = {"MALLOC_PERTURB_": "0", "GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4000"}
# Other versions lay out the same code differently.
FORMAT = "clang-format-22"
RUNBOOK = "scripts/migrate"
OLDER = {line for line in tree.read("tests/checks/unlinted.txt").splitlines() if line and not line.startswith("#")}


def shell_scripts():
    for folder in (*tree.C_FOLDERS, ".ci", "debian", "packaging", "scripts"):
        for path, _, names in os.walk(os.path.join(tree.ROOT, folder)):
            if path.startswith(FUZZ_SEEDS):
                continue
            for name in names:
                whole = os.path.join(path, name)
                with open(whole, "rb") as file:
                    first = file.readline()
                if name.endswith(".sh") or (first.startswith(b"#!") and b"sh" in first.split(b"/")[-1]):
                    yield os.path.relpath(whole, tree.ROOT)


def newer(*endings):
    return [path for path in tree.files(*endings, folders=(*tree.C_FOLDERS, "scripts")) if path not in OLDER]


# Each linter returns its command and its files.

def clang_format(_build):
    version = subprocess.check_output([FORMAT, "--version"], encoding="utf-8").strip()
    if "version 22." not in version:
        sys.exit(f"The format check needs clang-format 22, but {FORMAT} reports: {version}")
    return [FORMAT, "--dry-run", "--Werror"], newer(".c", ".h")


def clang_tidy(build):
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as file:
        compiled = {os.path.realpath(os.path.join(entry["directory"], entry["file"])) for entry in json.load(file)}
    paths = [path for path in newer(".c") if os.path.join(tree.ROOT, path) in compiled]
    depth = [] if os.environ.get("LOCALHSM_TEST_FULL_SIZE") == "1" else SHORT_ANALYSIS
    return [*TIDY, *depth, "-p", build], paths


def cppcheck(build):
    includes = [f"-I{folder}" for folder in (*tree.INCLUDE_PATH, f"{build}/include", "tests/unit/fixtures")]
    return CPPCHECK + includes, sorted({*tree.files(".c"), *newer(".c")})


def esbuild(build):
    # A bundler with no dependencies. It warns of bad syntax, misspelt properties and suspect comparisons.
    command = ["esbuild", "--log-level=warning", f"--outdir={build}/esbuild"]
    return command, tree.files(".css", ".js")


def flake8(_build):
    # That file clears the environment before it imports boto3.
    ignored = "--per-file-ignores=tests/aws/endpoint_case.py:E402"
    return ["flake8", "--isolated", "--max-line-length=120", ignored], newer(".py")


def mandoc(build):
    return ["mandoc", "-T", "lint"], tree.files(".1", ".5", ".7", folders=[os.path.join(build, "man")])


def mypy(build):
    """Checks the runbook, which is the only Python code that users run. It must work on Python 3.7."""
    command = ["mypy", "--strict", "--no-error-summary", f"--cache-dir={build}/mypy"]
    # Recent versions of mypy no longer support 3.7 as a target.
    if subprocess.run(["mypy", "--python-version=3.7", "--version"], capture_output=True, check=False).returncode == 0:
        command.append("--python-version=3.7")
    return command, tree.files(".py", folders=[RUNBOOK])


def shellcheck(_build):
    return ["shellcheck", "--external-sources"], sorted(shell_scripts())


LINTERS = {linter.__name__.replace("_", "-"): linter
           for linter in (clang_format, clang_tidy, cppcheck, esbuild, flake8, mandoc, mypy, shellcheck)}


def findings(command):
    done = subprocess.run(command, cwd=tree.ROOT, env=os.environ | FAST_MALLOC, capture_output=True, check=False,
                          encoding="utf-8")
    return TIDY_PROGRESS.sub("", done.stdout + done.stderr).strip() or (
        done.returncode and f"{command}: status {done.returncode}")


def main(linter, build, *chosen):
    command, paths = LINTERS[linter](os.path.abspath(build))
    paths = [path for path in paths if not chosen or path in chosen]
    faults = [f"unlinted.txt names {path}, which is not there" for path in sorted(OLDER)
              if not os.path.exists(os.path.join(tree.ROOT, path))]
    # clang-tidy's analyzer carries state from one file to the next. mypy must see the whole package at once.
    size = {"clang-tidy": 1, "mypy": 1000}.get(linter, 50)
    batches = [command + paths[at:at + size] for at in range(0, len(paths), size)]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        faults += filter(None, pool.map(findings, batches))
    print(f"{linter} read {len(paths)} files")
    return tree.report(faults if paths else [*faults, "it found no file"])


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
