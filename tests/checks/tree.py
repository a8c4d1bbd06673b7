"""The tree's C files."""

import os
import re

ROOT = os.path.realpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
# Where the build looks for our headers.
INCLUDE_PATH = ("include", "src", ".")
C_FOLDERS = ("include", "src", "cli", "commands", "libraries", "man", "tests")


# The service's header under its own name: programs compile with it, and it follows their rules.
PUBLIC = "include/pkcs11"


def files(*endings, folders=("include", "src", "cli", "commands", "libraries")):
    """Paths relative to the root, sorted."""
    found = []
    for folder in folders:
        for path, _, names in os.walk(os.path.join(ROOT, folder)):
            if path == os.path.join(ROOT, PUBLIC):
                continue
            found += [os.path.relpath(os.path.join(path, name), ROOT) for name in names
                      if name.endswith(endings)]
    return sorted(found)


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        return file.read()


def includes(path):
    """(form, name) of each #include, form being '"' or '<'."""
    return re.findall(r'^\s*#\s*include\s*(["<])([^">]+)[">]', read(path), re.M)


def without_comments(text):
    """The text with comments and string literals blanked, lines kept."""
    def blank(match):
        return re.sub(r"[^\n]", " ", match[0])
    return re.sub(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', blank, text,
                  flags=re.S)


def report(faults):
    """Prints the faults and gives the exit status."""
    for fault in faults:
        print(fault)
    print(f"{len(faults)} fault(s)")
    return 1 if faults else 0
