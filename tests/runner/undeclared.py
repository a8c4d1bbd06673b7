"""Finds undeclared test dependencies that the restricted PATH can't catch.

It reports absolute paths of programs and jars, and Python modules, that scripts/deps doesn't install. It also reports
tests that put system directories in their own PATH.
"""

import importlib.machinery
import os
import re
import shutil
import sys

import packages

SKIPPED = 77
# These files are exempt because they run in a separate Debian system, set up the tests' PATH, or test this check.
EXEMPT = {"scripts/test", "tests/lib/debian-root.sh", "tests/packaging/inside.sh", "tests/runner/runner_test.py",
          "tests/packaging/package", "tests/packaging/tarball", "tests/portability/image", "tests/bare",
          "tests/runner/meson.build"}
SYSTEM_DIRECTORY = r"(?:/usr(?:/local)?)?/s?bin"
ABSOLUTE_PATH = re.compile(rf"(?:^|[\s=:(\[!`])[\"']?((?:{SYSTEM_DIRECTORY}|/usr/share/java)/[\w.+-]*\w)")
# Matches a PATH that includes a system directory. Appending one after $PATH is harmless, because the stubs for
# undeclared programs are found first.
OWN_SEARCH_PATH = re.compile(rf"(?<!\$)\bPATH\b(?:(?!\$PATH).)*[=:\"']{SYSTEM_DIRECTORY}(?![\w/])")
IMPORT = re.compile(r"^\s*(?:from (\w+)[\w.]* import |import (\w+(?:, \w+)*))")


def faults_of(line, provided):
    for path in ABSOLUTE_PATH.findall(line):
        if not provided.has_file(path):
            yield f"scripts/deps does not install {path}"
    if OWN_SEARCH_PATH.search(line):
        yield "this PATH has every program of the machine: extend the PATH that the test was given"


def missing_modules(line, provided, own_modules):
    match = IMPORT.match(line)
    for name in (match[1] or match[2]).split(", ") if match else []:
        if name not in own_modules and name not in sys.stdlib_module_names:
            module = importlib.machinery.PathFinder.find_spec(name)
            packaged = f"/usr/lib/python3/dist-packages/{name}"
            if module and not any(map(provided.has_file, (module.origin or "", packaged, packaged + ".py"))):
                yield f"scripts/deps does not install the module {name}"


def faults(sources, provided):
    own_modules = {os.path.basename(path).removesuffix(".py") for path in sources}
    for path, text in sources.items():
        for number, line in enumerate(text.split("\n"), 1):
            if path not in EXEMPT and ("/" in line or "import" in line):
                for fault in (*faults_of(line, provided), *missing_modules(line, provided, own_modules)):
                    yield f"{path}:{number}: {fault}"


def main():
    if not shutil.which("dpkg-query"):
        print("this system has no Debian packages")
        return SKIPPED
    # Node.js doesn't come from a package, so its absence hides no file list.
    if (stubs := os.environ.get("LOCALHSM_TEST_STUBS")) and set(os.listdir(stubs)) - {"node", "unavailable-nodejs"}:
        print("it needs the file list of every package, and a package is unavailable")
        return SKIPPED
    return "\n".join(faults(dict(packages.test_sources()), packages.Provided(["build", "test"]))) or 0


if __name__ == "__main__":
    sys.exit(main())
