#!/usr/bin/env python3
"""Checks that every header compiles alone, has its guard, and opens with a comment.

usage: headers.py COMPILER OPTION...      (the options must include the build's include path)
"""

import os
import re
import subprocess
import sys

import tree

STANDARD = ["-std=c23", "-D_GNU_SOURCE", "-Wall", "-Wextra", "-Werror", "-fsyntax-only", "-x", "c"]
PACKAGES = {"libraries/pkcs11": "p11-kit-1", "src/store/postgres": "libpq"}


def compile_faults(compiler, path):
    layer = os.path.dirname(path)
    options = []
    if layer in PACKAGES:
        options += subprocess.run(["pkg-config", "--cflags", PACKAGES[layer]], capture_output=True, check=True,
                                 encoding="utf-8").stdout.split()
    done = subprocess.run([*compiler, *STANDARD, *options, "-"], capture_output=True, check=False,
                          encoding="utf-8", input=f'#include "{os.path.join(tree.ROOT, path)}"\n')
    if done.returncode:
        yield f"{path} does not compile:\n{done.stderr}"


def faults_of(compiler, path):
    text = tree.read(path)
    if not text.startswith("/*"):
        yield f"{path} does not open with a comment"
    name = re.sub(r"\W", "_", os.path.basename(path)).upper()
    if not re.search(rf"^#ifndef (LOCALHSM_(?:\w+_)?{name})\n#define \1$", text, re.M):
        yield f"{path}: its guard is not LOCALHSM_{name}, perhaps with its folder in it"
    yield from compile_faults(compiler, path)


def main(compiler):
    return tree.report([fault for path in tree.files(".h") for fault in faults_of(compiler, path)])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
